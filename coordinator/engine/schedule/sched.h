/* SPDX-License-Identifier: Apache-2.0 */
/* sched.h – assigns trials to agents. */
#ifndef COORDINATOR_ENGINE_SCHEDULE_SCHED_H
#define COORDINATOR_ENGINE_SCHEDULE_SCHED_H

#include "coordinator/engine/engine_state.h"

/* Gives queued trials to agents with room, fairly between sweeps, and asks samplers for
 * more where there is room for more. */
void engine_dispatch(struct engine *engine, struct effects *effects);
/* Calls back what waits at agents and has not begun. */
void engine_recall_prefetched(struct engine *engine,
                              const char *cause,
                              struct effects *effects);
/* Sends the attempt (and before it the sweep's file, once a connection) to its agent.
 */
void engine_send_assign(struct attempt *attempt, struct effects *effects);
/* Resends that file to the attempt's agent before its next attempt of the sweep,
 * because the project information sent with it may be out of date. */
void engine_forget_sent(const struct attempt *attempt);
/* Trials that may still be created under the sweep's budget now. */
uint64_t sweep_wants(const struct engine *engine, const struct sweep *sweep);
/* Points that the user listed and that are no trials yet. */
uint32_t sweep_enqueued_left(const struct sweep *sweep);
/* Trials that `budget.trials` still allows to be created; UINT64_MAX: it is not set. */
uint64_t sweep_budget_left(const struct sweep *sweep);
/* True while new attempts of the sweep may begin, as far as it is concerned. */
bool sweep_may_run(const struct engine *engine, const struct sweep *sweep);
/* Less than run.parallel attempts hold a slot. */
bool sweep_below_parallel(const struct sweep *sweep);
/* Slots that all sweeps of the user may still take. */
uint32_t user_slots_left(const struct engine *engine, const struct user *user);
/* They have more: attempts came back after others were given out. */
bool user_is_above(const struct engine *engine, const struct user *user);
/* Slots that the sweep may still take, also by run.parallel. */
uint64_t sweep_slots_left(const struct engine *engine, const struct sweep *sweep);
/* Queued trials can be more than the budget has left only after it was lowered. */
bool trial_is_in_budget(const struct trial *trial);
/* The agent that has the trial's checkpoint; NULL: none, or every agent sees it. */
struct agent *trial_holder(const struct trial *trial);
/* The engine looks at its queues again then. */
void engine_wait(struct engine *engine, struct mono until);

#endif
