/* SPDX-License-Identifier: Apache-2.0 */
/* drift.c – bins, gap, noise and verdict. */
#include "serving/monitor/internal.h"

#include <math.h>
#include <string.h>

#include "base/sort.h"

#define FALSE_ALARM_RATE 0.01
/* With a higher limit, even a shift by 0.6 standard deviations is missed as often as it
 * is found, so a small gap proves nothing. */
#define CONCLUSIVE_LIMIT_MAX 0.25
/* Up to this many categories, the noise covers the bias of those seen repeatedly. */
#define UNBIASED_CATEGORIES_MAX 10u
/* The mean positive part of a standard normal variable, 1 / sqrt(2 pi). */
#define MEAN_EXCESS 0.4
/* A category may become this many times more or less frequent. */
#define RATIO_TOLERANCE 1.5
#define BISECTIONS      30
/* float32 has 7 digits, and pandas' to_json keeps 10 decimals. */
#define ROUNDING_RELATIVE 1e-6
#define ROUNDING_ABSOLUTE 1e-10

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

/* How far rounding may have moved a value. The caps keep apart the values of a narrow
 * column, such as times within an hour, and a constant 20240101 from the next day. */
static double rounding(const double *edges, size_t len, double value)
{
    double range = edges[len - 1] - edges[0];
    bool is_constant = range <= 1e-14 * fabs(edges[0]);
    return fmin(ROUNDING_RELATIVE * fabs(value) + ROUNDING_ABSOLUTE,
                is_constant ? 0.5 : range / 1000.0);
}

