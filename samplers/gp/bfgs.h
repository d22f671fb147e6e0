/* SPDX-License-Identifier: Apache-2.0 */
/* bfgs.h – finds a local minimum of a smooth function within bounds. */
#ifndef SAMPLERS_GP_BFGS_H
#define SAMPLERS_GP_BFGS_H

#include <stddef.h>

/* Returns the value at x and writes the gradient. Where the function is undefined it
 * returns infinity, and the gradient is ignored. */
typedef double (*bfgs_objective_fn)(void *data, const double *x, double *slope_out);

struct bfgs_problem {
    size_t len; /* coordinates */
    const double *low, *high;
    bfgs_objective_fn value;
    void *data;
    double tolerance; /* of the projected gradient */
    size_t steps_max;
};

/* Moves x, which must be within the bounds, to a local minimum and returns its value.
 */
double bfgs_minimize(const struct bfgs_problem *problem, double *x);

#endif
