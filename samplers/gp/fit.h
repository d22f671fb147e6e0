/* SPDX-License-Identifier: Apache-2.0 */
/* fit.h – maximum a posteriori estimation of a Gaussian process's hyperparameters. */
#ifndef SAMPLERS_GP_FIT_H
#define SAMPLERS_GP_FIT_H

#include "samplers/gp/process.h"

struct fit {
    const struct dense_ops *ops;
    const struct dataset *data;
    size_t len, dims;     /* as padded */
    struct matrix x;      /* places, scaled */
    struct matrix c;      /* the covariance, then its factor */
    struct matrix slopes; /* of the kernel */
    struct matrix inverse, square;
    double *work;
};

void fit_init(struct fit *fit, const struct dense_ops *ops, const struct dataset *data);
void fit_fini(struct fit *fit);

/* The negative log likelihood of the log hyperparameters (process.h), and its gradient.
 * Infinite if the covariance is singular. */
double
fit_negative_log_likelihood(struct fit *fit, const double *logs, double *slope_out);

/* The same with the priors added. */
double fit_loss(struct fit *fit, const double *logs, double *slope_out);

/* Writes the dims + 2 log hyperparameters that minimize fit_loss. */
void fit_find(struct fit *fit, double *logs_out);

#endif
