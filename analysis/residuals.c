/* SPDX-License-Identifier: Apache-2.0 */
/* residuals.c – Gibbs and Metropolis updates of the noise model. */
#include "analysis/internal.h"

#include <math.h>

/* Of Student's t; odd. */
#define DEGREES 5
/* Levels have a log-uniform prior between these. */
#define LEVEL_MIN  1e-4
#define LEVEL_MAX  2.0
#define MISFIT_MAX 0.1
/* Metropolis steps for each level. */
#define STEPS          3
#define RETENTION_STEP 0.5

void residuals_init(struct residuals *residuals, size_t rows, size_t paired)
{
    *residuals = (struct residuals){ .rows = rows, .paired = paired, .retention = 1 };
    residuals->carried = mem_alloc_array(rows, sizeof *residuals->carried);
    residuals->amounts = mem_alloc_array(rows, sizeof *residuals->amounts);
    residuals->errors = mem_alloc_array(rows, sizeof *residuals->errors);
    residuals->variances = mem_alloc_array(rows, sizeof *residuals->variances);
    for (size_t s = 0; s < NOISE_NR; s++) {
        residuals->levels[s] = s == NOISE_MISFIT ? 0.003 : 0.1;
    }
    for (size_t i = 0; i < rows; i++) {
        residuals->variances[i] = 0.1;
        residuals->carried[i] = 0.5;
    }
}

void residuals_fini(struct residuals *residuals)
{
    mem_free(residuals->amounts);
    mem_free(residuals->carried);
    mem_free(residuals->errors);
    mem_free(residuals->variances);
}

static double row_scale(const struct residuals *residuals, size_t i)
{
    double sum = 0;
    for (size_t s = 0; s < NOISE_NR; s++) {
        sum += residuals->levels[s] * residuals->amounts[i][s];
    }
    return sum;
}

/* A row's error without the inherited part. */
static double own_error(const struct residuals *residuals, size_t i)
{
    const double *errors = residuals->errors;
    size_t partner = residuals->rows - residuals->paired + i;
    return errors[i]
           - (i < residuals->paired ? residuals->carried[i] * errors[partner] : 0);
}

static void set_retention(struct residuals *residuals, double retention)
{
    residuals->retention = retention;
    for (size_t i = 0; i < residuals->paired; i++) {
        double progress = residuals->amounts[i][NOISE_PROGRESS];
        residuals->carried[i] = 1 + (retention - 1) * sqrt(progress);
    }
}

static size_t degrees_of(const struct residuals *residuals, size_t i)
{
    return residuals->robust && i < residuals->paired ? 1 : DEGREES;
}

static double log_likelihood(const struct residuals *residuals)
{
    double sum = 0;
    for (size_t i = 0; i < residuals->rows; i++) {
        double scale = row_scale(residuals, i);
        double error = own_error(residuals, i);
        size_t degrees = degrees_of(residuals, i);
        double tail = 1 + error * error / ((double)degrees * scale);
        double inverse = sqrt(scale);
        for (size_t k = 0; k < (degrees + 1) / 2; k++) {
            inverse *= tail;
        }
        sum -= log(inverse);
    }
    return sum;
}

/* The retention has an exponential prior with mean 1. Returns the log likelihood. */
static double update_retention(struct residuals *residuals, struct rng *rng)
{
    set_retention(residuals, residuals->retention);
    double current = log_likelihood(residuals);
    for (size_t step = 0; step < STEPS && residuals->paired > 0; step++) {
        double before = residuals->retention;
        set_retention(residuals, fabs(before + RETENTION_STEP * rng_normal(rng)));
        double proposed = log_likelihood(residuals);
        if (rng_uniform(rng)
            < exp(proposed - current + before - residuals->retention)) {
            current = proposed;
        } else {
            set_retention(residuals, before);
        }
    }
    return current;
}

void residuals_update(struct residuals *residuals, struct rng *rng)
{
    double current = update_retention(residuals, rng);
    for (size_t step = 0; step < (size_t)STEPS * NOISE_NR; step++) {
        double *level = &residuals->levels[step % NOISE_NR];
        double before = *level;
        *level *= exp(rng_normal(rng));
        bool allowed =
            *level >= LEVEL_MIN
            && *level <= (step % NOISE_NR == NOISE_MISFIT ? MISFIT_MAX : LEVEL_MAX);
        double proposed = allowed ? log_likelihood(residuals) : -HUGE_VAL;
        if (rng_uniform(rng) < exp(proposed - current)) {
            current = proposed;
        } else {
            *level = before;
        }
    }
    /* Student's t is a normal distribution with an inverse gamma variance. */
    for (size_t i = 0; i < residuals->rows; i++) {
        double error = own_error(residuals, i);
        size_t degrees = degrees_of(residuals, i);
        double product = 1;
        for (size_t k = 0; k < (degrees + 1) / 2; k++) {
            product *= 1 - rng_uniform(rng);
        }
        residuals->variances[i] =
            ((double)degrees * row_scale(residuals, i) + error * error)
            / (2 * fmax(-log(product), 1e-3));
    }
}
