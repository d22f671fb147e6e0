/* SPDX-License-Identifier: Apache-2.0 */
/* drift.h – the drift test of one column: a Kolmogorov-Smirnov statistic on bins, which
 * must be both large and significant. Pure. */
#ifndef SERVING_MONITOR_DRIFT_H
#define SERVING_MONITOR_DRIFT_H

#include <stddef.h>

#define DRIFT_QUANTILES      20u
#define DRIFT_EDGES_MAX      (DRIFT_QUANTILES + 1)
#define DRIFT_CATEGORIES_MAX 50u
/* The categories, all others and missing values. Numbers need fewer bins. */
#define DRIFT_BINS_MAX (DRIFT_CATEGORIES_MAX + 2)
/* Smaller gaps never count. This one is a shift by 0.25 standard deviations. */
#define DRIFT_TOLERANCE 0.1

/* Sorts len > 0 values, and returns the number of distinct edges among their minimum
 * and their quantiles. */
size_t drift_edges(double *values, size_t len, double edges[DRIFT_EDGES_MAX]);
/* Bin 2 i + 1 holds the values equal to edges[i], and the even bins those below,
 * between and above the edges. */
size_t drift_bin(const double *edges, size_t len, double value);

/* The largest difference between the cumulative shares of two lists of counts. */
double drift_gap(const double *reference, const double *window, size_t bins);
/* The gap that chance exceeds in any of the columns with a probability of 1 %. */
double drift_noise(double reference_rows, double window_rows, size_t columns);
/* The gap to expect between a reference and unchanged data, merely because the
 * categories were chosen and ordered by their counts in that reference. */
double drift_category_bias(const double *reference, size_t bins);

/* "drift", "no_drift" or "too_few_rows"; static. limit: the larger of the noise and
 * DRIFT_TOLERANCE. */
const char *drift_verdict(double gap, double limit);

#endif
