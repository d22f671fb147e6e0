/* SPDX-License-Identifier: Apache-2.0 */
/* relate.h – constructs points that satisfy the relations of a space: `order`, `sum`,
 * and bounds that name another parameter. */
#ifndef SAMPLERS_RELATE_H
#define SAMPLERS_RELATE_H

#include "base/rng.h"
#include "core/spec/space.h"

/* Whether the space has relations that these functions can handle. They cannot if a
 * condition depends on a related parameter, since a move would change what is active.
 */
bool relate_can(const struct space *space);

/* The pruned point x was drawn one parameter at a time. Redraws the parameters whose
 * relations are violated, uniformly among the points that satisfy them. Returns false
 * and leaves x unchanged if none is found. Other restrictions are not checked. */
bool relate_draw(const struct space *space, struct rng *rng, double *x);

/* Moves parameters of the pruned point x, about as little as it takes, until all
 * relations hold; else as relate_draw. */
bool relate_repair(const struct space *space, double *x);

#endif
