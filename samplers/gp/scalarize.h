/* SPDX-License-Identifier: Apache-2.0 */
/* scalarize.h – what a trial has to improve on when several objectives are sought. */
#ifndef SAMPLERS_GP_SCALARIZE_H
#define SAMPLERS_GP_SCALARIZE_H

#include "core/sampler.h"
#include "samplers/gp/process.h"
#include "samplers/gp/ray.h"
#include "samplers/gp/training_set.h"

/* Writes a direction and how far the others are expected to be there; each trial gets
 * another one. `seen` has the trials of `lessons`, of which those that keep all
 * constraints count if there are any, and the open ones. At least one counts. Returns
 * which of the first is furthest. */
size_t aim_at(const struct suggest_request *request,
              const struct lessons *lessons,
              const struct sightings *seen,
              const struct process *processes,
              struct ray *ray_out);

#endif
