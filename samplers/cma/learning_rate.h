/* SPDX-License-Identifier: Apache-2.0 */
/* learning_rate.h – smaller steps where chance decides which point is better (Nomura,
 * Akimoto and Ono, "CMA-ES with learning rate adaptation", 2023).
 *
 * If generation after generation moves the distribution in the same direction, it
 * follows them in full; the more they contradict each other, the less. */
#ifndef SAMPLERS_CMA_LEARNING_RATE_H
#define SAMPLERS_CMA_LEARNING_RATE_H

#include <stddef.h>

#include "samplers/cma/evolution.h"

/* The recent steps of something, of len numbers. */
struct calm_steps {
    size_t len;
    double *mean; /* faded; owned */
    double power; /* faded mean of their squared lengths */
    double fade;
    double rate; /* how much of a step is taken, at most 1 */
};

struct calm {
    struct calm_steps place, shape;
};

/* For distributions of so many dimensions whose covariance is no diagonal. */
void calm_init(struct calm *calm, size_t dims);
void calm_fini(struct calm *calm);

/* Forgets all steps. */
void calm_reset(struct calm *calm);

/* As evolution_learn. */
void calm_learn(struct calm *calm, struct evolution *evolution, const double *points);

#endif
