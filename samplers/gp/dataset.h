/* SPDX-License-Identifier: Apache-2.0 */
/* dataset.h – trials as the points that a Gaussian process sees. */
#ifndef SAMPLERS_GP_DATASET_H
#define SAMPLERS_GP_DATASET_H

#include "samplers/gp/layout.h"
#include "samplers/gp/process.h"
#include "samplers/gp/training_set.h"

/* The trials of `lessons`, then the open ones: rows of points, open_len of them. What
 * they are worth, `y`, is left to the caller. */
void seen_init(struct sightings *seen,
               const struct layout *layout,
               const struct history *history,
               const struct lessons *lessons,
               const double *open,
               size_t open_len);
void seen_fini(struct sightings *seen);

#endif
