/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of samplers/ensemble/ use. */
#ifndef SAMPLERS_ENSEMBLE_INTERNAL_H
#define SAMPLERS_ENSEMBLE_INTERNAL_H

#include <stddef.h>

#include "samplers/ensemble/ensemble.h"

/* ---- kernel.c: the covariance function of the ensemble's Gaussian processes.
 *
 *     k(a, b) = variance · Π_d (1 + s_d · c_d) / (1 + s_d)
 *     c_d     = 1 / (1 + (Δ_d / l_d)²)
 *
 * Each parameter has a strength s apart from its length scale l. With small strengths
 * the product is nearly a sum, so what is learned about one parameter holds whatever
 * the others are; with large ones all parameters interact. */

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

/* ---- posterior.c: kernels sampled from their posterior. Fifty trials do not determine
 * which parameters matter or how large the noise is, and a search that trusts a single
 * fit stops exploring where that fit is wrong. */

enum {
    POSTERIOR_KERNELS = 8
};

/* POSTERIOR_KERNELS kernels. They follow from the first rows of the history alone, and
 * are drawn again whenever there are a sixth more. Borrowed from the history until the
 * next call. */
const struct kernel *posterior_kernels(const struct suggest_request *request,
                                       const struct layout *layout);

/* ---- model.c: one Gaussian process for each kernel, and their mean expected
 * improvement. Open trials change no mean, but lower the variance around them. */

struct member {
    const struct kernel *kernel;
    struct matrix inverse; /* of the upper Cholesky factor */
    double *z;             /* see kernel_factor */
    double best;           /* the greatest mean at a trial that has ended */
};

struct ensemble_model {
    const struct observations *data;
    struct member members[POSTERIOR_KERNELS];
    size_t len;
    double *means;    /* by trial that has ended, averaged over the members */
    double *held_out; /* the same, each predicted from the other trials alone */
};

/* Members whose matrix is singular are left out, so there may be none. */
void ensemble_model_init(struct ensemble_model *model,
                         const struct observations *data,
                         const struct kernel *kernels);
void ensemble_model_fini(struct ensemble_model *model);

/* The correlation of the targets with their leave-one-out predictions. */
double ensemble_model_skill(const struct ensemble_model *model);

/* Adds the log of the expected improvement at each column of `points`, whose stride is
 * their padded number. */
void ensemble_model_rate(const struct ensemble_model *model,
                         struct matrix points,
                         double *ratings);

/* ---- branch.c: chooses which branch of a conditional space gets another trial. A
 * branch is a set of active parameters, such as one model family.
 *
 * A single model over all branches dismisses a family that is poor at most settings,
 * although such families often win once they are tuned. */

/* The best observation of the branch with the greatest upper bound: its best mean plus
 * a bonus that grows with the spread of its results and falls with their number. */
size_t branch_most_promising(const struct ensemble_model *model);

#endif
