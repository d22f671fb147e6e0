/* SPDX-License-Identifier: Apache-2.0 */
/* engine_notify.h – of what somebody is told, as `notify` of a sweep's file says. */
#ifndef COORDINATOR_ENGINE_ENGINE_NOTIFY_H
#define COORDINATOR_ENGINE_ENGINE_NOTIFY_H

#include "coordinator/engine/engine_state.h"

/* The sweep came to rest; called once for that. */
void engine_notify_rest(struct sweep *sweep, struct effects *effects);
/* Its best trial, if nobody was told of one as good. */
void engine_notify_best(struct sweep *sweep, struct effects *effects);
/* The agent is set aside: told to the sweeps whose trials failed there. */
void engine_notify_quarantine(const struct agent *agent,
                              const char *cause,
                              struct effects *effects);
/* After a restart: what is so already was told before. */
void engine_notify_nothing_old(struct sweep *sweep);

#endif
