/* SPDX-License-Identifier: Apache-2.0 */
/* coordinator_job.c – writes the shell script of a coordinator's job, and calls the
 * pool program to submit, query, requeue or cancel it. */
#include "client/launch/launch.h"

#include <stdio.h>
#include <sysexits.h>
#include <unistd.h>

#include "base/shell_word.h"
#include "base/sys/command.h"
#include "base/sys/fsx.h"
#include "base/times.h"
#include "coordinator/pool/pool.h"
#include "core/spec/command_internal.h"
#include "core/spec/pool_spec.h"

#define CALL_MS          120000
#define OUTPUT_BYTES_MAX ((size_t)64 * 1024)
/* Enough for sweeps of several hundred thousand trials. */
#define MEMORY_MB 1024u

extern char **environ;

/* ---- what the job requests ---- */

enum err_code coordinator_job_describe(const struct pool_spec *pool,
                                       const char *args,
                                       char **out,
                                       struct err *err)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    AUTO_VEC VEC(char *) words = {};
    struct split_words given = { .list = {} };
    size_t at = 0;
    AUTO_POOL_DESCRIPTION struct pool_description program = pool_describe(pool, NULL);
    if (pool->time_ms == 0 && (program.features & POOL_HAS_DEFAULT_TIME) == 0) {
        return err_set(err, ERR_USAGE,
                       "the coordinator's job needs a time limit: pass --time, or run "
                       "it on this machine with --coordinator here");
    }
    if (args != NULL && split_command(str_from(args), &given, &at, err) != ERR_OK) {
        split_words_fini(&given);
        return err_wrap(err, "--coordinator-args");
    }
    for (size_t i = 0; i < given.list.len; i++) {
        vec_push(&words, given.list.ptr[i].text);
    }
    for (size_t i = 0; args == NULL && i < program.coordinator_args.len; i++) {
        vec_push(&words, program.coordinator_args.ptr[i]);
    }
    struct pool_spec job = *pool;
    job.before = NULL;
    job.args = words.ptr;
    job.args_len = words.len;
    pool_spec_print(&job, &text);
    split_words_fini(&given);
    *out = strbuf_take(&text);
    return ERR_OK;
}

/* ---- calling the pool's program ---- */

struct call {
    struct pool_spec *pool;
    VEC(char *) words, environment;
};

static void call_fini(struct call *call)
{
    vec_destroy_all(&call->words, mem_free);
    vec_destroy_all(&call->environment, mem_free);
    pool_spec_destroy(call->pool);
}

#define AUTO_CALL CLEANUP(call_fini)

/* Owned. */
static char *job_name(const struct launch *launch)
{
    return mem_printf("winnow-%.8s-coordinator-%u", launch->sweep_id,
                      (unsigned)launch->job_number);
}

static enum err_code call_init(struct call *call,
                               const struct launch *launch,
                               const char *verb,
                               struct err *err)
{
    AUTO_FREE char *programs = pool_programs();
    *call = (struct call){ .pool = NULL };
    enum err_code code = pool_spec_parse(launch->job_pool, "pool", &call->pool, err);
    if (code != ERR_OK) {
        return code;
    }
    const struct pool_spec *pool = call->pool;
    bool is_path = strchr(pool->kind, '/') != NULL;
    if (!is_path && programs == NULL) {
        return err_set(err, ERR_NOTFOUND,
                       "the pool programs (share/winnow/pools) are not installed");
    }
    /* dash would drop exported functions. */
    const char *const in_directory[] = { fsx_exists("/bin/bash") ? "/bin/bash"
                                                                 : "/bin/sh",
                                         "-c", "cd \"$0\" && exec \"$@\"",
                                         launch->directory };
    for (size_t i = 0; i < ARRAY_LEN(in_directory); i++) {
        vec_push(&call->words, mem_strdup(in_directory[i]));
    }
    vec_push(&call->words,
             fsx_path_join(is_path ? launch->directory : programs, pool->kind));
    vec_push(&call->words, mem_strdup(verb));
    for (size_t i = 0; i < pool->options_len; i++) {
        vec_push(&call->environment,
                 mem_printf("WINNOW_POOL_%s=%s", pool->options[i].name,
                            pool->options[i].value));
    }
    return ERR_OK;
}

static enum err_code call_run(struct call *call, struct strbuf *out, struct err *err)
{
    int status = 0;
    vec_push(&call->words, NULL);
    vec_push(&call->environment, NULL);
    struct command command = { .argv = (const char *const *)call->words.ptr,
                               .environment =
                                   (const char *const *)call->environment.ptr,
                               .timeout_ms = CALL_MS,
                               .status_out = &status };
    enum err_code code = command_run(&command, out, err);
    if (code == ERR_STATE && status == EX_TEMPFAIL) {
        return err != NULL ? err_set(err, ERR_AGAIN, "%s", err->msg) : ERR_AGAIN;
    }
    return code;
}

