/* SPDX-License-Identifier: Apache-2.0 */
/* engine_stop.h – early stopping. */
#ifndef COORDINATOR_ENGINE_TRIALS_ENGINE_STOP_H
#define COORDINATOR_ENGINE_TRIALS_ENGINE_STOP_H

#include "coordinator/engine/engine_state.h"

void stopping_fini(struct stopping *stopping);
/* What rules see of the sweep, without a trial. */
struct prune_view sweep_view(const struct sweep *sweep);
/* The newest revision has different pruners: discards what was recorded at rungs, and
 * the curves of a different metric. */
void stopping_rules_changed(struct sweep *sweep, const struct sweep_spec *before);
void trial_drop_curve(struct trial *trial);
/* For apply.c: points of the current attempt (pruners ignore late reports of other
 * attempts), a rung reached, an attempt's end. */
void trial_add_points(struct trial *trial, const struct rec_points *points);
void trial_reached_rung(struct trial *trial, const struct rec_rung *rung);
/* See rec_ended.stop_undone. */
void attempt_undo_stop(const struct attempt *attempt);
void trial_end_curve(struct trial *trial);
/* Another attempt may resume from its checkpoint. */
bool trial_may_resume(const struct trial *trial);
/* The last step of its curve; -1: none. */
int64_t trial_last_step(const struct trial *trial);
/* The pruner's verdict on the trial if its curve ended at index `at`; judged: as in
 * struct prune_view. */
void trial_verdict(const struct trial *trial,
                   size_t at,
                   bool judged,
                   struct prune_verdict *out);
/* A verdict to stop as it is recorded: in values, not losses. */
struct rec_verdict verdict_recorded(const struct sweep_spec *spec,
                                    const struct prune_verdict *verdict);
/* Runs the pruner on each step of the attempt's trial after `behind`. */
void engine_judge(struct engine *engine,
                  struct attempt *attempt,
                  int64_t behind,
                  bool judged,
                  struct effects *effects);
/* The trial's current thresholds that its agent can evaluate; returns their number. */
size_t trial_limits(const struct trial *trial,
                    struct prune_memo *memo,
                    struct limit *out,
                    size_t max);

/* A live attempt was stopped by its agent alone; unless it had been asked to stop. */
void engine_stopped_by_agent(struct engine *engine,
                             const struct attempt *attempt,
                             const struct rec_verdict *verdict,
                             const char *cause,
                             struct effects *effects);
/* Asks a live attempt to stop, once. */
void engine_stop_attempt(struct engine *engine,
                         struct attempt *attempt,
                         enum stop_reason reason,
                         const char *cause,
                         struct effects *effects);

#endif
