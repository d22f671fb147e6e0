/* SPDX-License-Identifier: Apache-2.0 */
/* start.c – starts a sweep's coordinator and writes the launch record. */
#include "cli/run/start.h"

#include <string.h>

#include "base/mem.h"
#include "base/shell_word.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "base/sys/process.h"
#include "cli/background.h"
#include "cli/io/output.h"
#include "cli/io/where_options.h"
#include "cli/run/attach.h"
#include "coordinator/launch/coordinator_job.h"
#include "core/spec/pool_spec.h"
#include "store/shared_home.h"

/* After this long in the queue, the coordinator's job is no longer waited for. */
#define QUEUE_WAIT_MS   60000
#define POLL_MS         250
#define STATUS_EVERY_MS 2000
#define LIMIT_RETRY_MS  10000

struct start {
    struct local_run_config *config;
    const struct launch *earlier; /* that is being continued; NULL: none */
    bool detach;
    char *first_pool; /* as in struct launch */
    char *job_pool;   /* NULL: the coordinator runs on this machine */
    char *directory;
    struct background background;
    bool started; /* the sweep has work to do, and its launch is recorded */
};

static void start_fini(struct start *start)
{
    mem_free(start->first_pool);
    mem_free(start->job_pool);
    mem_free(start->directory);
}

void start_config_from(const struct launch *launch, struct local_run_config *config)
{
    config->has_pool = launch->first_pool != NULL;
    config->pool = launch->pool;
    config->listen = config->listen != NULL ? config->listen : launch->listen;
    config->http = config->http != NULL ? config->http : launch->http;
    if (config->artifact_quota_bytes == 0) {
        config->artifact_quota_bytes = (uint64_t)launch->artifact_quota_bytes;
    }
    if (config->log_limit_bytes == 0) {
        config->log_limit_bytes = (uint64_t)launch->log_limit_bytes;
    }
    if (config->log_age_ms == 0) {
        config->log_age_ms = launch->log_age_ms;
    }
}

/* Owned; NULL: the sweep has no pool. */
static char *first_pool(const struct local_run_config *config,
                        const struct launch *earlier)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    if (earlier != NULL || config->pool != NULL || !config->has_pool) {
        return mem_strdup(earlier != NULL ? earlier->first_pool : config->pool);
    }
    pool_spec_print(config->spec->pools[0], &text);
    return strbuf_take(&text);
}

static enum err_code read_options(struct start *start,
                                  const struct opts *opts,
                                  const struct launch *earlier,
                                  struct err *err)
{
    AUTO_POOL_SPEC struct pool_spec *pool = NULL;
    start->first_pool = first_pool(start->config, earlier);
    if (start->first_pool != NULL
        && pool_spec_parse(start->first_pool, "pool", &pool, err) != ERR_OK) {
        return err->code;
    }
    const char *place = opts->values[OPT_COORDINATOR];
    const char *args = opts->values[OPT_COORDINATOR_ARGS];
    start->detach = opt_given(opts, OPT_DETACH);
    if (place != NULL && strcmp(place, "here") != 0 && strcmp(place, "job") != 0) {
        return err_set(err, ERR_USAGE, "--coordinator is '%s', expected here or job",
                       place);
    }
    bool is_job = place != NULL
                      ? strcmp(place, "job") == 0
                      : start->detach && pool != NULL && coordinator_job_is_usual(pool);
    if ((place != NULL || args != NULL) && !start->detach) {
        return err_set(err, ERR_USAGE,
                       "--coordinator and --coordinator-args need --detach");
    }
    if (!is_job) {
        return args == NULL
                   ? ERR_OK
                   : err_set(
                       err, ERR_USAGE,
                       "--coordinator-args needs a coordinator that runs as a job");
    }
    if (pool == NULL
        || (!coordinator_job_is_usual(pool) && strchr(pool->kind, '/') == NULL)) {
        return err_set(
            err, ERR_USAGE,
            "--coordinator job needs a pool of Slurm, PBS or LSF, or a program of "
            "your own");
    }
    if (args == NULL && earlier != NULL && earlier->job_pool != NULL) {
        start->job_pool = mem_strdup(earlier->job_pool);
        return ERR_OK;
    }
    return coordinator_job_describe(pool, args, &start->job_pool, err);
}

