/* SPDX-License-Identifier: Apache-2.0 */
/* trial_inputs.c – writes the files from which an attempt reads its parameters.
 *
 * {config} is a file below WINNOW_TMP. Without that placeholder the merged file
 * replaces the original in the attempt's copy of the project. */
#include "agent/internal.h"

#include <unistd.h>

#include "agent/agent_internal.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "base/sys/memory_file.h"
#include "base/sys/walk.h"
#include "core/config/config.h"
#include "package/ignore.h"
#include "package/package.h"
#include "package/show.h"

#define UNREAD_TAG "winnow.config.unread"

struct trial_inputs {
    struct config_changes changes;
    struct strbuf merged, wandb, json;
    /* Paths; NULL: not needed. */
    char *config_path, *wandb_path, *json_path, *checkpoint_dir;
    struct read_watch watch; /* of the config file */
};

/* ---- the working directory ---- */

static bool holds(const char *dir, const char *path)
{
    AUTO_FREE char *outer = NULL;
    AUTO_FREE char *inner = NULL;
    return path != NULL && fsx_real_path(dir, &outer, NULL) == ERR_OK
           && fsx_real_path(path, &inner, NULL) == ERR_OK
           && (text_has_head(inner, outer, '/') || strcmp(inner, outer) == 0);
}

/* The project's own directory may be the home. */
static bool is_home(const struct agent *agent, const char *path)
{
    return entry_is_home(path) || entry_is_database(path)
           || holds(path, agent->work_dir);
}

static struct ignore *read_ignore(const char *project)
{
    AUTO_FREE char *path = fsx_path_join(project, ".winnowignore");
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(IGNORE_BYTES_MAX);
    struct ignore *ignore = NULL;
    if (fsx_read_text(path, &text, NULL) == ERR_OK) {
        IGNORE_ERR(ignore_parse(strbuf_str(&text), &ignore, NULL),
                   "then everything is copied");
    }
    return ignore;
}

/* Gives the copies an entry of the user's directory `root`, by its present size. */
static void add_by_weight(const struct trial *trial,
                          const char *root,
                          const char *name,
                          uint64_t *copied)
{
    struct prepared *prepared = trial->prepared;
    AUTO_FREE char *source = fsx_path_join(root, name);
    bool will_grow =
        is_home(trial->agent, source) || holds(source, trial->sweep->checkpoint_path);
    enum entry_placement placement =
        will_grow ? ENTRY_LINKED : ignored_data_place(root, name, copied);
    work_copies_add(prepared->copies, name, source, placement);
    if (placement != ENTRY_COPIED) {
        prepared->shared_dir = root;
    }
    AUTO_WALK struct walk walk = walk_open(source);
    while (placement == ENTRY_SPLIT && walk_next(&walk)) {
        AUTO_FREE char *path = fsx_path_join(name, walk.relative);
        enum entry_placement inner = ignored_data_place(root, path, copied);
        work_copies_add(prepared->copies, path, walk.path, inner);
        if (inner != ENTRY_SPLIT) {
            walk_prune(&walk);
        }
    }
}

/* The user's own directory often has more than the program. A home cannot be copied,
 * and environments and data are not worth it for a copy that the user has not asked
 * for.
 */
static void link_large_entries(const struct trial *trial)
{
    const struct prepared *prepared = trial->prepared;
    const struct sweep_spec *spec = trial->sweep->spec;
    bool implied = spec->project.copying == PROJECT_COPYING_AUTO;
    bool follows_links = sweep_spec_env(spec)->kind != ENV_DOCKER;
    struct ignore *ignore = read_ignore(prepared->root);
    AUTO_DIR struct dir dir = dir_open(prepared->root);
    while (dir_next(&dir)) {
        AUTO_FREE char *path = fsx_path_join(prepared->root, dir.name);
        if (ignore_matches(NULL, dir.name, true)) { /* .git, __pycache__ */
            continue;
        }
        bool is_data = fsx_is_dir(path) && ignore_matches(ignore, dir.name, true);
        if (is_home(trial->agent, path) || (implied && entry_is_environment(path))
            || (implied && is_data && !spec->project.keeps_files)) {
            work_copies_add(prepared->copies, dir.name, path, ENTRY_LINKED);
        } else if (implied && follows_links && (is_data || !spec->project.needs_copy)) {
            add_by_weight(trial, prepared->root, dir.name, &(uint64_t){ 0 });
        }
    }
    ignore_destroy(ignore);
}

