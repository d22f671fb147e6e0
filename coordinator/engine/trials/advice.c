/* SPDX-License-Identifier: Apache-2.0 */
/* advice.c – decides when advice to stop is given and withdrawn.
 *
 * Advice refers to the newest point, like Optuna's should_prune(): a program that
 * starts checking at some epoch must not get the verdict on an earlier one. A pruner
 * with rungs decides only at rungs, so its advice holds until the next one, or the last
 * step. */
#include "coordinator/engine/trials/trials.h"

bool attempt_gets_advice(const struct attempt *attempt)
{
    return attempt->revision->spec->stop_advisory;
}

bool verdict_requests_stop(const struct attempt *attempt,
                           const struct prune_verdict *verdict)
{
    return verdict->stop && (!attempt->advice.stop || verdict->reached_len > 0);
}

bool verdict_withdraws_advice(const struct attempt *attempt,
                              const struct prune_verdict *verdict)
{
    return !verdict->stop && attempt->advice.stop
           && (!attempt->advice.at_rung || verdict->reached_len > 0
               || verdict->at_last_step);
}

void attempt_apply_stop(struct attempt *attempt, const struct rec_stop_requested *stop)
{
    struct trial *trial = attempt->trial;
    bool by_pruner = stop->reason == STOP_PRUNED || stop->reason == STOP_NONE;
    attempt->stop_step = stop->verdict.step;
    trial->has_forecast = stop->verdict.has_forecast;
    trial->forecast = stop->verdict.forecast;
    attempt->advice.stop = false;
    if (by_pruner && attempt_gets_advice(attempt)) {
        attempt->advice.given = true;
        attempt->advice.stop = stop->reason == STOP_PRUNED;
        attempt->advice.at_rung = stop->verdict.rung >= 0;
    } else {
        attempt->stop = stop->reason;
        trial->stopped_alone = stop->is_alone;
        attempt->stop_rung = stopped_at_rung(trial->sweep, &stop->verdict);
    }
}

void engine_resend_advice(const struct attempt *attempt, struct effects *effects)
{
    if (!attempt->advice.given || attempt->stop != STOP_NONE) {
        return;
    }
    struct message message = {
        .kind = TO_AGENT_STOP,
        .as.stop = { .key = attempt_key_of(attempt),
                     .reason = attempt->advice.stop ? STOP_PRUNED : STOP_NONE }
    };
    engine_send(effects, attempt->agent->peer, message);
}
