/* SPDX-License-Identifier: Apache-2.0 */
/* curve_buckets.h – smooths and thins curves. Pure.
 *
 * A thinned curve keeps its level and its spikes: each bucket of adjacent points has
 * their mean, minimum and maximum. The first and the last point stay as they are. */
#ifndef STORE_QUERY_CURVE_BUCKETS_H
#define STORE_QUERY_CURVE_BUCKETS_H

#include "base/base.h"
#include "base/json.h"

/* The points from `first` to before `end`. Values that are not finite are left out; if
 * all are, the results are NaN. */
struct curve_bucket {
    size_t first, end;
    double mean, min, max;
};
typedef VEC(struct curve_bucket) curve_buckets;

/* At most `most`, or three. */
curve_buckets curve_thin(const double *values, size_t len, size_t most);
/* The mean of the steps or times of its points. */
int64_t curve_bucket_position(const struct curve_bucket *bucket, const int64_t *all);

/* An exponential moving average without a bias towards the start. `weight` is that of
 * the past after one point, or after a thousandth of a longer curve. */
void curve_smooth(double *values, size_t len, double weight);

json_t *finite_or_null(double value) MUST_USE;
/* Adds the arrays `step` and `value`, and if points were merged also `min` and `max`.
 * `not_finite` counts the values that are left out. */
void curve_put_buckets(const curve_buckets *buckets,
                       const int64_t *steps,
                       const double *values,
                       json_t *curve);

#endif
