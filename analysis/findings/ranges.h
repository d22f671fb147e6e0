/* SPDX-License-Identifier: Apache-2.0 */
/* ranges.h – the part of each parameter's range in which the optimum may lie. */
#ifndef ANALYSIS_FINDINGS_RANGES_H
#define ANALYSIS_FINDINGS_RANGES_H

#include "analysis/table.h"

/* With fewer results no range is narrowed and no parameter called flat. */
#define RANGES_TRIALS_MIN 15u

struct range {
    /* Numbers as the program gets them. They are the parameter's bounds where the data
     * excludes nothing, and NaN for what has no order. */
    double low, high;
    bool flat; /* the model has seen enough of it and finds no effect */
};

/* Writes one range for each parameter. `best` is a row of `trials`. */
void ranges_find(const struct trials *trials, size_t best, struct range *ranges_out);

#endif
