/* SPDX-License-Identifier: Apache-2.0 */
/* engine_promote.h – trials that stand by at a rung. */
#ifndef COORDINATOR_ENGINE_TRIALS_ENGINE_PROMOTE_H
#define COORDINATOR_ENGINE_TRIALS_ENGINE_PROMOTE_H

#include "coordinator/engine/engine_state.h"

/* Its rule lets stopped trials go on when they rank high enough later. */
bool sweep_promotes(const struct sweep *sweep);
/* For apply.c: the rung at which such a rule stops a trial; -1: another one does. */
int32_t stopped_at_rung(const struct sweep *sweep, const struct rec_verdict *verdict);
/* It was stopped at a rung from which its trial may go on. */
bool attempt_may_return(const struct attempt *attempt);
/* For apply.c: nobody goes on any more. */
void sweep_end_standby(struct sweep *sweep);
/* For apply.c: a record of the sweep was taken in. */
void sweep_promotions_changed(struct sweep *sweep);
/* Who may go on now, in order, and who never will. Somebody stands by. */
const struct promotions *sweep_promotions(const struct sweep *sweep);
/* Somebody may. */
bool sweep_goes_on(const struct sweep *sweep);
/* The first who can, now that there is room `anywhere`, and where; NULL: nobody. */
struct trial *engine_next_promotion(struct engine *engine,
                                    const struct sweep *sweep,
                                    struct agent *anywhere,
                                    struct agent **agent_out);
bool trial_is_promotable(const struct trial *trial);
/* What lets the trial go on, which stands by; for explain.c. */
void standby_print(const struct trial *trial, struct strbuf *out);
/* Why this one of sweep_promotions goes on; appends it in words. */
struct rec_verdict trial_promotion(const struct trial *trial, struct strbuf *why);
/* For apply.c: nobody goes on from the trial's checkpoint. Agents are told of it by
 * engine_let_go, when that is on disk. */
void trial_leave_files(struct trial *trial);
/* Tells agents which checkpoints are not needed any more. */
void engine_let_go(struct engine *engine, struct sweep *sweep, struct effects *effects);
/* An agent says what checkpoints it has: it hears which are not needed. */
void engine_on_kept(struct engine *engine,
                    const struct event *event,
                    struct effects *effects);

#endif
