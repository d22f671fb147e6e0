/* SPDX-License-Identifier: Apache-2.0 */
/* engine_limits.h – sends agents the pruning thresholds that they apply while
 * disconnected. */
#ifndef COORDINATOR_ENGINE_TRIALS_ENGINE_LIMITS_H
#define COORDINATOR_ENGINE_TRIALS_ENGINE_LIMITS_H

#include "coordinator/engine/engine_state.h"

/* Sends the limits, if any, to the attempt's agent. */
void engine_send_limits(struct attempt *attempt, struct effects *effects);
/* Sends changed limits to agents, at a limited rate. Idempotent. */
void engine_push_limits(struct engine *engine, struct effects *effects);
/* When limits of the sweep are to be pushed; false: there is nothing to push. */
bool sweep_limits_due(const struct sweep *sweep, struct mono *at_out);

#endif
