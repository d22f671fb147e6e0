/* SPDX-License-Identifier: Apache-2.0 */
/* engine_retry.h – retries trials at the user's request. */
#ifndef COORDINATOR_ENGINE_COMMANDS_ENGINE_RETRY_H
#define COORDINATOR_ENGINE_COMMANDS_ENGINE_RETRY_H

#include "coordinator/engine/engine_state.h"

/* The sweep runs again because the user asks for it. */
void engine_reopen_sweep(struct engine *engine,
                         const struct sweep *sweep,
                         const char *cause,
                         struct effects *effects);
/* STEER_RETRY of this sweep. */
void engine_on_retry(struct engine *engine,
                     struct sweep *sweep,
                     const struct event *event,
                     struct effects *effects);

#endif
