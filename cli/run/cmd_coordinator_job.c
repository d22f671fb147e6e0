/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_coordinator_job.c – the steps inside a coordinator's batch job:
 *
 *   run          coordinate until the sweep stops or the job is about to time out
 *   next STATUS  after `run` has exited or crashed, submit the next job if needed
 *   signalled    after a signal, submit the next job only if this one was preempted
 *
 * One such job is always queued or running. It is not needed for progress, because each
 * job of the pool runs this step beside its agent (client/launch/standby.c):
 *
 *   standby      coordinate whenever no other process does, until the agent exits
 *
 * To coordinate is to hold the launch's sweeps, on the home's coordinator or a new one.
 * If the launch has a command, it is to run that (cli/run/job_command.c). */
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "agent/batch/batch.h"
#include "base/json_reader.h"
#include "base/minmax.h"
#include "base/sys/clock.h"
#include "base/sys/environ.h"
#include "base/sys/log.h"
#include "base/sys/process.h"
#include "cli/run/internal.h"
#include "core/spec/pool_spec.h"

/* The hand-over begins when a quarter of the job's time is left, but at most this long
 * before its end. */
#define LEAD_MS_MAX ((int64_t)5 * 60 * 1000)
/* A coordinator that has lived this long is not in a crash loop. */
#define HEALTHY_MS     ((int64_t)10 * 60 * 1000)
#define HOLDER_POLL_MS 1000
/* A coordinator's job may be using the only slot that the user is allowed. So it exits
 * if the pool's jobs have all been pending for this long, which doubles each time. */
#define YIELD_MS            15000
#define YIELD_DOUBLINGS_MAX 12u
/* A standby checks the home this often, and lets one period pass before it takes over,
 * which on an idle cluster is enough for the coordinator's next job to start. */
#define STANDBY_POLL_MS 5000
/* How long it stays after its agent, to submit the job that replaces its own. */
#define REPLACE_MS_MIN 1200
#define REPLACE_MS_MAX 20000
/* When a job is cancelled, its coordinator may exit before the signal reaches its
 * shell. */
#define SIGNAL_WAIT_MS  2000
#define SUBMIT_RETRY_MS 10000

#define KEEPS_FAILING "the coordinator keeps failing, see " COORDINATOR_LOG_FILE
#define CANCELLED     "the coordinator's job was cancelled"
#define NO_WORK       "the coordinator exited when no sweep was running"

struct job {
    const char *home;
    struct launch launch;
    uint32_t number; /* of this job */
    struct mono begun;
    int64_t hand_over_ms; /* after `begun`; 0: the job has no time limit */
    bool has_counted;
    uint64_t ended_at_start;
    struct mono needed_at; /* when an agent was last connected, or no job pending */
};

static const char *own_launch(void)
{
    return environ_nonempty(LAUNCH_ENV);
}

/* False if this job has nothing to do. */
static bool read_launch(struct job *job)
{
    if (!launch_read(job->home, own_launch(), &job->launch)) {
        output_say("no detached sweep in '%s'", job->home);
        return false;
    }
    if (job->launch.job_pool == NULL || job->number < job->launch.job_number) {
        return false; /* another coordinator has replaced it */
    }
    if (detached_command_has_ended(job->home, &job->launch)) {
        return false;
    }
    /* This job is newer than the record if its submission was reported as failed. */
    job->launch.job_number = job->number;
    return true;
}

/* A repeated `winnow run` may have changed the rest of the launch. */
static void save_counters(const struct job *job)
{
    AUTO_LAUNCH struct launch launch;
    if (launch_read(job->home, own_launch(), &launch)) {
        launch.job_starts = job->launch.job_starts;
        launch.job_yields = job->launch.job_yields;
        IGNORE_ERR(launch_write(job->home, &launch, NULL), "they only limit restarts");
    }
}

/* Until `winnow resume`, no job becomes the coordinator. */
static void halt(const char *home, const char *reason)
{
    AUTO_LAUNCH struct launch launch;
    if (launch_read(home, own_launch(), &launch)) {
        launch.halted = reason;
        IGNORE_ERR(launch_write(home, &launch, NULL), "then the sweep continues");
    }
}

static bool is_busy(const char *home)
{
    AUTO_LAUNCH struct launch launch;
    return launch_read(home, own_launch(), &launch)
           && (detached_command_is_running(home, &launch)
               || launch_is_held(home, launch.sweep_id));
}

/* `pool` is added to those in the store; may be NULL. */
static int coordinate(const char *home,
                      const struct launch *launch,
                      const char *pool,
                      struct start_hooks hooks)
{
    AUTO_FREE char *lines = coordinator_job_standby_lines(home, launch->sweep_id);
    struct local_run_config config = { .home = home,
                                       .request.launch_id = launch->sweep_id,
                                       .workers.attachment.is_detached = true,
                                       .workers.attachment.job_lines = lines,
                                       .hooks = hooks };
    struct err err = {};
    start_config_from(launch, &config);
    config.workers.pool = pool;
    if (chdir(launch->directory) != 0) {
        (void)err_set_errno(&err, errno, "cannot enter '%s'", launch->directory);
        return output_fail(&err);
    }
    return launch->command != NULL ? job_command_run(home, launch, hooks)
                                   : local_run(&config);
}

