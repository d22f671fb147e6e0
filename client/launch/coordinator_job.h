/* SPDX-License-Identifier: Apache-2.0 */
/* coordinator_job.h – the batch jobs in which a detached coordinator runs, one after
 * the other. They are submitted by the pool's program, like jobs of agents; their
 * `before` lines run `winnow coordinator-job` and never reach the agent. All calls
 * block. */
#ifndef CLIENT_LAUNCH_COORDINATOR_JOB_H
#define CLIENT_LAUNCH_COORDINATOR_JOB_H

#include <stdbool.h>

#include "base/compiler.h"
#include "base/err.h"
#include "client/launch/launch.h"

struct pool_spec;

/* In the home: the output of detached coordinators. */
#define COORDINATOR_LOG_FILE "coordinator.log"

/* Whether the kind of pool is a batch system whose nodes share the project's directory.
 */
bool coordinator_job_is_usual(const struct pool_spec *pool);

/* Gives launch.job_pool (owned): the pool's queue, account and time limit, without the
 * arguments that request resources for trials. `args`, a command line, replaces the
 * pool's arguments; NULL: none. */
enum err_code coordinator_job_describe(const struct pool_spec *pool,
                                       const char *args,
                                       char **out,
                                       struct err *err) MUST_USE;

/* Shell lines that give a job of the pool a standby (standby.h); owned. */
char *coordinator_job_standby_lines(const char *home) MUST_USE;

/* Submits job number launch->job_number + 1 and records it; `home` is absolute.
 * ERR_AGAIN: the user has reached a submit limit. After an error the launch is as
 * before. */
enum err_code coordinator_job_submit(const char *home,
                                     struct launch *launch,
                                     struct err *err) MUST_USE;
/* Has the batch system run the job that this process is in once more. */
enum err_code coordinator_job_requeue(const struct launch *launch,
                                      struct err *err) MUST_USE;
/* Cancels the newest job. */
enum err_code coordinator_job_cancel(const struct launch *launch,
                                     struct err *err) MUST_USE;

/* The same if it is still queued. */
void coordinator_job_withdraw(const struct launch *launch);

struct coordinator_job_status {
    bool exists; /* it is queued or running */
    bool queued;
    char id[64];
    char reason[160]; /* in the batch system's words; may be empty */
};

/* Of the newest job. */
enum err_code coordinator_job_status(const struct launch *launch,
                                     struct coordinator_job_status *out,
                                     struct err *err) MUST_USE;
/* "the coordinator's job 17 is queued (Priority)"; owned. */
char *coordinator_job_status_text(const struct coordinator_job_status *status) MUST_USE;

#endif
