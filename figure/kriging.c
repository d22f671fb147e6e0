/* SPDX-License-Identifier: Apache-2.0 */
/* kriging.c – Gaussian process regression in two dimensions, with a grid search for
 * its hyperparameters. */
#include "figure/internal.h"

#include <math.h>

#include "base/cholesky.h"
#include "base/minmax.h"

/* Bins along each axis. The fit takes time in proportion to the sixth power. */
#define BINS ((size_t)14)

#define TREND_LENGTH   1.0
#define TREND_VARIANCE 12.0

struct hyperparameters {
    struct figure_point lengths;
    double noise; /* variance of a site with one sample, relative to the signal */
};

static size_t bin_of(double fraction)
{
    return (size_t)clamp_f64(fraction * (double)BINS, 0, (double)BINS - 1);
}

static void
add_sites(struct kriging *model, const struct figure_sample *samples, size_t len)
{
    struct kriging_site sums[BINS * BINS] = { { .count = 0 } };
    for (size_t i = 0; i < len; i++) {
        struct figure_point at = samples[i].at;
        struct kriging_site *sum = &sums[bin_of(at.y) * BINS + bin_of(at.x)];
        sum->at.x += at.x;
        sum->at.y += at.y;
        sum->value += samples[i].value;
        sum->count++;
    }
    for (size_t i = 0; i < ARRAY_LEN(sums); i++) {
        double n = sums[i].count;
        if (n > 0) {
            struct kriging_site site = { .at = { sums[i].at.x / n, sums[i].at.y / n },
                                         .value = sums[i].value / n,
                                         .count = n };
            vec_push(&model->sites, site);
        }
    }
}

/* The broad second term continues a trend beyond the outermost sites. Without it, the
 * estimate would return to the mean there, which the many good trials dominate. */
static double
kernel(struct figure_point a, struct figure_point b, struct figure_point lengths)
{
    double dx = a.x - b.x;
    double dy = a.y - b.y;
    double r = sqrt(5 * (pow(dx / lengths.x, 2) + pow(dy / lengths.y, 2)));
    double broad = 1 / (1 + (dx * dx + dy * dy) / (TREND_LENGTH * TREND_LENGTH));
    return (1 + r + r * r / 3) * exp(-r) + TREND_VARIANCE * broad;
}

/* Sets the lengths and weights. Returns twice the negative log marginal likelihood,
 * up to a constant, at the best signal variance. */
static double solve(struct kriging *model, struct hyperparameters hyper)
{
    size_t n = model->sites.len;
    struct kriging_site *sites = model->sites.ptr;
    AUTO_FREE double *matrix = mem_alloc_array(n * n, sizeof *matrix);
    AUTO_FREE double *weights = mem_alloc_array(n, sizeof *weights);
    for (size_t i = 0; i < n; i++) {
        for (size_t k = 0; k < i; k++) {
            matrix[i * n + k] = kernel(sites[i].at, sites[k].at, hyper.lengths);
        }
        matrix[i * n + i] = 1 + TREND_VARIANCE + hyper.noise / sites[i].count;
    }
    cholesky_factor(n, matrix, weights);
    for (size_t i = 0; i < n; i++) {
        weights[i] = sites[i].value - model->mean;
    }
    cholesky_solve(n, matrix, weights);
    double misfit = 0;
    double log_determinant = 0;
    for (size_t i = 0; i < n; i++) {
        sites[i].weight = weights[i];
        misfit += weights[i] * (sites[i].value - model->mean);
        log_determinant += 2 * log(matrix[i * n + i]);
    }
    model->lengths = hyper.lengths;
    return (double)n * log(MAX_OF(misfit, 1e-12)) + log_determinant;
}

static struct hyperparameters search(struct kriging *model, double samples_per_site)
{
    static const double lengths[] = { 0.18, 0.35, 0.7, 1.6 };
    static const double noises[] = { 0.002, 0.02, 0.12, 0.6 };
    /* A few sites cannot tell noise from signal, and are shown as they are. */
    size_t noises_len = model->sites.len < 8 ? 1 : ARRAY_LEN(noises);
    struct hyperparameters best = { { lengths[0], lengths[0] }, noises[0] };
    double best_cost = (double)INFINITY;
    for (size_t x = 0; x < ARRAY_LEN(lengths); x++) {
        for (size_t y = 0; y < ARRAY_LEN(lengths); y++) {
            for (size_t k = 0; k < noises_len; k++) {
                struct hyperparameters hyper = { { lengths[x], lengths[y] },
                                                 noises[k] * samples_per_site };
                double cost = solve(model, hyper);
                best = cost < best_cost ? hyper : best;
                best_cost = fmin(cost, best_cost);
            }
        }
    }
    return best;
}

struct kriging kriging_fit(const struct figure_sample *samples, size_t len)
{
    ASSERT(len > 0);
    struct kriging model = { .mean = 0 };
    add_sites(&model, samples, len);
    double sites = (double)model.sites.len;
    for (size_t i = 0; i < model.sites.len; i++) {
        model.mean += model.sites.ptr[i].value / sites;
    }
    solve(&model, search(&model, (double)len / sites));
    return model;
}

void kriging_fini(struct kriging *model)
{
    vec_fini(&model->sites);
}

double kriging_estimate(const struct kriging *model, struct figure_point at)
{
    double value = model->mean;
    for (size_t i = 0; i < model->sites.len; i++) {
        const struct kriging_site *site = &model->sites.ptr[i];
        value += site->weight * kernel(at, site->at, model->lengths);
    }
    return value;
}

double kriging_distance(const struct kriging *model, struct figure_point at)
{
    double least = (double)INFINITY;
    for (size_t i = 0; i < model->sites.len; i++) {
        double dx = at.x - model->sites.ptr[i].at.x;
        double dy = at.y - model->sites.ptr[i].at.y;
        least = MIN_OF(least, dx * dx + dy * dy);
    }
    return sqrt(least);
}
