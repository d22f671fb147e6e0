/* SPDX-License-Identifier: Apache-2.0 */
/* levels.h – the boundaries between the colour bands of a contour plot.
 *
 * They are round numbers near quantiles. Even spacing would put most results of a
 * sweep into one band, because a few results are much worse than the rest. */
#ifndef FIGURE_LEVELS_H
#define FIGURE_LEVELS_H

#include "figure/figure.h"

#define LEVELS_BANDS_MAX 8

struct levels {
    size_t bands; /* 0: no sample has a finite value */
    /* Ascending. If all values are equal, both bounds of the only band are too. */
    double bounds[LEVELS_BANDS_MAX + 1];
};

struct levels levels_of(const struct figure_surface *surface);

/* Maps the inner bounds to 1, 2, …, and is linear between them. The first and last
 * band continue the slope of their neighbour instead, with logarithmic damping, so that
 * one outlier does not move the other values in them to the inner bound. */
double levels_position(const struct levels *levels, double value);

#endif
