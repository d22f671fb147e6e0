/* SPDX-License-Identifier: Apache-2.0 */
/* prepare_environment.c – the environment of a sweep's programs, from the cache or
 * built.
 *
 *   read the project's files ─▶ find the interpreter ─▶ cache ─┬─ READY ─▶ done
 *   (thread pool)               (programs)                ▲    ├─ BUSY: wait, show its
 * log └────┘ └─ MINE: lay out files, run the commands, measure, keep ─▶ done
 *
 * The build's output goes to the cache's log, which is also its lock: so agents that
 * wait show it too, and a build whose agent was killed keeps others out until it has
 * ended. One that failed says so in the log's last line, and whoever waited for it
 * fails likewise; whoever comes later tries again.
 *
 * Owns: the work. Knows: the order above. Does not know: pip, conda. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "agent/machine/tree_sum.h"
#include "agent/prepare/env_work.h"
#include "agent/prepare/environment.h"
#include "agent/prepare/prepare.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "base/sys/shared_fs.h"
#include "core/spec/sweep_spec.h"

/* How often a log that grows is looked at, and a lock that is taken. */
#define LOOK_MS 200
/* Half of a hash names a folder: scripts begin with its path, which must be short. */
#define NAME_LEN  32
#define LOG_CHUNK ((size_t)32 * 1024)
#define FAILED    "winnow: failed: "
#define PIP_VARIABLES                                                                  \
    "PIP_DISABLE_PIP_VERSION_CHECK=1 PIP_NO_INPUT=1 PIP_PROGRESS_BAR=off "             \
    "PIP_ROOT_USER_ACTION=ignore"
#define OFFLINE_VARIABLES "CONDA_OFFLINE=true MAMBA_OFFLINE=true"

static const struct env_ops *const kinds[ENV_NR] = {
    [ENV_SYSTEM] = &env_managed,      [ENV_PYTHON] = &env_python,
    [ENV_CONDA] = &env_conda,         [ENV_DOCKER] = &env_docker,
    [ENV_APPTAINER] = &env_apptainer,
};

/* ---- end --------------------------------------------------------------------------
 */

static void work_free(struct env_work *work)
{
    for (size_t i = 0; i < work->commands.len; i++) {
        env_texts_fini(&work->commands.ptr[i].words);
    }
    vec_fini(&work->commands);
    if (work->probe_fd >= 0) {
        close(work->probe_fd);
    }
    cache_close(&work->entry);
    env_recipe_fini(&work->recipe);
    env_texts_fini(&work->candidates);
    env_texts_fini(&work->link_targets);
    env_texts_fini(&work->variables);
    managed_project_fini(&work->managed);
    mem_free(work->command_dir);
    mem_free(work->original);
    strbuf_fini(&work->found);
    mem_free(work->second_best);
    mem_free(work->second_best_note);
    mem_free(work->program);
    mem_free(work->program_note);
    mem_free(work->prefix);
    mem_free(work);
}

static void finish(struct env_work *work, enum err_code code, const struct err *err)
{
    struct preparation *prep = work->prep;
    struct err copy = *err;
    prep->work = NULL;
    work_free(work);
    prepare_done(prep, code, &copy);
}

/* ---- the thread pool --------------------------------------------------------------
 */

static void on_job_run(uv_work_t *job)
{
    struct env_work *work = container_of(job, struct env_work, job);
    work->job_run(work);
}

static void on_job_done(uv_work_t *job, int)
{
    struct env_work *work = container_of(job, struct env_work, job);
    work->in_job = false;
    if (!prepare_is_wanted(work->prep)) {
        (void)err_set(&work->job_err, ERR_CLOSED, "not needed any more");
    }
    if (work->job_err.code != ERR_OK) {
        finish(work, work->job_err.code, &work->job_err);
    } else {
        work->job_done(work);
    }
}

/* run: on the pool; done: on the loop, if run left job_err empty. */
static void job_begin(struct env_work *work,
                      void (*run)(struct env_work *work),
                      void (*done)(struct env_work *work))
{
    work->job_run = run;
    work->job_done = done;
    work->in_job = true;
    int rc =
        uv_queue_work(work->prep->preparer->loop, &work->job, on_job_run, on_job_done);
    ASSERT(rc == 0); /* only a missing callback makes it fail */
}

/* ---- the log ----------------------------------------------------------------------
 */

