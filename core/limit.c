/* SPDX-License-Identifier: Apache-2.0 */
/* limit.c – a report held against what rules of early stopping demand.
 * Owns nothing. Knows each kind of limit. Does not know rules, nor when anybody should
 * look. */
#include "core/limit.h"

#include <math.h>

#include "base/compiler.h"

static bool is_due(const struct limit *limit, const struct limit_report *report)
{
    int64_t newest = report->own->steps[report->own->len - 1];
    return limit->every > 0 ? steps_are_due(report->before, newest, (double)limit->step,
                                            (double)limit->every)
                            : report->before < limit->step && newest >= limit->step;
}

static bool misses_idle(const struct limit *limit,
                        const struct limit_report *report,
                        double sign,
                        struct limit_miss *miss)
{
    double before = 0;
    double after = 0;
    if (!curve_bests(report->own, (size_t)limit->reports + 1, &before, &after)) {
        return false;
    }
    double threshold = before + limit->value;
    miss->value = sign * after;
    miss->threshold = sign * threshold;
    return limit->kind == LIMIT_STALLED ? after >= threshold : after > threshold;
}

static bool
misses_value(const struct limit *limit, double value, struct limit_miss *miss)
{
    bool below = limit->kind == LIMIT_BELOW;
    miss->value = value;
    bool none = isnan(value) || isinf(limit->value); /* nobody meets it */
    miss->threshold = none ? (double)NAN : limit->value;
    return isnan(value) || (below ? value < limit->value : value > limit->value);
}

static double judged_loss(const struct limit *limit, const struct curve *own)
{
    return curve_recent_best(own, own->len - 1, limit->reports);
}

static bool misses(const struct limits *limits,
                   const struct limit *limit,
                   const struct limit_report *report,
                   struct limit_miss *miss)
{
    double sign = limits->maximize ? -1 : 1;
    switch (limit->kind) {
    case LIMIT_BELOW:
    case LIMIT_ABOVE:
        return is_due(limit, report)
               && misses_value(limit, sign * judged_loss(limit, report->own), miss);
    case LIMIT_IDLE:
    case LIMIT_STALLED:
        return misses_idle(limit, report, sign, miss);
    case LIMIT_LAST_STEP:
        return false;
    case LIMIT_KIND_NR:
        break;
    }
    UNREACHABLE();
}

static bool is_spared(const struct limits *limits, const struct curve *own)
{
    for (size_t i = 0; i < limits->len; i++) {
        if (limits->items[i].kind == LIMIT_LAST_STEP
            && limits->items[i].step == own->steps[own->len - 1]) {
            return !isnan(own->losses[own->len - 1]);
        }
    }
    return false;
}

bool limits_missed(const struct limits *limits,
                   const struct limit_report *report,
                   struct limit_miss *miss_out)
{
    if (is_spared(limits, report->own)) {
        return false;
    }
    for (size_t i = 0; i < limits->len; i++) {
        struct limit_miss miss = { .limit = &limits->items[i] };
        if (misses(limits, miss.limit, report, &miss)) {
            *miss_out = miss;
            return true;
        }
    }
    return false;
}
