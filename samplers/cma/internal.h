/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of samplers/cma/ use. */
#ifndef SAMPLERS_CMA_INTERNAL_H
#define SAMPLERS_CMA_INTERNAL_H

#include <stddef.h>
#include <stdint.h>

#include "base/rng.h"
#include "core/history.h"
#include "core/sampler.h"
#include "samplers/tpe/axis.h"

/* ---- evolution.c: the search distribution of CMA-ES and its update (Hansen, "The CMA
 * evolution strategy: a tutorial", 2016).
 *
 * It works in the unit cube, and uses only the ranking of points. */

/* Learning rates; they follow from the dimensions and the population. */
struct evolution_rates {
    double *weight; /* of each point of a generation, the best first; owned */
    size_t parents; /* number of best points that move the mean */
    double mass;    /* as how many equal points these count */
    double rank_one, rank_mu, path_c; /* of the covariance, and of its path */
    double path_sigma, damping;       /* of sigma */
    double expected;                  /* length of a normal vector */
};

struct evolution {
    size_t dims;       /* at least 1 */
    size_t population; /* points of a generation, at least 4 */
    bool separable;    /* the covariance is a diagonal */
    struct evolution_rates rates;
    uint64_t generation;
    double fade;                 /* (1 - rates.path_sigma)^(2 (generation + 1)) */
    double sigma;                /* points are drawn from N(mean, sigma^2 covariance) */
    double *mean;                /* dims */
    double *path_sigma, *path_c; /* where the mean went lately; dims each */
    double *covariance;          /* dims rows of dims; separable: dims */
    double *width; /* standard deviations along the axes of the covariance; dims */
    double *axis;  /* those axes as rows of length 1; separable: NULL */
    double *work;  /* room for finding them; dims rows of dims */
};

/* Standard deviation of coordinate k. */
double evolution_width(const struct evolution *evolution, size_t k);

/* Begins at the middle of the unit cube; see evolution_begin. */
void evolution_init(struct evolution *evolution,
                    size_t dims,
                    size_t population,
                    bool separable);
void evolution_fini(struct evolution *evolution);

/* The default population size for this number of dimensions. */
size_t evolution_population(size_t dims);

/* Forgets all but the number of dimensions: as wide as sigma in every direction around
 * the mean, or the middle of the unit cube if that is NULL. */
void evolution_begin(struct evolution *evolution, const double *mean, double sigma);

/* Replaces the mean and the covariance, which is a full matrix that includes sigma. */
void evolution_move(struct evolution *evolution,
                    const double *mean,
                    const double *covariance);

/* Draws a point. */
void evolution_draw(const struct evolution *evolution, struct rng *rng, double *x_out);

/* Learns from `population` points, rows of dims, the best first. They need not have
 * been drawn from the present distribution. */
void evolution_learn(struct evolution *evolution, const double *points);

/* ---- coords.c: the coordinates that CMA-ES searches: one in [0, 1] for each
 * unconditional number or ordered choice with more than one value.
 *
 * Each level of a stepped coordinate has a cell, half a step on each side. */

struct coords {
    struct axis *axes; /* one for each coordinate; owned */
    double *least;     /* differences that matter, for each; owned */
    double *stretch;   /* of each that is stepped, see margin.c; owned */
    size_t dims;
    const struct space *space;
    size_t marks; /* one for each item but the first of each choice that is no
                     coordinate */
    bool stepped; /* one of them at least */
};

/* Parameter i is a coordinate. */
bool coords_include(const struct space *space, size_t i);

void coords_init(struct coords *coords, const struct space *space);
void coords_fini(struct coords *coords);

/* False if the row's value for some coordinate is missing or no longer valid. */
bool coords_defined(const struct coords *coords,
                    const struct history *history,
                    size_t row);

/* Writes the coordinates of a row that is known; the middle of the cell if stepped. */
void coords_of(const struct coords *coords,
               const struct history *history,
               size_t row,
               double *at_out);

/* Writes which items the row has: 1 for each that it has, 0 for others. */
void coords_one_hot(const struct coords *coords,
                    const struct history *history,
                    size_t row,
                    double *marks_out);

/* Moves stepped coordinates to the middle of the cells in which they are tried. */
void coords_snap(const struct coords *coords,
                 const struct evolution *evolution,
                 double *at);

/* Moves stepped coordinates to where the distribution may have drawn them, for them to
 * be tried in these cells. `seed` and `trial` name the random numbers. */
void coords_spread(const struct coords *coords,
                   const struct evolution *evolution,
                   uint64_t seed,
                   uint64_t trial,
                   double *at);

/* After the distribution has changed: it can still leave every cell. */
void coords_keep_margins(struct coords *coords, struct evolution *evolution);

/* After a restart: resets all stretches. */
void coords_reset(struct coords *coords);

/* Writes the values at a place into the point x of the space. */
void coords_put(const struct coords *coords, const double *at, double *x);

/* ---- eigen.c: eigendecomposition of a symmetric matrix. Unlike LAPACK, it gives the
 * same bits on every machine. */

/* a: n rows of n, symmetric; used up. Writes the eigenvalues to `values` (n) in no
 * order, and their vectors, each of length 1, to the rows of `vectors` (n rows of n).
 */
