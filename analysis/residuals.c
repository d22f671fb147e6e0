/* SPDX-License-Identifier: Apache-2.0 */
/* residuals.c – see residuals.h. */
#include "analysis/residuals.h"

#include <math.h>

#include "base/mem.h"

/* Of Student's t. The code below relies on (DEGREES + 1) / 2 being 3. */
#define DEGREES 5
/* Levels have a log-uniform prior between these. */
#define LEVEL_MIN  1e-4
#define LEVEL_MAX  2.0
#define MISFIT_MAX 0.1
/* Metropolis steps for each level. */
#define STEPS 3

void residuals_init(struct residuals *residuals, size_t rows)
{
    *residuals = (struct residuals){ .rows = rows };
    residuals->amounts = mem_alloc_array(rows, sizeof *residuals->amounts);
    residuals->errors = mem_alloc_array(rows, sizeof *residuals->errors);
    residuals->variances = mem_alloc_array(rows, sizeof *residuals->variances);
    for (size_t s = 0; s < NOISE_NR; s++) {
        residuals->levels[s] = s == NOISE_MISFIT ? 0.003 : 0.1;
    }
    for (size_t i = 0; i < rows; i++) {
        residuals->variances[i] = 0.1;
    }
}

void residuals_fini(struct residuals *residuals)
{
    mem_free(residuals->amounts);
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

static double log_likelihood(const struct residuals *residuals)
{
    double sum = 0;
    for (size_t i = 0; i < residuals->rows; i++) {
        double scale = row_scale(residuals, i);
        double error = residuals->errors[i];
        double tail = 1 + error * error / (DEGREES * scale);
        sum -= log(sqrt(scale) * tail * tail * tail);
    }
    return sum;
}

void residuals_update(struct residuals *residuals, struct rng *rng)
{
    double current = log_likelihood(residuals);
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
        double error = residuals->errors[i];
        double product = 1;
        for (size_t k = 0; k < (DEGREES + 1) / 2; k++) {
            product *= 1 - rng_uniform(rng);
        }
        residuals->variances[i] = (DEGREES * row_scale(residuals, i) + error * error)
                                  / (2 * fmax(-log(product), 1e-3));
    }
}