size_t drift_bin(const double *edges, size_t len, double value)
{
    double margin = len > 0 ? rounding(edges, len, value) : 0.0;
    size_t below = 0;
    while (below < len && edges[below] < value - margin) {
        below++;
    }
    return 2 * below + (below < len && edges[below] <= value + margin ? 1 : 0);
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

/* The gap to expect merely because the reference's counts chose and ordered the
 * categories. A count k has the standard error sqrt(k). Sorting puts the counts that
 * are too high first. A category that was seen once, or was selected from more, is too
 * high by about its whole standard error. */
static double category_bias(const double *reference, size_t categories)
{
    double of_sorting = categories > UNBIASED_CATEGORIES_MAX ? MEAN_EXCESS : 0.0;
    double excess = 0.0;
    for (size_t i = 0; i < categories; i++) {
        bool is_selected = reference[categories] > 0.0 || reference[i] <= 1.0;
        excess += sqrt(reference[i]) * (is_selected ? 1.0 : of_sorting);
    }
    return excess;
}

static struct drift_result judge(double gap, double noise)
{
    double limit = fmax(DRIFT_TOLERANCE, noise);
    bool is_small = gap <= DRIFT_TOLERANCE && limit <= CONCLUSIVE_LIMIT_MAX;
    const char *otherwise = is_small ? "no_drift" : "too_few_rows";
    return (struct drift_result){ gap, limit, gap > limit ? "drift" : otherwise, NULL };
}

static struct drift_result test_gap(const double *reference,
                                    const double *window,
                                    size_t bins,
                                    size_t columns,
                                    double bias)
{
    double m = sum(reference, bins);
    return judge(drift_gap(reference, window, bins),
                 drift_noise(m, sum(window, bins), columns) + bias / m);
}

/* The share of the present values that would have to change bins (total variation).
 * Chance adds to it in every bin, and McDiarmid's inequality bounds the excess over
 * that mean by the same noise as the gap's. */
static struct drift_result test_shares(enum drift_kind kind,
                                       const struct drift_counts *reference,
                                       const struct drift_counts *window,
                                       size_t present,
                                       size_t columns)
{
    size_t own = kind == DRIFT_CATEGORIES ? present - 1 : present;
    bool has_others = sum(reference->hashed, DRIFT_HASH_BINS) > 0.0;
    double m = sum(reference->bins, present);
    double n = sum(window->bins, present);
    double moved = 0.0;
    double bias = 0.0;
    for (size_t i = 0; i < own + DRIFT_HASH_BINS; i++) {
        double before = i < own ? reference->bins[i] : reference->hashed[i - own];
        double after = i < own ? window->bins[i] : window->hashed[i - own];
        bool is_selected = (has_others && i < own) || before <= 1.0;
        moved += fabs(before * n - after * m);
        bias += sqrt(before)
                * (MEAN_EXCESS * sqrt(1.0 + m / n)
                   + (is_selected ? 1.0 - MEAN_EXCESS : 0.0));
    }
    return judge(moved / (2.0 * m * n), drift_noise(m, n, columns) + bias / m);
}

/* Twice the limit alerts at once, so a test that reaches it must not be hidden. */
static int severity(struct drift_result result)
{
    return (result.gap > result.limit) + (result.gap > 2.0 * result.limit);
}

/* The log likelihood ratio against the nearest tolerated ratio of the rates a / m and
 * b / n. Chance exceeds t on one side with a probability below exp(-t) (Chernoff), also
 * for small counts, where a normal approximation fails. */
static double ratio_evidence(double a, double m, double b, double n)
{
    double ratio = fmin(fmax(b * m / (a * n), 1.0 / RATIO_TOLERANCE), RATIO_TOLERANCE);
    double rate = (a + b) / (m + ratio * n);
    return a * log(a / (rate * m)) + (b > 0.0 ? b * log(b / (rate * ratio * n)) : 0.0);
}

/* A rare category can vanish or multiply within the tolerance of the other tests. The
 * limit is the smallest change of its share, in that direction, that would be drift. */
static struct drift_result
test_category(double before, double m, double after, double n, size_t tests)
{
    double critical = log(2.0 * (double)tests / FALSE_ALARM_RATE);
    if (before <= 0.0 || n <= 0.0 || ratio_evidence(before, m, after, n) <= critical) {
        return (struct drift_result){ .verdict = "no_drift" };
    }
    double inside = before * n / m;
    double outside = after;
    for (int i = 0; i < BISECTIONS; i++) {
        double middle = (inside + outside) / 2.0;
        *(ratio_evidence(before, m, middle, n) > critical ? &outside : &inside) =
            middle;
    }
    return (struct drift_result){ fabs(after / n - before / m),
                                  fabs(inside / n - before / m), "drift",
                                  "gap is the change in one category's share" };
}

struct drift_result drift_test(enum drift_kind kind,
                               const struct drift_counts *reference,
                               const struct drift_counts *window,
                               size_t bins,
                               size_t columns)
{
    const double *before = reference->bins;
    double bias = kind == DRIFT_CATEGORIES ? category_bias(before, bins - 2) : 0.0;
    struct drift_result result = test_gap(before, window->bins, bins, columns, bias);
    struct drift_result present =
        test_gap(before, window->bins, bins - 1, columns, bias);
    struct drift_result shares =
        test_shares(kind, reference, window, bins - 1, columns);
    if (severity(present) > severity(result)) {
        result = present;
        result.note = "gap without the missing values";
    }
    if (kind != DRIFT_FRACTIONS && severity(shares) > severity(result)) {
        result = shares;
        result.note = "gap is the share of values that changed bins";
    }
    double values = sum(before, bins - 1);
    double window_values = sum(window->bins, bins - 1);
    for (size_t i = 0; kind == DRIFT_CATEGORIES && i < bins - 2; i++) {
        struct drift_result one = test_category(before[i], values, window->bins[i],
                                                window_values, columns * (bins - 2));
        result = severity(one) > severity(result) ? one : result;
    }
    if (strcmp(result.verdict, "no_drift") != 0) {
        return result;
    }
    if (sum(reference->hashed, DRIFT_HASH_BINS) > values / 2.0) {
        result.note = "most values are too rare to compare";
    } else if (strcmp(present.verdict, "no_drift") != 0
               && values + window_values > 0.0) {
        result.note = "too few values are present to compare them";
    }
    result.verdict = result.note != NULL ? "partly_compared" : result.verdict;
    return result;
}
