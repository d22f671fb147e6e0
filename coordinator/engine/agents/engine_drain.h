/* SPDX-License-Identifier: Apache-2.0 */
/* engine_drain.h – draining an agent at the user's request. */
#ifndef COORDINATOR_ENGINE_AGENTS_ENGINE_DRAIN_H
#define COORDINATOR_ENGINE_AGENTS_ENGINE_DRAIN_H

#include "coordinator/engine/engine_state.h"

/* Answered with {"agent", "drained", "running": attempts that end there first}. */
void engine_on_drain(struct engine *engine,
                     const struct event *event,
                     struct effects *effects);

#endif