static void add_left_out(const struct trial *trial)
{
    struct prepared *prepared = trial->prepared;
    const struct left_out *list = &prepared->left_out;
    if (list->directory != NULL && !fsx_is_dir(list->directory)) {
        AUTO_FREE char *text = mem_printf("this agent cannot see '%s', so trials lack "
                                          "the links and ignored files that the "
                                          "package leaves out",
                                          show_path(list->directory).text);
        agent_tell(trial->agent, AGENT_NOTICE_TRIALS, text);
    }
    uint64_t copied[2] = { 0 }; /* large entries must not displace the small ones */
    for (size_t i = 0; i < list->entries.len; i++) {
        const struct left_out_entry *entry = &list->entries.ptr[i];
        AUTO_FREE char *source = fsx_path_join(list->directory, entry->path);
        if (entry->kind == LEFT_OUT_LINKED) {
            work_copies_add(prepared->copies, entry->path, source, ENTRY_LINKED);
        } else {
            add_by_weight(trial, list->directory, entry->path,
                          &copied[entry->kind == LEFT_OUT_LARGE]);
        }
    }
}

enum err_code
trial_work_dir_take(struct trial *trial, const char **dir_out, struct err *err)
{
    const struct project *project = &trial->sweep->spec->project;
    struct prepared *prepared = trial->prepared;
    bool packaged = prepared->project.fd >= 0;
    *dir_out = prepared->root;
    if (!packaged && project->copying != PROJECT_COPYING_ON) {
        prepared->shared_dir = prepared->root;
    }
    if (!project_copies(project, packaged)) {
        return ERR_OK;
    }
    if (prepared->copies == NULL) {
        AUTO_FREE char *parent = fsx_path_join(trial->agent->work_dir, "attempts");
        bool is_directory = project->git == NULL && project->archive == NULL;
        prepared->copies =
            work_copies_create(trial->agent->loop, prepared->root,
                               is_directory ? trial->sweep->root : NULL, parent, err);
        if (prepared->copies == NULL) {
            return err->code;
        }
        work_copies_inherit_group(prepared->copies, trial->sweep->root);
        add_left_out(trial);
        if (!packaged) {
            link_large_entries(trial);
            work_copies_keep_outer_links(prepared->copies);
        }
    }
    trial->project = work_copy_take(prepared->copies);
    *dir_out = work_copy_dir(trial->project);
    return ERR_OK;
}

/* ---- the files ---- */

/* The part of the base file's path that {config} reproduces: all of it, or only the
 * name of a file outside the project. */
static const char *inner_path(const struct config_spec *config)
{
    return str_is_inner_path(str_from(config->path)) ? config->path
                                                     : text_base_name(config->path);
}

static void choose_paths(struct trial_inputs *inputs, struct trial_words *words)
{
    const struct sweep_spec *spec = words->spec;
    if (spec->config != NULL) {
        inputs->config_path =
            spec->project.needs_copy
                ? fsx_path_join(words->work_dir, spec->config->path)
                : mem_printf("%s/config/%s", words->tmp_dir, inner_path(spec->config));
    }
    if (spec->wandb != NULL) {
        inputs->wandb_path = fsx_path_join(words->tmp_dir, "wandb-config.yaml");
    }
    if (spec_uses(spec, PLACEHOLDER_ARGS_JSON_FILE)) {
        inputs->json_path = fsx_path_join(words->tmp_dir, "args.json");
    }
    if (words->checkpoint_dir == NULL && spec_uses(spec, PLACEHOLDER_CHECKPOINT_DIR)) {
        inputs->checkpoint_dir = fsx_path_join(words->tmp_dir, SCRATCH_CHECKPOINT_NAME);
    }
    words->config_path = inputs->config_path;
    words->wandb_path = inputs->wandb_path;
    words->args_json_path = inputs->json_path;
    words->scratch_checkpoint_dir = inputs->checkpoint_dir;
}

struct trial_inputs *trial_inputs_create(struct trial_words *words)
{
    const struct sweep_spec *spec = words->spec;
    struct trial_inputs inputs = { .merged = STRBUF_INIT(SIZE_MAX / 2),
                                   .wandb = STRBUF_INIT(SIZE_MAX / 2),
                                   .json = STRBUF_INIT(SIZE_MAX / 2) };
    choose_paths(&inputs, words);
    struct command_setting setting = trial_words_setting(words);
    if (spec->config != NULL) {
        trial_config_changes(spec, words->x, &setting, &inputs.changes);
    }
    if (inputs.wandb_path != NULL || inputs.json_path != NULL) {
        trial_config_wandb(spec, words->x, &setting, &inputs.wandb, &inputs.json);
    }
    bool needed =
        spec->config != NULL || inputs.json.len > 0 || inputs.checkpoint_dir != NULL;
    return needed ? mem_dup(&inputs, sizeof inputs) : NULL;
}

