/* SPDX-License-Identifier: Apache-2.0 */
/* shares.h – what share of the variance of a whole forest belongs to each factor and
 * pair, over the space.
 *
 * The trees are added up before the variance is taken: what one tree made of chance,
 * the others do not repeat, and what the second forest adds to an effect counts as part
 * of it. */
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
