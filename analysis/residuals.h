/* SPDX-License-Identifier: Apache-2.0 */
/* residuals.h – a posterior sampler for the noise of a regression: Student's t, with a
 * variance that is a sum of sources of which each row has its own amount.
 *
 * A trial may have two rows, an early and a later one. The later one inherits a part of
 * the early one's error: the luck of a seed lasts, that of a single report does not.
 * Pruners select trials by this error, so ignoring it would turn luck into effects. */
#ifndef ANALYSIS_RESIDUALS_H
#define ANALYSIS_RESIDUALS_H

#include <stdbool.h>
#include <stddef.h>

#include "base/rng.h"

enum noise_source {
    NOISE_VALUE,    /* of a trial's first row */
    NOISE_MISFIT,   /* grows with the distance from the best fitted value */
    NOISE_LATER,    /* of a row after the first rung */
    NOISE_PROGRESS, /* grows with the training since the first rung */
    NOISE_FINAL,    /* of a final value, beyond that of a forecast */
    NOISE_NR
};

struct residuals {
    size_t rows, paired; /* as of regression_create() */
    /* Set by the caller: dependent rows have Cauchy noise, so that how a single trial
     * went on establishes nothing. */
    bool robust;
    double (*amounts)[NOISE_NR]; /* of each row, set by the caller; owned */
    double *errors;              /* likewise */
    double levels[NOISE_NR];     /* the current draw: variance per amount */
    double *variances;           /* the current draw for each row; owned */
    double *carried;  /* likewise: the part of its partner's error that it inherits */
    double retention; /* the same of a finished trial */
};

/* Starts with as much noise as a standardized value has variance. */
void residuals_init(struct residuals *residuals, size_t rows, size_t paired);
void residuals_fini(struct residuals *residuals);

/* Draws `levels`, `variances` and `carried`, given the errors. */
void residuals_update(struct residuals *residuals, struct rng *rng);

#endif
