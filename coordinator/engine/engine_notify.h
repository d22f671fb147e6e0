/* SPDX-License-Identifier: Apache-2.0 */
/* engine_notify.h – triggers the notifications that `notify` in a sweep file requests.
 */
#ifndef COORDINATOR_ENGINE_ENGINE_NOTIFY_H
#define COORDINATOR_ENGINE_ENGINE_NOTIFY_H

#include "coordinator/engine/engine_state.h"

/* The sweep has ended or paused; called once per state change. */
void engine_notify_rest(struct engine *engine,
                        struct sweep *sweep,
                        struct effects *effects);
/* Notifies of the best trial, unless an equally good one was already announced. */
void engine_notify_best(struct sweep *sweep, struct effects *effects);
/* The agent is quarantined: notifies the sweeps whose trials failed on it. */
void engine_notify_quarantine(const struct agent *agent,
                              const char *cause,
                              struct effects *effects);
/* After a restart: treats the current state as already announced. */
void engine_notify_nothing_old(struct sweep *sweep);

/* A matrix notifies once, when its last cell has come to rest. */
void engine_notify_matrices(struct engine *engine, struct effects *effects);
/* Delays that while further cells may be submitted. */
void engine_notify_submitted(const struct engine *engine, const struct sweep *sweep);

#endif