static enum err_code record_launch(const struct start *start,
                                   const char *id,
                                   const char *name,
                                   struct err *err)
{
    const struct local_run_config *config = start->config;
    AUTO_LAUNCH struct launch last = { .json = NULL };
    if (!config->has_pool && !start->detach && !launch_is_any(config->home)) {
        return ERR_OK;
    }
    IGNORE_ERR(launch_read(config->home, &last), "then jobs are numbered from 1");
    /* A sweep that was submitted to another one's coordinator continues along with it.
     */
    bool is_inherited = start->earlier != NULL && start->detach;
    struct launch launch = { .sweep_id = is_inherited ? start->earlier->sweep_id : id,
                             .sweep_name = name,
                             .directory = start->directory,
                             .first_pool = start->first_pool,
                             .pool = config->pool,
                             .listen = config->listen,
                             .http = config->http,
                             .artifact_quota_bytes =
                                 (int64_t)config->artifact_quota_bytes,
                             .log_limit_bytes = (int64_t)config->log_limit_bytes,
                             .log_age_ms = config->log_age_ms,
                             .detached = start->detach,
                             .job_pool = start->job_pool,
                             .job_number = last.job_number };
    return launch_record(config->home, id, &launch, err);
}

static enum err_code
on_started(void *ctx, const char *id, const char *name, struct err *err)
{
    struct start *start = ctx;
    enum err_code code = record_launch(start, id, name, err);
    start->started = code == ERR_OK;
    if (code != ERR_OK || !start->detach || start->job_pool != NULL) {
        return code;
    }
    AUTO_FREE char *log = fsx_path_join(start->config->home, COORDINATOR_LOG_FILE);
    AUTO_FREE char *process = process_describe_self();
    output_say("the coordinator continues in the background as %s", process);
    attach_print_help(start->config->home, name);
    return background_leave_terminal(&start->background, log, err);
}

static int run_in_background(struct start *start)
{
    int status = 0;
    start->config->serves_later_sweeps = true;
    return background_fork(&start->background, &status) ? local_run(start->config)
                                                        : status;
}

/* ---- as a job ---- */

static enum err_code make_home_shared(const char *home, struct err *err)
{
    AUTO_FREE char *db = fsx_path_join(home, "store.db");
    if (home_is_shared(home)) {
        return ERR_OK;
    }
    if (fsx_exists(db)) {
        return err_set(
            err, ERR_STATE,
            "a coordinator in a job cannot use the local home '%s': run winnow "
            "move-home first, or pass --coordinator here",
            home);
    }
    enum err_code code = fsx_mkdirs(home, 0700, err);
    return code == ERR_OK ? home_make_shared(home, NULL, err) : code;
}

static enum err_code
submit_first_job(const char *home, struct launch *launch, struct err *err)
{
    AUTO_FREE char *real = NULL;
    enum err_code code = fsx_real_path(home, &real, err);
    code = code == ERR_OK ? coordinator_job_submit(real, launch, err) : code;
    if (code == ERR_AGAIN) {
        output_say("waiting for a submit limit to allow the coordinator's job: %s",
                   err->msg);
    }
    while (code == ERR_AGAIN) {
        clock_sleep_ms(LIMIT_RETRY_MS);
        code = coordinator_job_submit(real, launch, err);
    }
    if (code == ERR_STATE) {
        output_say("the batch system refused the coordinator's job: %s", err->msg);
        return err_set(err, code,
                       "it has one CPU and no GPU; give it other arguments with "
                       "--coordinator-args, or pass --coordinator here");
    }
    return code;
}

/* Returns when the coordinator responds, its job has ended, or it has been queued for
 * long. */