void eigen_symmetric(size_t n, double *a, double *values, double *vectors);

/* ---- learning_rate.c: learning rate adaptation (LRA) for noisy objectives (Nomura,
 * Akimoto and Ono, "CMA-ES with learning rate adaptation", 2023).
 *
 * Updates that agree from one generation to the next are applied in full. The more they
 * contradict each other, the lower the rate. */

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

/* For distributions with a full (non-diagonal) covariance matrix. */
void lra_init(struct lra *lra, size_t dims);
void lra_fini(struct lra *lra);

/* Forgets all steps. */
void lra_reset(struct lra *lra);

/* As evolution_learn. */
void lra_learn(struct lra *lra, struct evolution *evolution, const double *points);

/* ---- margin.c: keeps a minimum probability of leaving the cell of a stepped value
 * (Hamano and others, "CMA-ES with margin", 2022). Otherwise the distribution may
 * shrink into one cell and never try its neighbours. */

/* low and high: the ends of the cell in which the mean of coordinate k lies; in the
 * first and in the last cell both are the end that it shares with the next one. Values
 * are taken from where a point lies when its distance from the mean is *stretch times
 * as long; that and the mean may change. */
void margin_keep(
    struct evolution *evolution, size_t k, double low, double high, double *stretch);

/* ---- order.c: the ranking of trials for CMA-ES, including pruned and failed ones. */

/* The row says something of its point. */
bool order_counts(const struct history *history, size_t row);

/* It misses no constraint. */
bool order_keeps(const struct history *history, size_t row);

/* Sorts rows that count, the best first; ties keep their order in the history. Feasible
 * finished trials come first, by loss (with several objectives by Pareto rank, then
 * crowding distance). Then pruned ones, by last step and loss; infeasible ones, by
 * violation; and failed ones. */
void order_rows(const struct history *history, uint32_t *rows, size_t len);

/* ---- quadratic.c: a linear or quadratic model of the newest trials (Hansen, "A global
 * surrogate assisted CMA-ES", 2019).
 *
 * Its inputs are whitened by the search distribution, which keeps the fit well
 * conditioned. */

/* The distribution's coordinate system. */
struct frame {
    double *mean; /* dims */
    double *axis; /* in units of its width: dims rows of dims, or, where the covariance
                     is a diagonal, dims */
};

enum quadratic_kind {
    QUADRATIC_NONE,   /* too few trials */
    QUADRATIC_LINEAR, /* a slope */
    QUADRATIC_AXES,   /* and a curvature along each axis */
    QUADRATIC_FULL,   /* and between all axes */
    QUADRATIC_KIND_NR
};

/* All arrays are owned. */
struct quadratic {
    size_t dims;
    size_t marks; /* numbers behind the coordinates that only add to the value */
    enum quadratic_kind most; /* the richest affordable kind */
    enum quadratic_kind kind;
    bool separable;
    struct frame frame;
    double base, scale; /* of the values */
    double *factor;     /* of each term, for values on that scale */
    double *seen;       /* room for a place and its terms */
    double *system;     /* room for the equations */
};

void quadratic_init(struct quadratic *model,
                    const struct evolution *evolution,
                    size_t marks);
void quadratic_fini(struct quadratic *model);

/* The maximum number of trials in a fit. */
size_t quadratic_trials(const struct quadratic *model);

/* Learns from len trials, at most quadratic_trials: their coordinates and marks, and
 * finite values, of which less is better. The better one is, the more it weighs. */
void quadratic_fit(struct quadratic *model,
                   const struct evolution *evolution,
                   const double *points,
                   const double *values,
                   size_t len);

/* The value at a place; kind is not QUADRATIC_NONE. marks: NULL: all are 0. */
double quadratic_value(struct quadratic *model, const double *at, const double *marks);

/* ---- runs.c: the restart strategies of CMA-ES: IPOP and BIPOP. */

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

/* Plans the next run after one of `trials` trials. The kind must not be RUNS_NONE. */
struct run runs_next(struct runs *runs, uint64_t trials, struct rng *rng);

/* ---- surrogate.c: a surrogate model for CMA-ES. It predicts each trial before
 * training on it, which shows how far it can be trusted. */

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

/* ---- state.c: the state of asynchronous CMA-ES after a prefix of a history.
 *
 * Each trial that ends joins a pool, whichever generation it was drawn from, and the
 * distribution is updated from the pool. So any number of trials may be open, and none
 * is wasted. The more accurate the surrogate, the fewer real trials a generation needs.
 *
 * The state depends only on the rows and their order. It is cached with the history
 * (history_memo), so only new rows are processed. */

#define NO_ROW UINT32_MAX

struct cma_settings {
    uint64_t seed;
    size_t population; /* 0: the default for the number of dimensions */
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
    size_t alike;        /* number of newest trials with that value */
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

/* ---- tpe_fill.c: completes a CMA-ES point with TPE's values for the other parameters.
 */

/* Suggests what is missing in x, which holds a legal value for each coordinate
 * (coords_include): the point is complete and pruned then, but may be forbidden or
 * tried. Another `round` gives other values. */
enum err_code tpe_fill(const struct suggest_request *request,
                       uint64_t round,
                       double *x,
                       struct err *err);

#endif