/* ---- submitting ---- */

static void
add_command(const char *winnow, const char *home, const char *step, struct strbuf *out)
{
    shell_word_add(winnow, "\n", out);
    strbuf_adds(out, " coordinator-job --home ");
    shell_word_add(home, "\n", out);
    strbuf_addf(out, " %s", step);
}

static void add_exports(const char *launch_id, struct strbuf *out)
{
    strbuf_addf(out, "export " LAUNCH_ENV "=%s\n", launch_id);
    for (char **at = environ; *at != NULL; at++) {
        if (strncmp(*at, "SBATCH_", 7) == 0
            || str_starts(str_from(*at), STR_LIT(HOME_LEASE_ENV "="))) {
            strbuf_adds(out, "export ");
            shell_word_add(*at, "\n", out);
            strbuf_addc(out, '\n');
        }
    }
}

char *coordinator_job_standby_lines(const char *home, const char *launch_id)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(YAML_BYTES_MAX);
    add_exports(launch_id, &out);
    strbuf_adds(&out, "export " STANDBY_ENV "=");
    shell_word_add(home, "\n", &out);
    strbuf_addc(&out, '\n');
    return strbuf_take(&out);
}

/* The user's SBATCH_* defaults are for the jobs of agents: they are withheld where they
 * would enlarge this job, and restored inside it. The shell stays in place as the
 * coordinator's parent, so that it can act after a crash. A signal from the batch
 * system reaches the shell too, which is how cancelling the job differs from killing
 * the coordinator. */
static char *job_lines(const char *winnow, const char *home, const char *launch_id)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(YAML_BYTES_MAX);
    AUTO_FREE char *log = fsx_path_join(home, COORDINATOR_LOG_FILE);
    add_exports(launch_id, &out);
    strbuf_adds(&out, "signalled() {\n    exec ");
    add_command(winnow, home, "signalled", &out);
    strbuf_adds(&out, "\n}\ntrap signalled TERM INT\nexec >>");
    shell_word_add(log, "\n", &out);
    strbuf_adds(&out, " 2>&1\n");
    add_command(winnow, home, "run", &out);
    strbuf_adds(&out, "\nexec ");
    add_command(winnow, home, "next $?", &out);
    return strbuf_take(&out);
}

static enum err_code submit_job(const char *home,
                                const struct launch *launch,
                                unsigned memory_mb,
                                struct err *err)
{
    static const char *const fixed[] = {
        "WINNOW_SLOTS=1",     "WINNOW_CPUS=1",          "WINNOW_GPUS=0",
        "WINNOW_NODES=1",     "WINNOW_IDLE_S=1",        "SBATCH_GRES",
        "SBATCH_GPUS",        "SBATCH_GPUS_PER_NODE",   "SBATCH_GPUS_PER_TASK",
        "SBATCH_MEM_PER_GPU", "SBATCH_GPUS_PER_SOCKET", "SBATCH_EXCLUSIVE",
        "SBATCH_SIGNAL",
    };
    AUTO_CALL struct call call;
    AUTO_FREE char *winnow = NULL;
    enum err_code code = call_init(&call, launch, "ask", err);
    code = code == ERR_OK ? fsx_real_path("/proc/self/exe", &winnow, err) : code;
    if (code != ERR_OK) {
        return code;
    }
    AUTO_FREE char *name = job_name(launch);
    AUTO_FREE char *lines = job_lines(winnow, home, launch->sweep_id);
    for (size_t i = 0; i < ARRAY_LEN(fixed); i++) {
        vec_push(&call.environment, mem_strdup(fixed[i]));
    }
    vec_push(&call.environment, mem_printf("WINNOW_JOB=%s", name));
    vec_push(&call.environment, mem_printf("WINNOW_BEFORE=%s", lines));
    vec_push(&call.environment, mem_printf("WINNOW_PROGRAM=%s", winnow));
    vec_push(&call.environment, mem_printf("WINNOW_MEMORY_MB=%u", memory_mb));
    vec_push(&call.environment,
             mem_printf("WINNOW_TIME_S=%lld",
                        (long long)((call.pool->time_ms + MS_PER_S - 1) / MS_PER_S)));
    for (size_t i = 0; i < call.pool->args_len; i++) {
        vec_push(&call.words, mem_strdup(call.pool->args[i]));
    }
    return call_run(&call, NULL, err);
}

