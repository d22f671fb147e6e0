/* SPDX-License-Identifier: Apache-2.0 */
/* patience.c – no improvement for some reports.
 * Owns nothing. Knows the trial's own curve. Does not know other trials, except through
 * the rule it may hold: that one must agree. */
#include "base/compiler.h"
#include "pruners/pruners.h"

enum {
    PATIENCE,
    MIN_DELTA
};

static const struct option_def options[] = {
    { .name = "patience",
      .kind = OPTION_INT,
      .preset = 5,
      .low = 0,
      .high = 1e6,
      .summary = "number of reports without improvement to tolerate" },
    { .name = "min_delta",
      .kind = OPTION_FLOAT,
      .low = 0,
      .high = 1e300,
      .summary = "only a larger change counts as an improvement" },
};

/* In Optuna, a trial has to get worse by more than min_delta. */
static bool must_improve(const struct prune_view *view)
{
    return !view->like_optuna;
}

/* From the best earlier loss to the threshold. */
static double margin(const struct prune_view *view)
{
    double min_delta = view->rule->options[MIN_DELTA];
    return must_improve(view) ? -min_delta : min_delta;
}

static void decide(const struct prune_view *view, struct prune_verdict *verdict)
{
    const double *values = view->rule->options;
    double before = 0;
    double after = 0;
    if (!curve_bests(view->own, (size_t)values[PATIENCE] + 1, &before, &after)) {
        return;
    }
    double threshold = before + margin(view);
    bool waited =
        must_improve(view) ? after >= threshold : after > threshold; /* NaN: no */
    if (view->rule->children_len > 0) {
        if (waited) {
            pruner_decide_child(view, 0, verdict);
        }
        return;
    }
    verdict->value = after;
    verdict->threshold = threshold;
    verdict->stop = waited;
}

/* With another rule beside it an agent cannot tell. */
static size_t limits(const struct prune_view *view, struct limit *out, size_t max)
{
    const double *values = view->rule->options;
    if (view->rule->children_len > 0 || max == 0) {
        return 0;
    }
    out[0] = (struct limit){ .rule = view->rule->ops->name,
                             .kind = must_improve(view) ? LIMIT_STALLED : LIMIT_IDLE,
                             .rung = -1,
                             .reports = (uint32_t)values[PATIENCE],
                             .value = margin(view) };
    return 1;
}

const struct pruner_ops pruner_patience = {
    .name = "patience",
    .summary = "prunes a trial that has stopped improving; with `then`, only if that "
               "pruner agrees",
    .options = options,
    .options_len = ARRAY_LEN(options),
    .children_max = 1,
    .decide = decide,
    .limits = limits,
};
