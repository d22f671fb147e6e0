/* SPDX-License-Identifier: Apache-2.0 */
/* fit.c – the marginal likelihood of a Gaussian process, its priors and their
 * gradients. */
#include "samplers/gp/gp.h"

#include <math.h>

#include "core/spec/logscale.h"

enum {
    STEPS_MAX = 200
};

#define HALF_LOG_2_PI 0.91893853320467274178

/* ---- likelihood ---- */

/* Scratch vectors, stored after the matrices. */
struct scratch {
    double *white, *alpha, *weights, *y; /* by point */
    double *place, *sizes;               /* by dimension */
};

static struct scratch scratch_of(const struct fit *fit)
{
    double *at = matrix_from(fit->x, fit->dims, 0).at;
    double *behind = at + 4 * fit->len;
    return (struct scratch){ .white = at,
                             .alpha = at + fit->len,
                             .weights = at + 2 * fit->len,
                             .y = at + 3 * fit->len,
                             .place = behind,
                             .sizes = behind + fit->dims };
}

void fit_init(struct fit *fit, const struct dense_ops *ops, const struct dataset *data)
{
    size_t len = dense_pad(data->len);
    size_t dims = dataset_dims(data);
    *fit = (struct fit){ .ops = ops, .data = data, .len = len, .dims = dims };
    fit->work = mem_alloc_array((4 * len + dims + 4) * len + 2 * dims + DENSE_TILE,
                                sizeof(double));
    /* Otherwise each load of a tile's row would straddle two cache lines. */
    size_t misalignment = (uintptr_t)fit->work / sizeof(double) % DENSE_TILE;
    fit->c = (struct matrix){ fit->work + DENSE_TILE - misalignment, len };
    fit->slopes = matrix_from(fit->c, len, 0);
    fit->inverse = matrix_from(fit->slopes, len, 0);
    fit->square = matrix_from(fit->inverse, len, 0);
    fit->x = matrix_from(fit->square, len, 0);
    memcpy(scratch_of(fit).y, data->y, data->len * sizeof *data->y);
}

void fit_fini(struct fit *fit)
{
    mem_free(fit->work);
}

static struct dense_points scale_places(const struct fit *fit, const double *logs)
{
    const struct dataset *data = fit->data;
    double *sizes = scratch_of(fit).sizes;
    for (size_t d = 0; d < fit->dims; d++) {
        sizes[d] = logscale_exp(logs[d]);
        double by = d < data->numbers ? sqrt(sizes[d]) : 1;
        for (size_t i = 0; i < fit->len; i++) {
            fit->x.at[d * fit->len + i] = by * data->x.at[d * data->x.stride + i];
        }
    }
    return (struct dense_points){ .x = fit->x,
                                  .len = fit->len,
                                  .numbers = data->numbers,
                                  .choices = data->choices,
                                  .differs = sizes + data->numbers };
}

static void take_place(const struct fit *fit, size_t i, double *place)
{
    for (size_t d = 0; d < fit->dims; d++) {
        place[d] = fit->x.at[d * fit->len + i];
    }
}

static void covariance(struct fit *fit,
                       const struct dense_points *points,
                       double size,
                       double noise)
{
    size_t len = fit->data->len;
    double *place = scratch_of(fit).place;
    for (size_t i = 0; i < fit->len; i++) {
        double *row = fit->c.at + i * fit->len;
        double *slope = fit->slopes.at + i * fit->len;
        size_t from = i / DENSE_TILE * DENSE_TILE;
        take_place(fit, i, place);
        fit->ops->kernel(points, place, from, row, slope);
        for (size_t j = from; j < fit->len; j++) {
            row[j] = i < len && j < len ? size * row[j] : 0;
        }
        row[i] = i < len ? size + noise : 1;
    }
}

/* By the logarithm of each dimension's weight: the sum over pairs of how the likelihood
 * changes with their covariance, times how that changes with their distance. */
