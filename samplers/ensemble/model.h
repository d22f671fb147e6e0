/* SPDX-License-Identifier: Apache-2.0 */
/* model.h – one Gaussian process for each kernel, and their mean expected improvement.
 * Open trials change no mean, but lower the variance around them. */
#ifndef SAMPLERS_ENSEMBLE_MODEL_H
#define SAMPLERS_ENSEMBLE_MODEL_H

#include "samplers/ensemble/posterior.h"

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

#endif
