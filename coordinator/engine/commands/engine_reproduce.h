/* SPDX-License-Identifier: Apache-2.0 */
/* engine_reproduce.h – reruns a trial as a new sweep. */
#ifndef COORDINATOR_ENGINE_COMMANDS_ENGINE_REPRODUCE_H
#define COORDINATOR_ENGINE_COMMANDS_ENGINE_REPRODUCE_H

#include "coordinator/engine/engine_state.h"

/* STEER_REPRODUCE of this sweep; answered as a submit. */
void engine_on_reproduce(struct engine *engine,
                         const struct sweep *sweep,
                         const struct event *event,
                         struct effects *effects);

#endif
