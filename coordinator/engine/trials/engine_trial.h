/* SPDX-License-Identifier: Apache-2.0 */
/* engine_trial.h – handles the reports and the completion of attempts. */
#ifndef COORDINATOR_ENGINE_TRIALS_ENGINE_TRIAL_H
#define COORDINATOR_ENGINE_TRIALS_ENGINE_TRIAL_H

#include "coordinator/engine/engine_state.h"

void engine_on_report(struct engine *engine,
                      const struct event *event,
                      struct effects *effects);
void engine_on_log(struct engine *engine,
                   const struct event *event,
                   struct effects *effects);
/* The agent may delete its checkpoint directory: the trial is over, or it resumed from
 * another agent's. That of a failed trial is kept for a retry. */
bool checkpoint_is_over(const struct trial *trial, const struct agent *agent);
/* Why the trial's next attempt starts with an empty checkpoint directory. */
const char *trial_fresh_cause(const struct trial *trial);
/* Ends a live attempt that its agent cannot report on any more. */
void engine_lose(struct engine *engine,
                 struct attempt *attempt,
                 bool counts,
                 const char *cause,
                 struct effects *effects);

#endif
