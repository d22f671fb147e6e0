/* SPDX-License-Identifier: Apache-2.0 */
/* improve.h – tracks whether a sweep is still improving.
 *
 * It keeps each result that was better than all before, with the number of trials done
 * by then. That is enough for any patience, including one from an edited budget. Pure.
 */
#ifndef CORE_IMPROVE_H
#define CORE_IMPROVE_H

#include "base/base.h"
#include "core/pareto.h"

struct improvement {
    uint32_t trial; /* its number */
    uint32_t done;  /* trials that were done then, with it */
    double loss;    /* its result, less is better */
};

/* Zeroed: nothing yet. With several objectives there is no single result: each loss is
 * below the one before by the share by which the front's volume grew (core/pareto.h).
 */
struct improvements {
    VEC(struct improvement) list; /* each better than the one before */
    VEC(double) front;            /* several objectives: results of the newest front */
};

/* The settings `budget.patience` and `budget.gain`. */
struct patience {
    uint32_t trials; /* that may pass without an improvement; 0: not bounded */
    double gain;     /* what counts as one, at least; 0: every one */
    bool relative;   /* `gain` is in percent of improve_scale */
};

void improve_fini(struct improvements *self);

/* Keeps a result if it is better than all before. NaN never is. */
void improve_add(struct improvements *self, struct improvement result);

/* The same with several objectives: the trial has changed the front to that. Its loss
 * is not looked at. */
void improve_add_front(struct improvements *self,
                       struct improvement result,
                       struct results front);

/* Discards the result of a trial that runs again. */
void improve_forget(struct improvements *self, uint32_t trial);
/* Discards the results that rank behind `best` although their loss is no higher. */
void improve_forget_overtaken(struct improvements *self, struct improvement best);

/* The base of a relative gain: the magnitude of the best result or, if larger, its lead
 * over the best of the first ten trials. That keeps 0.1 % meaningful for results near
 * or below 0. Returns 0 if there is no result. */
double improve_scale(const struct improvements *self);

/* True when of `done` trials the last `patience.trials` brought no improvement, or
 * together less than the gain. */
bool improve_has_ended(const struct improvements *self,
                       uint32_t done,
                       const struct patience *patience);

#endif
