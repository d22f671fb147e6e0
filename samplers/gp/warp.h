/* SPDX-License-Identifier: Apache-2.0 */
/* warp.h – monotonic transforms that make targets roughly standard normal. */
#ifndef SAMPLERS_GP_WARP_H
#define SAMPLERS_GP_WARP_H

#include <stddef.h>

/* Of values of which more is better, len > 0, all finite. */
void warp_objective(size_t len, double *targets);

/* The same for one of several objectives: only values far from the best are compressed.
 */
void warp_pareto(size_t len, double *targets);

/* For the slack of a constraint, which is satisfied from 0 on. Returns the image of 0.
 */
double warp_constraint(size_t len, double *slack);

#endif
