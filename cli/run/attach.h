/* SPDX-License-Identifier: Apache-2.0 */
/* attach.h – starting a sweep that is running already. */
#ifndef CLI_RUN_ATTACH_H
#define CLI_RUN_ATTACH_H

#include <stdbool.h>

#include "cli/local_run.h"
#include "client/launch/coordinator_job.h"

/* If a coordinator runs the sweep of `config`, or its job is queued, follows the sweep
 * to its end; with --detach, only prints where it stands. False: the caller starts a
 * coordinator. */
bool attach(const struct opts *opts,
            const struct local_run_config *config,
            int *status_out);

/* The coordinator job of a launch, which may be empty. A second job would compete with
 * the first, so an unknown state is an error. */
enum err_code attach_find_job(const char *home,
                              const struct launch *launch,
                              struct coordinator_job_status *job,
                              struct err *err) MUST_USE;

/* Prints how to watch and stop a detached sweep, or a command with several sweeps. */
void attach_print_help(const char *home, const char *name, bool is_command);

/* If the home's coordinator is exiting, waits until another one can start. */
void attach_await_exit(const char *home);

#endif
