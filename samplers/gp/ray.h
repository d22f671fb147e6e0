/* SPDX-License-Identifier: Apache-2.0 */
/* ray.h – the expected improvement of several objectives along one direction. */
#ifndef SAMPLERS_GP_RAY_H
#define SAMPLERS_GP_RAY_H

#include <stddef.h>

#include "core/spec/sweep_spec.h"
#include "samplers/gp/process.h"

/* Starts at a poor corner and improves every objective. A trial's position on it is
 * that of its least advanced objective. */
struct ray {
    size_t dims; /* objectives */
    double from[OBJECTIVES_MAX];
    double by[OBJECTIVES_MAX]; /* a step, above 0 */
    double reached;            /* the best position so far, in steps */
};

/* The logarithm of the steps that a trial is expected to get further than `reached`,
 * and its derivatives by the mean and deviation of each objective. */
double ray_gain(const struct ray *ray,
                const struct gp_prediction *expected,
                struct gp_prediction *slopes);

#endif
