/* SPDX-License-Identifier: Apache-2.0 */
/* forest.c – grows a random forest, then a second one on its out-of-bag residuals. */
#include "analysis/forest.h"

#include "base/minmax.h"

/* Maximum rows for out-of-bag predictions. */
#define OOB_ROWS_MAX 2000
/* Limit on a tree's draws times factors, so that 10,000 trials of 30 parameters take
 * less than a second. */
#define CELLS_DRAWN_MAX ((size_t)TREE_ROWS_MAX * 30)
#define DRAWS_MIN       ((size_t)200)
/* Limits for a table that is itself a sample. For 100,000 trials they change the shares
 * by a few hundredths, and take a tenth of the time. */
#define COARSE_OOB_ROWS 1000
#define COARSE_DRAWS    ((size_t)300)

/* A sample of rows with their out-of-bag predictions. */
struct oob {
    struct rows rows;
    size_t stride; /* step between sampled rows of the table */
    struct factor *factors;
    float *x;
    double *y;
    double *sums;
    uint32_t *counts;
};

static void asked_init(struct oob *oob, const struct rows *rows)
{
    size_t most = rows->coarse ? COARSE_OOB_ROWS : OOB_ROWS_MAX;
    size_t stride = (rows->len + most - 1) / most;
    size_t len = (rows->len + stride - 1) / stride;
    size_t factors = rows->factors_len;
    *oob = (struct oob){ .stride = stride };
    oob->factors = mem_alloc_array(factors, sizeof *oob->factors);
    oob->x = mem_alloc_array(factors * len, sizeof *oob->x);
    oob->y = mem_alloc_array(len, sizeof *oob->y);
    oob->sums = mem_alloc_array(len, sizeof *oob->sums);
    oob->counts = mem_alloc_array(len, sizeof *oob->counts);
    for (size_t f = 0; f < factors; f++) {
        float *x = oob->x + f * len;
        for (size_t i = 0; i < len; i++) {
            x[i] = rows->factors[f].x[i * stride];
        }
        oob->factors[f] = (struct factor){ x, rows->factors[f].choices };
    }
    for (size_t i = 0; i < len; i++) {
        oob->y[i] = rows->y[i * stride];
    }
    oob->rows = (struct rows){ .factors = oob->factors,
                               .factors_len = factors,
                               .y = oob->y,
                               .len = len,
                               .coarse = rows->coarse };
}

static void asked_fini(struct oob *oob)
{
    rows_fini(&oob->rows);
    mem_free(oob->factors);
    mem_free(oob->x);
    mem_free(oob->y);
    mem_free(oob->sums);
    mem_free(oob->counts);
}

static void ask_tree(struct oob *oob, const struct tree *tree, const uint16_t *drawn)
{
    for (size_t i = 0; i < oob->rows.len; i++) {
        if (drawn[i * oob->stride] == 0) {
            oob->sums[i] += tree_predict(tree, &oob->rows, i);
            oob->counts[i]++;
        }
    }
}

static double oob_score(const struct oob *oob)
{
    double mean = 0;
    double missed = 0;
    double all = 0;
    double count = 0;
    for (size_t i = 0; i < oob->rows.len; i++) {
        if (oob->counts[i] > 0) {
            double error = oob->y[i] - oob->sums[i] / oob->counts[i];
            missed += error * error;
            mean += oob->y[i];
            count++;
        }
    }
    mean = count > 0 ? mean / count : 0;
    for (size_t i = 0; i < oob->rows.len; i++) {
        double away = oob->y[i] - mean;
        all += oob->counts[i] > 0 ? away * away : 0;
    }
    return all > 0 ? 1 - missed / all : 0;
}

/* Replaces the values by their out-of-bag residuals. A row that every tree saw has
 * none. */
static void leave_missed(struct oob *oob)
{
    for (size_t i = 0; i < oob->rows.len; i++) {
        oob->y[i] = oob->counts[i] > 0 ? oob->y[i] - oob->sums[i] / oob->counts[i] : 0;
    }
}

static size_t draws_of(const struct rows *rows, size_t part)
{
    size_t draws = CELLS_DRAWN_MAX / rows->factors_len / part;
    draws = MAX_OF(draws, DRAWS_MIN);
    draws = rows->coarse && draws > COARSE_DRAWS ? COARSE_DRAWS : draws;
    draws = MIN_OF(draws, rows->len);
    return MIN_OF(draws, TREE_ROWS_MAX);
}

/* `oob` collects out-of-bag predictions; it may be NULL. */
static void grow(struct tree *trees,
                 const struct rows *rows,
                 size_t draws,
                 uint64_t seed,
                 struct oob *oob)
{
    uint16_t *drawn = mem_alloc_array(rows->len, sizeof *drawn);
    for (size_t t = 0; t < FOREST_TREES; t++) {
        struct rng rng = rng_stream(seed, t, str_from("forest"), RNG_ORDER);
        memset(drawn, 0, rows->len * sizeof *drawn);
        for (size_t i = 0; i < draws; i++) {
            drawn[rng_below(&rng, rows->len)]++;
        }
        tree_grow(&trees[t], rows, drawn, &rng);
        if (oob != NULL) {
            ask_tree(oob, &trees[t], drawn);
        }
    }
    mem_free(drawn);
}

void forest_grow(struct forest *forest, struct rows *rows, size_t part)
{
    ASSERT(rows->len > 1 && rows->factors_len > 0 && part > 0);
    struct oob oob;
    asked_init(&oob, rows);
    rows_sort(rows);
    forest->rows = rows;
    /* Half the draws suffice, because the second forest fits the residuals. */
    grow(forest->trees, rows, draws_of(rows, 2 * part), 0, &oob);
    forest->oob_score = oob_score(&oob);
    leave_missed(&oob);
    rows_sort(&oob.rows);
    grow(forest->trees + FOREST_TREES, &oob.rows, draws_of(&oob.rows, part), 1, NULL);
    asked_fini(&oob);
}

void forest_fini(struct forest *forest)
{
    for (size_t t = 0; t < FOREST_ALL; t++) {
        tree_fini(&forest->trees[t]);
    }
}
