/* SPDX-License-Identifier: Apache-2.0 */
/* downsample.h – fewer rows for a picture, in which it looks the same: neighbours share
 * a bucket, and each bucket keeps its first and last row, its least and greatest value,
 * and the first row without one. So whatever was best so far is still there. */
#ifndef STORE_QUERY_DOWNSAMPLE_H
#define STORE_QUERY_DOWNSAMPLE_H

#include <stdbool.h>
#include <stddef.h>

/* Sets keep[i] for at most `max` of n rows (at least 5 when max is less); all when they
 * fit. A value is NaN when there is none. */
void downsample(const double *values, size_t n, size_t max, bool *keep);

#endif
