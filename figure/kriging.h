/* SPDX-License-Identifier: Apache-2.0 */
/* kriging.h – estimates a function on the unit square from scattered, noisy values.
 *
 * The estimate is the mean of a Gaussian process with a Matérn 5/2 kernel and a smooth
 * trend. Its length scales and noise level maximize the marginal likelihood, so it
 * passes through the values of a smooth function and averages out the effects of other
 * parameters. */
#ifndef FIGURE_KRIGING_H
#define FIGURE_KRIGING_H

#include <stddef.h>

#include "base/compiler.h"
#include "figure/figure.h"

struct kriging_site {
    struct figure_point at;
    double value;
    double count;  /* of the samples that were averaged into this site */
    double weight; /* of its kernel in the estimate */
};

struct kriging {
    VEC(struct kriging_site) sites;
    double mean;
    struct figure_point lengths;
};

/* Needs at least one sample, and finite values. Nearby samples are averaged first,
 * which bounds the time of the fit. */
struct kriging kriging_fit(const struct figure_sample *samples, size_t len);
void kriging_fini(struct kriging *model);
#define AUTO_KRIGING CLEANUP(kriging_fini)

double kriging_estimate(const struct kriging *model, struct figure_point at);

/* The distance to the nearest site. */
double kriging_distance(const struct kriging *model, struct figure_point at);

#endif
