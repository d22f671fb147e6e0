/* SPDX-License-Identifier: Apache-2.0 */
/* start.h – where the coordinator of `winnow run` and `winnow resume` runs: in the
 * foreground, in the background, as a batch job, or nowhere because one is running
 * already. */
#ifndef CLI_RUN_START_H
#define CLI_RUN_START_H

#include "base/err.h"
#include "cli/io/opt.h"
#include "cli/local_run.h"
#include "coordinator/launch/launch.h"

/* Starts or continues the sweep that `config` names; gives the exit status. earlier:
 * the launch that is being resumed; NULL: none. */
int start_sweep(const struct opts *opts,
                const struct launch *earlier,
                struct local_run_config *config);

/* Continues a sweep with the pool that it was launched with, and with the options that
 * `config` leaves open. Borrows. */
void start_config_from(const struct launch *launch, struct local_run_config *config);

#endif
