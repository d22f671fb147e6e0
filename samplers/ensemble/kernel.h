/* SPDX-License-Identifier: Apache-2.0 */
/* kernel.h – the covariance function of the ensemble's Gaussian processes.
 *
 *     k(a, b) = variance · Π_d (1 + s_d · c_d) / (1 + s_d),   c_d = 1 / (1 + (Δ_d /
 * l_d)²)
 *
 * Each parameter has a strength s apart from its length scale l. With small strengths
 * the product is nearly a sum, so what is learned about one parameter holds whatever
 * the others are; with large ones all parameters interact. */
#ifndef SAMPLERS_ENSEMBLE_KERNEL_H
#define SAMPLERS_ENSEMBLE_KERNEL_H

#include <stdbool.h>
#include <stddef.h>

#include "samplers/ensemble/ensemble.h"
#include "samplers/ensemble/observations.h"

/* All are natural logarithms. */
struct kernel {
    double strength[ENSEMBLE_PARAMS_MAX];
    double length[ENSEMBLE_PARAMS_MAX];
    double variance;
    double noise; /* a variance */
};

/* The correlation of each observation (rows of `out`) with each of the `points`, which
 * are as many columns as `out` has. */
void kernel_between(const struct kernel *kernel,
                    const struct observations *data,
                    struct matrix points,
                    struct matrix out);

/* The upper half of the correlations under `to`, from those under `from`; the kernels
 * differ in dimension d alone. */
struct kernel_change {
    const struct kernel *from, *to;
    size_t d;
};
void kernel_update(struct kernel_change change,
                   const struct observations *data,
                   const double *before,
                   double *after_out);

/* Writes the upper Cholesky factor U of the covariance of the observations, and the
 * solution z of U'z = y, with 0 for those that have no target. False: rounding has made
 * the matrix singular. */
bool kernel_factor(const struct kernel *kernel,
                   const struct observations *data,
                   const double *correlations,
                   struct matrix factor_out,
                   double *z_out);

#endif
