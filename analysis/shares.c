/* SPDX-License-Identifier: Apache-2.0 */
/* shares.c – sums the marginals of trees on a common grid of cells.
 *
 * These give the main effects. The remaining variance of a sum of trees has no closed
 * form, and is estimated at random points; its sampling error is proportional to its
 * size. */
#include "analysis/importance.h"

#include "analysis/internal.h"
#include "base/minmax.h"
#include "base/sort.h"

/* Of a number's range; a choice has one for each item. */
#define CELLS 64
/* Of a pair; only choices of thousands of items have more, and few trials in any. */
#define PAIR_CELLS_MAX ((size_t)1024 * 1024)
/* Random points at which the remaining variance is estimated. */
#define POINTS 2000

/* Averages of the trees over all factors but one. */
struct alone {
    const struct rows *rows;
    size_t *starts; /* of each factor's cells; the last is their number */
    double *cells;  /* a row for each tree of the first forest and its successor */
    double *sum;    /* of the forest, around its mean */
    double mean;    /* of the forest */
};

static size_t cells_of(const struct factor *factor)
{
    return factor->choices > 0 ? factor->choices : CELLS;
}

/* Adds each piece's value to the cells that it overlaps, weighted by the overlap. */
static void
add_pieces(const struct spread *spread, size_t f, const double *pieces, double *cells)
{
    const double *edges = spread->edges + spread->starts[f];
    bool choice = spread->factors[f].choices > 0;
    for (size_t piece = 0; piece < spread->pieces[f]; piece++) {
        double from = choice ? (double)piece : edges[piece] * CELLS;
        double to = choice ? (double)piece + 1 : edges[piece + 1] * CELLS;
        for (size_t cell = (size_t)from; (double)cell < to; cell++) {
            double begin = MAX_OF(from, (double)cell);
            double end = MIN_OF(to, (double)cell + 1);
            cells[cell] += (end - begin) * pieces[piece];
        }
    }
}

static void add_tree(struct alone *alone, const struct tree *tree, double *cells)
{
    struct spread spread;
    spread_init(&spread, tree, alone->rows);
    alone->mean += spread.mean / FOREST_TREES;
    for (size_t f = 0; f < alone->rows->factors_len; f++) {
        double *pieces = mem_alloc_array(spread.pieces[f], sizeof *pieces);
        spread_one(&spread, f, pieces);
        add_pieces(&spread, f, pieces, cells + alone->starts[f]);
        mem_free(pieces);
    }
    spread_fini(&spread);
}

static void alone_init(struct alone *alone, const struct forest *forest)
{
    const struct rows *rows = forest->rows;
    *alone = (struct alone){ .rows = rows };
    alone->starts = mem_alloc_array(rows->factors_len + 1, sizeof *alone->starts);
    for (size_t f = 0; f < rows->factors_len; f++) {
        alone->starts[f + 1] = alone->starts[f] + cells_of(&rows->factors[f]);
    }
    size_t len = alone->starts[rows->factors_len];
    alone->cells = mem_alloc_array(FOREST_TREES * len, sizeof *alone->cells);
    alone->sum = mem_alloc_array(len, sizeof *alone->sum);
    for (size_t t = 0; t < FOREST_ALL; t++) {
        add_tree(alone, &forest->trees[t], alone->cells + t % FOREST_TREES * len);
    }
    for (size_t i = 0; i < len; i++) {
        for (size_t t = 0; t < FOREST_TREES; t++) {
            alone->sum[i] += alone->cells[t * len + i] / FOREST_TREES;
        }
        alone->sum[i] -= alone->mean;
    }
}

static void alone_fini(struct alone *alone)
{
    mem_free(alone->starts);
    mem_free(alone->cells);
    mem_free(alone->sum);
}

/* Draws factor f of the random points, and subtracts its main effect from `rest`. */
static void draw_factor(const struct alone *alone, size_t f, float *x, double *rest)
{
    size_t cells = cells_of(&alone->rows->factors[f]);
    bool choice = alone->rows->factors[f].choices > 0;
    struct rng rng = rng_stream(0, f, str_from("points"), RNG_ORDER);
    for (size_t i = 0; i < POINTS; i++) {
        size_t cell = (size_t)rng_below(&rng, cells);
        double place = ((double)cell + rng_uniform(&rng)) / CELLS;
        x[i] = choice ? (float)cell : (float)place;
        rest[i] -= alone->sum[alone->starts[f] + cell];
    }
}

/* The variance of all interactions. */
static double find_rest(const struct alone *alone, const struct forest *forest)
{
    size_t len = alone->rows->factors_len;
    struct factor *factors = mem_alloc_array(len, sizeof *factors);
    float *x = mem_alloc_array(len * POINTS, sizeof *x);
    double *rest = mem_alloc_array(POINTS, sizeof *rest);
    double variance = 0;
    for (size_t f = 0; f < len; f++) {
        factors[f] = (struct factor){ x + f * POINTS, alone->rows->factors[f].choices };
        draw_factor(alone, f, x + f * POINTS, rest);
    }
    const struct rows points = { .factors = factors,
                                 .factors_len = len,
                                 .len = POINTS };
    for (size_t t = 0; t < FOREST_ALL; t++) {
        for (size_t i = 0; i < POINTS; i++) {
            rest[i] += tree_predict(&forest->trees[t], &points, i) / FOREST_TREES;
        }
    }
    for (size_t i = 0; i < POINTS; i++) {
        double away = rest[i] - alone->mean;
        variance += away * away / POINTS;
    }
    mem_free(factors);
    mem_free(x);
    mem_free(rest);
    return variance;
}

