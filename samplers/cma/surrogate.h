/* SPDX-License-Identifier: Apache-2.0 */
/* surrogate.h – guesses of what points are worth, and how far to trust them: each trial
 * was guessed before its value was known. */
#ifndef SAMPLERS_CMA_SURROGATE_H
#define SAMPLERS_CMA_SURROGATE_H

#include <stddef.h>

#include "samplers/cma/quadratic.h"

enum {
    ADVICE_JUDGED = 15 /* trials that tell how good the guesses are */
};

struct advice {
    struct guess guess;
    double *points; /* of the newest trials, the oldest first; owned */
    double *values; /* of the same; NaN: it was worse than any; owned */
    size_t len, cap;
    struct judged {
        double guessed, was;
    } judged[ADVICE_JUDGED];
    size_t judged_len;
    double trust; /* Kendall's rank correlation of these pairs; at first 0 */
};

void advice_init(struct advice *advice,
                 const struct evolution *evolution,
                 size_t marks);
void advice_fini(struct advice *advice);

/* Forgets all trials. */
void advice_reset(struct advice *advice);

/* A trial has ended. at: its coordinates and marks. value: finite, or NaN when it was
 * worse than any value. */
void advice_add(struct advice *advice,
                const struct evolution *evolution,
                const double *at,
                double value);

#endif
