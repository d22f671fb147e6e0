/* SPDX-License-Identifier: Apache-2.0 */
/* runs.c – population size and step size after a restart. */
#include "samplers/cma/internal.h"

#include <math.h>

#include "core/spec/logscale.h"

enum {
    DOUBLED_MAX = 6 /* larger generations would only cost time */
};

/* A small run draws its population between the first and the largest, mostly near the
 * first, and its spread between 1 and 1/100 of the first. */
static struct run small_run(const struct runs *runs, struct rng *rng)
{
    double u = rng_uniform(rng);
    double times = logscale_exp(u * u * runs->doubled * logscale_log(2));
    double narrower = logscale_exp(-2 * rng_uniform(rng) * logscale_log(10));
    return (struct run){ .population = (size_t)floor((double)runs->population * times),
                         .sigma = runs->sigma * narrower };
}

struct run runs_next(struct runs *runs, uint64_t trials, struct rng *rng)
{
    runs->trials[runs->large] += trials;
    runs->large = runs->kind == RUNS_IPOP || runs->trials[0] >= runs->trials[1];
    if (!runs->large) {
        return small_run(runs, rng);
    }
    runs->doubled += runs->doubled < DOUBLED_MAX;
    return (struct run){ .population = runs->population << runs->doubled,
                         .sigma = runs->sigma };
}
