/* SPDX-License-Identifier: Apache-2.0 */
/* acquisition.h – the acquisition function: the logarithm of the expected improvement
 * times the probability that all constraints are satisfied. */
#ifndef SAMPLERS_GP_ACQUISITION_H
#define SAMPLERS_GP_ACQUISITION_H

#include <stddef.h>

#include "samplers/gp/process.h"
#include "samplers/gp/ray.h"

struct acquisition {
    const struct process *processes; /* of each objective, then of each constraint */
    size_t objectives, constraints;
    const double *thresholds; /* by constraint: the least target that satisfies it */
    double best;              /* the incumbent; -infinity: no trial is feasible yet */
    const struct ray *ray;    /* the same for several objectives, beside `best` */
};

/* At one place; its derivatives by the place's numbers are written, too. */
double acquisition_at(const struct acquisition *acquisition,
                      const double *place,
                      double *slope_out);

/* At each of n places, n padded: one row a dimension, one column a place. */
void acquisition_at_many(const struct acquisition *acquisition,
                         size_t n,
                         struct matrix places,
                         double *out);

#endif
