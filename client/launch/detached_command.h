/* SPDX-License-Identifier: Apache-2.0 */
/* detached_command.h – the state of a launch that has a command: a workflow or an
 * Optuna script, which each coordinator job or standby runs again until it exits by
 * itself.
 *
 *   HOME/command/lease      held while it runs; it holds the home only part of the time
 *   HOME/command/ID.exit    its exit status; empty while a script is about to exit
 *
 * The status is not in launch.json, which a job could overwrite with an older copy. */
#ifndef CLIENT_LAUNCH_DETACHED_COMMAND_H
#define CLIENT_LAUNCH_DETACHED_COMMAND_H

#include "client/launch/launch.h"
#include "store/journal/lease.h"

/* In the command's environment: the path of ID.exit. */
#define DETACHED_COMMAND_ENV "WINNOW_COMMAND_EXIT_FILE"

/* Creates the lease, before the first job is submitted. */
enum err_code detached_command_prepare(const char *home, struct err *err) MUST_USE;
/* ERR_AGAIN: another process has it. */
enum err_code
detached_command_lock(const char *home, struct lease **out, struct err *err) MUST_USE;
bool detached_command_is_running(const char *home);

/* Owned. */
char *detached_command_exit_path(const char *home,
                                 const struct launch *launch) MUST_USE;
/* Whether this process is the launch's command, or was started by it. */
bool detached_command_is_self(const char *home, const struct launch *launch);
/* From now on it is never run again. */
enum err_code detached_command_end(const char *home,
                                   const struct launch *launch,
                                   int status,
                                   struct err *err) MUST_USE;
/* False also for a launch without a command. */
bool detached_command_has_ended(const char *home, const struct launch *launch);
/* -1: none has been recorded. */
int detached_command_status(const char *home, const struct launch *launch);

/* Whether the command started this sweep, a row of the `ls` query. */
bool detached_command_owns(const char *home,
                           const struct launch *launch,
                           const json_t *sweep);

#endif
