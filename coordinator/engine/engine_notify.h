/* SPDX-License-Identifier: Apache-2.0 */
/* engine_notify.h – triggers the notifications that `notify` in a sweep file requests.
 */
#ifndef COORDINATOR_ENGINE_ENGINE_NOTIFY_H
#define COORDINATOR_ENGINE_ENGINE_NOTIFY_H

#include "coordinator/engine/engine_state.h"

/* The sweep has ended or paused; called once per state change. */
void engine_notify_rest(struct sweep *sweep, struct effects *effects);
/* Notifies of the best trial, unless an equally good one was already announced. */
void engine_notify_best(struct sweep *sweep, struct effects *effects);
/* The agent is quarantined: notifies the sweeps whose trials failed on it. */
void engine_notify_quarantine(const struct agent *agent,
                              const char *cause,
                              struct effects *effects);
/* After a restart: treats the current state as already announced. */
void engine_notify_nothing_old(struct sweep *sweep);

#endif