static void await_job(const char *home,
                      const struct launch *launch,
                      struct coordinator_job_status *job)
{
    const struct where where = { .home = home };
    struct mono begun = clock_mono();
    struct mono asked = begun;
    *job = (struct coordinator_job_status){ .exists = true, .queued = true };
    while (job->exists && mono_diff_ms(clock_mono(), begun) < QUEUE_WAIT_MS) {
        struct coordinator_job_status now;
        clock_sleep_ms(POLL_MS);
        bool responds = where_request(&where, "ping", NULL, NULL, NULL) == ERR_OK;
        if (responds || mono_diff_ms(clock_mono(), asked) >= STATUS_EVERY_MS) {
            *job = coordinator_job_status(launch, &now, NULL) == ERR_OK ? now : *job;
            asked = clock_mono();
        }
        if (responds) {
            return;
        }
    }
}

/* A short sweep may be over before its coordinator was seen. */
static int report_ended_job(const struct start *start, const struct launch *launch)
{
    const struct where where = { .home = start->config->home };
    AUTO_FREE char *log = fsx_path_join(where.home, COORDINATOR_LOG_FILE);
    int status =
        local_run_result(&where, launch->sweep_name, true, start->config->quiet);
    if (status != 0 && fsx_exists(log)) {
        output_say("the coordinator's output is in '%s'", log);
    } else if (status != 0) {
        output_say(
            "the job wrote nothing to '%s': check that the compute nodes mount it",
            log);
    }
    return status;
}

static void print_job_arguments(const struct launch *launch)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    AUTO_POOL_SPEC struct pool_spec *pool = NULL;
    IGNORE_ERR(pool_spec_parse(launch->job_pool, "pool", &pool, NULL),
               "it was just printed");
    for (size_t i = 0; pool != NULL && i < pool->args_len; i++) {
        strbuf_adds(&text, i == 0 ? " and the arguments " : " ");
        shell_word_add(pool->args[i], " ", &text);
    }
    output_say("submitting the coordinator as a job with one CPU%s",
               strbuf_cstr(&text));
}

static int run_as_job(struct start *start)
{
    struct local_run_config *config = start->config;
    AUTO_LAUNCH struct launch launch = { .json = NULL };
    struct coordinator_job_status job;
    struct err err = { 0 };
    if (make_home_shared(config->home, &err) != ERR_OK) {
        return output_fail(&err);
    }
    config->mode = LOCAL_RUN_SUBMIT_ONLY;
    int status = local_run(config);
    if (status != 0 || !start->started) {
        return status;
    }
    if (!launch_read(config->home, &launch)) {
        err_set(&err, ERR_IO, "cannot read the launch record in '%s'", config->home);
        return output_fail(&err);
    }
    print_job_arguments(&launch);
    if (submit_first_job(config->home, &launch, &err) != ERR_OK) {
        return output_fail(&err);
    }
    await_job(config->home, &launch, &job);
    AUTO_FREE char *text = coordinator_job_status_text(&job);
    output_say("%s", text);
    if (!job.exists) {
        return report_ended_job(start, &launch);
    }
    attach_print_help(config->home, launch.sweep_name);
    return 0;
}

int start_sweep(const struct opts *opts,
                const struct launch *earlier,
                struct local_run_config *config)
{
    CLEANUP(start_fini) struct start start = { .config = config, .earlier = earlier };
    struct err err = { 0 };
    int status = 0;
    if (read_options(&start, opts, earlier, &err) != ERR_OK
        || fsx_real_path(".", &start.directory, &err) != ERR_OK) {
        return output_fail(&err);
    }
    if (attach(opts, config, &status)) {
        return status;
    }
    offer_warn_of_pool(opts, config->has_pool);
    if (earlier != NULL && !config->quiet) {
        output_say("continuing in the sweep's pool; with --slots N trials run on this "
                   "machine");
    }
    config->hooks = (struct local_run_hooks){ .started = on_started, .ctx = &start };
    return start.job_pool != NULL ? run_as_job(&start)
           : start.detach         ? run_in_background(&start)
                                  : local_run(config);
}
