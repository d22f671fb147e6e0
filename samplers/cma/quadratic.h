/* SPDX-License-Identifier: Apache-2.0 */
/* quadratic.h – what a point would be worth, from a quadratic function through the
 * newest trials (Hansen, "A global surrogate assisted CMA-ES", 2019).
 *
 * It sees points as the distribution does, from its mean and along its axes, where what
 * matters is about as long in all directions. */
#ifndef SAMPLERS_CMA_QUADRATIC_H
#define SAMPLERS_CMA_QUADRATIC_H

#include <stdbool.h>
#include <stddef.h>

#include "samplers/cma/evolution.h"

/* How the distribution sees points. */
struct frame {
    double *mean; /* dims */
    double *axis; /* in units of its width: dims rows of dims, or, where the covariance
                     is a diagonal, dims */
};

enum guess_kind {
    GUESS_NONE,   /* too few trials */
    GUESS_LINEAR, /* a slope */
    GUESS_AXES,   /* and a curvature along each axis */
    GUESS_FULL,   /* and between all axes */
    GUESS_KIND_NR
};

/* All arrays are owned. */
struct guess {
    size_t dims;
    size_t marks; /* numbers behind the coordinates that only add to the value */
    enum guess_kind most; /* what is affordable */
    enum guess_kind kind;
    bool separable;
    struct frame frame;
    double base, scale; /* of the values */
    double *factor;     /* of each term, for values on that scale */
    double *seen;       /* room for a place and its terms */
    double *system;     /* room for the equations */
};

void guess_init(struct guess *guess, const struct evolution *evolution, size_t marks);
void guess_fini(struct guess *guess);

/* Trials that are worth learning from at once. */
size_t guess_trials(const struct guess *guess);

/* Learns from len trials, at most guess_trials: their coordinates and marks, and
 * finite values, of which less is better. The better one is, the more it weighs. */
void guess_learn(struct guess *guess,
                 const struct evolution *evolution,
                 const double *points,
                 const double *values,
                 size_t len);

/* The value at a place; kind is not GUESS_NONE. marks: NULL: all are 0. */
double guess_value(struct guess *guess, const double *at, const double *marks);

#endif
