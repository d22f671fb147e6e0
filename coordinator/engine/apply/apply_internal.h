/* SPDX-License-Identifier: Apache-2.0 */
/* apply_internal.h – what the files that apply records share: apply.c, which is asked,
 * and apply_attempt.c. Nobody else changes sweeps, trials and live attempts. */
#ifndef COORDINATOR_ENGINE_APPLY_APPLY_INTERNAL_H
#define COORDINATOR_ENGINE_APPLY_APPLY_INTERNAL_H

#include "coordinator/engine/engine_state.h"

/* ---- apply.c ---- */

/* What a record names; NULL with the error set when there is none: it is corrupt. */
struct sweep *
need_sweep(const struct engine *engine, const struct record *record, struct err *err);
struct trial *
need_trial(const struct engine *engine, const struct record *record, struct err *err);

/* Enters the trial's state into the sweep's books; UINT32_MAX takes it out of them. */
void trial_count(const struct trial *trial, uint32_t one);
/* At the end of the queue, or before all that the user did not ask for. */
void queue_add_new(struct trial *trial);
/* It is outside the space, and has a result or may get one. */
bool trial_is_kept_outside(const struct trial *trial);
/* The only writer of trial->state. Retried trials go to the head of the queue. */
enum err_code trial_move(struct trial *trial, enum trial_state to, struct err *err);
/* Ranks the trials again after the confirmed ones or their runs have changed. */
void sweep_rank_confirmed(struct sweep *sweep);

/* ---- apply_rank.c ---- */

void trial_set_value(struct trial *trial, double value, int64_t step);
/* Its sweep has become better by it, if it has; after its value was set and ranked. */
void trial_improves(const struct trial *trial);
void sweep_find_best(struct sweep *sweep);
/* A pruned trial runs again: until it ends its value counts no more. */
void trial_goes_on(const struct trial *trial);

/* ---- apply_attempt.c ---- */

/* What else the sweep gathers. */
void trial_set_more(struct trial *trial,
                    const struct rec_result *results,
                    size_t results_nr);
/* NULL allowed. */
void attempt_free(struct attempt *attempt);
/* REC_ASSIGNED. */
enum err_code
apply_assigned(struct engine *engine, const struct record *record, struct err *err);
/* Records that concern an attempt that was assigned. */
enum err_code
apply_to_attempt(struct engine *engine, const struct record *record, struct err *err);

/* A coordinator started on the home with this rec_session.home. If that has changed the
 * home is a backup, and the original may have gone on saving checkpoints. */
void apply_home(struct engine *engine, uint64_t home);

#endif
