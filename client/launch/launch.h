/* SPDX-License-Identifier: Apache-2.0 */
/* launch.h – starts a coordinator with pools, here or as a batch job. */
#ifndef CLIENT_LAUNCH_LAUNCH_H
#define CLIENT_LAUNCH_LAUNCH_H

#include <sys/types.h>

#include "base/base.h"
#include "base/json.h"
#include "base/warn.h"
#include "client/connection/connection.h"
#include "client/connection/launch_file.h"
#include "coordinator/pool_program.h"
#include "store/journal/journal.h"

/* ---- place.c: where the trials of a launch run. Strings are owned. */

/* As launch_read, for the launch that a sweep with `id` and `name` is part of. */
bool launch_read_for(const char *home, const json_t *sweep, struct launch *out);
/* Whether a command holds sweeps for the launch with that id, or that is not known. */
bool launch_is_held(const char *home, const char *id);

/* Where the sweep with that name or id last ran, also in a home of an earlier release.
 * Empty for NULL or an unknown sweep. */
void place_read(const char *home, const char *ref, struct launch *out);
/* Makes the launch own the string, which may be NULL. */
const char *place_keep(struct launch *launch, const char *key, char *owned);
struct sweep_spec;
/* The first one; NULL if it has none, or for NULL. */
char *place_pool_of_file(const struct sweep_spec *spec) MUST_USE;
char *place_this_machine(void) MUST_USE;
/* Those of the launch's machine; borrowed. NULL: it has none. */
json_t *place_limits(const struct launch *launch);
bool place_is_same(const struct launch *a, const struct launch *b);
/* "pool slurm (max_jobs 8, partition gpu)" or "machine lab1 --gpus 2". */
char *place_describe(const struct launch *launch) MUST_USE;
/* Adds that as `place` to a result of `show`, if it is a sweep with a launch. */
void place_put(const char *home, json_t *sweep);

/* ---- coordinator_job.c: the batch jobs in which a detached coordinator runs, one
 * after the other. They are submitted by the pool's program, like jobs of agents; their
 * `before` lines run `winnow coordinator-job` and never reach the agent. All calls
 * block. */

struct pool_spec;

/* In the home: the output of detached coordinators. */
#define COORDINATOR_LOG_FILE "coordinator.log"

/* Gives launch.job_pool (owned): the pool's queue, account and time limit, without the
 * arguments that request resources for trials. `args`, a command line, replaces the
 * pool's arguments; NULL: none. */
enum err_code coordinator_job_describe(const struct pool_spec *pool,
                                       const char *args,
                                       char **out,
                                       struct err *err);

/* Shell lines that give a job of the pool a standby (standby.c); owned. */
char *coordinator_job_standby_lines(const char *home, const char *launch_id) MUST_USE;

/* Submits job number launch->job_number + 1 and records it; `home` is absolute.
 * ERR_AGAIN: the user has reached a submit limit. After an error the launch is as
 * before. */
enum err_code
coordinator_job_submit(const char *home, struct launch *launch, struct err *err);
/* Has the batch system run the job that this process is in once more. */
enum err_code coordinator_job_requeue(const struct launch *launch, struct err *err);
struct resources;
/* Asks the batch system whether it accepts the pool's jobs for such trials, without
 * starting one. ERR_STATE: it does not. ERR_AGAIN: not now. Pools without `check` pass.
 */
enum err_code pool_check_request(const char *pool_text,
                                 const struct resources *need,
                                 struct err *err);
/* Cancels the newest job. */
enum err_code coordinator_job_cancel(const struct launch *launch, struct err *err);

/* The same if it is still queued. */
void coordinator_job_withdraw(const struct launch *launch);

struct coordinator_job_status {
    bool exists; /* it is queued or running */
    bool queued;
    bool cancelled; /* by a user, as far as the batch system tells */
    char id[64];
    char reason[160]; /* in the batch system's words; may be empty */
};

/* Of the newest job. */
enum err_code coordinator_job_status(const struct launch *launch,
                                     struct coordinator_job_status *out,
                                     struct err *err);
/* "the coordinator's job 17 is queued (Priority)"; owned. */
char *coordinator_job_status_text(const struct coordinator_job_status *status) MUST_USE;

