/* SPDX-License-Identifier: Apache-2.0 */
/* fresh.h – a random point that may be suggested: legal, pruned, not forbidden and, if
 * the request says so, not tried before. What every sampler falls back to. */
#ifndef SAMPLERS_FRESH_H
#define SAMPLERS_FRESH_H

#include "base/rng.h"
#include "core/sampler.h"

/* The value of parameter i at share u, in [0, 1), of its distribution: floats uniform
 * on their scale; stepped values, ints and choices in parts of equal size; ints on a
 * log scale uniform in log over [low - 1/2, high + 1/2], then rounded, so that the
 * bounds are as likely as their neighbours suggest. */
double fresh_value(const struct space *space, size_t i, double u);

/* A share, in [0, 1), at which fresh_value gives v, up to rounding. */
double fresh_share(const struct space *space, size_t i, double v);

/* One in four of the first trials of a model ignores guesses and priors, which may be
 * wrong. */
static inline bool fresh_is_unbiased(uint32_t trial)
{
    return trial % 4 == 3;
}

/* Points that relations exclude are drawn again so many times before they are moved,
 * which would lose a prior. */
#define FRESH_PRIOR_REDRAWS 200

/* Draws a point, each parameter from its prior and its own stream (seed, trial, name,
 * purpose). Draws again, from the same streams, what is forbidden or tried. Where draws
 * only meet tried points, or nothing allowed, a finite space of at most GRID_CELLS_MAX
 * raw cells is gone through from a random start on, so there the answer is exact;
 * elsewhere the number of draws is bounded. Where `forbid` rejects nearly all, walk.h
 * finds a point.
 *
 * ERR_NOTFOUND: every allowed point was tried. ERR_INVALID: nothing was found that is
 * allowed; the message says which share `forbid` rejected and which was tried. x_out
 * (space->len doubles) may be written on failure too. */
enum err_code fresh_point(const struct suggest_request *request,
                          enum rng_purpose purpose,
                          double *x_out,
                          struct err *err);

/* Which share of random points, drawn in the same way, `forbid` allows. The rarer they
 * are, the more are drawn, but not above some 100,000; 0: none of those. */
double fresh_allowed_share(const struct space *space, uint64_t seed);

#endif
