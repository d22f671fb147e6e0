/* SPDX-License-Identifier: Apache-2.0 */
/* drift.c – how often the drift test finds a drifting column among 20.
 * README.md summarises the results. */
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "base/minmax.h"
#include "base/rng.h"
#include "serving/monitor/internal.h"
#include "serving/monitor/monitor.h"

#define COLUMNS    20u
#define REFERENCES 20u
#define WINDOWS    50u /* per reference */
#define TEXTS_MAX  3000u

enum shape {
    NORMAL,
    INTEGERS,
    CODES,
    SPARSE,
    TEXTS_3,
    TEXTS_50,
    TEXTS_100,
    TEXTS_3000,
    MIXED, /* all of the above */
    SPARSE_TEXTS,
    RARE_CLASS, /* the shift is the relative change of its share */
    SHAPES_LEN
};

static const char *const shape_names[] = { "Normal",
                                           "Integers, σ = 10",
                                           "30 integer codes",
                                           "Normal, 92 % missing",
                                           "3 categories",
                                           "50 categories",
                                           "100 categories",
                                           "3,000 categories",
                                           "Mixed",
                                           "300 categories, 99 % missing",
                                           "A class of 3 %" };

struct scenario {
    enum shape shape;
    const char *name;
    size_t reference_rows, rows;
    /* In standard deviations. For codes and categories, the share of them that vanish.
     */
    double first_shift, other_shifts;
};

struct column {
    enum drift_kind kind;
    size_t bins;
    double edges[DRIFT_EDGES_MAX];
    size_t ranks[TEXTS_MAX]; /* from 1; 0: among the others */
};

/* NaN is missing. */
static double draw(enum shape shape, double shift, struct rng *rng)
{
    static const double values[SHAPES_LEN] = { [CODES] = 30,
                                               [TEXTS_3] = 3,
                                               [TEXTS_50] = 50,
                                               [TEXTS_100] = 100,
                                               [TEXTS_3000] = TEXTS_MAX,
                                               [SPARSE_TEXTS] = 300 };
    if (shape == RARE_CLASS) {
        return (double)rng_below(rng, 10000) < 300.0 * (1.0 + shift) ? 1.0 : 0.0;
    }
    if (shape == SPARSE_TEXTS && rng_below(rng, 100) < 99) {
        return (double)NAN;
    }
    if (values[shape] > 0.0) {
        uint64_t range = (uint64_t)(1000.0 * values[shape] * (1.0 - shift));
        return floor((double)rng_below(rng, range) / 1000.0);
    }
    if (shape == SPARSE && rng_below(rng, 100) < 92) {
        return (double)NAN;
    }
    double value = rng_normal(rng) + shift;
    return shape == INTEGERS ? round(10.0 * value) : value;
}

/* As profile.c does, without the cost of JSON. */
static void choose_bins(double *values, size_t len, struct column *column)
{
    size_t counts[TEXTS_MAX] = {};
    size_t used = 0;
    if (column->kind != DRIFT_CATEGORIES) {
        column->bins = 2 * drift_edges(values, len, column->edges) + 2;
        return;
    }
    for (size_t i = 0; i < len; i++) {
        counts[(size_t)values[i]]++;
    }
    while (used < DRIFT_CATEGORIES_MAX) {
        size_t best = 0;
        for (size_t i = 1; i < TEXTS_MAX; i++) {
            best = counts[i] > counts[best] ? i : best;
        }
        if (counts[best] == 0) {
            break;
        }
        counts[best] = 0;
        column->ranks[best] = ++used;
    }
    column->bins = used + 2;
}

static void add(const struct column *column, double value, struct drift_counts *counts)
{
    if (isnan(value)) {
        counts->bins[column->bins - 1]++;
    } else if (column->kind != DRIFT_CATEGORIES) {
        counts->bins[drift_bin(column->edges, column->bins / 2 - 1, value)]++;
    } else if (column->ranks[(size_t)value] > 0) {
        counts->bins[column->ranks[(size_t)value] - 1]++;
    } else {
        counts->bins[column->bins - 2]++;
        counts->hashed[(size_t)value % DRIFT_HASH_BINS]++;
    }
}

/* Sets drifts[w] for the windows in which this column drifts. A uniform sample of
 * independent rows is just fewer of them. */
