/* SPDX-License-Identifier: Apache-2.0 */
/* shares.h – each factor's and pair's share of a forest's variance over the space.
 *
 * Trees are summed before the variance is taken, so the noise of single trees averages
 * out, and the second forest's correction counts towards the effect that it corrects.
 */
#ifndef ANALYSIS_SHARES_H
#define ANALYSIS_SHARES_H

#include <stddef.h>

#include "analysis/forest.h"

/* `low` and `high`: the share if the effect were as strong as single trees say, without
 * the most extreme tenth of them, or a credible interval (anova.h). */
struct share {
    double mean, low, high;
    double least; /* at most `low`: a bound that is safe enough for announcing it */
};

/* Of each factor alone. Gives the variance of the forest; if that is 0, nothing is set.
 */
double shares_of_factors(const struct forest *forest, struct share *shares_out);

/* What the two factors of each pair do only together. 0 for choices of so many items
 * that trials hardly tell of any two of them. */
void shares_of_pairs(const struct forest *forest,
                     double variance,
                     size_t (*pairs)[2],
                     size_t pairs_len,
                     double *shares_out);

#endif
