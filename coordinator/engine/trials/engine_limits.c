/* SPDX-License-Identifier: Apache-2.0 */
/* engine_limits.c – what agents must know to stop poor trials while nobody is there to
 * ask: what the rule demands at each attempt's next rungs.
 * Owns how often they are told. Knows that an agent keeps what it heard last. Does not
 * know any rule, nor what an agent makes of it.
 *
 * Limits go with the assignment and with each welcome. They are pushed when they have
 * changed, of a sweep at most once in LIMITS_GAP_MS: each report at a rung may change
 * them for all attempts. With `stop.advisory` there are none. */
#include "coordinator/engine/trials/trials.h"

#include <string.h>

#include "base/mem.h"

#define LIMITS_GAP_MS 1000

/* Takes the items. */
static void send(const struct attempt *attempt,
                 struct limit *items,
                 size_t len,
                 struct effects *effects)
{
    const struct sweep_spec *spec = attempt->trial->sweep->spec;
    struct message message = { .kind = TO_AGENT_LIMITS,
                               .as.limits = { .key = attempt_key_of(attempt),
                                              .metric = spec->stop_metric,
                                              .maximize = spec->stop_goal == GOAL_MAX,
                                              .items = items,
                                              .len = len } };
    engine_send(effects, attempt->agent->peer, message);
}

static uint64_t mix(uint64_t digest, uint64_t word)
{
    return (digest ^ word) * 1099511628211u ^ (digest >> 29);
}

/* Of what the limits demand; never 0. */
static uint64_t digest_of(const struct limit *limits, size_t len)
{
    uint64_t digest = 14695981039346656037u;
    for (size_t i = 0; i < len; i++) {
        const struct limit *limit = &limits[i];
        uint64_t value = 0;
        memcpy(&value, &limit->value, sizeof value);
        digest = mix(digest, (uint64_t)limit->kind << 32 | limit->reports);
        digest = mix(digest, (uint64_t)limit->step);
        digest = mix(digest, (uint64_t)limit->every);
        digest = mix(digest, value);
    }
    return digest != 0 ? digest : 1;
}

/* always: also what was told before. memo: may be NULL. */
static void tell(struct attempt *attempt,
                 bool always,
                 struct prune_memo *memo,
                 struct effects *effects)
{
    struct limit limits[LIMITS_MAX];
    bool stops = sweep_spec_stops(attempt->trial->sweep->spec);
    if (attempt->stop != STOP_NONE || attempt_gets_advice(attempt)
        || (!stops && attempt->limits_sent == 0)) {
        return;
    }
    size_t len = trial_limits(attempt->trial, memo, limits, LIMITS_MAX);
    uint64_t digest = digest_of(limits, len);
    if (always || digest != attempt->limits_sent) {
        attempt->limits_sent = digest;
        send(attempt, mem_dup(limits, len * sizeof *limits), len, effects);
    }
}

void engine_send_limits(struct attempt *attempt, struct effects *effects)
{
    if (attempt->agent->peer != 0) {
        tell(attempt, true, NULL, effects);
        engine_resend_advice(attempt, effects);
    }
}

static void push_sweep(const struct engine *engine,
                       const struct sweep *sweep,
                       struct effects *effects)
{
    struct prune_memo memo = { .fields = {} };
    size_t pos = 0;
    void *value = NULL;
    while (map_u64_next(&engine->peers, &pos, NULL, &value)) {
        const struct agent *agent = value;
        LIST_FOREACH (node, &agent->attempts) {
            struct attempt *attempt = container_of(node, struct attempt, agent_node);
            if (attempt->trial->sweep == sweep) {
                tell(attempt, false, &memo, effects);
            }
        }
    }
    prune_memo_fini(&memo);
}

bool sweep_limits_due(const struct sweep *sweep, struct mono *at_out)
{
    *at_out = sweep->stopping.limits_at;
    return sweep->stopping.limits_changed;
}

void engine_push_limits(struct engine *engine, struct effects *effects)
{
    for (size_t i = 0; i < engine->dirty.len; i++) {
        struct sweep *sweep = engine_sweep(engine, engine->dirty.ptr[i]);
        struct mono due;
        if (sweep_limits_due(sweep, &due) && !mono_before(engine->now, due)) {
            sweep->stopping.limits_changed = false;
            sweep->stopping.limits_at = mono_add_ms(engine->now, LIMITS_GAP_MS);
            push_sweep(engine, sweep, effects);
        }
    }
}
