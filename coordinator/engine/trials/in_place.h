/* SPDX-License-Identifier: Apache-2.0 */
/* in_place.h – decides what follows when trials that share the project directory come
 * to harm. The agent finds the evidence (agent/in_place.h). */
#ifndef COORDINATOR_ENGINE_TRIALS_IN_PLACE_H
#define COORDINATOR_ENGINE_TRIALS_IN_PLACE_H

#include "coordinator/engine/engine_state.h"

/* The cells of a matrix share the directory, and so this state. */
enum overlap sweep_overlap(const struct sweep *sweep);
/* Whether it may start nothing, because it or another cell has a running attempt. */
bool sweep_awaits_turn(const struct sweep *sweep);
/* `run.parallel`, or 1 if its trials must not overlap. 0: no limit. */
uint32_t sweep_parallel(const struct sweep *sweep);
/* For apply.c: reads a tag of REC_PROJECT. */
void in_place_apply_tag(struct sweep *sweep, const struct rec_note *tag);
/* Before the attempt's end, if the report has it, is recorded. */
void in_place_see_report(struct engine *engine,
                         const struct attempt *attempt,
                         const struct report *report,
                         struct effects *effects);

#endif
