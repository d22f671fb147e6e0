/* SPDX-License-Identifier: Apache-2.0 */
/* trial_data.h – the sweep's `inputs` as one attempt sees them.
 *
 * Attempts share one copy, which is checked before each starts and after it exits. If
 * it has changed, any of them may be the cause: those that ran are repeated, and the
 * sweep's later attempts on this agent get private copies. An attempt that changes its
 * private copy fails. */
#ifndef AGENT_TRIAL_DATA_H
#define AGENT_TRIAL_DATA_H

#include "agent/trial_env.h"

struct checkpoint;
struct trial;
struct trial_data;

/* Chooses the paths, and adds them to `words`. NULL if the sweep has no inputs. */
struct trial_data *trial_data_create(const struct trial *trial,
                                     struct trial_words *words) MUST_USE;
/* As checkpoint_take. Also empties the directory if the attempt that wrote it ended
 * without a check, as after kill -9, and the inputs have changed since it started. */
enum err_code trial_data_take_checkpoint(struct trial *trial,
                                         bool fresh,
                                         struct checkpoint *out,
                                         struct err *err) MUST_USE;
/* Before the program starts: makes private copies, and fails if an input has changed
 * since it was prepared. Any thread. */
enum err_code trial_data_ready(const struct trial *trial, struct err *err) MUST_USE;
/* After the program has exited: looks for changes on the thread pool. If there is one,
 * it sets the trial's `input_change` and discards its checkpoint. Then calls `done`,
 * unless the trial was abandoned; without inputs it does so immediately. */
void trial_data_check(struct trial *trial, void (*done)(struct trial *trial));
/* NULL allowed. */
void trial_data_destroy(struct trial_data *data);

#endif