/* ---- detached_command.c: the state of a launch that has a command: a workflow or an
 * Optuna script, which each coordinator job or standby runs again until it exits by
 * itself.
 *
 *   HOME/command/ID/lease   held while it runs; it holds sweeps only part of the time
 *   HOME/command/ID.exit    its exit status; empty while a script is about to exit
 *
 * The status is not in the launch, which a job could overwrite with an older copy. */

/* In the command's environment: the path of ID.exit. */
#define DETACHED_COMMAND_ENV "WINNOW_COMMAND_EXIT_FILE"

/* Creates the lease, before the first job is submitted. */
enum err_code detached_command_prepare(const char *home,
                                       const struct launch *launch,
                                       struct err *err);
/* ERR_AGAIN: another process has it. */
enum err_code detached_command_lock(const char *home,
                                    const struct launch *launch,
                                    struct lease **out,
                                    struct err *err);
bool detached_command_is_running(const char *home, const struct launch *launch);

/* Owned. */
char *detached_command_exit_path(const char *home,
                                 const struct launch *launch) MUST_USE;
/* Whether this process is the launch's command, or was started by it. */
bool detached_command_is_self(const char *home, const struct launch *launch);
/* From now on it is never run again. */
enum err_code detached_command_end(const char *home,
                                   const struct launch *launch,
                                   int status,
                                   struct err *err);
/* False also for a launch without a command. */
bool detached_command_has_ended(const char *home, const struct launch *launch);
/* -1: none has been recorded. */
int detached_command_status(const char *home, const struct launch *launch);

/* Whether the command started this sweep, a row of the `ls` query. */
bool detached_command_owns(const char *home,
                           const struct launch *launch,
                           const json_t *sweep);

/* ---- pool_setup.c: finds the pool programs, and warns about pools that would waste
 * GPUs.
 */

/* Such as GPUs that jobs will request and trials do not get. sweep: with its pools;
 * NULL: not known yet. text: one more pool, as pool_spec_parse reads it; NULL: none. */
void pool_warn_of_settings(const struct sweep_spec *sweep,
                           const char *text,
                           warn_fn *warn);

/* ---- kept_directories.c */

struct where;
/* For `winnow gc`: removes from SSH hosts what no sweep of the home can need, and says
 * so. */
void kept_directories_collect(const struct where *where, bool dry_run, warn_fn *warn);

/* ---- standby.c: a second process in each job of a detached sweep's pool, which
 * becomes the coordinator whenever the home has none. So one running job is enough for
 * progress.
 *
 * The agent starts it as `winnow coordinator-job standby`, and closes its standard
 * input before it exits. */

/* The home's absolute path. Only the jobs of such a pool have it. */
#define STANDBY_ENV "WINNOW_STANDBY_HOME"

struct standby {
    pid_t pid; /* 0: there is none */
    int input;
};

/* For an agent, before it has threads. Does nothing without STANDBY_ENV. */
struct standby standby_start(void);
/* The job ends with the agent, so this waits until the standby has handed over. */
void standby_finish(struct standby *standby);

/* In the standby process: waits up to that long for its agent to finish. */
bool standby_agent_is_done(int wait_ms);

/* ---- wait_reasons.c: why nothing of a sweep is running. */

struct where;

/* Keeps a command that polls from flooding the coordinator and the batch system. Zeroed
 * at first. */
struct wait_reasons {
    json_t *of_engine, *of_jobs; /* texts by sweep id; NULL: not asked yet */
    json_t *runs_steps;          /* flags by the text of a pool */
    struct mono engine_until, jobs_until;
};
void wait_reasons_fini(struct wait_reasons *cache);

/* Adds `waiting`, the reason, to a sweep as `ls` or `show` gives it, or to those in an
 * array, and corrects the `next` of detached ones. `cache` may be NULL. */
void wait_reasons_add(struct wait_reasons *cache,
                      const struct where *where,
                      json_t *sweeps);

/* Passes the whole error of each pool whose jobs or polls are failing to `warn`. */
void wait_reasons_warn(const json_t *pools, warn_fn *warn);

/* The state of a job that will run a coordinator, while it does not yet; owned. NULL:
 * there is no such job. */
char *wait_reason_coordinator_job(const struct where *where) MUST_USE;

#endif
