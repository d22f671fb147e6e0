/* SPDX-License-Identifier: Apache-2.0 */
/* quarantine.h – quarantines agents on which every attempt fails. */
#ifndef COORDINATOR_ENGINE_AGENTS_QUARANTINE_H
#define COORDINATOR_ENGINE_AGENTS_QUARANTINE_H

#include "coordinator/engine/engine_state.h"

/* Quarantines and releases agents, and requeues the trials that failed on them.
 * Idempotent. */
void engine_watch_agents(struct engine *engine, struct effects *effects);
/* Some other agent, connected or within its lease, may run attempts of the sweep. */
bool others_can(const struct engine *engine,
                const struct agent *agent,
                const struct sweep *sweep);
/* Calls back what waits at the agent; of one sweep only, or NULL: of all. */
void engine_recall_waiting(struct engine *engine,
                           const struct agent *agent,
                           const struct sweep *sweep,
                           const char *cause,
                           struct effects *effects);
/* Another agent ran trials of the sweep well, or has one under way. */
bool others_work(const struct engine *engine,
                 const struct agent *agent,
                 const struct sweep *sweep);
/* The trial of an attempt that could not be prepared runs again: on another agent, or
 * after the user has restored an input with `package: false`. */
bool unprepared_requeues(const struct engine *engine, const struct attempt *attempt);
/* True if the agent gets no attempt of the sweep now, because it is quarantined or
 * could not prepare the sweep. */
bool agent_rests(const struct engine *engine,
                 const struct agent *agent,
                 const struct sweep *sweep);
/* When the next agent's rest is over; false when none rests. */
bool engine_next_probe(const struct engine *engine, struct mono *at_out);

/* Its newest attempts failed, and another agent shows or will show whether that is its
 * own fault. */
bool agent_is_suspected(const struct engine *engine,
                        const struct agent *agent,
                        const struct sweep *sweep);
/* Failed trials of the sweep that such agents have on their account. */
uint32_t failures_on_suspected_agents(const struct engine *engine,
                                      const struct sweep *sweep);

#endif
