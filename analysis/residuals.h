/* SPDX-License-Identifier: Apache-2.0 */
/* residuals.h – a posterior sampler for the noise of a regression: Student's t, with a
 * variance that is a sum of sources of which each row has its own amount. */
#ifndef ANALYSIS_RESIDUALS_H
#define ANALYSIS_RESIDUALS_H

#include <stddef.h>

#include "base/rng.h"

enum noise_source {
    NOISE_VALUE,    /* of a trial's value */
    NOISE_FINAL,    /* of a final value, beyond that of a forecast */
    NOISE_MISFIT,   /* grows with the distance from the best fitted value */
    NOISE_FORECAST, /* grows with the part of the training that is extrapolated */
    NOISE_REVISION, /* of the difference between two forecasts of a trial */
    NOISE_NR
};

struct residuals {
    size_t rows;
    double (*amounts)[NOISE_NR]; /* of each row, set by the caller; owned */
    double *errors;              /* likewise */
    double levels[NOISE_NR];     /* the current draw: variance per amount */
    double *variances;           /* the current draw for each row; owned */
};

/* Starts with as much noise as a standardized value has variance. */
void residuals_init(struct residuals *residuals, size_t rows);
void residuals_fini(struct residuals *residuals);

/* Draws `levels` and `variances`, given the errors. */
void residuals_update(struct residuals *residuals, struct rng *rng);

#endif
