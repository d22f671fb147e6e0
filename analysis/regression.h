/* SPDX-License-Identifier: Apache-2.0 */
/* regression.h – Bayesian linear regression with a spike-and-slab prior on blocks of
 * columns, sampled by collapsed Gibbs steps: a block is switched on or off, and gets
 * its prior variance, with all coefficients integrated out. So correlated blocks can
 * replace each other, which they could not with their coefficients held fixed. */
#ifndef ANALYSIS_REGRESSION_H
#define ANALYSIS_REGRESSION_H

#include <stdbool.h>
#include <stddef.h>

#include "base/rng.h"

#define BLOCK_TERMS_MAX    48
#define BLOCK_SHAPES_MAX   3
#define BLOCK_VARIANTS_MAX 6
/* The smallest common factor of a block's prior variances. */
#define BLOCK_AMPLITUDE_MIN (1.0 / 1024)

struct block {
    size_t len; /* terms */
    /* For each variant and term a column; owned. An active block
     * uses one of its variants, which are equally likely. */
    double *columns;
    size_t variants_len;
    /* Candidates for the terms' prior variances, up to a common factor. */
    double shapes[BLOCK_SHAPES_MAX][BLOCK_TERMS_MAX];
    size_t shapes_len;
    double prior; /* probability that the block is active */
    /* The current draw. */
    bool active;
    size_t variant;
    double variances[BLOCK_TERMS_MAX];
    double coefficients[BLOCK_TERMS_MAX]; /* 0 unless active */
};

struct regression;

/* `y` has `rows` values with a variance of about 1, and is borrowed. The first `paired`
 * rows each depend on one of the last `paired` rows, in the same order. */
struct regression *regression_create(const double *y, size_t rows, size_t paired);
void regression_destroy(struct regression *regression);

/* The error of a dependent row is `carried` times that of its partner plus noise; that
 * of any other row is only noise. `variances` are those of the noise. Required before
 * the first update. */
void regression_set_noise(struct regression *regression,
                          const double *variances,
                          const double *carried);

/* Draws whether the block is active, its variant and its variances. An active block is
 * borrowed until it is updated again or the regression is destroyed. */
void regression_update(struct regression *regression,
                       struct block *block,
                       struct rng *rng);

/* Draws the coefficients of all active blocks, and returns the fitted values. */
void regression_draw(struct regression *regression, struct rng *rng, double *fit_out);

#endif
