/* SPDX-License-Identifier: Apache-2.0 */
/* bfgs.h – the bottom of a valley: a local minimum of a smooth function in a box. */
#ifndef SAMPLERS_GP_BFGS_H
#define SAMPLERS_GP_BFGS_H

#include <stddef.h>

/* The value at x, and its derivative by each coordinate. Infinite where there is none;
 * the derivative does not matter then. */
typedef double (*descend_fn)(void *data, const double *x, double *slope_out);

struct descent {
    size_t len; /* coordinates */
    const double *low, *high;
    descend_fn value;
    void *data;
    double level; /* a derivative that small is none */
    size_t steps_max;
};

/* Moves x, which is in the box, downhill; gives the value there. */
double descend(const struct descent *descent, double *x);

#endif
