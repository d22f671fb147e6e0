/* SPDX-License-Identifier: Apache-2.0 */
/* job_command.h – runs the command of a launch (client/launch/detached_command.h)
 * as a child of a coordinator job or standby. `home` is absolute. */
#ifndef CLI_RUN_JOB_COMMAND_H
#define CLI_RUN_JOB_COMMAND_H

#include "cli/local_run.h"
#include "client/launch/launch.h"
#include "coordinator/coordinator.h"

/* The command was killed, and should be started again. */
#define JOB_COMMAND_CRASHED 70

/* Takes the place of local_run, in launch->directory. hooks.tick gets no coordinator.
 * Returns 0 once the command has ended permanently and its jobs are cancelled;
 * otherwise LOCAL_RUN_HANDED_OVER, LOCAL_RUN_INTERRUPTED or JOB_COMMAND_CRASHED. */
int job_command_run(const char *home,
                    const struct launch *launch,
                    struct local_run_hooks hooks);

/* Cancels the jobs of a command that has ended, in launch->directory. The newest
 * coordinator job is left alone if it is running, because it exits by itself. */
int job_command_cancel_jobs(const char *home, const struct launch *launch);

/* For hooks.tick: as coordinator_pool_activity and POOL_VERB_JOB_ENDS, through requests
 * to the command's coordinator. It need not have one. */
struct pool_activity job_command_pool_activity(const char *home);
void job_command_leave_job(const char *home, const char *job_name);

/* In the command: prepares its coordinator, and gives its launch. Returns
 * config->job_lines, owned. NULL: this process is not such a command, and *out is
 * empty. */
char *job_command_configure(struct local_run_config *config,
                            struct launch *out) MUST_USE;

#endif