/* The number is recorded first, because the job may start at once. */
enum err_code
coordinator_job_submit(const char *home, struct launch *launch, struct err *err)
{
    launch->job_number++;
    enum err_code code = launch_write(home, launch, err);
    code = code == ERR_OK ? submit_job(home, launch, MEMORY_MB, err) : code;
    if (code
        == ERR_STATE) { /* clusters that do not schedule memory refuse the request */
        code = submit_job(home, launch, 0, err);
    }
    if (code != ERR_OK) {
        launch->job_number--;
        IGNORE_ERR(launch_write(home, launch, NULL),
                   "the first error is the one to report");
    }
    return code;
}

enum err_code coordinator_job_requeue(const struct launch *launch, struct err *err)
{
    AUTO_CALL struct call call;
    enum err_code code = call_init(&call, launch, "requeue", err);
    return code == ERR_OK ? call_run(&call, NULL, err) : code;
}

enum err_code
pool_check_request(const char *pool_text, const struct resources *need, struct err *err)
{
    const struct launch launch = { .job_pool = pool_text, .directory = "." };
    AUTO_CALL struct call call;
    enum err_code code = call_init(&call, &launch, "check", err);
    if (code != ERR_OK || !pool_program_has(call.pool, POOL_CHECKS_REQUESTS)) {
        return code;
    }
    struct pool pool = { .spec = call.pool };
    AUTO_FREE char *home_id =
        mem_printf("%08x", (unsigned)getpid()); /* a unique name */
    const struct pool_need each = pool_need_of(need);
    const struct pool_job job = { .size = pool_job_size(call.pool, &each) };
    struct pool_call *ask = pool_call_make(&pool, POOL_ASK, &job, home_id);
    for (size_t i = 0; i < ask->env.len; i++) {
        vec_push(&call.environment, mem_strdup(ask->env.ptr[i]));
    }
    for (size_t i = 0; i < call.pool->args_len; i++) {
        vec_push(&call.words, mem_strdup(call.pool->args[i]));
    }
    pool_call_destroy(ask);
    vec_push(&call.environment, mem_strdup("WINNOW_PROGRAM=winnow"));
    return call_run(&call, NULL, err);
}

/* ---- existing jobs ---- */

static enum err_code call_about(const struct launch *launch,
                                const char *verb,
                                struct strbuf *out,
                                struct err *err)
{
    AUTO_CALL struct call call;
    enum err_code code = call_init(&call, launch, verb, err);
    vec_push(&call.words, job_name(launch));
    return code == ERR_OK ? call_run(&call, out, err) : code;
}

enum err_code coordinator_job_cancel(const struct launch *launch, struct err *err)
{
    return call_about(launch, "back", NULL, err);
}

enum err_code coordinator_job_status(const struct launch *launch,
                                     struct coordinator_job_status *out,
                                     struct err *err)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(OUTPUT_BYTES_MAX);
    AUTO_FREE char *name = job_name(launch);
    *out = (struct coordinator_job_status){ .exists = false };
    enum err_code code = call_about(launch, "look", &text, err);
    struct str rest = strbuf_str(&text);
    struct str line;
    while (code == ERR_OK && str_split_next(&rest, '\n', &line)) {
        struct str fields[4] = { STR_LIT(""), STR_LIT(""), STR_LIT(""), STR_LIT("") };
        for (size_t i = 0;
             i < ARRAY_LEN(fields) && str_split_next(&line, '\t', &fields[i]);) {
            i++;
        }
        if (str_eq_c(fields[0], name)) {
            out->queued = str_eq_c(fields[1], "waits");
            out->cancelled = str_starts(fields[3], STR_LIT("cancelled"));
            out->exists = out->queued || str_eq_c(fields[1], "runs");
            (void)snprintf(out->id, sizeof out->id, "%.*s", STR_ARG(fields[2]));
            (void)snprintf(out->reason, sizeof out->reason, "%.*s", STR_ARG(fields[3]));
        }
    }
    return code;
}

void coordinator_job_withdraw(const struct launch *launch)
{
    struct coordinator_job_status status;
    if (coordinator_job_status(launch, &status, NULL) == ERR_OK && status.queued) {
        IGNORE_ERR(coordinator_job_cancel(launch, NULL),
                   "then it exits when it starts");
    }
}

char *coordinator_job_status_text(const struct coordinator_job_status *status)
{
    bool has_reason = status->reason[0] != '\0';
    return mem_printf("the coordinator's job %s%s%s%s%s%s", status->id,
                      status->id[0] != '\0' ? " " : "",
                      status->queued   ? "is queued"
                      : status->exists ? "is running"
                                       : "has ended",
                      has_reason ? " (" : "", status->reason, has_reason ? ")" : "");
}
