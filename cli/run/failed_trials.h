/* SPDX-License-Identifier: Apache-2.0 */
/* failed_trials.h – retries the trials that failed before their program was changed. */
#ifndef CLI_RUN_FAILED_TRIALS_H
#define CLI_RUN_FAILED_TRIALS_H

#include "cli/local_run.h"

/* For `run FILE` and `resume`: asks whether to retry such trials or, in a script, names
 * the command. *sweep is the owned result of `show`, and is replaced if they were
 * retried. `run FILE` first updates the snapshot of a sweep that has only failed. */
enum err_code failed_trials_offer(const struct opts *opts,
                                  struct local_run_config *config,
                                  json_t **sweep,
                                  struct err *err);

/* If the sweep's trials run a snapshot, a retry after a fix needs a new one. */
void failed_trials_update_snapshot(const struct opts *opts,
                                   const struct where *where,
                                   const char *sweep);

#endif
