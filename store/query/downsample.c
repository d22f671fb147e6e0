/* SPDX-License-Identifier: Apache-2.0 */
/* downsample.c – selects the rows to keep in each bucket. */
#include "store/query/internal.h"

#include <math.h>

#define KEPT_PER_BUCKET 5

static void downsample_bucket(const double *values, size_t from, size_t to, bool *keep)
{
    size_t least = to;
    size_t most = to;
    size_t none = to;
    for (size_t i = from; i < to; i++) {
        keep[i] = i == from || i + 1 == to;
        if (isnan(values[i])) {
            none = none == to ? i : none;
            continue;
        }
        least = least == to || values[i] < values[least] ? i : least;
        most = most == to || values[i] > values[most] ? i : most;
    }
    if (least < to) {
        keep[least] = true;
        keep[most] = true;
    }
    if (none < to) {
        keep[none] = true;
    }
}

void downsample(const double *values, size_t n, size_t max, bool *keep)
{
    size_t buckets = max < KEPT_PER_BUCKET ? 1 : max / KEPT_PER_BUCKET;
    for (size_t i = 0; n <= max && i < n; i++) {
        keep[i] = true;
    }
    for (size_t b = 0; n > max && b < buckets; b++) {
        downsample_bucket(values, b * n / buckets, (b + 1) * n / buckets, keep);
    }
}