/* ---- run ---- */

static void note_progress(struct job *job)
{
    if (job->launch.job_starts > 0) {
        job->launch.job_starts = 0;
        save_counters(job);
    }
}

static bool should_yield(struct job *job, const json_t *status)
{
    uint32_t yields = job->launch.job_yields;
    int64_t patience_ms = (int64_t)YIELD_MS << (MIN_OF(yields, YIELD_DOUBLINGS_MAX));
    if (json_int(status, "agents") > 0 || json_int(status, "pending_jobs") == 0) {
        job->needed_at = clock_mono();
    }
    if (mono_diff_ms(clock_mono(), job->needed_at) < patience_ms) {
        return false;
    }
    output_say(
        "making room for the pool's pending jobs; the first one to start takes over");
    job->launch.job_yields++;
    save_counters(job);
    return true;
}

static bool on_tick(void *ctx, const json_t *status, uint64_t trials_ended)
{
    struct job *job = ctx;
    int64_t age_ms = mono_diff_ms(clock_mono(), job->begun);
    bool is_due = (job->hand_over_ms > 0 && age_ms >= job->hand_over_ms)
                  || should_yield(job, status);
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
    return left_ms - (MIN_OF(left_ms / 4, LEAD_MS_MAX));
}

static void on_ending(void *ctx, const char *failure)
{
    const struct job *job = ctx;
    halt(job->home, failure != NULL ? failure : NO_WORK);
}

/* False: a standby or a command still holds it when this job's time is up. */
static bool await_free_home(const struct job *job)
{
    while (is_busy(job->home)) {
        if (job->hand_over_ms > 0
            && mono_diff_ms(clock_mono(), job->begun) >= job->hand_over_ms) {
            return false;
        }
        clock_sleep_ms(HOLDER_POLL_MS);
    }
    return true;
}

static bool has_failed_too_often(const struct job *job)
{
    if (job->launch.job_starts < COORDINATOR_JOB_STARTS_MAX) {
        return false;
    }
    AUTO_FREE char *command =
        launch_resume_command(&job->launch, job->launch.sweep_name);
    output_say(
        "the coordinator failed %u times in a row and is not started again; fix the "
        "errors above, then run: %s",
        (unsigned)job->launch.job_starts, command);
    halt(job->home, KEEPS_FAILING);
    return true;
}

/* Starts are counted here and not after a crash, because the batch system also restarts
 * jobs, as after the failure of a node. */
static int run(struct job *job)
{
    AUTO_FREE char *process = process_describe_self();
    struct err err = {};
    if (has_failed_too_often(job)) {
        return 0;
    }
    job->begun = clock_mono();
    job->hand_over_ms = hand_over_ms(&job->launch);
    log_info("coordinator_job", "number=%u process=\"%s\"", (unsigned)job->number,
             process);
    if (!await_free_home(job)) {
        return LOCAL_RUN_HANDED_OVER;
    }
    launch_fini(&job->launch); /* it may have changed meanwhile */
    if (!read_launch(job)) {
        return 0;
    }
    /* The store has the pool with its users' changes, unless it was removed at a
     * failure. */
    const char *pool = job->launch.job_starts > 0 ? job->launch.pool : NULL;
    job->launch.job_starts++;
    job->launch.halted = NULL; /* the batch system has requeued this job */
    job->needed_at = clock_mono();
    if (launch_write(job->home, &job->launch, &err) != ERR_OK) {
        return output_fail(&err);
    }
    return coordinate(
        job->home, &job->launch, pool,
        (struct start_hooks){ .tick = on_tick, .ending = on_ending, .ctx = job });
}

/* ---- standby ---- */

struct standby_run {
    const char *home;
    struct launch launch;
    struct mono checked_at; /* the launch was last read */
    bool is_leaving;
    struct mono leaving_since;
};

/* Reads the launch again. False: the sweep is not detached any more, or was halted. */
static bool may_coordinate(const char *home, struct launch *launch)
{
    return launch_read(home, own_launch(), launch) && launch->job_pool != NULL
           && launch->halted == NULL && !detached_command_has_ended(home, launch);
}

static void leave_job(const char *home)
{
    const struct where where = { .home = home };
    AUTO_JSON json_t *args = json_object_with("do", "job_ends");
    json_put_str(args, "pool", environ_or(JOB_ENV, ""));
    IGNORE_ERR(where_request(&where, "pool", args, NULL, NULL),
               "then the next coordinator replaces the job");
}

static bool on_standby_tick(void *ctx, const json_t *status, uint64_t)
{
    struct standby_run *self = ctx;
    AUTO_LAUNCH struct launch launch = { .json = NULL };
    struct mono now = clock_mono();
    if (!self->is_leaving && standby_agent_is_done(0)) {
        self->is_leaving = true;
        self->leaving_since = now;
        leave_job(self->home);
    }
    if (self->is_leaving) {
        bool is_calling = json_flag(status, "calling");
        return mono_diff_ms(now, self->leaving_since)
               >= (is_calling ? REPLACE_MS_MAX : REPLACE_MS_MIN);
    }
    if (mono_diff_ms(now, self->checked_at) < STANDBY_POLL_MS) {
        return false;
    }
    self->checked_at = now;
    return !may_coordinate(self->home, &launch);
}

