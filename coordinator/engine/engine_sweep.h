/* SPDX-License-Identifier: Apache-2.0 */
/* engine_sweep.h – the lifecycle of sweeps: submission, control, budgets and
 * completion. */
#ifndef COORDINATOR_ENGINE_ENGINE_SWEEP_H
#define COORDINATOR_ENGINE_ENGINE_SWEEP_H

#include "coordinator/engine/engine_state.h"

void engine_on_submit(struct engine *engine,
                      const struct event *event,
                      struct effects *effects);
void engine_on_steer(struct engine *engine,
                     const struct event *event,
                     struct effects *effects);
/* The reply is the last effect. */
void engine_steer_sweep(struct engine *engine,
                        struct sweep *sweep,
                        const struct event *event,
                        struct effects *effects);
/* Carries out what the state of each sweep requires: finishes, stops or pauses it, and
 * notifies. Idempotent. */
void engine_reconcile_sweeps(struct engine *engine, struct effects *effects);
/* Responds to the request `token`; 0: there is none. Takes text. */
void engine_reply(struct effects *effects,
                  uint64_t token,
                  enum err_code code,
                  char *text_taken);
/* Fails a single command's sweep with the trial's cause; else engine_check_failures. */
void engine_on_trial_failed(struct engine *engine,
                            struct sweep *sweep,
                            const char *cause,
                            struct effects *effects);
/* Applies the sweep's failure limit; call after a trial has failed permanently. */
void engine_check_failures(struct engine *engine,
                           struct sweep *sweep,
                           struct effects *effects);
void engine_set_sweep_state(struct engine *engine,
                            struct sweep *sweep,
                            enum sweep_state state,
                            const char *cause,
                            struct effects *effects);
/* The time for which the sweep has been running under a coordinator. */
int64_t sweep_elapsed_ms(const struct engine *engine, const struct sweep *sweep);
/* True when the trials, the target or the time of this budget are used up, whatever the
 * state is. */
bool sweep_has_used_up(const struct engine *engine,
                       const struct sweep *sweep,
                       const struct budget *budget,
                       enum sweep_end *end_out);
/* Recalls the sweep's attempts that are assigned but have not started. */
void engine_recall_sweep(struct engine *engine,
                         struct sweep *sweep,
                         const char *cause,
                         struct effects *effects);
/* Whether the sweep has ended or used up its budget, so that no new trials start.
 * Trials that the user retries still run. */
bool sweep_is_over(const struct engine *engine,
                   const struct sweep *sweep,
                   enum sweep_end *end_out);

#endif
