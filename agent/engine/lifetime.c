/* SPDX-License-Identifier: Apache-2.0 */
/* lifetime.c – decides when an agent drains or exits. */
#include "agent/engine/lifetime.h"

int64_t lifetime_lead_ms(const struct lifetime *lifetime)
{
    int64_t wanted_ms = lifetime->lead_ms > 0 ? lifetime->lead_ms : LIFETIME_SAVE_MS;
    int64_t most_ms =
        (lifetime->ends_ms - lifetime->begun_ms) / (lifetime->lead_ms > 0 ? 2 : 10);
    return most_ms < wanted_ms ? most_ms : wanted_ms;
}

/* Trials longer than a whole job resume from checkpoints, so they may start at any
 * time. Others are left to a job that can finish them. */
static bool fits_later_only(const struct lifetime *lifetime,
                            const struct lifetime_facts *facts)
{
    int64_t usable_ms = lifetime->ends_ms - lifetime_lead_ms(lifetime);
    return facts->trial_ms > 0 && facts->trial_ms <= usable_ms - lifetime->begun_ms
           && facts->now_ms + facts->trial_ms > usable_ms;
}

enum lifetime_verdict lifetime_decide(struct lifetime *lifetime,
                                      const struct lifetime_facts *facts)
{
    if (facts->running > 0 || lifetime->idle_from_ms == 0) {
        lifetime->idle_from_ms = facts->now_ms;
    }
    if (lifetime->ends_ms != 0
        && facts->now_ms >= lifetime->ends_ms - lifetime_lead_ms(lifetime)) {
        return LIFETIME_EXIT;
    }
    if (lifetime->ends_ms != 0 && fits_later_only(lifetime, facts)) {
        return LIFETIME_DRAIN;
    }
    if (lifetime->idle_exit_ms != 0
        && facts->now_ms - lifetime->idle_from_ms >= lifetime->idle_exit_ms) {
        return LIFETIME_IDLE;
    }
    return LIFETIME_CONTINUE;
}
