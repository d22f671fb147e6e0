/* SPDX-License-Identifier: Apache-2.0 */
/* tpe_fill.h – the parameters that are no coordinates, from TPE. */
#ifndef SAMPLERS_CMA_TPE_FILL_H
#define SAMPLERS_CMA_TPE_FILL_H

#include "core/sampler.h"

/* Suggests what is missing in x, which holds a legal value for each coordinate
 * (places_has): the point is complete and pruned then, but may be forbidden or tried.
 * Another `round` gives other values. */
MUST_USE
enum err_code rest_suggest(const struct suggest_request *request,
                           uint64_t round,
                           double *x,
                           struct err *err);

#endif
