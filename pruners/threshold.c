/* SPDX-License-Identifier: Apache-2.0 */
/* threshold.c – fixed limits on the metric itself.
 * Owns nothing. Knows the metric's own direction. Does not know other trials. */
#include <math.h>

#include "base/compiler.h"
#include "pruners/pruners.h"

enum {
    LOWER,
    UPPER,
    WARMUP,
    INTERVAL
};

static const struct option_def options[] = {
    { .name = "lower",
      .kind = OPTION_FLOAT,
      .preset = -HUGE_VAL,
      .low = -HUGE_VAL,
      .high = HUGE_VAL,
      .summary = "prune when the metric is below this value" },
    { .name = "upper",
      .kind = OPTION_FLOAT,
      .preset = HUGE_VAL,
      .low = -HUGE_VAL,
      .high = HUGE_VAL,
      .summary = "prune when the metric is above this value" },
    { .name = "warmup",
      .kind = OPTION_INT,
      .low = 0,
      .high = 1e15,
      .summary = "steps before a trial can be pruned" },
    { .name = "interval",
      .kind = OPTION_INT,
      .preset = 1,
      .low = 1,
      .high = 1e15,
      .summary = "steps between checks" },
};

static enum err_code check(const double *values, struct err *err)
{
    return values[LOWER] <= values[UPPER]
               ? ERR_OK
               : err_set(err, ERR_INVALID, "'lower' must not be above 'upper'");
}

static void decide(const struct prune_view *view, struct prune_verdict *verdict)
{
    const double *values = view->rule->options;
    double sign = view->maximize ? -1 : 1;
    double value = sign * curve_last(view->own);
    if (!interval_is_due(view, values[WARMUP], values[INTERVAL])) {
        return;
    }
    verdict->value = sign * value;
    if (isnan(value)) {
        verdict->stop = true;
    } else if (value < values[LOWER]) {
        verdict->stop = true;
        verdict->threshold = sign * values[LOWER];
    } else if (value > values[UPPER]) {
        verdict->stop = true;
        verdict->threshold = sign * values[UPPER];
    }
}

static size_t limits(const struct prune_view *view, struct limit *out, size_t max)
{
    const double *values = view->rule->options;
    struct limit limit = { .rule = view->rule->ops->name,
                           .rung = -1,
                           .step = (int64_t)values[WARMUP],
                           .every = (int64_t)values[INTERVAL] };
    for (int side = 0; side < 2 && max >= 2; side++) {
        limit.kind = side == 0 ? LIMIT_BELOW : LIMIT_ABOVE;
        limit.value = values[side == 0 ? LOWER : UPPER];
        out[side] = limit;
    }
    return max >= 2 ? 2 : 0;
}

const struct pruner_ops pruner_threshold = {
    .name = "threshold",
    .summary = "prunes a trial whose metric is outside fixed limits or is NaN",
    .judges_nan = true,
    .judges_single_report = true,
    .options = options,
    .options_len = ARRAY_LEN(options),
    .check = check,
    .decide = decide,
    .limits = limits,
};