static enum err_code write_config(struct trial *trial, struct err *err)
{
    const struct sweep_spec *spec = trial->sweep->spec;
    struct trial_inputs *inputs = trial->inputs;
    const char *path = spec->config->path;
    const char *inner = inner_path(spec->config);
    enum err_code code = trial_config_merge(path, strbuf_str(&trial->prepared->config),
                                            &inputs->changes, &inputs->merged, err);
    if (code != ERR_OK) {
        return code;
    }
    struct str bytes = strbuf_str(&inputs->merged);
    if (spec->project.needs_copy) {
        code = overlay_in_copy(trial->launch.work_dir, trial->prepared->directory, path,
                               bytes, err);
    } else {
        AUTO_FREE char *outer = mem_strndup(path, (size_t)(inner - path));
        AUTO_FREE char *from = fsx_path_join(trial->launch.work_dir, outer);
        AUTO_FREE char *dir = fsx_path_join(trial->scratch->dir, "config");
        code = overlay_create(dir, from, inner, bytes, err);
    }
    /* Another node's reads may not show here. */
    if (code == ERR_OK && spec->run.resources.nodes == 1) {
        read_watch_begin(&inputs->watch, inputs->config_path);
    }
    if (code == ERR_OK && spec->project.needs_copy) {
        work_copy_accept(trial->project);
    }
    return code;
}

enum err_code trial_inputs_write(struct trial *trial, struct err *err)
{
    const struct trial_inputs *inputs = trial->inputs;
    enum err_code code =
        inputs->config_path != NULL ? write_config(trial, err) : ERR_OK;
    if (code == ERR_OK && inputs->wandb_path != NULL) {
        code = overlay_write(inputs->wandb_path, strbuf_str(&inputs->wandb), err);
    }
    if (code == ERR_OK && inputs->json_path != NULL) {
        code = overlay_write(inputs->json_path, strbuf_str(&inputs->json), err);
    }
    if (code == ERR_OK && inputs->checkpoint_dir != NULL) {
        code = fsx_mkdirs(inputs->checkpoint_dir, 0700, err);
    }
    return code;
}

/* From memory, because the program may change its own file. It is not put into
 * WINNOW_ARTIFACTS, since trainers refuse an output directory that has files. */
void trial_inputs_keep(struct trial *trial)
{
    static const struct taking_waiter nobody = { .taken = NULL };
    struct trial_inputs *inputs = trial->inputs;
    if (inputs == NULL || inputs->config_path == NULL) {
        return;
    }
    AUTO_FREE char *name = mem_printf("config/%s", text_base_name(inputs->config_path));
    AUTO_FD int fd = memory_file_open("config");
    if (fd < 0
        || fsx_write_all(fd, inputs->merged.ptr, inputs->merged.len, NULL) != ERR_OK
        || lseek(fd, 0, SEEK_SET) != 0) {
        artifacts_warn(trial, STR_LIT("cannot keep the config file as an artifact\n"));
        return;
    }
    strbuf_fini(&inputs->merged);
    artifacts_log(trial, &nobody, fsx_fd_take(&fd), str_from(name));
}

void trial_inputs_check(struct trial *trial)
{
    const struct sweep_spec *spec = trial->sweep->spec;
    bool succeeded = trial->end.outcome == HELPER_OUTCOME_ENDED
                     && trial->end.exit_code == 0 && trial->end.signal == 0
                     && !trial->stopping && !trial->end.signalled;
    if (trial->inputs == NULL || !succeeded
        || !read_watch_is_unread(&trial->inputs->watch, trial->inputs->config_path)) {
        return;
    }
    AUTO_FREE char *text = mem_printf(
        "the program never read its copy of '%s', so the parameters in it had no "
        "effect; "
        "%s",
        spec->config->path,
        spec->project.needs_copy
            ? "it must open that file relative to its working directory or its script"
            : "check that the command passes {config} where the program expects it");
    AUTO_FREE char *line = mem_printf("%s\n", text);
    struct agent_event event = { .kind = AGENT_EV_NOTE,
                                 .serial = trial->serial,
                                 .as.note = { NOTE_TAG, UNREAD_TAG,
                                              spec->config->path } };
    agent_feed(trial->agent, &event);
    artifacts_warn(trial, str_from(line));
    if (!trial->prepared->config_unread_told) {
        trial->prepared->config_unread_told = true;
        agent_tell(trial->agent, AGENT_NOTICE_TRIALS, text);
    }
}

void trial_inputs_destroy(struct trial_inputs *inputs)
{
    if (inputs == NULL) {
        return;
    }
    config_changes_fini(&inputs->changes);
    strbuf_fini(&inputs->merged);
    strbuf_fini(&inputs->wandb);
    strbuf_fini(&inputs->json);
    mem_free(inputs->config_path);
    mem_free(inputs->wandb_path);
    mem_free(inputs->json_path);
    mem_free(inputs->checkpoint_dir);
    mem_free(inputs);
}
