/* SPDX-License-Identifier: Apache-2.0 */
/* continuation.h – the coordinator's decisions on whether an attempt continues its
 * trial's curve. */
#ifndef COORDINATOR_ENGINE_CURVES_CONTINUATION_H
#define COORDINATOR_ENGINE_CURVES_CONTINUATION_H

#include "coordinator/engine/engine_state.h"
#include "core/continuation.h"

/* By the agent's report of its start. CONTINUATION_SILENT: only its steps can tell. */
enum continuation continuation_at_start(const struct attempt *attempt,
                                        const struct rec_started *started);
/* For msg_assign. */
int64_t continuation_gap_step(const struct trial *trial);
/* Before these points of the live attempt are recorded. */
void continuation_see_points(struct engine *engine,
                             const struct attempt *attempt,
                             const struct rec_points *points,
                             struct effects *effects);
/* Before its end is judged. */
void continuation_see_end(struct engine *engine,
                          const struct attempt *attempt,
                          const struct rec_ended *ended,
                          struct effects *effects);
/* The i-th gathered result so far, over all attempts that the live one continues. */
bool attempt_result(const struct attempt *attempt,
                    size_t i,
                    double *value_out,
                    int64_t *step_out);
/* An attempt that would give its trial a value counts as lost if missing reports could
 * change the winner. Other gaps add a warning. */
void judge_gap(const struct attempt *attempt,
               struct rec_ended *ended,
               struct strbuf *cause,
               struct strbuf *warning);

#endif
