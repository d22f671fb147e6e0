/* SPDX-License-Identifier: Apache-2.0 */
/* cholesky.h – Cholesky decomposition of small symmetric matrices.
 *
 * A matrix is n rows of n, of which only the lower triangle is read and written. The
 * order of operations is fixed, because stored sweeps must replay bit for bit. */
#ifndef BASE_CHOLESKY_H
#define BASE_CHOLESKY_H

#include <stddef.h>

/* Replaces a by L, with LL' = a. A pivot that is not positive becomes infinite, which
 * drops its variable. `work` has space for n. */
void cholesky_factor(size_t n, double *a, double *work);

/* Replaces b by the solution x of LL'x = b. */
void cholesky_solve(size_t n, const double *factor, double *b);

#endif
