/* SPDX-License-Identifier: Apache-2.0 */
/* augmented_ei.c – the noise factor of the augmented expected improvement. */
#include "samplers/gp/internal.h"

#include <math.h>

#include "core/spec/logscale.h"

/* For targets with variance 1. Less noise than this is misfit of a deterministic
 * function, where sampling ever closer to the best point is right. */
#define NOISE_LEAST 0.05

double augmented_ei_log_factor(double deviation, double noise, double *slope_out)
{
    if (noise < NOISE_LEAST) {
        *slope_out = 0;
        return 0;
    }
    double ratio = deviation * deviation / noise;
    double root = sqrt(1 + ratio);
    double factor =
        ratio / (root * (1 + root)); /* 1 - 1 / root, also where that is tiny */
    *slope_out = deviation / (noise * root * root * root * factor);
    return logscale_log(factor);
}
