/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_coordinator_job.c – the steps inside a coordinator's batch job:
 *
 *   run          coordinate until the sweep stops or the job is about to time out
 *   next STATUS  after `run` has exited or crashed, submit the next job if needed
 *   signalled    after a signal, submit the next job only if this one was preempted */
#include "cli/io/cmd.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/batch/job.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/num.h"
#include "base/sys/clock.h"
#include "base/sys/log.h"
#include "base/sys/process.h"
#include "cli/io/output.h"
#include "cli/io/where_options.h"
#include "cli/run/start.h"
#include "coordinator/launch/coordinator_job.h"
#include "core/spec/pool_spec.h"
#include "store/shared_home.h"

/* The hand-over begins a quarter of the job's time before its end, or at most this
 * long. */
#define LEAD_MS_MAX ((int64_t)5 * 60 * 1000)
/* A coordinator that has lived this long is not in a crash loop. */
#define HEALTHY_MS ((int64_t)10 * 60 * 1000)
/* A command may hold the home for a moment when the job starts. */
#define HOLDER_WAIT_MS 30000
#define HOLDER_POLL_MS 250
/* When a job is cancelled, its coordinator may exit before the signal reaches its
 * shell. */
#define SIGNAL_WAIT_MS  2000
#define SUBMIT_TRIES    30
#define SUBMIT_RETRY_MS 10000

struct job {
    const char *home;
    struct launch launch;
    uint32_t number; /* of this job */
    struct mono begun;
    int64_t hand_over_ms; /* after `begun`; 0: the job has no time limit */
    bool has_counted;
    uint64_t ended_at_start;
};

/* ---- run ---- */

static void note_progress(struct job *job)
{
    if (job->launch.job_starts > 0) {
        job->launch.job_starts = 0;
        IGNORE_ERR(launch_write(job->home, &job->launch, NULL),
                   "it only limits restarts");
    }
}

static bool on_tick(void *ctx, uint64_t trials_ended)
{
    struct job *job = ctx;
    int64_t age_ms = mono_diff_ms(clock_mono(), job->begun);
    bool is_due = job->hand_over_ms > 0 && age_ms >= job->hand_over_ms;
    if (!job->has_counted) {
        job->has_counted = true;
        job->ended_at_start = trials_ended;
    }
    if (is_due || trials_ended > job->ended_at_start || age_ms > HEALTHY_MS) {
        note_progress(job);
    }
    return is_due;
}

static int64_t hand_over_ms(const struct launch *launch)
{
    AUTO_POOL_SPEC struct pool_spec *pool = NULL;
    int64_t left_ms = job_left_ms();
    if (left_ms == 0
        && pool_spec_parse(launch->job_pool, "pool", &pool, NULL) == ERR_OK) {
        left_ms = pool->time_ms;
    }
    return left_ms - (left_ms / 4 < LEAD_MS_MAX ? left_ms / 4 : LEAD_MS_MAX);
}

static void await_free_home(const char *home)
{
    struct mono begun = clock_mono();
    while (mono_diff_ms(clock_mono(), begun) < HOLDER_WAIT_MS) {
        AUTO_HOLDER struct holder holder;
        if (home_holder(home, &holder, NULL) != ERR_OK
            || holder.state != HOLDER_CURRENT) {
            return;
        }
        clock_sleep_ms(HOLDER_POLL_MS);
    }
}

static bool has_failed_too_often(const struct job *job)
{
    if (job->launch.job_starts < COORDINATOR_JOB_STARTS_MAX) {
        return false;
    }
    output_say(
        "the coordinator failed %u times in a row and is not started again; fix the "
        "errors above, then run: winnow resume %s --detach",
        (unsigned)job->launch.job_starts, job->launch.sweep_name);
    return true;
}

/* Starts are counted here and not after a crash, because the batch system also restarts
 * jobs, as after the failure of a node. */
