/* SPDX-License-Identifier: Apache-2.0 */
/* lifetime.c – see life.h. Knows times only. */
#include "agent/engine/lifetime.h"

int64_t life_lead_ms(const struct life *life)
{
    int64_t wanted_ms = life->lead_ms > 0 ? life->lead_ms : LIFE_SAVE_MS;
    int64_t most_ms = (life->ends_ms - life->begun_ms) / (life->lead_ms > 0 ? 2 : 10);
    return most_ms < wanted_ms ? most_ms : wanted_ms;
}

/* Trials that are longer than a whole job go on from their checkpoints, so they may
 * begin at any time. Others are left to a job that can finish them. */
static bool fits_later_only(const struct life *life, const struct life_facts *facts)
{
    int64_t usable_ms = life->ends_ms - life_lead_ms(life);
    return facts->trial_ms > 0 && facts->trial_ms <= usable_ms - life->begun_ms
           && facts->now_ms + facts->trial_ms > usable_ms;
}

enum life_verdict life_judge(struct life *life, const struct life_facts *facts)
{
    if (facts->running > 0 || life->idle_from_ms == 0) {
        life->idle_from_ms = facts->now_ms;
    }
    if (life->ends_ms != 0 && facts->now_ms >= life->ends_ms - life_lead_ms(life)) {
        return LIFE_LEAVE;
    }
    if (life->ends_ms != 0 && fits_later_only(life, facts)) {
        return LIFE_DRAIN;
    }
    if (life->idle_exit_ms != 0
        && facts->now_ms - life->idle_from_ms >= life->idle_exit_ms) {
        return LIFE_IDLE;
    }
    return LIFE_GO_ON;
}
