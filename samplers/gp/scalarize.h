/* SPDX-License-Identifier: Apache-2.0 */
/* scalarize.h – chooses the direction in which a multi-objective trial should improve.
 */
#ifndef SAMPLERS_GP_SCALARIZE_H
#define SAMPLERS_GP_SCALARIZE_H

#include "core/sampler.h"
#include "samplers/gp/process.h"
#include "samplers/gp/ray.h"
#include "samplers/gp/training_set.h"

/* Writes a ray, different for each trial, and how far along it the other trials are
 * predicted to be. `data` has the training set, of which only feasible trials count if
 * there are any, and the open trials. At least one must count. Returns the index of the
 * training trial that is furthest. */
size_t scalarize_objectives(const struct suggest_request *request,
                            const struct training_set *training,
                            const struct dataset *data,
                            const struct process *processes,
                            struct ray *ray_out);

#endif
