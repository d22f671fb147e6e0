/* SPDX-License-Identifier: Apache-2.0 */
/* walk.h – finds points in spaces where `forbid` rejects nearly all random draws. Both
 * functions take a bounded number of steps. */
#ifndef SAMPLERS_WALK_H
#define SAMPLERS_WALK_H

#include "base/rng.h"
#include "core/sampler.h"

/* A random point that may be suggested, each about as likely as if it had been drawn.
 * False when none was found; x_out (space->len doubles) may be written then too. */
bool walk_point(const struct suggest_request *request,
                enum rng_purpose purpose,
                double *x_out);

/* Moves the pruned point x to one that may be suggested, changing no more parameters
 * than that takes. False when none was found; x is as it was then. */
bool walk_repair(const struct suggest_request *request, double *x);

#endif
