/* SPDX-License-Identifier: Apache-2.0 */
/* failure_streak.h – tracks the consecutive failed attempts of each agent. */
#ifndef COORDINATOR_ENGINE_AGENTS_FAILURE_STREAK_H
#define COORDINATOR_ENGINE_AGENTS_FAILURE_STREAK_H

#include "coordinator/engine/engine_state.h"

/* An attempt ended at that time; it is still live. */
void failure_streak_note(struct engine *engine,
                         struct attempt *attempt,
                         const struct rec_ended *ended,
                         struct wall time);
/* A new process of the agent: nothing is held against it. */
void failure_streak_forget(struct engine *engine, struct agent *agent);
/* The sweep is about to be destroyed. */
void failure_streak_forget_sweep(struct engine *engine,
                                 struct agent *agent,
                                 const struct sweep *sweep);
void agent_set_quarantined(struct engine *engine,
                           struct agent *agent,
                           bool quarantined,
                           const char *cause,
                           struct wall time);
void agent_set_drained(struct engine *engine, struct agent *agent, bool drained);
/* The number of consecutive failures that quarantines the agent; lower if it has never
 * succeeded. */
size_t agent_failure_limit(const struct agent *agent);
/* True if it has reached that number, or is quarantined. */
bool agent_at_failure_limit(const struct agent *agent);
/* True if every step must check it. */
bool agent_is_watched(const struct agent *agent);
/* Sets probe_at from quarantine_ms; again after a restart. */
void agent_rest(const struct engine *engine, struct agent *agent);

/* Whether an attempt that started was left to run: a recall stops only unstarted ones.
 */
bool ran_undisturbed(enum stop_reason stop);

#endif
