/* SPDX-License-Identifier: Apache-2.0 */
/* engine_limits.h – limits that agents hold reports against. */
#ifndef COORDINATOR_ENGINE_TRIALS_ENGINE_LIMITS_H
#define COORDINATOR_ENGINE_TRIALS_ENGINE_LIMITS_H

#include "coordinator/engine/engine_state.h"

/* Tells the attempt's agent the limits, if there can be any. */
void engine_send_limits(struct attempt *attempt, struct effects *effects);
/* Tells agents the limits that changed, not too often. Idempotent. */
void engine_push_limits(struct engine *engine, struct effects *effects);
/* When limits of the sweep are to be pushed; false: there is nothing to push. */
bool sweep_limits_due(const struct sweep *sweep, struct mono *at_out);

#endif
