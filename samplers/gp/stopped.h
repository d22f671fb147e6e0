/* SPDX-License-Identifier: Apache-2.0 */
/* stopped.h – what the model makes of trials that were stopped early.
 *
 * Their last values are of early steps and say little of what they would have reached.
 * So they are worth what the model expects of them by the finished ones, and less than
 * that where it does not know: the search does not come back there, and what is known
 * well stays as it is. Where one after the other is stopped and none finishes, the
 * model expects too much: they are worth what most others are, and the search moves on.
 *
 * From SWEEP_RULES 3 on they also stay below the best trial that holds all constraints,
 * and a place where they crowd is closed whatever the model expects of it.
 */
#ifndef SAMPLERS_GP_STOPPED_H
#define SAMPLERS_GP_STOPPED_H

#include "core/sampler.h"
#include "samplers/gp/process.h"
#include "samplers/gp/training_set.h"

/* Rows of points: the latest stopped trials, then the latest open ones. */
struct beside {
    double *points; /* owned by the caller */
    size_t len;
    size_t stopped; /* so many of them come first */
};

struct beside stopped_and_open(const struct suggest_request *request);

/* The worth of the best trial that holds all constraints, which no stopped trial may
 * exceed. HUGE_VAL if there is none, or with several objectives. */
double stopped_ceiling(const struct lessons *lessons);

/* What is seen has told points, then `stopped` ones. Gives what all of these are worth;
 * the caller frees it. `ceiling` is stopped_ceiling, or HUGE_VAL for none. */
double *stopped_worth(const struct sightings *seen,
                      size_t stopped,
                      const double *logs,
                      double ceiling);

/* Whether trials around the place were nearly all stopped, so that another would be
 * too. The last `stopped` of the told points are those. */
bool stopped_crowd(const struct sightings *seen, size_t stopped, const double *place);

#endif
