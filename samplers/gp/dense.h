/* SPDX-License-Identifier: Apache-2.0 */
/* dense.h – dense linear algebra for Gaussian processes, with SIMD variants.
 *
 * All variants give the same bits: they are one source (dense_body.inc) compiled for
 * different register widths, and each element of a result is summed in a fixed order.
 * Pure, thread-safe.
 *
 * Matrices have rows of `stride` doubles. Their sizes are padded to multiples of
 * DENSE_TILE. */
#ifndef SAMPLERS_GP_DENSE_H
#define SAMPLERS_GP_DENSE_H

#include <stdbool.h>
#include <stddef.h>

#include "base/mem.h"

enum {
    DENSE_TILE = 8
};

static inline size_t dense_pad(size_t n)
{
    return (n + DENSE_TILE - 1) / DENSE_TILE * DENSE_TILE;
}

struct matrix {
    double *at;
    size_t stride;
};

static inline struct matrix matrix_alloc(size_t rows, size_t stride)
{
    return (struct matrix){ mem_alloc_array(rows * stride, sizeof(double)), stride };
}

static inline struct matrix matrix_from(struct matrix m, size_t row, size_t column)
{
    return (struct matrix){ m.at + row * m.stride + column, m.stride };
}

/* Points whose distances matter, by dimension: numbers first, then choices. */
struct dense_points {
    struct matrix x; /* one row a dimension, one column a point */
    size_t len;      /* points, padded */
    size_t numbers;  /* dimensions, already divided by their length scales */
    size_t choices;  /* further dimensions, of which only "equal or not" counts … */
    const double *differs; /* … and that much if not */
};

struct dense_ops {
    const char *name; /* of the variant */

    /* c[r][j] -= the sum over k < len of a[k][r] * b[k][j], r and j < DENSE_TILE. */
    void (*tile)(size_t len, struct matrix a, struct matrix b, struct matrix c);

    /* out[j] = the sum over k < len of weights[k] * b[k][j], j < columns, a multiple of
     * DENSE_TILE. */
    void (*sum)(size_t len,
                const double *weights,
                struct matrix b,
                size_t columns,
                double *out);

    /* The sum of a[i] * b[i]. This and the following functions keep DENSE_TILE
     * interleaved partial sums, and add them at the end. */
    double (*dot)(size_t n, const double *a, const double *b);

    /* With q the squared distance of point i from x (one value a dimension): k[i] =
     * Matérn's kernel of smoothness 5/2 at q, and slope[i] its derivative by q, for
     * i from `from`, a multiple of DENSE_TILE, on. */
    void (*kernel)(const struct dense_points *points,
                   const double *x,
                   size_t from,
                   double *k,
                   double *slope);

    /* out[d] = the sum of weights[i] * (x - point i) in dimension d, a number. */
    void (*lean)(const struct dense_points *points,
                 const double *x,
                 const double *weights,
                 double *out);

    /* sums[d] += the sum of weights[i] * (squared distance of x and point i in
     * dimension d), i from `from` on. */
    void (*spread)(const struct dense_points *points,
                   const double *x,
                   size_t from,
                   const double *weights,
                   double *sums);
};

/* The variants of this program that the processor can run, best last; len_out > 0. */
const struct dense_ops *const *dense_variants(size_t *len_out);

/* The best of them. */
const struct dense_ops *dense_best(void);

/* ---- with any of them; n is a multiple of DENSE_TILE ---- */

/* The upper half of the symmetric c becomes u with c = u'u; the rest of it is left as
 * it was. False: c is not positive definite. */
bool dense_factor(const struct dense_ops *ops, size_t n, struct matrix c);

/* w := the inverse of u', lower half; its upper half becomes 0. */
void dense_invert(const struct dense_ops *ops,
                  size_t n,
                  struct matrix u,
                  struct matrix w);

/* c := -w'w, its upper half and the tiles on the diagonal. */
void dense_square(const struct dense_ops *ops,
                  size_t n,
                  struct matrix w,
                  struct matrix c);

/* out := w x with w lower, given as its transpose. */
void dense_lower_times(const struct dense_ops *ops,
                       size_t n,
                       struct matrix transposed,
                       const double *x,
                       double *out);

/* out := w'x with w lower. */
void dense_upper_times(const struct dense_ops *ops,
                       size_t n,
                       struct matrix w,
                       const double *x,
                       double *out);

void dense_transpose(size_t n, struct matrix from, struct matrix to);

#endif
