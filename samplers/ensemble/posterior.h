/* SPDX-License-Identifier: Apache-2.0 */
/* posterior.h – kernels sampled from their posterior. Fifty trials do not determine
 * which parameters matter or how large the noise is, and a search that trusts a single
 * fit stops exploring where that fit is wrong. */
#ifndef SAMPLERS_ENSEMBLE_POSTERIOR_H
#define SAMPLERS_ENSEMBLE_POSTERIOR_H

#include "samplers/ensemble/kernel.h"

enum {
    POSTERIOR_KERNELS = 8
};

/* POSTERIOR_KERNELS kernels. They follow from the first rows of the history alone, and
 * are drawn again whenever there are a sixth more. Borrowed from the history until the
 * next call. */
const struct kernel *posterior_kernels(const struct suggest_request *request,
                                       const struct layout *layout);

#endif
