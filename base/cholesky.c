/* SPDX-License-Identifier: Apache-2.0 */
/* cholesky.c – right-looking Cholesky decomposition, whose inner loop vectorizes. */
#include "base/cholesky.h"

#include <math.h>

void cholesky_factor(size_t n, double *a, double *work)
{
    double *column = work;
    for (size_t k = 0; k < n; k++) {
        double pivot = a[k * n + k];
        double root = pivot > 0 ? sqrt(pivot) : HUGE_VAL;
        a[k * n + k] = root;
        for (size_t i = k + 1; i < n; i++) {
            column[i] = a[i * n + k] / root;
            a[i * n + k] = column[i];
        }
        for (size_t i = k + 1; i < n; i++) {
            double *row = a + i * n;
            for (size_t j = k + 1; j <= i; j++) {
                row[j] -= column[i] * column[j];
            }
        }
    }
}

void cholesky_solve(size_t n, const double *factor, double *b)
{
    for (size_t k = 0; k < n; k++) {
        b[k] /= factor[k * n + k];
        for (size_t i = k + 1; i < n; i++) {
            b[i] -= factor[i * n + k] * b[k];
        }
    }
    for (size_t k = n; k-- > 0;) {
        b[k] /= factor[k * n + k];
        for (size_t i = 0; i < k; i++) {
            b[i] -= factor[k * n + i] * b[k];
        }
    }
}