static void
test_column(const struct scenario *one, size_t at, struct rng *rng, bool *drifts)
{
    static double values[SAMPLE_ROWS_MAX];
    enum shape shape = one->shape == MIXED ? (enum shape)(at % MIXED) : one->shape;
    enum drift_kind numeric =
        shape == NORMAL || shape == SPARSE ? DRIFT_FRACTIONS : DRIFT_INTEGERS;
    struct column column = { .kind = shape >= TEXTS_3 ? DRIFT_CATEGORIES : numeric };
    struct drift_counts reference = { .bins = {} };
    double shift = at == 0 ? one->first_shift : one->other_shifts;
    size_t present = 0;
    for (size_t i = 0; i < one->reference_rows; i++) {
        values[present] = draw(shape, 0.0, rng);
        present += isnan(values[present]) ? 0 : 1;
    }
    choose_bins(values, present, &column);
    reference.bins[column.bins - 1] = (double)(one->reference_rows - present);
    for (size_t i = 0; i < present; i++) {
        add(&column, values[i], &reference);
    }
    for (size_t w = 0; w < WINDOWS; w++) {
        struct drift_counts window = { .bins = {} };
        for (size_t i = 0; i < MIN_OF(one->rows, SAMPLE_ROWS_MAX); i++) {
            add(&column, draw(shape, shift, rng), &window);
        }
        struct drift_result result =
            drift_test(column.kind, &reference, &window, column.bins, COLUMNS);
        drifts[w] |= strcmp(result.verdict, "drift") == 0;
    }
}

static double percent_drifting(const struct scenario *one)
{
    size_t found = 0;
    for (size_t r = 0; r < REFERENCES; r++) {
        struct rng rng = rng_stream(one->rows, r, str_from(one->name), RNG_TEST);
        bool drifts[WINDOWS] = { false };
        for (size_t c = 0; c < COLUMNS; c++) {
            test_column(one, c, &rng, drifts);
        }
        for (size_t w = 0; w < WINDOWS; w++) {
            found += drifts[w] ? 1 : 0;
        }
    }
    return 100.0 * (double)found / (REFERENCES * WINDOWS);
}

static void print(struct scenario one)
{
    printf("| %s | %s | %zu | %zu | %.1f %% |\n", shape_names[one.shape], one.name,
           one.reference_rows, one.rows, percent_drifting(&one));
}

int main(void)
{
    static const struct scenario all[] = {
        { RARE_CLASS, "None", 10000, 10000, 0, 0 },
        { RARE_CLASS, "None", 300, 10000, 0, 0 },
        { RARE_CLASS, "One vanishes", 10000, 10000, -1, 0 },
        { RARE_CLASS, "One triples", 10000, 10000, 2, 0 },
        { RARE_CLASS, "One triples", 2000, 10000, 2, 0 },
        { RARE_CLASS, "One vanishes", 10000, 1000, -1, 0 },
        { MIXED, "None", 300, 10000, 0, 0 },
        { SPARSE_TEXTS, "None", 1000, 5000, 0, 0 },
        { NORMAL, "None", 10000, 300, 0, 0 },
        { MIXED, "None", 100, 1000, 0, 0 },
        { MIXED, "None", 1000, 1000, 0, 0 },
        { MIXED, "None", 10000, 1000, 0, 0 },
        { MIXED, "All by 0.05 σ or 5 %", 10000, 1000, 0.05, 0.05 },
        { NORMAL, "One by 0.5 σ", 10000, 1000, 0.5, 0 },
        { NORMAL, "One by 0.5 σ", 10000, 100, 0.5, 0 },
        { NORMAL, "One by 0.5 σ", 300, 1000, 0.5, 0 },
        { SPARSE, "One by 1 σ", 10000, 1000, 1, 0 },
        { TEXTS_50, "One loses half of them", 10000, 1000, 0.5, 0 },
        { TEXTS_3000, "One keeps 3 of them", 10000, 1000, 0.999, 0 },
        { MIXED, "None", 10000, 100000, 0, 0 },
        { MIXED, "All by 0.05 σ or 5 %", 10000, 20000, 0.05, 0.05 },
    };
    for (enum shape shape = NORMAL; shape < MIXED; shape++) {
        print((struct scenario){ shape, "None", 10000, 100, 0, 0 });
        print((struct scenario){ shape, "None", 300, 1000, 0, 0 });
    }
    for (size_t i = 0; i < ARRAY_LEN(all); i++) {
        print(all[i]);
    }
    return 0;
}
