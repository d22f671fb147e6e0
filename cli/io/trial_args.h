/* SPDX-License-Identifier: Apache-2.0 */
/* trial_args.h – the trials that `retry` and `exclude` apply to. */
#ifndef CLI_IO_TRIAL_ARGS_H
#define CLI_IO_TRIAL_ARGS_H

#include "cli/io/io.h"
#include "coordinator/engine/event.h"

/* Must not be copied. */
struct trial_args {
    char *sweep;
    struct steer_trials trials; /* borrows from the options and from `ranges` */
    struct trial_range ranges[RETRY_RANGES_MAX + 1];
};

/* Reads `SWEEP [TRIAL...]`, --where and --dry-run. A trial is a number, a range or
 * `best`, also after `SWEEP/`. `out` must be finalized in any case. */
enum err_code trial_args_read(const struct opts *opts,
                              const struct where *where,
                              struct trial_args *out,
                              struct err *err);
void trial_args_fini(struct trial_args *args);
#define AUTO_TRIAL_ARGS CLEANUP(trial_args_fini)

/* Appends the trials of a response, one per line. */
void trial_args_print_numbers(const json_t *response, struct strbuf *out);

#endif
