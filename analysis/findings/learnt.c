/* SPDX-License-Identifier: Apache-2.0 */
/* learnt.c – repeats what the samplers learn (samplers/gp/adapt/) on a sweep's finished
 * trials, and keeps what is clear enough to be said. */
#include "analysis/findings/findings.h"

#include <math.h>

#include "samplers/gp/adapt/adapt.h"

/* A scale is reported if its range spans a factor of 100, the warp one of 30, and the
 * results are 3,000 times as likely with it. */
#define SPAN_MIN     98.0
#define WARP_MIN     30.0
#define EVIDENCE_MIN 8.0
/* Shares of the trials in a region that diverged, and of those that diverged in it. */
#define PRECISION_MIN 0.8
#define RECALL_MIN    0.5

static void read_results(const struct trials *trials, struct history *history)
{
    history_init(history, trials->space->len);
    for (size_t row = 0; row < trials->len && history->len < ADAPT_RESULTS_MAX; row++) {
        double value = trials->values[row];
        if (trials->states[row] == TRIAL_FINISHED && !isnan(value)) {
            history_add(
                history,
                (struct history_row){ (uint32_t)row, TRIAL_FINISHED,
                                      .loss = trials->maximize ? -value : value },
                trials_point(trials, row));
        }
    }
}

static void find_scales(const struct space *space,
                        const struct history *history,
                        struct learnt *learnt)
{
    AUTO_FREE struct learnt_scale *scales = mem_alloc_array(space->len, sizeof *scales);
    scales_find(space, history, history->len, scales);
    for (size_t p = 0; p < space->len; p++) {
        int side = scales[p].warp > 0 ? 1 : -1;
        if (!space->params[p].is_fidelity && fabs(scales[p].warp) >= WARP_MIN
            && scales[p].evidence >= EVIDENCE_MIN
            && scales_natural_warp(space, p, side) >= SPAN_MIN) {
            learnt->space.params[p].warp = scales[p].warp;
        }
    }
}

static void find_region(const struct space *space,
                        const struct history *history,
                        double limit,
                        struct learnt *learnt)
{
    AUTO_FREE bool *has_diverged = mem_alloc_array(history->len, sizeof *has_diverged);
    AUTO_FREE double *numbers = mem_alloc_array(history->len, sizeof *numbers);
    size_t diverged = 0;
    for (size_t i = 0; i < history->len; i++) {
        has_diverged[i] = history->loss[i] > limit;
        diverged += has_diverged[i];
    }
    for (size_t p = 0; p < space->len; p++) {
        for (size_t i = 0; i < history->len; i++) {
            double x = history->x[p][i];
            numbers[i] = isnan(x) || !limits_apply(space, p)
                             ? (double)NAN
                             : limits_number(&space->params[p], x);
        }
        struct rule rule = failures_rule(&(struct trait){ .x = numbers }, 1,
                                         has_diverged, history->len);
        double found = (double)rule.inside_failed;
        if (rule.len == 1 && rule.conditions[0].kind != CONDITION_HAS
            && found >= FAILURES_MIN && found >= PRECISION_MIN * (double)rule.inside
            && found >= RECALL_MIN * (double)diverged
            && rule.inside_failed > learnt->divergence.inside_failed) {
            learnt->divergence = rule;
            learnt->divergence.conditions[0].trait = (uint32_t)p;
        }
    }
}

struct learnt learnt_find(const struct trials *trials)
{
    const struct space *space = trials->space;
    struct learnt learnt = { .space = *space };
    learnt.space.params = mem_dup(space->params, space->len * sizeof *space->params);
    CLEANUP(history_fini) struct history all;
    CLEANUP(history_fini) struct history usual;
    read_results(trials, &all);
    history_init(&usual, all.dims);
    double limit = diverged_limit(space, &all, all.len);
    diverged_copy(&all, all.len, limit, &usual);
    if (all.len >= RANGES_TRIALS_MIN) {
        find_scales(space, &usual, &learnt);
        find_region(space, &all, limit, &learnt);
    }
    learnt.least_diverged = HUGE_VAL;
    for (size_t i = 0; i < all.len; i++) {
        if (all.loss[i] > limit) {
            learnt.least_diverged = fmin(learnt.least_diverged, all.loss[i]);
        }
    }
    return learnt;
}

void learnt_fini(struct learnt *learnt)
{
    mem_free(learnt->space.params);
}
