/* SPDX-License-Identifier: Apache-2.0 */
/* merit.h – the one comparison that decides which of two results is the better one, for
 * any metric. The engine, the store and tables of results only gather its inputs. */
#ifndef CORE_MERIT_H
#define CORE_MERIT_H

#include <stdint.h>

/* False and less are better. What decides is, in this order: replaced, partial, missed,
 * lost_runs, incomplete, loss. */
struct merit {
    double loss;
    double missed;      /* by how much it misses the full fidelity or the constraints */
    uint32_t lost_runs; /* seeds that failed */
    bool replaced;      /* in a population */
    bool partial;       /* it was pruned, and its value is not final */
    bool incomplete;    /* it lacks seeds or folds that its rivals have */
};

/* Negative if `a` is the better one, and 0 for a tie. */
int merit_cmp(const struct merit *a, const struct merit *b);
/* The same for further objectives, which decide a tie. NaN is the worst. */
int loss_cmp(double a, double b);

#endif
