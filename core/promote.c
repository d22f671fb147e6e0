/* SPDX-License-Identifier: Apache-2.0 */
/* promote.c – which stopped trials may go on.
 * Owns the order in which they do. Knows rung tables, and that one rule of a sweep says
 * what passes. Does not know checkpoints, agents or room. */
#include "core/promote.h"

#include <math.h>

#include "base/num.h"

void standby_fini(struct standby *standby)
{
    vec_fini(&standby->rungs);
    standby->len = 0;
}

int32_t standby_rung(const struct standby *standby, uint32_t trial)
{
    return trial < standby->rungs.len ? standby->rungs.ptr[trial] - 1 : -1;
}

void standby_set(struct standby *standby, uint32_t trial, int32_t rung)
{
    bool was = standby_rung(standby, trial) >= 0;
    while (rung >= 0 && standby->rungs.len <= trial) {
        vec_push(&standby->rungs, 0);
    }
    if (trial < standby->rungs.len) {
        standby->rungs.ptr[trial] = (uint16_t)(rung + 1);
    }
    standby->len += (rung >= 0 ? 1u : 0u) - (was ? 1u : 0u);
}

void promotions_fini(struct promotions *promotions)
{
    vec_fini(&promotions->now);
    vec_fini(&promotions->never);
}

const struct stop_rule *promoting_rule(const struct stop_rules *rules)
{
    for (size_t i = 0; i < rules->len; i++) {
        const struct stop_rule *rule = &rules->rules[i];
        if (rule->ops->promotes != NULL && rule->ops->promotes(rule->options)) {
            return rule;
        }
    }
    return NULL;
}

/* Keeps those from `first` on in order; of equal ones who came first stays first. */
static void
insert(struct promotions *promotions, size_t first, const struct promotion *item)
{
    vec_push(&promotions->now, *item);
    struct promotion *now = promotions->now.ptr;
    size_t at = promotions->now.len - 1;
    for (; at > first && now[at - 1].loss > item->loss; at--) {
        now[at] = now[at - 1];
    }
    now[at] = *item;
}

static void look_at(const struct prune_view *view,
                    const struct standby *standby,
                    const struct prune_pass *pass,
                    struct promotions *promotions)
{
    const struct rung *rung = rung_table_find(view->rungs, pass->key);
    size_t first = promotions->now.len;
    for (size_t i = 0; rung != NULL && i < rung->entries.len; i++) {
        const struct rung_entry *entry = &rung->entries.ptr[i];
        if (standby_rung(standby, entry->trial) != pass->key.number) {
            continue;
        }
        if (entry->loss <= pass->now) {
            struct promotion found = { .trial = entry->trial,
                                       .loss = entry->loss,
                                       .pass = *pass };
            insert(promotions, first, &found);
        } else if (entry->loss > pass->ever) {
            vec_push(&promotions->never, entry->trial);
        }
    }
}

void promotions_find(const struct prune_view *view,
                     const struct standby *standby,
                     uint64_t most,
                     struct promotions *promotions_out)
{
    struct prune_pass passes[PRUNE_RUNGS_MAX];
    size_t len = 0;
    vec_reset(&promotions_out->now);
    vec_reset(&promotions_out->never);
    if (standby->len > 0) {
        len = view->rule->ops->passes(view, most, passes, PRUNE_RUNGS_MAX);
    }
    for (size_t i = 0; i < len; i++) {
        look_at(view, standby, &passes[i], promotions_out);
    }
}

void promotions_find_all(const struct prune_view *view,
                         const struct standby *standby,
                         struct promotions *promotions_out)
{
    struct prune_pass passes[PRUNE_RUNGS_MAX];
    size_t len = view->rule->ops->passes(view, 0, passes, PRUNE_RUNGS_MAX);
    vec_reset(&promotions_out->now);
    for (size_t i = 0; i < len; i++) {
        passes[i].now = HUGE_VAL;
        passes[i].places = 0;
        look_at(view, standby, &passes[i], promotions_out);
    }
    for (size_t i = 0; i < promotions_out->now.len; i++) {
        struct promotion *promotion = &promotions_out->now.ptr[i];
        promotion->pass.now = promotion->loss; /* recorded as the threshold */
    }
}

struct rec_verdict promotion_reason(const struct prune_view *view,
                                    const struct promotion *promotion)
{
    double sign = view->maximize ? -1 : 1;
    return (struct rec_verdict){ .rule = view->rule->ops->name,
                                 .rung = promotion->pass.key.number,
                                 .step = promotion->pass.step,
                                 .value = sign * promotion->loss,
                                 .threshold = sign * promotion->pass.now,
                                 .compared = promotion->pass.reached };
}

void promotion_print(const struct promotion *promotion,
                     const struct rec_verdict *reason,
                     const char *metric,
                     struct strbuf *out)
{
    char value[NUM_TEXT_SIZE];
    num_format_f64_about(reason->value, value);
    strbuf_addf(out, "%s at rung %d: %s %s is ", reason->rule, reason->rung, metric,
                value);
    if (promotion->pass.places > 0) {
        strbuf_addf(out, "among the best %u of %u", promotion->pass.places,
                    reason->compared);
    } else {
        strbuf_adds(out, "the best left, and no trial has finished");
    }
}