/* A running coordinator job sees for itself that the sweep is idle, and exits. */
static void on_standby_ending(void *ctx, const char *failure)
{
    const struct standby_run *self = ctx;
    AUTO_LAUNCH struct launch launch;
    halt(self->home, failure != NULL ? failure : NO_WORK);
    if (launch_read(self->home, own_launch(), &launch) && launch.job_pool != NULL) {
        coordinator_job_withdraw(&launch);
    }
}

/* The coordinator's jobs end if the batch system is down for longer than one of
 * them. */
static void renew_coordinator_job(const char *home)
{
    AUTO_LAUNCH struct launch launch;
    struct coordinator_job_status status;
    struct err err = {};
    if (may_coordinate(home, &launch)
        && coordinator_job_status(&launch, &status, NULL) == ERR_OK && !status.exists
        && coordinator_job_submit(home, &launch, &err) != ERR_OK) {
        output_say("cannot submit the coordinator's next job: %s", err.msg);
    }
}

/* A job that was killed without notice could not record that itself. */
static bool halts_if_cancelled(const char *home, const struct launch *launch)
{
    struct coordinator_job_status job;
    bool is_cancelled =
        coordinator_job_status(launch, &job, NULL) == ERR_OK && job.cancelled;
    if (is_cancelled) {
        halt(home, CANCELLED);
    }
    return is_cancelled;
}

/* Returns the coordinator's exit status; LOCAL_RUN_HANDED_OVER if it must not run. */
static int take_over(const char *home)
{
    AUTO_FREE char *process = process_describe_self();
    struct standby_run self = { .home = home, .checked_at = clock_mono() };
    int status = LOCAL_RUN_HANDED_OVER;
    if (may_coordinate(home, &self.launch) && !halts_if_cancelled(home, &self.launch)) {
        output_say("taking over in a job of the pool, as %s", process);
        self.launch.job_starts = 0;
        self.launch.job_yields = 0;
        IGNORE_ERR(launch_write(home, &self.launch, NULL), "they only limit restarts");
        status = coordinate(home, &self.launch, NULL,
                            (struct start_hooks){ .tick = on_standby_tick,
                                                  .ending = on_standby_ending,
                                                  .ctx = &self });
    }
    if (self.is_leaving && status == LOCAL_RUN_HANDED_OVER) {
        renew_coordinator_job(home);
    }
    launch_fini(&self.launch);
    return status;
}

/* It tries again after an error, as when another standby was faster. */
static int stand_by(const char *home)
{
    bool was_free = true;
    unsigned crashes = 0;
    do {
        bool is_free = !is_busy(home);
        int status = is_free && was_free ? take_over(home) : LOCAL_RUN_HANDED_OVER;
        if (status == 0 || status == LOCAL_RUN_INTERRUPTED) {
            return status;
        }
        if (status == JOB_COMMAND_CRASHED && ++crashes >= COORDINATOR_JOB_STARTS_MAX) {
            halt(home, KEEPS_FAILING);
        }
        was_free = is_free;
    } while (!standby_agent_is_done(STANDBY_POLL_MS));
    return 0;
}

/* ---- the next job ---- */

/* A new job usually starts sooner than a requeued one, but a submit limit may forbid
 * it. */
static int continue_elsewhere(struct job *job)
{
    struct err submit = {};
    struct err requeue = {};
    if (has_failed_too_often(job)) {
        return 1;
    }
    for (;;) { /* until the batch system is back, or ends this job */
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
}

static int next(struct job *job, const char *status)
{
    uint64_t number = 0;
    if (status == NULL || num_parse_u64(str_from(status), &number) != ERR_OK
        || number == 0 || job->launch.halted != NULL) {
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
    AUTO_FREE char *command =
        launch_resume_command(&job->launch, job->launch.sweep_name);
    halt(job->home, CANCELLED);
    output_say("the coordinator's job was ended; unless the batch system requeues it, "
               "continue with: %s",
               command);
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

static int cmd_coordinator_job(const struct opts *opts)
{
    struct where where;
    where_resolve_home(opts, &where);
    struct job job = { .home = where.home, .number = own_number() };
    const char *step = opts->args[0];
    int status = 0;
    if (strcmp(step, "standby") == 0) {
        return stand_by(where.home);
    }
    if (!read_launch(&job)) {
        status = job.launch.json == NULL ? 1 : 0;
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

/* clang-format off */
const struct verb cli_coordinator_job = {
    .name = "coordinator-job", .fn = cmd_coordinator_job, .args = "STEP [STATUS]",
    .args_min = 1, .args_max = 2, .options = OPTS(OPT_HOME),
    .summary = "Run a step of a detached coordinator's batch job",
};
/* clang-format on */
