/* SPDX-License-Identifier: Apache-2.0 */
/* engine_promote.h – promotes trials that were paused at a rung. */
#ifndef COORDINATOR_ENGINE_TRIALS_ENGINE_PROMOTE_H
#define COORDINATOR_ENGINE_TRIALS_ENGINE_PROMOTE_H

#include "coordinator/engine/engine_state.h"

/* True if its pruner promotes stopped trials that later rank high enough. */
bool sweep_promotes(const struct sweep *sweep);
/* For apply.c: the rung at which such a rule stops a trial; -1: another one does. */
int32_t stopped_at_rung(const struct sweep *sweep, const struct rec_verdict *verdict);
/* It was stopped at a rung from which its trial may be promoted. */
bool attempt_may_return(const struct attempt *attempt);
/* For apply.c: no trial will be promoted any more. */
void sweep_end_standby(struct sweep *sweep);
/* For apply.c: a record of the sweep was taken in. */
void sweep_promotions_changed(struct sweep *sweep);
/* The trials that can be promoted now, in order, and those that never will be. Requires
 * a trial on standby. */
const struct promotions *sweep_promotions(const struct sweep *sweep);
/* True if a trial can be promoted. */
bool sweep_goes_on(const struct sweep *sweep);
/* The first trial that can be promoted, given the free agent `anywhere`, and its agent;
 * NULL: none. */
struct trial *engine_next_promotion(struct engine *engine,
                                    const struct sweep *sweep,
                                    struct agent *anywhere,
                                    struct agent **agent_out);
bool trial_is_promotable(const struct trial *trial);
/* Describes when a trial on standby will be promoted; for explain.c. */
void standby_print(const struct trial *trial, struct strbuf *out);
/* Why this entry of sweep_promotions is promoted; also appends a description. */
struct rec_verdict trial_promotion(const struct trial *trial, struct strbuf *why);
/* For apply.c: the trial's checkpoint will not be resumed. engine_let_go notifies
 * agents once that is on disk. */
void trial_leave_files(struct trial *trial);
/* Notifies agents of checkpoints that are no longer needed. */
void engine_let_go(struct engine *engine, struct sweep *sweep, struct effects *effects);
/* An agent lists its checkpoints; responds with those that are not needed. */
void engine_on_kept(struct engine *engine,
                    const struct event *event,
                    struct effects *effects);

#endif
