/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of serving/monitor/ use. */
#ifndef SERVING_MONITOR_INTERNAL_H
#define SERVING_MONITOR_INTERNAL_H

#include <stddef.h>

#include "base/json.h"

/* ---- alert_rule.c: decides from the reports of consecutive windows when drift raises
 * an alert. Pure. A state is the reference's id, a space, and a character per column.
 */

/* The state after an ended window; mem_free. A state of another reference counts as
 * none, like "". */
char *alert_rule_step(const char *state, const json_t *reference, const json_t *report);
/* Withdraws the alerts of the columns that are alerting in another state. */
void alert_rule_withdraw(char *state, const char *other, const json_t *reference);
/* The columns of the report that raised an alert in the step to this state; new. */
json_t *
alert_rule_raised(const char *state, const json_t *reference, const json_t *report);
/* How many columns have been part of an alert and have not recovered. */
size_t alert_rule_count(const char *state, const json_t *reference);

/* ---- drift.c: the drift tests of one column, on bins. A change must be both large and
 * significant. Pure. */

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
