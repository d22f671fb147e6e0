/* SPDX-License-Identifier: Apache-2.0 */
/* margin.c – corrects the mean and the stretch of a stepped coordinate. */
#include "samplers/cma/internal.h"

#include "base/minmax.h"
#include "samplers/tpe/score.h"

#define LEAST_CHANCE 1e-10

/* Shares of the standard normal distribution below a and below b. */
static void shares_below(double a, double b, double *share_a, double *share_b)
{
    const double at[SCORE_LANES] = { a, b };
    double share[SCORE_LANES];
    score_best()->ndtr(SCORE_LANES, at, share);
    *share_a = share[0];
    *share_b = share[1];
}

void margin_keep(
    struct evolution *evolution, size_t k, double low, double high, double *stretch)
{
    struct evolution *e = evolution;
    double least = 1 / ((double)e->dims * (double)e->population);
    double sigma = evolution_width(e, k);
    double width = *stretch * sigma;
    double mean = e->mean[k];
    double below = 0;
    double above = 0;
    shares_below((low - mean) / width, (mean - high) / width, &below, &above);
    if (below > 0.5 || above > 0.5) {
        if (below < least || above < least) {
            double far = width * rng_normal_quantile(1 - least);
            e->mean[k] = mean > high ? high + far : high - far;
        }
        return;
    }
    double within = 1 - below - above;
    below = MAX_OF(below, least / 2);
    above = MAX_OF(above, least / 2);
    double excess =
        (below + above + within - 1) / (below + above + within - 1.5 * least);
    below -= excess * (below - least / 2);
    above -= excess * (above - least / 2);
    below = MIN_OF(MAX_OF(below, LEAST_CHANCE), 0.5 - LEAST_CHANCE);
    above = MIN_OF(MAX_OF(above, LEAST_CHANCE), 0.5 - LEAST_CHANCE);
    double to_low = rng_normal_quantile(1 - below);
    double to_high = rng_normal_quantile(1 - above);
    *stretch = (high - low) / ((to_low + to_high) * sigma);
    e->mean[k] = (low * to_high + high * to_low) / (to_low + to_high);
}
