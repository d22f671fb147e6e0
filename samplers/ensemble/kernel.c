/* SPDX-License-Identifier: Apache-2.0 */
/* kernel.c – correlations and their Cholesky factor. Inner loops work element by
 * element, so vectorizing them changes no bit. */
#include "samplers/ensemble/internal.h"

#include "core/spec/logscale.h"

/* Keeps the matrix invertible when results have no noise. */
#define JITTER 1e-8

/* One dimension's factor at squared distance q is (1 + above · q) / (1 + below · q). */
struct term {
    double above, below;
};

static struct term term_of(const struct kernel *kernel, size_t d)
{
    double below = logscale_exp(-2 * kernel->length[d]);
    return (struct term){ below / (1 + logscale_exp(kernel->strength[d])), below };
}

void kernel_between(const struct kernel *kernel,
                    const struct observations *data,
                    struct matrix points,
                    struct matrix out)
{
    for (size_t i = 0; i < data->len * out.stride; i++) {
        out.at[i] = 1;
    }
    for (size_t d = 0; d < data->dims; d++) {
        struct term term = term_of(kernel, d);
        const double *restrict others = points.at + d * points.stride;
        for (size_t i = 0; i < data->len; i++) {
            double here = data->x.at[d * data->x.stride + i];
            double *restrict row = out.at + i * out.stride;
            for (size_t j = 0; j < out.stride; j++) {
                double q = (here - others[j]) * (here - others[j]);
                row[j] *= (1 + term.above * q) / (1 + term.below * q);
            }
        }
    }
}

void kernel_update(struct kernel_change change,
                   const struct observations *data,
                   const double *before,
                   double *after_out)
{
    size_t n = data->x.stride;
    struct term from = term_of(change.from, change.d);
    struct term to = term_of(change.to, change.d);
    const double *restrict x = data->x.at + change.d * n;
    for (size_t i = 0; i < data->len; i++) {
        const double *restrict old = before + i * n;
        double *restrict row = after_out + i * n;
        for (size_t j = i / DENSE_TILE * DENSE_TILE; j < n; j++) {
            double q = (x[i] - x[j]) * (x[i] - x[j]);
            row[j] = old[j] * ((1 + to.above * q) * (1 + from.below * q))
                     / ((1 + to.below * q) * (1 + from.above * q));
        }
    }
}

bool kernel_factor(const struct kernel *kernel,
                   const struct observations *data,
                   const double *correlations,
                   struct matrix factor_out,
                   double *z_out)
{
    size_t n = data->x.stride;
    double variance = logscale_exp(kernel->variance);
    double noise = logscale_exp(kernel->noise) + JITTER * variance;
    for (size_t i = 0; i < n; i++) {
        double *row = factor_out.at + i * n;
        size_t end = i < data->len ? data->len : 0;
        for (size_t j = i / DENSE_TILE * DENSE_TILE; j < n; j++) {
            row[j] = j < end ? variance * correlations[i * n + j] : 0;
        }
        row[i] = i < data->len ? variance + noise + data->noise[i] : 1;
        z_out[i] = data->y[i];
    }
    if (!dense_factor(dense_best(), n, factor_out)) {
        return false;
    }
    for (size_t i = 0; i < data->ended; i++) {
        const double *row = factor_out.at + i * n;
        double z = z_out[i] / row[i];
        z_out[i] = z;
        for (size_t j = i + 1; j < data->ended; j++) {
            z_out[j] -= z * row[j];
        }
    }
    return true;
}
