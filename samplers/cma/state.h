/* SPDX-License-Identifier: Apache-2.0 */
/* state.h – the state of asynchronous CMA-ES after a prefix of a history.
 *
 * Each trial that ends joins a pool, whichever generation it was drawn from, and the
 * distribution is updated from the pool. So any number of trials may be open, and none
 * is wasted. The more accurate the surrogate, the fewer real trials a generation needs.
 *
 * The state depends only on the rows and their order. It is cached with the history
 * (history_memo), so only new rows are processed. */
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

struct cma_settings {
    uint64_t seed;
    size_t population; /* 0: what suits the number of dimensions */
    double sigma;      /* at first */
    size_t first;      /* trials before this number only tell where to begin */
    enum runs_kind restarts;
};

/* Whether the same point gives another value each time. */
enum cma_noise {
    NOISE_UNKNOWN,
    NOISE_NONE,
    NOISE_FOUND
};

struct cma_state {
    struct cma_settings settings;
    const struct space *space;
    size_t rows; /* of the history that are worked in */
    struct coords coords;
    struct evolution evolution;
    struct cma_surrogate surrogate;
    struct lra lra; /* unless the covariance is a diagonal */
    uint32_t *pool; /* rows of the trials to learn from next; owned */
    size_t pool_len;
    uint32_t *known; /* rows that tell where to begin; owned */
    size_t known_len, known_cap;
    struct runs runs;
    uint64_t run_trials; /* of the present run */
    uint64_t run_ended;  /* those of them that have a value */
    double last;         /* value of the newest trial; NaN: it has none */
    size_t alike;        /* so many of the newest have the same */
    bool begun;          /* a trial has ended that was drawn from the distribution */
    uint32_t retested;   /* row whose point is rerun to detect noise; NO_ROW: none */
    enum cma_noise noise;
};

/* The state after the request's rows. It belongs to the request's history, which must
 * not be NULL, and is valid until the next call. The space must have a coordinate. */
struct cma_state *cma_state_for(const struct suggest_request *request,
                                const struct cma_settings *settings);

/* Whether the next trial should have the point of an earlier one, which is written to
 * x: a value for each parameter. */
bool cma_retest_point(const struct cma_state *cma,
                      const struct suggest_request *request,
                      double *x);

/* With noisy results, some trials run at the mean, the best estimate of the optimum.
 * Writes it and returns true for those. */
bool cma_sample_mean(const struct cma_state *cma, uint32_t trial, double *at_out);

/* Draws several points and writes the one with the best prediction. */
void cma_choose(struct cma_state *cma, double wider, struct rng *rng, double *at_out);

#endif