/* Gives what is new to those who wait; `all`: also a line that has not ended. */
static void log_give(struct env_work *work, bool all)
{
    AUTO_FREE char *buf = mem_alloc(LOG_CHUNK);
    for (;;) {
        ssize_t n = cache_log_read(&work->entry, work->log_given, buf, LOG_CHUNK);
        size_t len = n > 0 ? (size_t)n : 0;
        while (len > 0 && len < LOG_CHUNK && !all && buf[len - 1] != '\n') {
            len--;
        }
        if (len == 0) {
            return;
        }
        prepare_log(work->prep, buf, len);
        work->log_given += len;
    }
}

/* The reason in the last line of the log, or "" (static text for the call). */
static void log_verdict(const struct env_work *work, char *out, size_t size)
{
    char tail[ERR_MSG_SIZE + sizeof FAILED];
    off_t end = lseek(work->entry.fd, 0, SEEK_END);
    off_t from = end > (off_t)sizeof tail ? end - (off_t)sizeof tail : 0;
    ssize_t n = cache_log_read(&work->entry, (uint64_t)from, tail, sizeof tail);
    struct str text = str_from_n(tail, n > 0 ? (size_t)n : 0);
    size_t at = str_find(text, STR_LIT(FAILED));
    struct str reason = str_trim(str_sub(text, at + strlen(FAILED), text.len));
    int len = snprintf(out, size, "%.*s", STR_ARG(reason));
    ASSERT(len >= 0);
}

/* ---- built ------------------------------------------------------------------------
 */

/* A package is read-only, and may leave the cache before the environment does. */
static bool needs_project_copy(const struct env_work *work)
{
    return work->recipe.installs_project && !work->recipe.is_external
           && work->prep->made->project.fd >= 0;
}

/* The environment that the entry holds. */
static enum err_code take(struct env_work *work, struct err *err)
{
    struct environment *env = mem_alloc(sizeof *env);
    uint64_t size = 0;
    *env =
        (struct environment){ .kind = work->recipe.kind,
                              .list = fsx_path_join(work->entry.dir, ENV_PACKAGES_NAME),
                              .link_targets = work->link_targets,
                              .has_project_copy = needs_project_copy(work),
                              .entry = { .fd = -1 } };
    work->link_targets = (struct env_texts){};
    blob_of_bytes(work->recipe.text.ptr, work->recipe.text.len, &env->hash);
    work->prep->made->env = env;
    enum err_code code = blob_of_file(env->list, &env->packages, &size, err);
    if (code == ERR_OK && kinds[env->kind]->take != NULL) {
        code = kinds[env->kind]->take(work, env, err);
    }
    if (!work->recipe.is_external) {
        env->prefix = mem_take(&work->prefix);
        env->entry = work->entry;
        work->entry = (struct cache_entry){ .fd = -1 };
    }
    return code;
}

static void on_ready(struct env_work *work)
{
    struct err err = {};
    enum err_code code = take(work, &err);
    finish(work, code, &err);
}

/* The list of what was installed, the same on every machine: begins with the
 * interpreter's version, and does not name this cache. */
static enum err_code list_tidy(const struct env_work *work, struct err *err)
{
    AUTO_FREE char *path = fsx_path_join(work->entry.dir, ENV_PACKAGES_NAME);
    struct str here = str_from(work->entry.dir);
    AUTO_STRBUF struct strbuf list = STRBUF_INIT(YAML_BYTES_MAX);
    AUTO_STRBUF struct strbuf tidy = STRBUF_INIT(2 * YAML_BYTES_MAX);
    enum err_code code = fsx_read_file(path, &list, err);
    if (code != ERR_OK) {
        return code;
    }
    struct str rest = strbuf_str(&list);
    if (work->recipe.kind == ENV_PYTHON) {
        strbuf_addf(&tidy, "# python %s\n", work->program_note);
    }
    while (rest.len > 0) {
        size_t at = str_find(rest, here);
        strbuf_add_str(&tidy, str_sub(rest, 0, at));
        strbuf_adds(&tidy, at < rest.len ? "." : "");
        rest = str_sub(rest, at + here.len, rest.len);
    }
    /* URLs of packages may contain credentials. */
    AUTO_FREE char *masked =
        secret_mask_text(&work->prep->sweep->secrets, strbuf_cstr(&tidy));
    return fsx_write_atomic(path, masked, strlen(masked), 0600, err);
}

