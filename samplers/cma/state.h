/* SPDX-License-Identifier: Apache-2.0 */
/* state.h – how far CMA-ES has come after the first rows of a history.
 *
 * There is one distribution. Every trial that ends goes into a pool, from whatever
 * state of it the trial was drawn, and the distribution learns from the pool. So any
 * number of trials may be open, and none is wasted. A generation need not be full: the
 * better the values of points can be guessed, the fewer of them have to be tried.
 *
 * The course follows from the rows in their order alone. It is kept with the history
 * (history_memo), so that only new rows are worked in.
 */
#ifndef SAMPLERS_CMA_STATE_H
#define SAMPLERS_CMA_STATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/sampler.h"
#include "samplers/cma/coords.h"
#include "samplers/cma/evolution.h"
#include "samplers/cma/learning_rate.h"
#include "samplers/cma/runs.h"
#include "samplers/cma/surrogate.h"

#define NO_ROW UINT32_MAX

struct course_settings {
    uint64_t seed;
    size_t population; /* 0: what suits the number of dimensions */
    double sigma;      /* at first */
    size_t first;      /* trials before this number only tell where to begin */
    enum runs_kind restarts;
};

/* Whether the same point gives another value each time. */
enum course_noise {
    NOISE_UNKNOWN,
    NOISE_NONE,
    NOISE_FOUND
};

struct course {
    struct course_settings settings;
    const struct space *space;
    size_t rows; /* of the history that are worked in */
    struct places places;
    struct evolution evolution;
    struct advice advice;
    struct calm calm; /* unless the covariance is a diagonal */
    uint32_t *pool;   /* rows of the trials to learn from next; owned */
    size_t pool_len;
    uint32_t *known; /* rows that tell where to begin; owned */
    size_t known_len, known_cap;
    struct runs runs;
    uint64_t run_trials; /* of the present run */
    uint64_t run_ended;  /* those of them that have a value */
    double last;         /* value of the newest trial; NaN: it has none */
    size_t alike;        /* so many of the newest have the same */
    bool begun;          /* a trial has ended that was drawn from the distribution */
    uint32_t doubted; /* row of a trial whose point is to be tried again, to tell noise
                         from rough land; NO_ROW: none */
    enum course_noise noise;
};

/* The course after the rows that the request knows; belongs to the request's history,
 * which must be there, and is valid until the next call. There must be a coordinate. */
struct course *course_follow(const struct suggest_request *request,
                             const struct course_settings *settings);

/* Whether the next trial should have the point of an earlier one, which is written to
 * x: a value for each parameter. */
bool course_doubts(const struct course *course,
                   const struct suggest_request *request,
                   double *x);

/* Draws a place in the unit cube, that much wider than the distribution is. */
void course_draw(const struct course *course,
                 double wider,
                 struct rng *rng,
                 double *at_out);

/* Where results are noisy, some trials are to be at the mean itself: no other place is
 * so likely to be good. Writes it then. */
bool course_rests(const struct course *course, uint32_t trial, double *at_out);

/* Draws some places and writes that which promises most. */
void course_choose(struct course *course,
                   double wider,
                   struct rng *rng,
                   double *at_out);

#endif
