/* SPDX-License-Identifier: Apache-2.0 */
/* bounds.h – parameters whose best value lies on a bound because results improve
 * towards it, and not by accident. */
#ifndef ANALYSIS_FINDINGS_BOUNDS_H
#define ANALYSIS_FINDINGS_BOUNDS_H

#include "analysis/findings/limits.h"
#include "analysis/table.h"

struct bound {
    size_t param;
    enum side side;
    bool exact;   /* the best trial is on it; else the best trials are near it */
    bool natural; /* a wider range makes no sense */
};

struct bounds {
    struct bound *all; /* owned */
    size_t len;
    /* The best trial is exactly on a bound in every parameter that has an effect, so
     * the space has no better point. */
    bool cornered;
};

/* `best` is a row of `trials`. */
struct bounds bounds_find(const struct trials *trials, size_t best);
void bounds_fini(struct bounds *bounds);

#endif
