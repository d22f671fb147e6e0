/* SPDX-License-Identifier: Apache-2.0 */
/* fit_cache.h – fits that are kept from one suggestion to the next. */
#ifndef SAMPLERS_GP_FIT_CACHE_H
#define SAMPLERS_GP_FIT_CACHE_H

#include "core/sampler.h"
#include "samplers/gp/layout.h"

/* How each thing that is sought varies (logarithms as in process.h), one after the
 * other. Follows from the first rows of the history alone: it is renewed whenever there
 * are a share more of them. Borrowed from the history. */
const double *fits_for(const struct suggest_request *request,
                       const struct layout *layout);

#endif
