/* SPDX-License-Identifier: Apache-2.0 */
/* ensemble.h – suggestions from an ensemble of Gaussian processes, made for a few dozen
 * noisy trials with choices and irrelevant parameters. One objective, no constraints.
 */
#ifndef SAMPLERS_ENSEMBLE_ENSEMBLE_H
#define SAMPLERS_ENSEMBLE_ENSEMBLE_H

#include <stdbool.h>

#include "core/sampler.h"

enum {
    ENSEMBLE_PARAMS_MAX = 64 /* a fit takes time in proportion to them */
};

/* Writes the allowed, untried point with the greatest expected improvement that it
 * finds. False: it found none, or the model predicts trials no better than chance. */
bool ensemble_suggest(const struct suggest_request *request, double *x_out);

#endif
