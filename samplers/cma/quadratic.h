/* SPDX-License-Identifier: Apache-2.0 */
/* quadratic.h – a linear or quadratic model of the newest trials (Hansen, "A global
 * surrogate assisted CMA-ES", 2019).
 *
 * Its inputs are whitened by the search distribution, which keeps the fit well
 * conditioned. */
#ifndef SAMPLERS_CMA_QUADRATIC_H
#define SAMPLERS_CMA_QUADRATIC_H

#include <stdbool.h>
#include <stddef.h>

#include "samplers/cma/evolution.h"

/* The distribution's coordinate system. */
struct frame {
    double *mean; /* dims */
    double *axis; /* in units of its width: dims rows of dims, or, where the covariance
                     is a diagonal, dims */
};

enum quadratic_kind {
    QUADRATIC_NONE,   /* too few trials */
    QUADRATIC_LINEAR, /* a slope */
    QUADRATIC_AXES,   /* and a curvature along each axis */
    QUADRATIC_FULL,   /* and between all axes */
    QUADRATIC_KIND_NR
};

/* All arrays are owned. */
struct quadratic {
    size_t dims;
    size_t marks; /* numbers behind the coordinates that only add to the value */
    enum quadratic_kind most; /* what is affordable */
    enum quadratic_kind kind;
    bool separable;
    struct frame frame;
    double base, scale; /* of the values */
    double *factor;     /* of each term, for values on that scale */
    double *seen;       /* room for a place and its terms */
    double *system;     /* room for the equations */
};

void quadratic_init(struct quadratic *model,
                    const struct evolution *evolution,
                    size_t marks);
void quadratic_fini(struct quadratic *model);

/* The maximum number of trials in a fit. */
size_t quadratic_trials(const struct quadratic *model);

/* Learns from len trials, at most quadratic_trials: their coordinates and marks, and
 * finite values, of which less is better. The better one is, the more it weighs. */
void quadratic_fit(struct quadratic *model,
                   const struct evolution *evolution,
                   const double *points,
                   const double *values,
                   size_t len);

/* The value at a place; kind is not QUADRATIC_NONE. marks: NULL: all are 0. */
double quadratic_value(struct quadratic *model, const double *at, const double *marks);

#endif
