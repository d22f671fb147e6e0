/* SPDX-License-Identifier: Apache-2.0 */
/* statistics.h – the mean and deviation of a group's values. */
#ifndef STORE_QUERY_RESULTS_STATISTICS_H
#define STORE_QUERY_RESULTS_STATISTICS_H

#include "base/json.h"

/* Welford's algorithm, over the finite values. Starts zeroed. */
struct statistics {
    size_t count, finite;
    double min, max, mean, squares;
};

/* `value` is not NaN. */
void statistics_add(struct statistics *stats, double value);
double statistics_mean(const struct statistics *stats);
/* Of the sample; NaN for a single value. */
double statistics_std(const struct statistics *stats);
/* The same, but null for a single value. New reference. */
json_t *statistics_deviation(const struct statistics *stats) MUST_USE;

#endif
