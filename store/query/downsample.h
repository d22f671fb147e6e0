/* SPDX-License-Identifier: Apache-2.0 */
/* downsample.h – selects a subset of rows that looks the same in a plot. Adjacent rows
 * share a bucket, and each bucket keeps its first and last row, its minimum and
 * maximum, and its first row without a value. The best value so far is therefore
 * preserved. */
#ifndef STORE_QUERY_DOWNSAMPLE_H
#define STORE_QUERY_DOWNSAMPLE_H

#include <stdbool.h>
#include <stddef.h>

/* Sets keep[i] for at most `max` of n rows (at least 5 when max is less); all when they
 * fit. A value is NaN when there is none. */
void downsample(const double *values, size_t n, size_t max, bool *keep);

#endif
