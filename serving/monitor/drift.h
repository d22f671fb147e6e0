/* SPDX-License-Identifier: Apache-2.0 */
/* drift.h – the drift tests of one column, on bins. A change must be both large and
 * significant. Pure. */
#ifndef SERVING_MONITOR_DRIFT_H
#define SERVING_MONITOR_DRIFT_H

#include <stddef.h>

#define DRIFT_QUANTILES      20u
#define DRIFT_EDGES_MAX      (DRIFT_QUANTILES + 1)
#define DRIFT_CATEGORIES_MAX 50u
/* The categories, all others and missing values. Numbers need fewer bins. */
#define DRIFT_BINS_MAX (DRIFT_CATEGORIES_MAX + 2)
/* The "others" are also counted by hash, to see when a few values take them over. */
#define DRIFT_HASH_BINS 16u
/* Smaller gaps never count. This one is a shift by 0.25 standard deviations. */
#define DRIFT_TOLERANCE 0.1

/* Sorts len > 0 values, and returns the number of distinct edges among their minimum
 * and their quantiles. */
size_t drift_edges(double *values, size_t len, double edges[DRIFT_EDGES_MAX]);
/* Bin 2 i + 1 holds the values equal to edges[i], and the even bins those below,
 * between and above the edges. Equality allows for rounding in the last digits. */
size_t drift_bin(const double *edges, size_t len, double value);

/* The largest difference between the cumulative shares of two lists of counts. */
double drift_gap(const double *reference, const double *window, size_t bins);
/* The gap that chance exceeds in any of the columns with a probability of 1 %. */
double drift_noise(double reference_rows, double window_rows, size_t columns);

enum drift_kind {
    DRIFT_FRACTIONS,
    DRIFT_INTEGERS, /* may be codes, whose order means nothing */
    DRIFT_CATEGORIES
};

struct drift_counts {
    double bins[DRIFT_BINS_MAX];
    double hashed[DRIFT_HASH_BINS];
};

/* Of the test that decided. The texts are static. */
struct drift_result {
    double gap, limit;
    const char *verdict; /* "drift", "no_drift", "partly_compared" or "too_few_rows" */
    const char *note;    /* may be NULL */
};

/* bins: how many are in use; the last has the missing values. */
struct drift_result drift_test(enum drift_kind kind,
                               const struct drift_counts *reference,
                               const struct drift_counts *window,
                               size_t bins,
                               size_t columns);

#endif
