/* SPDX-License-Identifier: Apache-2.0 */
/* families.h – searches the model families of an open space that do not lead. */
#ifndef SAMPLERS_AUTO_FAMILIES_H
#define SAMPLERS_AUTO_FAMILIES_H

#include <stdbool.h>

#include "core/sampler.h"

/* A point of the family with the fewest trials for its size, from a model of that
 * family alone; false if all have had their share. The request has inferred conditions,
 * a history and one objective. Parameters of other families are NaN. */
bool families_suggest(const struct suggest_request *request, double *x_out);

#endif