static int run(struct job *job)
{
    AUTO_FREE char *process = process_describe_self();
    struct local_run_config config = { .home = job->home,
                                       .sweep = job->launch.sweep_id,
                                       .mode = LOCAL_RUN_CONTINUE,
                                       .serves_later_sweeps = true,
                                       .hooks = { .tick = on_tick, .ctx = job } };
    struct err err = { 0 };
    if (has_failed_too_often(job)) {
        return 0;
    }
    start_config_from(&job->launch, &config);
    /* The store has the pool with its users' changes, unless it failed and was removed.
     */
    config.pool = job->launch.job_starts > 0 ? config.pool : NULL;
    job->launch.job_starts++;
    job->begun = clock_mono();
    job->hand_over_ms = hand_over_ms(&job->launch);
    log_info("coordinator_job", "number=%u process=\"%s\"", (unsigned)job->number,
             process);
    if (chdir(job->launch.directory) != 0) {
        err_set_errno(&err, errno, "cannot enter '%s'", job->launch.directory);
    }
    if (launch_write(job->home, &job->launch, &err) != ERR_OK || err.code != ERR_OK) {
        return output_fail(&err);
    }
    await_free_home(job->home);
    return local_run(&config);
}

/* ---- the next job ---- */

/* A new job usually starts sooner than a requeued one, but a submit limit may forbid
 * it. */
static int continue_elsewhere(struct job *job)
{
    struct err submit = { 0 };
    struct err requeue = { 0 };
    if (has_failed_too_often(job)) {
        return 1;
    }
    for (unsigned i = 0; i < SUBMIT_TRIES; i++) {
        if (coordinator_job_submit(job->home, &job->launch, &submit) == ERR_OK) {
            output_say("submitted the coordinator's next job");
            return 0;
        }
        output_say("cannot submit the coordinator's next job: %s; requeueing this one",
                   submit.msg);
        if (coordinator_job_requeue(&job->launch, &requeue) == ERR_OK) {
            return 0;
        }
        output_say("cannot requeue it: %s", requeue.msg);
        clock_sleep_ms(SUBMIT_RETRY_MS);
    }
    output_say("the sweep has no coordinator; run: winnow resume %s --detach",
               job->launch.sweep_name);
    return 1;
}

static int next(struct job *job, const char *status)
{
    uint64_t number = 0;
    if (status == NULL || num_parse_u64(str_from(status), &number) != ERR_OK
        || number == 0) {
        return 0;
    }
    if (number != LOCAL_RUN_HANDED_OVER) {
        output_say("the coordinator exited with status %s", status);
        clock_sleep_ms(SIGNAL_WAIT_MS);
    }
    return continue_elsewhere(job);
}

static int signalled(struct job *job)
{
    job_check_fn is_preempted = job_preemption_check();
    if (is_preempted != NULL && is_preempted()) {
        return continue_elsewhere(job);
    }
    output_say("the coordinator's job was ended; unless the batch system requeues it, "
               "continue with: winnow resume %s --detach",
               job->launch.sweep_name);
    return 0;
}

static uint32_t own_number(void)
{
    /* The environment does not change. NOLINTNEXTLINE(concurrency-mt-unsafe) */
    const char *name = getenv(JOB_ENV);
    const char *dash = name != NULL ? strrchr(name, '-') : NULL;
    uint64_t number = 0;
    return dash != NULL && num_parse_u64(str_from(dash + 1), &number) == ERR_OK
               ? (uint32_t)number
               : 0;
}

int cmd_coordinator_job(const struct opts *opts)
{
    struct where where;
    struct err err = { 0 };
    where_resolve_home(opts, &where);
    struct job job = { .home = where.home, .number = own_number() };
    const char *step = opts->args[0];
    int status = 0;
    if (!launch_read(job.home, &job.launch)) {
        err_set(&err, ERR_STATE, "no detached sweep in '%s'", job.home);
        return output_fail(&err);
    }
    /* This job is newer than the record if its submission was reported as failed. */
    job.launch.job_number =
        job.number > job.launch.job_number ? job.number : job.launch.job_number;
    if (job.launch.job_pool == NULL || job.number < job.launch.job_number) {
        output_say("another coordinator has replaced this job");
    } else if (strcmp(step, "run") == 0) {
        status = run(&job);
    } else if (strcmp(step, "next") == 0) {
        status = next(&job, opts->args_len > 1 ? opts->args[1] : NULL);
    } else {
        status = signalled(&job);
    }
    launch_fini(&job.launch);
    return status;
}
