/* SPDX-License-Identifier: Apache-2.0 */
/* pruner.c – looking rules up, asking them, and their trees.
 * Owns trees of rules. Knows the registry it is given. Does not know any rule. */
#include "core/pruner.h"

#include <math.h>
#include <string.h>

#include "base/compiler.h"
#include "base/mem.h"
#include "base/owned.h"
#include "base/sort.h"

/* A step is a last step if one in LAST_STEP_ONE_IN of the LAST_STEP_TRIALS most
 * recently finished trials ended there. Trials may have a few different lengths; but if
 * each has its own, sparing them all would turn pruning off. */
#define LAST_STEP_TRIALS 16u
#define LAST_STEP_ONE_IN 4u

static const char diverged_name[] = "diverged";

static void none_decide(const struct prune_view *, struct prune_verdict *) {}

const struct pruner_ops pruner_none = {
    .name = "none",
    .summary = "stops nothing",
    .decide = none_decide,
};

const struct pruner_ops *pruner_find(const struct pruner_registry *registry,
                                     const char *name)
{
    for (size_t i = 0; registry != NULL && i < registry->len; i++) {
        if (strcmp(registry->ops[i]->name, name) == 0) {
            return registry->ops[i];
        }
    }
    return strcmp(name, pruner_none.name) == 0 ? &pruner_none : NULL;
}

static void reset(const struct prune_view *view, struct prune_verdict *verdict)
{
    verdict->stop = false;
    verdict->rule = view->rule->ops->name;
    verdict->rung = -1;
    verdict->step = view->newest;
    verdict->value = 0;
    verdict->threshold = (double)NAN;
    verdict->compared = 0;
    verdict->at_last_step = false;
    verdict->has_forecast = false;
}

/* What an agent can tell of the rule is its agent's to decide, if it did. */
static void decide(const struct prune_view *view, struct prune_verdict *verdict)
{
    const struct stop_rule *rule = view->rule;
    rule->ops->decide(view, verdict);
    if (view->judged && rule->ops->limits != NULL && rule->children_len == 0) {
        verdict->stop = false;
    }
}

void pruner_decide(const struct prune_view *view, struct prune_verdict *verdict_out)
{
    verdict_out->reached_len = 0;
    reset(view, verdict_out);
    decide(view, verdict_out);
}

static int64_t end_of(const struct prune_view *view, const struct curve *curve)
{
    return view->rule->ops->unordered_steps ? (int64_t)curve->len
                                            : curve->steps[curve->len - 1];
}

/* Writes the steps at which trials are known to end, and returns their number. */
static size_t last_steps(const struct prune_view *view, int64_t out[LAST_STEP_TRIALS])
{
    int64_t ends[LAST_STEP_TRIALS];
    size_t known = 0;
    size_t len = 0;
    size_t trials = view->like_optuna ? 0 : view->finished_len;
    for (size_t i = 1; i <= trials && i <= LAST_STEP_TRIALS; i++) {
        if (view->finished[trials - i]->len > 0) {
            ends[known++] = end_of(view, view->finished[trials - i]);
        }
    }
    sort_i64(ends, known);
    for (size_t first = 0, next = 1; next <= known; next++) {
        if (next == known || ends[next] != ends[first]) {
            out[len] = ends[first];
            len += (next - first) * LAST_STEP_ONE_IN >= known ? 1u : 0u;
            first = next;
        }
    }
    return len;
}

static bool is_at_last_step(const struct prune_view *view)
{
    if (view->own->len == 1 && view->rule->ops->judges_single_report) {
        return false;
    }
    int64_t steps[LAST_STEP_TRIALS];
    size_t len = last_steps(view, steps);
    for (size_t i = 0; i < len; i++) {
        if (steps[i] == end_of(view, view->own)) {
            return true;
        }
    }
    return false;
}

void pruner_judge(const struct prune_view *view, struct prune_verdict *verdict_out)
{
    double newest = 0;
    pruner_decide(view, verdict_out);
    bool diverged = curve_at(view->own, view->newest, &newest) && isnan(newest);
    if (!diverged && is_at_last_step(view)) {
        /* A failed rung stays open: a longer trial meets it with its next report. */
        verdict_out->reached_len = verdict_out->stop ? 0 : verdict_out->reached_len;
        verdict_out->stop = false;
        verdict_out->at_last_step = true;
    }
    if (diverged && !verdict_out->stop && !view->judged
        && !view->rule->ops->judges_nan) {
        reset(view, verdict_out);
        verdict_out->stop = true;
        verdict_out->rule = diverged_name;
        verdict_out->value = (double)NAN;
    }
}

/* What the rule demands of those it holds is asked of them alone. */
static struct prune_view view_of_child(const struct prune_view *view, uint16_t n)
{
    struct prune_view inner = *view;
    inner.rule = &view->rules[view->rule->first_child + n];
    inner.judged = view->judged && view->rule->ops->tells_all;
    return inner;
}

void pruner_decide_child(const struct prune_view *view,
                         uint16_t n,
                         struct prune_verdict *verdict)
{
    struct prune_view inner = view_of_child(view, n);
    reset(&inner, verdict);
    decide(&inner, verdict);
}

/* ---- limits ---- */

size_t pruner_limits(const struct prune_view *view, struct limit *out, size_t max)
{
    const struct pruner_ops *ops = view->rule->ops;
    int64_t steps[LAST_STEP_TRIALS];
    size_t steps_len = ops->limits != NULL ? last_steps(view, steps) : 0;
    size_t len = 0;
    for (; len < steps_len && len < max; len++) {
        out[len] = (struct limit){
            .rule = ops->name, .kind = LIMIT_LAST_STEP, .rung = -1, .step = steps[len]
        };
    }
    len += ops->limits != NULL ? ops->limits(view, out + len, max - len) : 0;
    if (!ops->judges_nan && len < max) { /* no number is above this one */
        out[len++] = (struct limit){ .rule = diverged_name,
                                     .kind = LIMIT_ABOVE,
                                     .rung = -1,
                                     .every = 1,
                                     .value = HUGE_VAL };
    }
    return len;
}

size_t pruner_limits_child(const struct prune_view *view,
                           uint16_t n,
                           struct limit *out,
                           size_t max)
{
    struct prune_view inner = view_of_child(view, n);
    return inner.rule->ops->limits != NULL ? inner.rule->ops->limits(&inner, out, max)
                                           : 0;
}

struct limit pruner_rung_limit(const struct prune_view *view,
                               uint16_t rung,
                               int64_t step,
                               double loss)
{
    return (struct limit){ .rule = view->rule->ops->name,
                           .kind = view->maximize ? LIMIT_BELOW : LIMIT_ABOVE,
                           .rung = rung,
                           .step = step,
                           .value = view->maximize ? -loss : loss };
}

void prune_memo_fini(struct prune_memo *memo)
{
    vec_free_members(&memo->fields, losses);
}

void stop_rules_fini(struct stop_rules *rules)
{
    for (size_t i = 0; i < rules->len; i++) {
        mem_free(rules->rules[i].options);
    }
    mem_free(rules->rules);
    *rules = (struct stop_rules){};
}
