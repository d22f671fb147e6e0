/* SPDX-License-Identifier: Apache-2.0 */
/* batch_system.c – runs one child process for each call, collects its output and
 * enforces its timeout.
 *
 * A program may leave a process behind that keeps its output open, as ssh does with a
 * tunnel. A call therefore ends when the program exits, not at the end of its output.
 */
#include "coordinator/batch_system.h"

#include <signal.h>

#include "base/base.h"
#include "base/json_reader.h"
#include "base/list.h"
#include "base/minmax.h"
#include "base/sys/fsx.h"
#include "base/sys/shell_state.h"
#include "base/sys/subprocess.h"
#include "coordinator/pool_program.h"

/* A batch system under load may take a minute to answer. */
#define CALL_MS 120000
/* Maximum output of a program; enough for thousands of jobs. */
#define OUTPUT_BYTES_MAX ((size_t)4 * 1024 * 1024)

struct run {
    struct list_node node;
    struct batch_system *batch_system;
    struct pool_call *call;
    char *program;
    unsigned features;
    bool is_orphaned; /* the command that ran this pool's calls has just left */
    struct subprocess *process;
    struct strbuf out, err;
};

struct batch_system {
    struct batch_system_config config;
    struct list runs;
    json_t *features; /* by the paths of programs, which are asked once */
    void (*closed)(void *ctx);
    void *closed_ctx;
};

extern char **environ;

struct pool_setting pool_setting_read(const json_t *strings)
{
    return (struct pool_setting){ .programs = json_str(strings, "programs"),
                                  .folder = json_str(strings, "folder"),
                                  .winnow = json_str(strings, "winnow"),
                                  .connect = json_str(strings, "connect"),
                                  .key = json_str(strings, "key"),
                                  .access = json_str(strings, "access"),
                                  .job_lines = json_str(strings, "job_lines") };
}

struct batch_system *batch_system_create(const struct batch_system_config *config)
{
    struct batch_system *batch_system = mem_alloc(sizeof *batch_system);
    batch_system->config = *config;
    list_init(&batch_system->runs);
    batch_system->features = json_object();
    return batch_system;
}

/* ---- output ---- */

/* The last non-empty line, which usually has the error. */
static char *last_line(struct str text)
{
    struct str line = {};
    struct str last = STR_LIT("");
    while (str_split_next(&text, '\n', &line)) {
        line = str_trim(line);
        last = line.len > 0 ? line : last;
    }
    last.len = MIN_OF(last.len, CAUSE_BYTES_MAX / 2);
    return mem_strndup(last.ptr, last.len);
}

static char *find_program(const struct pool_setting *setting, const char *kind)
{
    return strchr(kind, '/') != NULL
               ? mem_strdup(kind)
               : fsx_path_join(text_or(setting->programs, "."), kind);
}

static char *describe_failure(struct run *run, const struct subprocess_result *result)
{
    if (result->start_error != NULL) {
        return mem_printf("'%s' cannot be run: %s", run->program, result->start_error);
    }
    if (result->timed_out) {
        return mem_printf("'%s %s' took longer than %d s", run->call->program,
                          run->call->words.ptr[0], CALL_MS / 1000);
    }
    if (str_trim(strbuf_str(&run->err)).len > 0) {
        return last_line(strbuf_str(&run->err));
    }
    return mem_printf("'%s %s' ended with %s %d", run->call->program,
                      run->call->words.ptr[0],
                      result->signal != 0 ? "signal" : "exit status",
                      result->signal != 0 ? result->signal : (int)result->status);
}

static void tell(struct run *run, const struct subprocess_result *result)
{
    const struct batch_system *batch_system = run->batch_system;
    bool exited =
        result->start_error == NULL && !result->timed_out && result->signal == 0;
    bool ok = exited && result->status == 0;
    bool terminated =
        run->is_orphaned
        || (!result->timed_out
            && (result->signal == SIGTERM || result->status == 128 + SIGTERM));
    AUTO_FREE char *failure = ok ? NULL : describe_failure(run, result);
    struct pool_answer answer = { .pool = run->call->pool,
                                  .call = run->call->call,
                                  .jobs = run->call->jobs.ptr,
                                  .jobs_len = run->call->jobs.len,
                                  .ok = ok,
                                  .features = run->features,
                                  .terminated = terminated,
                                  .limited =
                                      exited && result->status == POOL_EXIT_LIMIT,
                                  .text = ok ? strbuf_cstr(&run->out) : failure };
    if (batch_system->closed == NULL) {
        batch_system->config.on_response(batch_system->config.ctx, &answer);
    }
}

static void on_end(void *ctx, const struct subprocess_result *result)
{
    struct run *run = ctx;
    struct batch_system *batch_system = run->batch_system;
    tell(run, result);
    list_remove(&batch_system->runs, &run->node);
    strbuf_fini(&run->out);
    strbuf_fini(&run->err);
    pool_call_destroy(run->call);
    mem_free(run->program);
    mem_free(run);
    if (batch_system->closed != NULL && list_is_empty(&batch_system->runs)) {
        void (*closed)(void *) = batch_system->closed;
        void *closed_ctx = batch_system->closed_ctx;
        mem_free(batch_system);
        closed(closed_ctx);
    }
}

