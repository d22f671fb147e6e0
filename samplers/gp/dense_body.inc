/* SPDX-License-Identifier: Apache-2.0 */
/* dense_body.inc – the functions of struct dense_ops for one processor variant.
 * Included once by each dense_*.c, which defines DENSE_NAME, DENSE_OPS and DENSE_BYTES,
 * the size of the processor's registers. It does not change results: no sum runs across
 * a register but those of `spread`, which has DENSE_TILE of them whatever the width. No
 * function takes or gives a vector by value. */
#include "samplers/gp/gp.h"

#include <math.h>
#include <stdint.h>

enum {
    WIDTH = DENSE_BYTES / sizeof(double),
    ACROSS = DENSE_TILE / WIDTH,            /* registers for a tile's row */
    COLUMNS = ACROSS < 2 ? ACROSS : 2,      /* of them at once … */
    ROWS = WIDTH == DENSE_TILE ? 8 : 4, /* … in so many rows */
    STRIP = 8 /* of them for sums of rows */
};

#define VECTOR_BYTES DENSE_BYTES
#include "samplers/tpe/vector.inc"

/* Compilers have a loop over a register's elements be one instruction. */
static inline void sqrt_vec(vec *x)
{
    for (size_t lane = 0; lane < WIDTH; lane++) {
        (*x)[lane] = sqrt((*x)[lane]);
    }
}

/* ROWS rows and COLUMNS registers of a tile, whose sums stay in registers. */
static inline void
part_of_tile(size_t len, struct matrix a, struct matrix b, struct matrix c)
{
    vec sum[ROWS][COLUMNS];
    for (size_t r = 0; r < ROWS; r++) {
        for (size_t j = 0; j < COLUMNS; j++) {
            sum[r][j] = *(const vec *)(c.at + r * c.stride + j * WIDTH);
        }
    }
    for (size_t k = 0; k < len; k++) {
        const double *left = a.at + k * a.stride;
        const double *right = b.at + k * b.stride;
        for (size_t r = 0; r < ROWS; r++) {
            for (size_t j = 0; j < COLUMNS; j++) {
                sum[r][j] -= left[r] * *(const vec *)(right + j * WIDTH);
            }
        }
    }
    for (size_t r = 0; r < ROWS; r++) {
        for (size_t j = 0; j < COLUMNS; j++) {
            *(vec *)(c.at + r * c.stride + j * WIDTH) = sum[r][j];
        }
    }
}

static void tile(size_t len, struct matrix a, struct matrix b, struct matrix c)
{
    for (size_t r = 0; r < DENSE_TILE; r += ROWS) {
        for (size_t j = 0; j < DENSE_TILE; j += COLUMNS * WIDTH) {
            part_of_tile(len, matrix_from(a, 0, r), matrix_from(b, 0, j),
                         matrix_from(c, r, j));
        }
    }
}

/* STRIP registers of the sums. */
static inline void
sum_strip(size_t len, const double *weights, struct matrix b, double *out)
{
    vec sum[STRIP] = { { 0 } };
    for (size_t k = 0; k < len; k++) {
        const double *row = b.at + k * b.stride;
        for (size_t j = 0; j < STRIP; j++) {
            sum[j] += weights[k] * *(const vec *)(row + j * WIDTH);
        }
    }
    for (size_t j = 0; j < STRIP; j++) {
        *(vec *)(out + j * WIDTH) = sum[j];
    }
}

static void sum_rows(
    size_t len, const double *weights, struct matrix b, size_t columns, double *out)
{
    size_t j = 0;
    for (; j + STRIP * WIDTH <= columns; j += STRIP * WIDTH) {
        sum_strip(len, weights, matrix_from(b, 0, j), out + j);
    }
    for (; j < columns; j += WIDTH) {
        vec sum = ALL(0.0);
        for (size_t k = 0; k < len; k++) {
            sum += weights[k] * *(const vec *)(b.at + k * b.stride + j);
        }
        *(vec *)(out + j) = sum;
    }
}

/* DENSE_TILE sums, added up in one order. */
static double add_up(const double *sum)
{
    return ((sum[0] + sum[1]) + (sum[2] + sum[3]))
           + ((sum[4] + sum[5]) + (sum[6] + sum[7]));
}

static double dot(size_t n, const double *a, const double *b)
{
    vec sum[ACROSS] = { { 0 } };
    for (size_t i = 0; i < n; i += DENSE_TILE) {
        for (size_t j = 0; j < ACROSS; j++) {
            size_t at = i + j * WIDTH;
            sum[j] += *(const vec *)(a + at) * *(const vec *)(b + at);
        }
    }
    return add_up((const double *)sum);
}

/* The squared distance of WIDTH points from x. */
static inline void
distance_vec(const struct dense_points *points, const double *x, size_t i, vec *q)
{
    const double *column = points->x.at + i;
    vec sum = ALL(0.0);
    for (size_t d = 0; d < points->numbers; d++) {
        vec apart = x[d] - *(const vec *)(column + d * points->x.stride);
        sum += apart * apart;
    }
    for (size_t d = 0; d < points->choices; d++) {
        size_t at = points->numbers + d;
        vec there = *(const vec *)(column + at * points->x.stride);
        sum += SELECT(there != ALL(x[at]), ALL(points->differs[d]), ALL(0.0));
    }
    *q = sum;
}

static void kernel(const struct dense_points *points,
                   const double *x,
                   size_t from,
                   double *k,
                   double *slope)
{
    for (size_t i = from; i < points->len; i += WIDTH) {
        vec q;
        distance_vec(points, x, i, &q);
        vec t = 5.0 * q;
        sqrt_vec(&t);
        vec fall = -t;
        exp_vec(&fall);
        vec first = 1.0 + t;
        *(vec *)(k + i) = (first + (5.0 / 3.0) * q) * fall;
        *(vec *)(slope + i) = (-5.0 / 6.0) * first * fall;
    }
}

static void lean(const struct dense_points *points,
                 const double *x,
                 const double *weights,
                 double *out)
{
    for (size_t d = 0; d < points->numbers; d++) {
        const double *row = points->x.at + d * points->x.stride;
        vec sum[ACROSS] = { { 0 } };
        for (size_t i = 0; i < points->len; i += DENSE_TILE) {
            for (size_t j = 0; j < ACROSS; j++) {
                size_t at = i + j * WIDTH;
                sum[j] += *(const vec *)(weights + at) * (x[d] - *(const vec *)(row + at));
            }
        }
        out[d] = add_up((const double *)sum);
    }
}

static void spread(const struct dense_points *points,
                   const double *x,
                   size_t from,
                   const double *weights,
                   double *sums)
{
    for (size_t d = 0; d < points->numbers + points->choices; d++) {
        const double *row = points->x.at + d * points->x.stride;
        vec sum[ACROSS] = { { 0 } };
        for (size_t i = from; i < points->len; i += DENSE_TILE) {
            for (size_t j = 0; j < ACROSS; j++) {
                vec weight = *(const vec *)(weights + i + j * WIDTH);
                vec there = *(const vec *)(row + i + j * WIDTH);
                if (d < points->numbers) {
                    vec apart = x[d] - there;
                    weight *= apart * apart;
                } else {
                    weight = SELECT(there != ALL(x[d]), weight, ALL(0.0));
                }
                sum[j] += weight;
            }
        }
        sums[d] += add_up((const double *)sum);
    }
}

const struct dense_ops DENSE_OPS = {
    .name = DENSE_NAME,
    .tile = tile,
    .sum = sum_rows,
    .dot = dot,
    .kernel = kernel,
    .lean = lean,
    .spread = spread,
};
