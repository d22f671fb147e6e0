/* SPDX-License-Identifier: Apache-2.0 */
/* drift.c – bins, gap, noise and verdict. */
#include "serving/monitor/drift.h"

#include <math.h>
#include <stdbool.h>

#include "base/sort.h"

#define FALSE_ALARM_RATE 0.01
/* With a higher limit, even a shift by 0.6 standard deviations is missed as often as it
 * is found, so a small gap proves nothing. */
#define CONCLUSIVE_LIMIT_MAX 0.25
/* Up to this many categories, their bias is covered by the noise. */
#define UNBIASED_CATEGORIES_MAX 10u
/* The mean positive part of a standard normal variable, 1 / sqrt(2 pi). */
#define MEAN_EXCESS 0.4

size_t drift_edges(double *values, size_t len, double edges[DRIFT_EDGES_MAX])
{
    size_t found = 1;
    sort_doubles(values, len);
    edges[0] = values[0];
    for (size_t i = 1; i <= DRIFT_QUANTILES; i++) {
        double value = values[(i * len - 1) / DRIFT_QUANTILES];
        if (value > edges[found - 1]) {
            edges[found++] = value;
        }
    }
    return found;
}

size_t drift_bin(const double *edges, size_t len, double value)
{
    size_t below = 0;
    while (below < len && edges[below] < value) {
        below++;
    }
    return 2 * below + (below < len && edges[below] <= value ? 1 : 0);
}

static double sum(const double *counts, size_t len)
{
    double total = 0.0;
    for (size_t i = 0; i < len; i++) {
        total += counts[i];
    }
    return total;
}

double drift_gap(const double *reference, const double *window, size_t bins)
{
    double m = sum(reference, bins);
    double n = sum(window, bins);
    double difference = 0.0; /* times m n, so that integer counts give an exact gap */
    double largest = 0.0;
    for (size_t i = 0; i < bins; i++) {
        difference += reference[i] * n - window[i] * m;
        largest = fmax(largest, fabs(difference));
    }
    return largest / (m * n);
}

double drift_noise(double reference_rows, double window_rows, size_t columns)
{
    return sqrt(log(2.0 * (double)columns / FALSE_ALARM_RATE) / 2.0
                * (1.0 / reference_rows + 1.0 / window_rows));
}

/* A count k has the standard error sqrt(k). Sorting puts the counts that are too high
 * first. A category that was seen once, or was selected from more, is too high by about
 * its whole standard error. */
double drift_category_bias(const double *reference, size_t bins)
{
    size_t categories = bins - 2;
    double excess = 0.0;
    for (size_t i = 0; categories > UNBIASED_CATEGORIES_MAX && i < categories; i++) {
        bool is_selected = reference[categories] > 0.0 || reference[i] <= 1.0;
        excess += sqrt(reference[i]) * (is_selected ? 1.0 : MEAN_EXCESS);
    }
    return excess / sum(reference, bins);
}

const char *drift_verdict(double gap, double limit)
{
    if (gap > limit) {
        return "drift";
    }
    return gap <= DRIFT_TOLERANCE && limit <= CONCLUSIVE_LIMIT_MAX ? "no_drift"
                                                                   : "too_few_rows";
}
