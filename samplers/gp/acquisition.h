/* SPDX-License-Identifier: Apache-2.0 */
/* acquisition.h – how much is to be gained at a point: the logarithm of the expected
 * improvement, times the probability that every constraint holds.
 */
#ifndef SAMPLERS_GP_ACQUISITION_H
#define SAMPLERS_GP_ACQUISITION_H

#include <stddef.h>

#include "samplers/gp/process.h"
#include "samplers/gp/ray.h"

struct promise {
    const struct process *processes; /* of each objective, then of each constraint */
    size_t objectives, constraints;
    const double *holds;   /* by constraint: from which worth on it holds */
    double best;           /* what is to be improved on; -infinite: no trial kept all
                              constraints, so any that does will be an improvement */
    const struct ray *ray; /* the same for several objectives, beside `best` */
};

/* At one place; its derivatives by the place's numbers are written, too. */
double
promise_at(const struct promise *promise, const double *place, double *slope_out);

/* At each of n places, n padded: one row a dimension, one column a place. */
void promise_at_many(const struct promise *promise,
                     size_t n,
                     struct matrix places,
                     double *out);

#endif