static void slope_by_dimension(struct fit *fit,
                               const struct dense_points *points,
                               double size,
                               double *slope_out)
{
    struct scratch scratch = scratch_of(fit);
    memset(slope_out, 0, fit->dims * sizeof *slope_out);
    for (size_t i = 0; i < fit->data->len; i++) {
        const double *square = fit->square.at + i * fit->len;
        const double *slope = fit->slopes.at + i * fit->len;
        size_t from = i / DENSE_TILE * DENSE_TILE;
        double alpha = scratch.alpha[i];
        for (size_t j = from; j < fit->len; j++) {
            scratch.weights[j] =
                -(square[j] + alpha * scratch.alpha[j]) * size * slope[j];
        }
        memset(scratch.weights + from, 0, (i + 1 - from) * sizeof(double));
        for (size_t j = fit->data->len; j < fit->len; j++) {
            scratch.weights[j] = 0;
        }
        take_place(fit, i, scratch.place);
        fit->ops->spread(points, scratch.place, from, scratch.weights, slope_out);
    }
    for (size_t d = 0; d < fit->dims; d++) {
        slope_out[d] *= d < fit->data->numbers ? 1 : scratch.sizes[d];
    }
}

double
fit_negative_log_likelihood(struct fit *fit, const double *logs, double *slope_out)
{
    struct scratch scratch = scratch_of(fit);
    size_t len = fit->data->len;
    double size = logscale_exp(logs[fit->dims]);
    double free_noise = logscale_exp(logs[fit->dims + 1]);
    double noise = free_noise + PROCESS_NOISE_LEAST;
    struct dense_points points = scale_places(fit, logs);
    covariance(fit, &points, size, noise);
    if (!dense_factor(fit->ops, fit->len, fit->c)) {
        return HUGE_VAL;
    }
    dense_invert(fit->ops, fit->len, fit->c, fit->inverse);
    dense_square(fit->ops, fit->len, fit->inverse, fit->square);
    /* The inverse is lower, so this is the same sum as by its transpose. */
    for (size_t i = 0; i < fit->len; i++) {
        const double *row = fit->inverse.at + i * fit->len;
        scratch.white[i] = fit->ops->dot(fit->len, row, scratch.y);
    }
    dense_upper_times(fit->ops, fit->len, fit->inverse, scratch.white, scratch.alpha);
    double misfit = fit->ops->dot(fit->len, scratch.white, scratch.white);
    double trace = 0;
    double volume = 0;
    for (size_t i = 0; i < len; i++) {
        trace -=
            0.5
            * (fit->square.at[i * fit->len + i] + scratch.alpha[i] * scratch.alpha[i]);
        volume += logscale_log(fit->c.at[i * fit->len + i]);
    }
    slope_by_dimension(fit, &points, size, slope_out);
    slope_out[fit->dims] = 0.5 * ((double)len - misfit) - noise * trace;
    slope_out[fit->dims + 1] = free_noise * trace;
    return 0.5 * misfit + volume + (double)len * HALF_LOG_2_PI;
}

/* ---- posterior ---- */

double fit_loss(struct fit *fit, const double *logs, double *slope_out)
{
    double loss = fit_negative_log_likelihood(fit, logs, slope_out);
    for (size_t d = 0; d < fit->dims; d++) {
        double weight = logscale_exp(logs[d]);
        loss += 0.1 / weight + 0.1 * weight;
        slope_out[d] += 0.1 * weight - 0.1 / weight;
    }
    double size = logscale_exp(logs[fit->dims]);
    double free_noise = logscale_exp(logs[fit->dims + 1]);
    double noise = free_noise + PROCESS_NOISE_LEAST;
    slope_out[fit->dims] += size - 1;
    slope_out[fit->dims + 1] += free_noise * (30 - 0.1 / noise);
    return loss + size - logs[fit->dims] + 30 * noise - 0.1 * logscale_log(noise);
}

static double loss_of(void *data, const double *logs, double *slope_out)
{
    return fit_loss(data, logs, slope_out);
}

double fit_improve(struct fit *fit, double *logs, double gain_min)
{
    size_t len = fit->dims + 2;
    double *AUTO_FREE low = mem_alloc_array(2 * len, sizeof *low);
    for (size_t i = 0; i < len; i++) {
        low[i] = -PROCESS_LOG_MAX;
        low[len + i] = PROCESS_LOG_MAX;
    }
    const struct bfgs_problem problem = { .len = len,
                                          .low = low,
                                          .high = low + len,
                                          .value = loss_of,
                                          .data = fit,
                                          .tolerance = 1e-2,
                                          .gain_min = gain_min,
                                          .steps_max = STEPS_MAX };
    return bfgs_minimize(&problem, logs);
}

void fit_find(struct fit *fit, double *logs_out)
{
    memset(logs_out, 0, (fit->dims + 2) * sizeof *logs_out);
    (void)fit_improve(fit, logs_out, 0);
}
