/* SPDX-License-Identifier: Apache-2.0 */
/* explore.h – exploration for `auto` when its models have nothing new to suggest. */
#ifndef SAMPLERS_AUTO_EXPLORE_H
#define SAMPLERS_AUTO_EXPLORE_H

#include <stdbool.h>

#include "core/sampler.h"

/* Whether some trial has had the point x, up to rounding. */
bool explore_is_repeat(const struct suggest_request *request, const double *x);

/* Whether several trials have practically the best result, compared with how much the
 * first ones differed. */
bool explore_has_converged(const struct suggest_request *request);

/* Of some random points, the one that is farthest from recent trials and does not lie
 * where trials fail. Errors as fresh_point. */
MUST_USE
enum err_code
explore_point(const struct suggest_request *request, double *x_out, struct err *err);

#endif
