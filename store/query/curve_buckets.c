/* SPDX-License-Identifier: Apache-2.0 */
/* curve_buckets.c – see curve_buckets.h. */
#include "store/query/curve_buckets.h"

#include <math.h>

#include "base/minmax.h"
#include "store/query/query.h"

#define BUCKETS_MIN 3
/* TensorBoard smooths a sample of this size, so that weights look as they do there. */
#define SMOOTHED_POINTS 1000.0

static struct curve_bucket bucket_of(const double *values, size_t first, size_t end)
{
    struct curve_bucket bucket = { first, end, 0, (double)NAN, (double)NAN };
    double count = 0;
    for (size_t i = first; i < end; i++) {
        if (isfinite(values[i])) {
            count++;
            bucket.mean += values[i] / count - bucket.mean / count;
            bucket.min = MIN_OF(bucket.min, values[i]);
            bucket.max = MAX_OF(bucket.max, values[i]);
        }
    }
    bucket.mean = count > 0 ? bucket.mean : (double)NAN;
    return bucket;
}

curve_buckets curve_thin(const double *values, size_t len, size_t most)
{
    curve_buckets buckets = {};
    size_t count = MAX_OF(most, BUCKETS_MIN);
    for (size_t i = 0, first = 0; first < len; i++) {
        bool is_single = len <= count || i == 0 || i == count - 1;
        size_t end = is_single ? first + 1 : 1 + i * (len - 2) / (count - 2);
        vec_push(&buckets, bucket_of(values, first, end));
        first = end;
    }
    return buckets;
}

int64_t curve_bucket_position(const struct curve_bucket *bucket, const int64_t *all)
{
    double sum = 0;
    for (size_t i = bucket->first + 1; i < bucket->end; i++) {
        sum += (double)all[i] - (double)all[bucket->first];
    }
    return all[bucket->first] + (int64_t)(sum / (double)(bucket->end - bucket->first));
}

void curve_smooth(double *values, size_t len, double weight)
{
    double decay = pow(weight, fmin(1, SMOOTHED_POINTS / (double)len));
    double sum = 0;
    double total = 0;
    for (size_t i = 0; i < len && weight > 0; i++) {
        if (isfinite(values[i])) {
            sum = decay * sum + values[i];
            total = decay * total + 1;
            values[i] = sum / total;
        }
    }
}

json_t *finite_or_null(double value)
{
    return isfinite(value) ? json_real(value) : json_null();
}

void curve_put_buckets(const curve_buckets *buckets,
                       const int64_t *steps,
                       const double *values,
                       json_t *curve)
{
    size_t len = buckets->len > 0 ? buckets->ptr[buckets->len - 1].end : 0;
    json_t *x = put_array(curve, "step");
    json_t *y = put_array(curve, "value");
    json_t *low = len > buckets->len ? put_array(curve, "min") : NULL;
    json_t *high = len > buckets->len ? put_array(curve, "max") : NULL;
    for (size_t i = 0; i < buckets->len; i++) {
        const struct curve_bucket *bucket = &buckets->ptr[i];
        json_push(x, json_integer(curve_bucket_position(bucket, steps)));
        json_push(y, finite_or_null(bucket->mean));
        if (low != NULL) {
            json_push(low, finite_or_null(bucket->min));
            json_push(high, finite_or_null(bucket->max));
        }
    }
    int64_t not_finite = 0;
    for (size_t i = 0; i < len; i++) {
        not_finite += !isfinite(values[i]);
    }
    if (not_finite > 0) {
        json_put_i64(curve, "not_finite", not_finite);
    }
}
