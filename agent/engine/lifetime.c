/* SPDX-License-Identifier: Apache-2.0 */
/* lifetime.c – decides when an agent exits. */
#include "agent/engine/lifetime.h"

#include "base/minmax.h"

/* A longer time between two decisions is a suspension. */
#define SUSPENDED_MS 5000
/* Connecting and preparing may take a tenth of a job, within these bounds. */
#define STARTUP_MS_MIN 2000
#define STARTUP_MS_MAX 300000

int64_t lifetime_lead_ms(const struct lifetime *lifetime)
{
    int64_t wanted_ms = lifetime->lead_ms > 0 ? lifetime->lead_ms : LIFETIME_SAVE_MS;
    int64_t most_ms =
        (lifetime->ends_ms - lifetime->begun_ms) / (lifetime->lead_ms > 0 ? 2 : 10);
    return MIN_OF(most_ms, wanted_ms);
}

static int64_t clamp_ms(int64_t ms, int64_t least, int64_t most)
{
    return ms < least ? least : MIN_OF(most, ms);
}

bool lifetime_was_suspended(const struct lifetime *lifetime, int64_t now_ms)
{
    return lifetime->ends_ms != 0 && lifetime->decided_ms != 0
           && now_ms - lifetime->decided_ms > SUSPENDED_MS;
}

void lifetime_resume(struct lifetime *lifetime, int64_t now_ms, int64_t left_ms)
{
    int64_t suspended_ms = now_ms - lifetime->decided_ms;
    int64_t added_ms = left_ms > 0 ? now_ms + left_ms - lifetime->ends_ms : 0;
    added_ms = clamp_ms(added_ms, 0, suspended_ms);
    lifetime->ends_ms += added_ms;
    lifetime->lost_ms += suspended_ms - added_ms;
}

int64_t lifetime_whole_job_ms(const struct lifetime *lifetime)
{
    int64_t tenth_ms = (lifetime->ends_ms - lifetime->begun_ms) / 10;
    int64_t startup_ms = clamp_ms(tenth_ms, STARTUP_MS_MIN, STARTUP_MS_MAX);
    return lifetime->begun_ms + startup_ms - lifetime->lost_ms;
}

int64_t lifetime_deadline_ms(const struct lifetime *lifetime)
{
    return lifetime->ends_ms - lifetime_lead_ms(lifetime);
}

enum lifetime_verdict lifetime_decide(struct lifetime *lifetime,
                                      const struct lifetime_facts *facts)
{
    lifetime->decided_ms = facts->now_ms;
    if (facts->running > 0 || lifetime->idle_from_ms == 0) {
        lifetime->idle_from_ms = facts->now_ms;
    }
    if (!facts->is_offline || lifetime->offline_from_ms == 0) {
        lifetime->offline_from_ms = facts->now_ms;
    }
    if (lifetime->ends_ms != 0 && facts->now_ms >= lifetime_deadline_ms(lifetime)) {
        return LIFETIME_EXIT;
    }
    if (lifetime->offline_exit_ms != 0
        && facts->now_ms - lifetime->offline_from_ms >= lifetime->offline_exit_ms) {
        return LIFETIME_ABANDONED;
    }
    if (lifetime->idle_exit_ms != 0
        && facts->now_ms - lifetime->idle_from_ms >= lifetime->idle_exit_ms) {
        return LIFETIME_IDLE;
    }
    return LIFETIME_CONTINUE;
}
