/* SPDX-License-Identifier: Apache-2.0 */
/* advice.h – `stop.advisory`: pruning decisions that a trial's program may ignore.
 *
 * An attempt that is advised to stop is not being stopped: attempt.stop stays
 * STOP_NONE, so it is still evaluated, and can be cancelled. Only changes are recorded,
 * as REC_STOP_REQUESTED: STOP_PRUNED gives advice and STOP_NONE withdraws it. The agent
 * receives the same in Stop messages. */
#ifndef COORDINATOR_ENGINE_TRIALS_ADVICE_H
#define COORDINATOR_ENGINE_TRIALS_ADVICE_H

#include "coordinator/engine/engine_state.h"

/* The file that the attempt was assigned with decides, because its agent has that one.
 */
bool attempt_gets_advice(const struct attempt *attempt);

/* Whether a verdict on a running attempt must be recorded as a stop, or as advice. */
bool verdict_requests_stop(const struct attempt *attempt,
                           const struct prune_verdict *verdict);
bool verdict_withdraws_advice(const struct attempt *attempt,
                              const struct prune_verdict *verdict);

/* Applies REC_STOP_REQUESTED, whether it is advice or not. */
void attempt_apply_stop(struct attempt *attempt, const struct rec_stop_requested *stop);

/* Repeats the current advice for an agent that may have missed a change. */
void engine_resend_advice(const struct attempt *attempt, struct effects *effects);

#endif
