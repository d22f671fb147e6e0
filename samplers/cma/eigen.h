/* SPDX-License-Identifier: Apache-2.0 */
/* eigen.h – eigendecomposition of a symmetric matrix. Unlike LAPACK, it gives the same
 * bits on every machine. */
#ifndef SAMPLERS_CMA_EIGEN_H
#define SAMPLERS_CMA_EIGEN_H

#include <stddef.h>

/* a: n rows of n, symmetric; used up. Writes the eigenvalues to `values` (n) in no
 * order, and their vectors, each of length 1, to the rows of `vectors` (n rows of n).
 */
void eigen_symmetric(size_t n, double *a, double *values, double *vectors);

#endif
