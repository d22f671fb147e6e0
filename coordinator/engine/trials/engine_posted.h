/* SPDX-License-Identifier: Apache-2.0 */
/* engine_posted.h – forwards metrics that clients log at the coordinator to the agent
 * of the running trial. */
#ifndef COORDINATOR_ENGINE_TRIALS_ENGINE_POSTED_H
#define COORDINATOR_ENGINE_TRIALS_ENGINE_POSTED_H

#include "coordinator/engine/engine_state.h"

void engine_on_posted(struct engine *engine,
                      const struct event *event,
                      struct effects *effects);
/* A report with these tickets was recorded. */
void engine_posted_reported(struct engine *engine,
                            const struct report *report,
                            struct effects *effects);
/* Answers those whose attempt, or the connection to its agent, is gone. */
void engine_settle_posted(struct engine *engine, struct effects *effects);

#endif
