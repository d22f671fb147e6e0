/* SPDX-License-Identifier: Apache-2.0 */
/* stopped.h – how the Gaussian process uses pruned trials.
 *
 * Their last values come from early steps and say little about the final result. Their
 * target is the prediction from the finished trials, lowered where that is uncertain:
 * the search does not return there, and well-known regions do not change. Where several
 * trials are pruned and none finishes, the model is too optimistic, so they get a
 * typical target instead.
 *
 * From SWEEP_RULES 3 on, they also stay below the best feasible trial, and a region
 * with many of them is excluded whatever the model predicts. */
#ifndef SAMPLERS_GP_STOPPED_H
#define SAMPLERS_GP_STOPPED_H

#include "core/sampler.h"
#include "samplers/gp/process.h"
#include "samplers/gp/training_set.h"

/* Rows of points: the latest stopped trials, then the latest open ones. */
struct unfinished {
    double *points; /* owned by the caller */
    size_t len;
    size_t stopped; /* so many of them come first */
};

struct unfinished stopped_and_open(const struct suggest_request *request);

/* The target of the best feasible trial, which no pruned trial may exceed. HUGE_VAL if
 * there is none, or with several objectives. */
double stopped_ceiling(const struct training_set *training);

/* `data` has the observed points, then `stopped` pruned ones. Returns the targets of
 * all of these; the caller frees them. `ceiling` is stopped_ceiling, or HUGE_VAL for
 * none. */
double *stopped_targets(const struct dataset *data,
                        size_t stopped,
                        const double *logs,
                        double ceiling);

/* Whether nearly all trials around the place were pruned. The last `stopped` observed
 * points are the pruned ones. */
bool stopped_crowd(const struct dataset *data, size_t stopped, const double *place);

#endif