/* `own` of the variance is the factor's, `others` is not. */
static struct share
share_of(const struct alone *alone, size_t f, double own, double others)
{
    struct share share = { .mean = own / (own + others) };
    size_t len = alone->starts[alone->rows->factors_len];
    double shares[FOREST_TREES];
    for (size_t t = 0; t < FOREST_TREES; t++) {
        double strength = 0; /* of the effect in this tree; 1: as in the forest */
        for (size_t i = alone->starts[f]; i < alone->starts[f + 1]; i++) {
            strength += alone->sum[i] * alone->cells[t * len + i];
        }
        strength /= (double)(alone->starts[f + 1] - alone->starts[f]);
        strength = own > 0 && strength > 0 ? strength / own : 0;
        double of_tree = strength * strength * own;
        shares[t] = of_tree > 0 ? of_tree / (of_tree + others) : 0;
    }
    sort_doubles(shares, FOREST_TREES);
    share.low = shares[(FOREST_TREES - 1) / 20];
    share.least = share.low;
    share.high = shares[FOREST_TREES - 1 - (FOREST_TREES - 1) / 20];
    return share;
}

double shares_of_factors(const struct forest *forest, struct share *shares_out)
{
    size_t len = forest->rows->factors_len;
    double *own = mem_alloc_array(len, sizeof *own);
    struct alone alone;
    alone_init(&alone, forest);
    double variance = find_rest(&alone, forest);
    for (size_t f = 0; f < len; f++) {
        size_t cells = alone.starts[f + 1] - alone.starts[f];
        for (size_t i = alone.starts[f]; i < alone.starts[f + 1]; i++) {
            own[f] += alone.sum[i] * alone.sum[i] / (double)cells;
        }
        variance += own[f];
    }
    for (size_t f = 0; f < len && variance > 0; f++) {
        shares_out[f] = share_of(&alone, f, own[f], variance - own[f]);
    }
    alone_fini(&alone);
    mem_free(own);
    return variance;
}

/* The variance of the cells after subtracting the row and column means. */
static double only_together(const double *steps, size_t height, size_t width)
{
    double *cells = mem_alloc_array(height * width, sizeof *cells);
    double *row = mem_alloc_array(height, sizeof *row);
    double *column = mem_alloc_array(width, sizeof *column);
    double mean = 0;
    double variance = 0;
    spread_sum_steps(steps, height, width, cells);
    for (size_t i = 0; i < height; i++) {
        for (size_t j = 0; j < width; j++) {
            row[i] += cells[i * width + j] / (double)width;
            column[j] += cells[i * width + j] / (double)height;
        }
        mean += row[i] / (double)height;
    }
    for (size_t i = 0; i < height; i++) {
        for (size_t j = 0; j < width; j++) {
            double away = cells[i * width + j] - row[i] - column[j] + mean;
            variance += away * away;
        }
    }
    mem_free(cells);
    mem_free(row);
    mem_free(column);
    return variance / (double)height / (double)width;
}

/* A row and a column more than there are cells; NULL: too many. */
static double *steps_new(size_t height, size_t width)
{
    return height * width <= PAIR_CELLS_MAX
               ? mem_alloc_array((height + 1) * (width + 1), sizeof(double))
               : NULL;
}

void shares_of_pairs(const struct forest *forest,
                     double variance,
                     size_t (*pairs)[2],
                     size_t pairs_len,
                     double *shares_out)
{
    const struct factor *factors = forest->rows->factors;
    double **steps = mem_alloc_array(pairs_len + 1, sizeof *steps);
    for (size_t i = 0; i < pairs_len; i++) {
        steps[i] =
            steps_new(cells_of(&factors[pairs[i][0]]), cells_of(&factors[pairs[i][1]]));
    }
    for (size_t t = 0; t < FOREST_ALL && pairs_len > 0; t++) {
        struct spread spread;
        spread_init(&spread, &forest->trees[t], forest->rows);
        for (size_t i = 0; i < pairs_len; i++) {
            if (steps[i] != NULL) {
                spread_add_steps(&spread, pairs[i], CELLS, steps[i]);
            }
        }
        spread_fini(&spread);
    }
    for (size_t i = 0; i < pairs_len; i++) {
        size_t height = cells_of(&factors[pairs[i][0]]);
        size_t width = cells_of(&factors[pairs[i][1]]);
        double together = steps[i] != NULL ? only_together(steps[i], height, width) : 0;
        shares_out[i] = together / FOREST_TREES / FOREST_TREES / variance;
        mem_free(steps[i]);
    }
    mem_free(steps);
}