/* On the pool. */
static void measure(struct env_work *work)
{
    if (list_tidy(work, &work->job_err) != ERR_OK) {
        return;
    }
    AUTO_FD int fd = open(work->entry.dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0 || shared_fs_sync_tree(fd) != 0) {
        (void)err_set_errno(&work->job_err, errno, "cannot write '%s'",
                            work->entry.dir);
        return;
    }
    IGNORE_ERR(tree_size(work->entry.dir, &work->bytes, &work->job_err),
               "looked at later");
}

static void on_measured(struct env_work *work)
{
    struct preparer *preparer = work->prep->preparer;
    struct err err = {};
    enum err_code code = cache_keep(&work->entry, work->bytes, &err);
    if (code != ERR_OK) {
        finish(work, code, &err);
        return;
    }
    prepare_say(work->prep, "the environment is ready (%" PRIu64 " MiB in %s)",
                work->bytes >> 20, work->entry.dir);
    cache_trim(preparer->loop, preparer->cache_dir, preparer->cache_bytes_max);
    on_ready(work);
}

/* ---- building ---------------------------------------------------------------------
 */

struct env_command *
env_command_add(struct env_work *work, const char *name, const char *const *words)
{
    struct env_command command = { .name = name };
    for (size_t i = 0; words[i] != NULL; i++) {
        env_texts_add(&command.words, words[i]);
    }
    vec_push(&work->commands, command);
    return &work->commands.ptr[work->commands.len - 1];
}

static void
build_failed(struct env_work *work, enum err_code code, const struct err *err)
{
    AUTO_FREE char *line = mem_printf("%s%s\n", FAILED, err->msg);
    log_give(work, true);
    if (prepare_is_wanted(work->prep)) {
        IGNORE_ERR(fsx_write_all(work->entry.fd, line, strlen(line), NULL),
                   "others then try for themselves");
    }
    finish(work, code, err);
}

static void command_next(struct env_work *work);

static void
on_command_done(struct tool *tool, enum err_code code, const struct err *err)
{
    struct env_work *work = container_of(tool, struct env_work, tool);
    struct err late = {};
    log_give(work, false);
    if (work->late) {
        char limit[NUM_TEXT_SIZE];
        num_format_duration_ms(
            work->prep->sweep->spec->project.env_options.time_limit_ms, limit);
        code = err_set(&late, ERR_TIMEOUT,
                       "building the environment took longer than %s "
                       "(project.env.time_limit)",
                       limit);
        err = &late;
    }
    if (code != ERR_OK) {
        build_failed(work, code, err);
        return;
    }
    work->at++;
    command_next(work);
}

/* Shows the log while a program runs, and ends one that takes too long. */
static void watch(struct preparation *prep)
{
    struct env_work *work = prep->work;
    if (work->in_job) {
        return;
    }
    log_give(work, false);
    if (clock_mono().ns >= work->deadline_ns && tool_is_running(&work->tool)) {
        work->late = true;
        tool_kill(&work->tool);
    }
    prepare_wake(prep, LOOK_MS, watch);
}

static enum err_code
command_start(struct env_work *work, const struct env_command *command, struct err *err)
{
    AUTO_FREE char *path = command->output != NULL
                               ? fsx_path_join(work->entry.dir, command->output)
                               : NULL;
    AUTO_FD int out = -1;
    if (path != NULL) {
        out = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
        if (out < 0) {
            return err_set_errno(err, errno, "cannot write '%s'", path);
        }
    }
    struct tool_command start = { .name = command->name,
                                  .dir = text_or(work->command_dir, work->entry.dir),
                                  .words = (const char *const *)command->words.items,
                                  .len = command->words.len,
                                  .env = &work->variables,
                                  .stdout_fd = out >= 0 ? out : work->entry.fd,
                                  .stderr_fd = work->entry.fd };
    return tool_start(&work->tool, &work->prep->preparer->host, &start, on_command_done,
                      err);
}