/* ---- the process ---- */

static void on_stdout(void *ctx, struct str bytes)
{
    struct run *run = ctx;
    strbuf_add_str(&run->out, bytes);
}

static void on_stderr(void *ctx, struct str bytes)
{
    struct run *run = ctx;
    strbuf_add_str(&run->err, bytes);
}

typedef VEC(char *) words;

/* Appended after the inherited variables, which they override. */
static void make_env(const struct run *run,
                     const struct pool_setting *config,
                     const char *const *inherited,
                     words *out)
{
    for (const char *const *at = inherited; *at != NULL; at++) {
        if (strncmp(*at, "WINNOW_", 7) != 0) {
            vec_push(out, mem_strdup(*at));
        }
    }
    for (size_t i = 0; i < run->call->env.len; i++) {
        struct str entry = str_from(run->call->env.ptr[i]);
        struct str before = STR_LIT("WINNOW_BEFORE=");
        vec_push(out, config->job_lines != NULL && str_starts(entry, before)
                          ? mem_printf("%s%s%s", before.ptr, config->job_lines,
                                       entry.ptr + before.len)
                          : mem_strdup(entry.ptr));
    }
    vec_push(out, mem_printf("WINNOW_PROGRAM=%s", config->winnow));
    if (config->connect != NULL) {
        vec_push(out, mem_printf("WINNOW_CONNECT=%s", config->connect));
    }
    if (config->key != NULL) {
        vec_push(out, mem_printf("WINNOW_KEY=%s", config->key));
    }
    if (config->access != NULL) {
        vec_push(out, mem_printf("WINNOW_ACCESS=%s", config->access));
    }
    vec_push(out, NULL);
}

static void words_free(words *list)
{
    vec_destroy_all(list, mem_free);
}

static unsigned features_of(const struct run *run, const char *directory)
{
    json_t *known = run->batch_system->features;
    AUTO_FREE char *path = fsx_path_join(text_or(directory, "."), run->program);
    if (json_object_get(known, path) == NULL) {
        AUTO_POOL_DESCRIPTION struct pool_description program =
            pool_describe(&(struct pool_spec){ .kind = path }, NULL);
        json_object_set_new_nocheck(known, path, json_integer(program.features));
    }
    return (unsigned)json_int(known, path);
}

static void spawn(struct run *run, const struct pool_setting *setting)
{
    AUTO_FREE const char **shell = shell_state_words(setting->shell);
    words args = {};
    words env = {};
    vec_push(&args, mem_strdup(run->program));
    for (size_t i = 0; i < run->call->words.len; i++) {
        vec_push(&args, mem_strdup(run->call->words.ptr[i]));
    }
    vec_push(&args, NULL);
    make_env(run, setting, shell != NULL ? shell + 1 : (const char *const *)environ,
             &env);
    struct subprocess_config config = { .loop = run->batch_system->config.loop,
                                        .argv = args.ptr,
                                        .env = env.ptr,
                                        .cwd =
                                            shell != NULL ? shell[0] : setting->folder,
                                        .timeout_ms = CALL_MS,
                                        .own_session =
                                            run->batch_system->config.own_session,
                                        .on_stdout = on_stdout,
                                        .on_stderr = on_stderr,
                                        .on_end = on_end,
                                        .ctx = run };
    run->features = features_of(run, config.cwd);
    IGNORE_ERR(subprocess_start(&config, &run->process) != NULL, "on_end reports it");
    words_free(&args);
    words_free(&env);
}

void batch_system_call(struct batch_system *batch_system,
                       const struct pool_setting *setting,
                       struct pool_call *call)
{
    struct run *run = mem_alloc(sizeof *run);
    run->batch_system = batch_system;
    run->call = call;
    run->is_orphaned = setting->winnow == NULL;
    run->program = run->is_orphaned ? mem_strdup("/dev/null")
                                    : find_program(setting, call->program);
    strbuf_init(&run->out, OUTPUT_BYTES_MAX);
    strbuf_init(&run->err, OUTPUT_BYTES_MAX);
    list_add_tail(&batch_system->runs, &run->node);
    spawn(run, setting);
}

void batch_system_close(struct batch_system *batch_system,
                        void (*closed)(void *ctx),
                        void *ctx)
{
    json_decref(mem_take(&batch_system->features));
    batch_system->closed = closed;
    batch_system->closed_ctx = ctx;
    if (list_is_empty(&batch_system->runs)) {
        mem_free(batch_system);
        closed(ctx);
        return;
    }
    LIST_FOREACH (node, &batch_system->runs) {
        struct run *run = container_of(node, struct run, node);
        subprocess_kill(run->process, SIGTERM);
    }
}
