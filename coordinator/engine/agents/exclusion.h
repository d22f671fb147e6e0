/* SPDX-License-Identifier: Apache-2.0 */
/* exclusion.h – agents that are temporarily excluded from one sweep. */
#ifndef COORDINATOR_ENGINE_AGENTS_EXCLUSION_H
#define COORDINATOR_ENGINE_AGENTS_EXCLUSION_H

#include "coordinator/engine/engine_state.h"

/* For apply.c: the attempt, still live, ends by this record. */
void unprepared_note(const struct attempt *attempt, const struct record *record);
/* Everybody may try again. */
void unprepared_forget(struct sweep *sweep);
/* Why the agent gets nothing of the sweep that others can run; NULL: it may. */
const struct unprepared *agent_lacks(const struct engine *engine,
                                     const struct agent *agent,
                                     const struct sweep *sweep);

#endif
