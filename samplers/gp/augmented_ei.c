/* SPDX-License-Identifier: Apache-2.0 */
/* augmented_ei.c – see news.h.
 * Owns nothing. Knows one formula. */
#include "samplers/gp/augmented_ei.h"

#include <math.h>

#include "core/spec/logscale.h"

/* Of values with variance 1. Less than this is what the model misses of an exact
 * function: there it is right to look ever closer to the best. */
#define NOISE_LEAST 0.05

double news_log(double deviation, double noise, double *slope_out)
{
    if (noise < NOISE_LEAST) {
        *slope_out = 0;
        return 0;
    }
    double ratio = deviation * deviation / noise;
    double root = sqrt(1 + ratio);
    double news =
        ratio / (root * (1 + root)); /* 1 - 1 / root, also where that is tiny */
    *slope_out = deviation / (noise * root * root * root * news);
    return logscale_log(news);
}
