/* SPDX-License-Identifier: Apache-2.0 */
/* limit.h – what a rule of early stopping demands of one attempt, said so that its
 * agent can check it alone: without the rule, and without other trials. Pure.
 */
#ifndef CORE_LIMIT_H
#define CORE_LIMIT_H

#include <stddef.h>
#include <stdint.h>

#include "base/strbuf.h"
#include "core/curves.h"
#include "core/ids.h"

/* Of one attempt. */
#define LIMITS_MAX 64

/* How a report misses a limit. */
enum limit_kind {
    LIMIT_BELOW, /* by a value below `value`, or one that is not a number */
    LIMIT_ABOVE, /* by a value above `value`, or one that is not a number */
    LIMIT_IDLE, /* when the best of the last `reports` + 1 is worse than the best before
                   them by more than `value` */
    LIMIT_STALLED,   /* as LIMIT_IDLE, but also by exactly `value` */
    LIMIT_LAST_STEP, /* never; and a number reported at `step` misses no other limit */
    LIMIT_KIND_NR
};

struct limit {
    const char *rule; /* borrowed */
    enum limit_kind kind;
    int32_t rung;     /* -1: the rule has none */
    uint32_t reports; /* for LIMIT_BELOW and LIMIT_ABOVE: so many reports before the
                         newest must miss it too */
    /* Which reports are held against it: the first from `step` on, and then the first
     * from each `every` steps later on; 0: only that one. LIMIT_IDLE: each. */
    int64_t step, every;
    double value; /* of the metric, as it is reported */
};

/* All that is demanded of an attempt, as its agent is told. */
struct limits {
    struct attempt_key key;
    const char *metric;
    bool maximize; /* greater values are better */
    const struct limit *items;
    size_t len;
};

/* A report of a new step, ahead of all before. */
struct limit_report {
    int64_t before;          /* the step reported before it; -1: none */
    const struct curve *own; /* ends with it; whole, if a limit looks back */
};

/* What was compared with what: as `value` and `threshold` of a verdict. */
struct limit_miss {
    const struct limit *limit;
    double value, threshold; /* threshold NaN: the value is not a number */
};

/* The first of the limits that the report misses; false: it meets all. */
bool limits_missed(const struct limits *limits,
                   const struct limit_report *report,
                   struct limit_miss *miss_out);

#endif
