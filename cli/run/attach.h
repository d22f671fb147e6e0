/* SPDX-License-Identifier: Apache-2.0 */
/* attach.h – starting a sweep that is running already. */
#ifndef CLI_RUN_ATTACH_H
#define CLI_RUN_ATTACH_H

#include <stdbool.h>

#include "cli/local_run.h"

/* If a coordinator runs the sweep of `config`, or its job is queued, follows the sweep
 * to its end; with --detach, only prints where it stands. False: the caller starts a
 * coordinator. */
bool attach(const struct opts *opts,
            const struct local_run_config *config,
            int *status_out);

/* Prints how to watch and stop a detached sweep. */
void attach_print_help(const char *home, const char *sweep_name);

#endif
