/* SPDX-License-Identifier: Apache-2.0 */
/* earlier_sweep.h – what `winnow run` asks about earlier sweeps of its file's name. */
#ifndef CLI_RUN_EARLIER_SWEEP_H
#define CLI_RUN_EARLIER_SWEEP_H

#include "cli/io/io.h"
#include "cli/local_run.h"

enum file_effect {
    FILE_STARTS_NEW,
    FILE_CONTINUES,
    FILE_ADDS_NOTHING
};

/* For a `sweep`, from `show`, that has ended. If the file may either continue it or
 * start a new one, puts the user's choice into `config`. */
enum err_code earlier_sweep_choose(const struct opts *opts,
                                   struct local_run_config *config,
                                   const json_t *sweep,
                                   enum file_effect *effect_out,
                                   struct err *err) MUST_USE;

/* Names the sweeps called `name` that are still running, and at a prompt offers to stop
 * them. For when the name means a newer one. */
void earlier_sweep_offer_stop(const struct opts *opts,
                              const struct where *where,
                              const char *name);

#endif
