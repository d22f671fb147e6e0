/* SPDX-License-Identifier: Apache-2.0 */
/* learning_rate.h – learning rate adaptation (LRA) for noisy objectives (Nomura,
 * Akimoto and Ono, "CMA-ES with learning rate adaptation", 2023).
 *
 * Updates that agree from one generation to the next are applied in full. The more they
 * contradict each other, the lower the rate. */
#ifndef SAMPLERS_CMA_LEARNING_RATE_H
#define SAMPLERS_CMA_LEARNING_RATE_H

#include <stddef.h>

#include "samplers/cma/evolution.h"

/* The recent steps of something, of len numbers. */
struct lra_steps {
    size_t len;
    double *mean; /* faded; owned */
    double power; /* faded mean of their squared lengths */
    double fade;
    double rate; /* how much of a step is taken, at most 1 */
};

struct lra {
    struct lra_steps place, shape;
};

/* For distributions of so many dimensions whose covariance is no diagonal. */
void lra_init(struct lra *lra, size_t dims);
void lra_fini(struct lra *lra);

/* Forgets all steps. */
void lra_reset(struct lra *lra);

/* As evolution_learn. */
void lra_learn(struct lra *lra, struct evolution *evolution, const double *points);

#endif
