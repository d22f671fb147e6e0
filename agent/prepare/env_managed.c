/* SPDX-License-Identifier: Apache-2.0 */
/* env_managed.c – prepares the environment of a command such as `uv run`.
 *
 * Where the agent sees the user's project, the manager runs there once, as it would by
 * hand. So trials also get what the user has installed apart from the lock file.
 * Elsewhere, it installs a copy of the package in the cache. */
#include "agent/prepare/env_work.h"

#include <unistd.h>

#include "agent/prepare/environment.h"
#include "agent/prepare/prepare.h"
#include "agent/prepare/programs.h"
#include "base/limits.h"
#include "base/sys/environ.h"
#include "base/sys/fsx.h"
#include "core/spec/sweep_spec.h"

/* Conda activates its base environment at every login. */
static bool user_has_chosen(const struct env_manager *manager, struct str variables)
{
    for (struct str entry; str_split_next(&variables, '\0', &entry);) {
        size_t len = str_chr(entry, '=');
        AUTO_FREE char *name = mem_strndup(entry.ptr, len);
        struct str value = str_sub(entry, len + 1, entry.len);
        if (str_list_has(str_from(manager->chosen), ' ', name) && value.len > 0
            && !str_eq_c(value, "base")) {
            return true;
        }
    }
    return false;
}

static struct managed_project find_project(const struct preparation *prep)
{
    const struct sweep_spec *spec = prep->sweep->spec;
    CLEANUP(env_texts_fini) struct env_texts command = {};
    for (size_t i = 0; spec->command != NULL && i < command_words_len(spec->command);
         i++) {
        env_texts_add(&command, command_word(spec->command, i));
    }
    return managed_project_find(prep->made->root, spec->project.workdir, &command);
}

/* In the user's directory, a manager finds the environment by itself. */
bool env_managed_may_apply(const struct preparation *prep)
{
    const struct project *project = &prep->sweep->spec->project;
    return project->env.kind != ENV_SYSTEM
           && (prep->made->project.fd >= 0 || project_copies(project, false));
}

void env_managed_locate(struct env_work *work)
{
    const struct preparation *prep = work->prep;
    const struct prepared *made = prep->made;
    const struct project *project = &prep->sweep->spec->project;
    bool is_packaged = made->project.fd >= 0;
    struct managed_project *found = &work->managed;
    *found = find_project(prep);
    if (found->manager == NULL) {
        return;
    }
    /* Another machine may have a checkout of its own at the same path. */
    const char *original = text_or(made->left_out.directory, prep->sweep->root);
    bool is_folder = project->git == NULL && project->archive == NULL;
    bool is_current = (is_folder || made->left_out.directory != NULL)
                      && access(original, W_OK) == 0
                      && managed_project_is_same(found, made->root, original);
    if (is_current || !is_packaged
        || (made->left_out.directory != NULL && fsx_is_dir(original))) {
        work->original = mem_strdup(original);
        work->may_sync = is_current;
    }
    work->recipe.is_external = work->original != NULL;
    work->recipe.installs_project = true;
    work->program = program_find(prep->preparer->host.path, found->manager->program);
    if (work->program == NULL
        || (work->original == NULL
            && (found->needs_more
                || user_has_chosen(found->manager, prep->preparer->host.env)))) {
        managed_project_fini(found);
    }
}

/* The user's own environment is as the user has installed it. NULL: none. */
static const char *install_command(const struct env_work *work)
{
    const char *given = work->prep->sweep->spec->project.env_options.install;
    return work->original != NULL ? NULL
           : given != NULL        ? given
                                  : work->managed.manager->install;
}

static void managed_find(struct env_work *work)
{
    const struct err none = {};
    strbuf_addf(&work->recipe.text, "install %s\n", text_or(install_command(work), ""));
    strbuf_addf(&work->recipe.text, "directory %s\n", work->managed.dir);
    for (size_t i = 0; i < work->managed.query.len; i++) {
        strbuf_addf(&work->recipe.text, "word %s\n", work->managed.query.items[i]);
    }
    for (size_t i = 0; i < work->managed.tasks.len; i++) {
        strbuf_addf(&work->recipe.text, "task %s\n", work->managed.tasks.items[i]);
    }
    work->program_note = mem_strdup(work->managed.manager->program);
    env_program_found(work, ERR_OK, &none);
}

static char *project_dir(const struct env_work *work)
{
    return fsx_path_join(text_or(work->original, work->prefix), work->managed.dir);
}

static void add_task_command(struct env_work *work)
{
    const struct managed_project *managed = &work->managed;
    const char *shell[] = { "/bin/sh", "-c", managed->manager->install_tasks,
                            work->program, NULL };
    struct env_command *command =
        env_command_add(work, managed->manager->program, shell);
    for (size_t i = 0; i < managed->tasks.len; i++) {
        env_texts_add(&command->words, managed->tasks.items[i]);
    }
}

static void managed_commands(struct env_work *work)
{
    const struct env_manager *manager = work->managed.manager;
    const char *install[] = { "/bin/sh", "-c", install_command(work), work->program,
                              NULL };
    const char *query[] = { work->program, NULL };
    work->command_dir = project_dir(work);
    env_manager_add_list(work->original == NULL ? manager->build
                         : work->may_sync       ? NULL
                                                : manager->no_sync,
                         &work->variables);
    /* Poetry chooses its environment by `python`, which a trial's PATH may have gained.
     */
    if (work->original != NULL && environ_or("PATH", NULL) != NULL) {
        AUTO_FREE char *path = mem_printf("PATH=%s", environ_or("PATH", NULL));
        env_texts_set(&work->variables, path);
    }
    if (install_command(work) != NULL) {
        env_command_add(work, manager->program, install);
    }
    struct env_command *command = env_command_add(work, manager->program, query);
    command->output = ENV_PACKAGES_NAME;
    for (size_t i = 0; i < work->managed.query.len; i++) {
        env_texts_add(&command->words, work->managed.query.items[i]);
    }
    if (work->managed.tasks.len > 0) {
        add_task_command(work);
    }
}

/* In place of a list of packages, there is the output of the query. */
static enum err_code
managed_take(const struct env_work *work, struct environment *env, struct err *err)
{
    const struct env_manager *manager = work->managed.manager;
    AUTO_STRBUF struct strbuf output = STRBUF_INIT(YAML_BYTES_MAX);
    AUTO_FREE char *list = mem_take(&env->list);
    AUTO_FREE char *dir = project_dir(work);
    enum err_code code = fsx_read_file(list, &output, err);
    managed_project_add_variables(&work->managed, strbuf_str(&output), work->entry.dir,
                                  &env->variables);
    if (work->original == NULL && !work->managed.installs) {
        env->installed_by = manager->program;
    }
    if (manager->needs_link || work->managed.installs) {
        env->link_path = fsx_path_join(work->managed.dir, manager->directory);
        env->link_target =
            work->managed.installs ? NULL : fsx_path_join(dir, manager->directory);
    }
    return code;
}

const struct env_ops env_managed = { .find = managed_find,
                                     .commands = managed_commands,
                                     .take = managed_take,
                                     .needed_file = "." };