static void command_next(struct env_work *work)
{
    struct err err = {};
    if (work->at == work->commands.len && work->recipe.is_external) {
        on_ready(work);
        return;
    }
    if (work->at == work->commands.len) {
        job_begin(work, measure, on_measured);
        return;
    }
    const struct env_command *command = &work->commands.ptr[work->at];
    if (command->output == NULL) {
        AUTO_STRBUF struct strbuf line = STRBUF_INIT(LINE_BYTES_MAX);
        for (size_t i = 0; i < command->words.len; i++) {
            strbuf_addf(&line, "%s%s", i > 0 ? " " : "", command->words.items[i]);
        }
        prepare_say(work->prep, "%s", strbuf_cstr(&line));
    }
    enum err_code code = command_start(work, command, &err);
    if (code != ERR_OK) {
        build_failed(work, code, &err);
        return;
    }
    prepare_wake(work->prep, LOOK_MS, watch);
}

static enum err_code copy_project(struct env_work *work, struct err *err)
{
    const char *root = work->prep->made->root;
    AUTO_FREE char *to = fsx_path_join(work->entry.dir, ENV_PROJECT_NAME);
    AUTO_FREE char *repository = fsx_path_join(root, PACKAGE_OWN_DIR);
    AUTO_FREE char *git = fsx_path_join(to, ".git");
    AUTO_FREE char *file = mem_take(&work->recipe.file);
    if (file != NULL) {
        work->recipe.file = text_has_head(file, root, '/')
                                ? mem_printf("%s%s", to, file + strlen(root))
                                : mem_take(&file);
    }
    if (fsx_copy_tree(root, to, tree_skipped, tree_skipped_len, err) != ERR_OK) {
        return err->code;
    }
    /* Build tools may take the version from it. */
    git_stand_in_make(git, repository, (struct git_snapshot){ .head = NULL });
    return ERR_OK;
}

/* On the pool: an empty folder with the files that pip reads. */
static void lay_out(struct env_work *work)
{
    const struct env_recipe *recipe = &work->recipe;
    const struct {
        const char *name;
        struct str text;
    } files[] = { { "recipe.txt", strbuf_str(&recipe->text) },
                  { "build.txt", strbuf_str(&recipe->build) },
                  { "requirements.txt", strbuf_str(&recipe->needed) },
                  { "constraints.txt", strbuf_str(&recipe->constraints) } };
    struct err *err = &work->job_err;
    enum err_code code = fsx_remove_tree(work->entry.dir, err);
    if (code == ERR_OK) {
        code = fsx_mkdirs(work->entry.dir, 0700, err);
    }
    for (size_t i = 0; i < ARRAY_LEN(files) && code == ERR_OK; i++) {
        AUTO_FREE char *path = fsx_path_join(work->entry.dir, files[i].name);
        code = fsx_write_atomic(path, files[i].text.ptr, files[i].text.len, 0600, err);
    }
    for (size_t i = 0; i < recipe->sources.len && code == ERR_OK; i++) {
        AUTO_FREE char *to = mem_printf("%s/" ENV_SOURCE_FORMAT, work->entry.dir, i);
        code = fsx_copy_tree(recipe->sources.items[i], to, tree_skipped,
                             tree_skipped_len, err);
    }
    IGNORE_ERR(code == ERR_OK && needs_project_copy(work) && copy_project(work, err),
               "it is in job_err");
}

static void on_laid_out(struct env_work *work)
{
    int64_t limit_ms = work->prep->sweep->spec->project.env_options.time_limit_ms;
    work->deadline_ns = mono_add_ms(clock_mono(), limit_ms).ns;
    bool is_offline = work->prep->sweep->spec->project.env_options.offline;
    env_manager_add_list(PIP_VARIABLES, &work->variables);
    env_manager_add_list(is_offline ? OFFLINE_VARIABLES : NULL, &work->variables);
    kinds[work->recipe.kind]->commands(work);
    command_next(work);
}

/* ---- the cache --------------------------------------------------------------------
 */

static void cache_look(struct env_work *work);

static void on_wake(struct preparation *prep)
{
    struct env_work *work = prep->work;
    struct err err = {};
    if (work->in_job) {
        return;
    }
    log_give(work, false);
    enum err_code code = cache_retry(&work->entry, &err);
    if (code != ERR_OK) {
        finish(work, code, &err);
        return;
    }
    cache_look(work);
}

/* Somebody may have tidied up by hand. */
static bool is_damaged(const struct env_work *work)
{
    AUTO_FREE char *packages = fsx_path_join(work->entry.dir, ENV_PACKAGES_NAME);
    AUTO_FREE char *needed =
        fsx_path_join(work->prefix, kinds[work->recipe.kind]->needed_file);
    return !fsx_exists(packages) || !fsx_exists(needed);
}

