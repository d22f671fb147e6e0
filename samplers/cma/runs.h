/* SPDX-License-Identifier: Apache-2.0 */
/* runs.h – the restart strategies of CMA-ES: IPOP and BIPOP. */
#ifndef SAMPLERS_CMA_RUNS_H
#define SAMPLERS_CMA_RUNS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/rng.h"

enum runs_kind {
    RUNS_IPOP,  /* each with twice the population (Auger and Hansen, 2005) */
    RUNS_BIPOP, /* such ones, and small ones between them (Hansen, 2009) */
    RUNS_NONE,  /* there is one run only */
    RUNS_KIND_NR
};

struct runs {
    enum runs_kind kind;
    size_t population;  /* of the first run … */
    double sigma;       /* … and its spread */
    uint32_t doubled;   /* how often that population was */
    bool large;         /* the present run is */
    uint64_t trials[2]; /* of all small runs, and of all large ones */
};

/* How the next run begins. */
struct run {
    size_t population;
    double sigma;
};

/* After a run of so many trials. kind is not RUNS_NONE. */
struct run runs_next(struct runs *runs, uint64_t trials, struct rng *rng);

#endif
