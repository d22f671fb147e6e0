/* SPDX-License-Identifier: Apache-2.0 */
/* evolution.h – the search distribution of CMA-ES and its update (Hansen, "The CMA
 * evolution strategy: a tutorial", 2016).
 *
 * It works in the unit cube, and uses only the ranking of points. */
#ifndef SAMPLERS_CMA_EVOLUTION_H
#define SAMPLERS_CMA_EVOLUTION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/rng.h"

/* Learning rates; they follow from the dimensions and the population. */
struct evolution_rates {
    double *weight; /* of each point of a generation, the best first; owned */
    size_t parents; /* the first so many of them move the mean */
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

/* Number of points of a generation that suits so many dimensions. */
size_t evolution_population(size_t dims);

/* Forgets all but the number of dimensions: as wide as sigma in every direction around
 * the mean, or the middle of the unit cube if that is NULL. */
void evolution_begin(struct evolution *evolution, const double *mean, double sigma);

/* Goes on with another mean and covariance; the latter is full and has sigma in it. */
void evolution_move(struct evolution *evolution,
                    const double *mean,
                    const double *covariance);

/* Draws a point. */
void evolution_draw(const struct evolution *evolution, struct rng *rng, double *x_out);

/* Learns from `population` points, rows of dims, the best first. They need not have
 * been drawn from the present distribution. */
void evolution_learn(struct evolution *evolution, const double *points);

#endif