/* Whom we waited for has given up. */
static bool has_failed(struct env_work *work, struct err *err)
{
    char reason[ERR_MSG_SIZE];
    log_verdict(work, reason, sizeof reason);
    if (!work->waited || reason[0] == '\0') {
        return false;
    }
    (void)err_set(err, ERR_IO, "%s", reason);
    return true;
}

static void cache_look(struct env_work *work)
{
    struct err err = {};
    switch (work->entry.state) {
    case CACHE_READY:
        if (!is_damaged(work)) {
            on_ready(work);
            return;
        }
        prepare_say(work->prep, "the environment in %s is corrupt; rebuilding it",
                    work->entry.dir);
        cache_spoil(&work->entry);
        prepare_wake(work->prep, 0, on_wake);
        return;
    case CACHE_BUSY:
        if (!work->waited) {
            prepare_say(work->prep, "the environment is being built by another agent");
        }
        work->waited = true;
        prepare_wake(work->prep, LOOK_MS, on_wake);
        return;
    case CACHE_MINE:
        break;
    }
    if (has_failed(work, &err)) {
        log_give(work, true);
        finish(work, err.code, &err);
        return;
    }
    work->log_given = 0;
    IGNORE_ERR(ftruncate(work->entry.fd, 0), "an old log in front does no harm");
    job_begin(work, lay_out, on_laid_out);
}

void env_program_found(struct env_work *work, enum err_code code, const struct err *err)
{
    struct err failure = *err;
    struct blob_hash hash;
    if (code != ERR_OK) {
        finish(work, code, err);
        return;
    }
    strbuf_addf(&work->recipe.text, "program %s %s\n", work->program_note,
                work->program);
    if (work->recipe.installs_project) { /* a package's path has its hash */
        strbuf_addf(&work->recipe.text, "project %s\n",
                    text_or(work->original, work->prep->made->root));
    }
    blob_of_bytes(work->recipe.text.ptr, work->recipe.text.len, &hash);
    hash.hex[NAME_LEN] = '\0';
    code = cache_open(work->prep->preparer->cache_dir, ENV_CACHE_KIND, hash.hex,
                      &work->entry, &failure);
    if (code != ERR_OK) {
        finish(work, code, &failure);
        return;
    }
    work->prefix =
        fsx_path_join(work->entry.dir, work->managed.manager != NULL ? ENV_PROJECT_NAME
                                                                     : ENV_PREFIX_NAME);
    cache_look(work);
}

/* ---- the step ---------------------------------------------------------------------
 */

/* On the pool. */
static void recipe_read(struct env_work *work)
{
    IGNORE_ERR(env_recipe_read(work->prep->sweep->spec, work->prep->made->directory,
                               &work->recipe, &work->job_err),
               "looked at on the loop's thread");
    if (work->recipe.kind == ENV_APPTAINER) {
        env_apptainer_locate(work);
    } else if (work->recipe.kind == ENV_SYSTEM && work->job_err.code == ERR_OK
               && env_managed_may_apply(work->prep)) {
        env_managed_locate(work);
    }
}

static void on_recipe(struct env_work *work)
{
    struct err err = {};
    if (work->recipe.kind != ENV_SYSTEM || work->managed.manager != NULL) {
        kinds[work->recipe.kind]->find(work);
    } else {
        finish(work, ERR_OK, &err);
    }
}

static void environment_begin(struct preparation *prep)
{
    struct err none = {};
    if (sweep_spec_env(prep->sweep->spec)->kind == ENV_SYSTEM
        && !env_managed_may_apply(prep)) {
        prepare_done(prep, ERR_OK, &none);
        return;
    }
    struct env_work *work = mem_alloc(sizeof *work);
    work->prep = prep;
    work->entry.fd = -1;
    work->probe_fd = -1;
    tool_init(&work->tool);
    prep->work = work;
    job_begin(work, recipe_read, on_recipe);
}

static void nothing(struct env_work *) {}

/* The end must not come from in here: it comes from the pool, with ERR_CLOSED. */
static void environment_hurry(struct preparation *prep)
{
    struct env_work *work = prep->work;
    if (work != NULL && !work->in_job) {
        tool_close(&work->tool);
        job_begin(work, nothing, nothing);
    }
}

const struct prepare_step prepare_environment = { .name = "environment",
                                                  .begin = environment_begin,
                                                  .hurry = environment_hurry };
