/* SPDX-License-Identifier: Apache-2.0 */
/* fit_cache.h – hyperparameters that are reused from one suggestion to the next. */
#ifndef SAMPLERS_GP_FIT_CACHE_H
#define SAMPLERS_GP_FIT_CACHE_H

#include "core/sampler.h"
#include "samplers/gp/layout.h"

/* The log hyperparameters (process.h) of each objective and constraint, one after the
 * other. They depend only on a prefix of the history, so a replay finds the same.
 * Borrowed from the history. */
const double *fit_cache_get(const struct suggest_request *request,
                            const struct layout *layout);

#endif
