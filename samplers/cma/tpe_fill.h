/* SPDX-License-Identifier: Apache-2.0 */
/* tpe_fill.h – completes a CMA-ES point with TPE's values for the other parameters. */
#ifndef SAMPLERS_CMA_TPE_FILL_H
#define SAMPLERS_CMA_TPE_FILL_H

#include "core/sampler.h"

/* Suggests what is missing in x, which holds a legal value for each coordinate
 * (coords_include): the point is complete and pruned then, but may be forbidden or
 * tried. Another `round` gives other values. */
MUST_USE
enum err_code tpe_fill(const struct suggest_request *request,
                       uint64_t round,
                       double *x,
                       struct err *err);

#endif
