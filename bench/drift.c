/* SPDX-License-Identifier: Apache-2.0 */
/* drift.c – how often the drift test finds a drifting column among 20 normal ones.
 * Prints the table of bench/README.md. */
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "base/minmax.h"
#include "base/rng.h"
#include "serving/monitor/drift.h"
#include "serving/monitor/sample.h"

#define COLUMNS    20u
#define REFERENCES 20u
#define WINDOWS    50u /* per reference */

struct scenario {
    const char *name;
    size_t reference_rows, rows;
    double first_shift, other_shifts; /* in standard deviations */
};

/* Sets drifts[w] for the windows in which this column drifts. A uniform sample of
 * independent rows is just fewer of them. */
static void
test_column(const struct scenario *one, double shift, struct rng *rng, bool *drifts)
{
    static double values[SAMPLE_ROWS_MAX];
    double edges[DRIFT_EDGES_MAX];
    double reference[DRIFT_BINS_MAX] = { 0 };
    size_t m = one->reference_rows;
    size_t n = min_u64(one->rows, SAMPLE_ROWS_MAX);
    double limit = fmax(DRIFT_TOLERANCE, drift_noise((double)m, (double)n, COLUMNS));
    for (size_t i = 0; i < m; i++) {
        values[i] = rng_normal(rng);
    }
    size_t len = drift_edges(values, m, edges);
    for (size_t i = 0; i < m; i++) {
        reference[drift_bin(edges, len, values[i])]++;
    }
    for (size_t w = 0; w < WINDOWS; w++) {
        double window[DRIFT_BINS_MAX] = { 0 };
        for (size_t i = 0; i < n; i++) {
            window[drift_bin(edges, len, rng_normal(rng) + shift)]++;
        }
        double gap = drift_gap(reference, window, DRIFT_BINS_MAX);
        drifts[w] |= strcmp(drift_verdict(gap, limit), "drift") == 0;
    }
}

static double percent_drifting(const struct scenario *one)
{
    size_t found = 0;
    for (size_t r = 0; r < REFERENCES; r++) {
        struct rng rng = rng_stream(one->rows, r, str_from(one->name), RNG_TEST);
        bool drifts[WINDOWS] = { false };
        for (size_t c = 0; c < COLUMNS; c++) {
            test_column(one, c == 0 ? one->first_shift : one->other_shifts, &rng,
                        drifts);
        }
        for (size_t w = 0; w < WINDOWS; w++) {
            found += drifts[w] ? 1 : 0;
        }
    }
    return 100.0 * (double)found / (REFERENCES * WINDOWS);
}

int main(void)
{
    static const struct scenario all[] = {
        { "None", 10000, 100, 0, 0 },
        { "None", 10000, 300, 0, 0 },
        { "None", 10000, 1000, 0, 0 },
        { "None", 10000, 100000, 0, 0 },
        { "None", 300, 1000, 0, 0 },
        { "All columns by 0.05 σ", 10000, 20000, 0.05, 0.05 },
        { "One column by 0.5 σ", 10000, 1000, 0.5, 0 },
        { "One column by 0.5 σ", 10000, 100, 0.5, 0 },
        { "One column by 0.5 σ", 300, 1000, 0.5, 0 },
    };
    for (size_t i = 0; i < ARRAY_LEN(all); i++) {
        printf("| %s | %zu | %zu | %.1f %% |\n", all[i].name, all[i].reference_rows,
               all[i].rows, percent_drifting(&all[i]));
    }
    return 0;
}
