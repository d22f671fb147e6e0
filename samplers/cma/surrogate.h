/* SPDX-License-Identifier: Apache-2.0 */
/* surrogate.h – a surrogate model for CMA-ES. It predicts each trial before training on
 * it, which shows how far it can be trusted. */
#ifndef SAMPLERS_CMA_SURROGATE_H
#define SAMPLERS_CMA_SURROGATE_H

#include <stddef.h>

#include "samplers/cma/quadratic.h"

enum {
    SURROGATE_CHECKS = 15 /* predictions that `trust` is based on */
};

struct cma_surrogate {
    struct quadratic model;
    double *points; /* of the newest trials, the oldest first; owned */
    double *values; /* of the same; NaN: it was worse than any; owned */
    size_t len, cap;
    struct check {
        double predicted, actual;
    } checks[SURROGATE_CHECKS];
    size_t checks_len;
    double trust; /* Kendall's rank correlation of these pairs; at first 0 */
};

void cma_surrogate_init(struct cma_surrogate *surrogate,
                        const struct evolution *evolution,
                        size_t marks);
void cma_surrogate_fini(struct cma_surrogate *surrogate);

/* Forgets all trials. */
void cma_surrogate_reset(struct cma_surrogate *surrogate);

/* A trial has ended. at: its coordinates and marks. value: finite, or NaN when it was
 * worse than any value. */
void cma_surrogate_add(struct cma_surrogate *surrogate,
                       const struct evolution *evolution,
                       const double *at,
                       double value);

#endif
