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

struct block {
    size_t len; /* terms */
    /* For each variant and term a column; owned. An active block
     * uses one of its variants, which are equally likely. */
    double *columns;
    size_t variants_len;
    size_t rows; /* the columns are 0 from this row on */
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

/* `y` has `rows` values with a variance of about 1, and is borrowed. Columns are
 * `stride` long, at least `rows`. */
struct regression *regression_create(const double *y, size_t rows, size_t stride);
void regression_destroy(struct regression *regression);

/* Sets the noise variance of each row. Required before the first update. */
void regression_set_noise(struct regression *regression, const double *variances);

/* Draws whether the block is active, its variant and its variances. An active block is
 * borrowed until it is updated again or the regression is destroyed. */
void regression_update(struct regression *regression,
                       struct block *block,
                       struct rng *rng);

/* Draws the coefficients of all active blocks, and returns the fitted values. */
void regression_draw(struct regression *regression, struct rng *rng, double *fit_out);

#endif
