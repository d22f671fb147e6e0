/* SPDX-License-Identifier: Apache-2.0 */
/* figures_sum.h – sums of a version's figures that several tell of. */
#ifndef SERVING_SERVER_FIGURES_SUM_H
#define SERVING_SERVER_FIGURES_SUM_H

#include "serving/engine/figures.h"

static inline uint64_t figures_errors(const struct front_figures *figures)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < FIGURES_ERROR_NR; i++) {
        sum += figures->errors[i];
    }
    return sum;
}

/* Of answered questions; 0 without any. */
static inline double figures_mean_ms(const struct front_figures *figures)
{
    return figures->answered > 0
               ? (double)figures->latency_us / 1e3 / (double)figures->answered
               : 0;
}

#endif
