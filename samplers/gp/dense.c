/* SPDX-License-Identifier: Apache-2.0 */
/* dense.c – tiled Cholesky decomposition, inversion and matrix products.
 *
 * With the upper triangular factor, all products have the form of dense_ops.tile, in
 * which each element has its own sum. */
#include "samplers/gp/gp.h"

#include <math.h>

#include "base/minmax.h"
#include "samplers/gp/internal.h"
#include "samplers/tpe/score.h"

enum {
    TOGETHER = 32 /* elements of a product; the other half of a matrix is 0 */
};

/* ---- variants ---- */

/* Each list is a prefix of the next processor's. */
static const struct dense_ops *const variants[] = {
    &dense_plain,
#if defined(__x86_64__)
    &dense_avx2,
    &dense_avx512,
#endif
};

const struct dense_ops *const *dense_variants(size_t *len_out)
{
    (void)score_variants(len_out); /* built for the same processors */
    return variants;
}

const struct dense_ops *dense_best(void)
{
    size_t len = 0;
    const struct dense_ops *const *all = dense_variants(&len);
    return all[len - 1];
}

/* ---- factors ---- */

/* row[j] -= by * other[j], j from `from` on. */
static void
subtract_row(size_t from, size_t n, double by, const double *other, double *row)
{
    for (size_t j = from; j < n; j++) {
        row[j] -= by * other[j];
    }
}

bool dense_factor(const struct dense_ops *ops, size_t n, struct matrix c)
{
    ASSERT(n % DENSE_TILE == 0);
    for (size_t top = 0; top < n; top += DENSE_TILE) {
        for (size_t j = top; j < n; j += DENSE_TILE) {
            ops->tile(top, matrix_from(c, 0, top), matrix_from(c, 0, j),
                      matrix_from(c, top, j));
        }
        for (size_t i = top; i < top + DENSE_TILE; i++) {
            double *row = c.at + i * c.stride;
            for (size_t k = top; k < i; k++) {
                const double *above = c.at + k * c.stride;
                subtract_row(i, n, above[i], above, row);
            }
            if (!(row[i] > 0)) {
                return false;
            }
            double inverse = 1 / sqrt(row[i]);
            for (size_t j = i; j < n; j++) {
                row[j] *= inverse;
            }
        }
    }
    return true;
}

void dense_invert(const struct dense_ops *ops,
                  size_t n,
                  struct matrix u,
                  struct matrix w)
{
    for (size_t top = 0; top < n; top += DENSE_TILE) {
        memset(w.at + top * w.stride, 0, DENSE_TILE * w.stride * sizeof *w.at);
        for (size_t j = 0; j < top; j += DENSE_TILE) {
            ops->tile(top - j, matrix_from(u, j, top), matrix_from(w, j, j),
                      matrix_from(w, top, j));
        }
        for (size_t i = top; i < top + DENSE_TILE; i++) {
            double *row = w.at + i * w.stride;
            row[i] = 1;
            for (size_t k = top; k < i; k++) {
                subtract_row(0, k + 1, u.at[k * u.stride + i], w.at + k * w.stride,
                             row);
            }
            double inverse = 1 / u.at[i * u.stride + i];
            for (size_t j = 0; j <= i; j++) {
                row[j] *= inverse;
            }
        }
    }
}

void dense_square(const struct dense_ops *ops,
                  size_t n,
                  struct matrix w,
                  struct matrix c)
{
    for (size_t i = 0; i < n; i += DENSE_TILE) {
        for (size_t r = i; r < i + DENSE_TILE; r++) {
            memset(c.at + r * c.stride + i, 0, (n - i) * sizeof *c.at);
        }
        for (size_t j = i; j < n; j += DENSE_TILE) {
            ops->tile(n - j, matrix_from(w, j, i), matrix_from(w, j, j),
                      matrix_from(c, i, j));
        }
    }
}

/* ---- products ---- */

void dense_lower_times(const struct dense_ops *ops,
                       size_t n,
                       struct matrix transposed,
                       const double *x,
                       double *out)
{
    for (size_t i = 0; i < n; i += TOGETHER) {
        size_t some = MIN_OF(n - i, TOGETHER);
        ops->sum(i + some, x, matrix_from(transposed, 0, i), some, out + i);
    }
}

void dense_upper_times(const struct dense_ops *ops,
                       size_t n,
                       struct matrix w,
                       const double *x,
                       double *out)
{
    for (size_t j = 0; j < n; j += TOGETHER) {
        size_t some = MIN_OF(n - j, TOGETHER);
        ops->sum(n - j, x + j, matrix_from(w, j, j), some, out + j);
    }
}

void dense_transpose(size_t n, struct matrix from, struct matrix to)
{
    for (size_t i = 0; i < n; i++) {
        for (size_t j = 0; j < n; j++) {
            to.at[j * to.stride + i] = from.at[i * from.stride + j];
        }
    }
}
