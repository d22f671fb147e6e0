/* SPDX-License-Identifier: Apache-2.0 */
/* process.c – posterior means and standard deviations of a Gaussian process. */
#include "samplers/gp/gp.h"

#include <math.h>

#include "base/minmax.h"
#include "core/spec/logscale.h"

/* Added to the variance, so that the deviation is never 0. */
#define VARIANCE_LEAST 1e-12

/* One row a dimension; choices stay what they are. */
static void scale_places(const struct process *process,
                         size_t n,
                         struct matrix from,
                         struct matrix to)
{
    for (size_t d = 0; d < process->dims; d++) {
        for (size_t i = 0; i < n; i++) {
            to.at[d * to.stride + i] =
                from.at[d * from.stride + i] * process->widths[d];
        }
    }
}

static void column_of(struct matrix m, size_t rows, size_t column, double *out)
{
    for (size_t d = 0; d < rows; d++) {
        out[d] = m.at[d * m.stride + column];
    }
}

/* The upper triangle of the covariance of the data, padded with the identity. */
static void
covariance(const struct process *process, size_t len, double noise, struct matrix c)
{
    double *AUTO_FREE place = mem_alloc_array(process->dims, sizeof *place);
    for (size_t i = 0; i < process->len; i++) {
        double *row = c.at + i * c.stride;
        size_t from = i / DENSE_TILE * DENSE_TILE;
        column_of(process->points.x, process->dims, i, place);
        process->ops->kernel(&process->points, place, from, row, process->work);
        for (size_t j = from; j < process->len; j++) {
            row[j] = i < len && j < len ? row[j] * process->variance : 0;
        }
        row[i] = i < len ? process->variance + noise : 1;
    }
}

static void factor(struct process *process, size_t len, double noise)
{
    struct matrix c = process->transposed;
    covariance(process, len, noise, c);
    /* If rounding makes the matrix indefinite, add jitter. */
    double more = 1e-8 * process->variance;
    while (!dense_factor(process->ops, process->len, c)) {
        ASSERT(more < HUGE_VAL);
        covariance(process, len, noise + more, c);
        more *= 10;
    }
    dense_invert(process->ops, process->len, c, process->inverse);
    for (size_t i = len; i < process->len; i++) {
        process->inverse.at[i * process->len + i] = 0;
    }
    dense_transpose(process->len, process->inverse, process->transposed);
}

void process_init(struct process *process,
                  const struct dense_ops *ops,
                  const struct dataset *data,
                  const double *logs)
{
    size_t dims = dataset_dims(data);
    size_t len = dense_pad(data->len);
    *process = (struct process){ .ops = ops, .len = len, .dims = dims };
    process->variance = logscale_exp(logs[dims]);
    process->weights = mem_alloc_array(dims, sizeof(double));
    process->widths = mem_alloc_array(dims, sizeof(double));
    for (size_t d = 0; d < dims; d++) {
        process->weights[d] = logscale_exp(logs[d]);
        process->widths[d] = d < data->numbers ? sqrt(process->weights[d]) : 1;
    }
    process->points =
        (struct dense_points){ .x = matrix_alloc(dims, len),
                               .len = len,
                               .numbers = data->numbers,
                               .choices = data->choices,
                               .differs = process->weights + data->numbers };
    scale_places(process, len, data->x, process->points.x);
    process->inverse = matrix_alloc(len, len);
    process->transposed = matrix_alloc(len, len);
    process->alpha = mem_alloc_array(len, sizeof(double));
    process->work = mem_alloc_array(4 * len + dims, sizeof(double));
    process->noise = logscale_exp(logs[dims + 1]) + PROCESS_NOISE_LEAST;
    factor(process, data->len, process->noise);
    double *white = process->work;
    double *y = process->work + len;
    memcpy(y, data->y, data->observed * sizeof *y);
    memset(y + data->observed, 0, (len - data->observed) * sizeof *y);
    dense_lower_times(ops, len, process->transposed, y, white);
    memset(white + data->observed, 0, (len - data->observed) * sizeof *white);
    dense_upper_times(ops, len, process->inverse, white, process->alpha);
}

void process_fini(struct process *process)
{
    mem_free(process->weights);
    mem_free(process->widths);
    mem_free(process->points.x.at);
    mem_free(process->inverse.at);
    mem_free(process->transposed.at);
    mem_free(process->alpha);
    mem_free(process->work);
}

static double deviation_of(double variance)
{
    return sqrt((MAX_OF(variance, 0)) + VARIANCE_LEAST);
}

/* The derivative by each number of the sum of weights[i] * covariance with point i;
 * weights are used up. */
static void slope_by_place(const struct process *process,
                           const double *place,
                           const double *slope,
                           double *weights,
                           double *out)
{
    for (size_t i = 0; i < process->len; i++) {
        weights[i] *= slope[i];
    }
    process->ops->lean(&process->points, place, weights, out);
    for (size_t d = 0; d < process->points.numbers; d++) {
        out[d] *= 2 * process->variance * process->widths[d];
    }
}

struct gp_prediction process_at(const struct process *process,
                                const double *place,
                                double *mean_slope_out,
                                double *deviation_slope_out)
{
    const struct dense_ops *ops = process->ops;
    size_t len = process->len;
    double *correlations = process->work;
    double *slope = correlations + len;
    double *white = slope + len;
    double *back = white + len;
    double *scaled = back + len;
    for (size_t d = 0; d < process->dims; d++) {
        scaled[d] = place[d] * process->widths[d];
    }
    ops->kernel(&process->points, scaled, 0, correlations, slope);
    for (size_t i = 0; i < len; i++) {
        correlations[i] *= process->variance;
    }
    dense_lower_times(ops, len, process->transposed, correlations, white);
    struct gp_prediction expected = {
        .mean = ops->dot(len, correlations, process->alpha),
        .deviation = deviation_of(process->variance - ops->dot(len, white, white)),
    };
    dense_upper_times(ops, len, process->inverse, white, back);
    slope_by_place(process, scaled, slope, back, deviation_slope_out);
    memcpy(back, process->alpha, len * sizeof *back);
    slope_by_place(process, scaled, slope, back, mean_slope_out);
    for (size_t d = 0; d < process->points.numbers; d++) {
        deviation_slope_out[d] /= -expected.deviation;
    }
    return expected;
}

/* DENSE_TILE places together: one row a dimension, one column a place. */
static void expect_some(const struct process *process,
                        struct matrix places,
                        struct matrix correlations,
                        struct gp_prediction *out)
{
    size_t len = process->len;
    double *row = process->work;
    double *place = process->work + 2 * len;
    for (size_t p = 0; p < DENSE_TILE; p++) {
        for (size_t d = 0; d < process->dims; d++) {
            place[d] = places.at[d * places.stride + p] * process->widths[d];
        }
        process->ops->kernel(&process->points, place, 0, row, row + len);
        for (size_t i = 0; i < len; i++) {
            correlations.at[i * DENSE_TILE + p] = process->variance * row[i];
        }
    }
    double mean[DENSE_TILE];
    double variance[DENSE_TILE];
    process->ops->sum(len, process->alpha, correlations, DENSE_TILE, mean);
    for (size_t p = 0; p < DENSE_TILE; p++) {
        variance[p] = process->variance;
    }
    for (size_t i = 0; i < len; i += DENSE_TILE) {
        double white[DENSE_TILE * DENSE_TILE] = {};
        process->ops->tile(i + DENSE_TILE, matrix_from(process->transposed, 0, i),
                           correlations, (struct matrix){ white, DENSE_TILE });
        for (size_t k = 0; k < ARRAY_LEN(white); k++) {
            variance[k % DENSE_TILE] -= white[k] * white[k];
        }
    }
    for (size_t p = 0; p < DENSE_TILE; p++) {
        out[p] = (struct gp_prediction){ mean[p], deviation_of(variance[p]) };
    }
}

void process_at_many(const struct process *process,
                     size_t n,
                     struct matrix places,
                     struct gp_prediction *out)
{
    struct matrix correlations = matrix_alloc(process->len, DENSE_TILE);
    for (size_t p = 0; p < n; p += DENSE_TILE) {
        expect_some(process, matrix_from(places, 0, p), correlations, out + p);
    }
    mem_free(correlations.at);
}

double process_distance(const struct process *process,
                        const struct dataset *data,
                        size_t a,
                        size_t b)
{
    double sum = 0;
    for (size_t d = 0; d < process->dims; d++) {
        const double *x = data->x.at + d * data->x.stride;
        double differs = d < data->numbers ? x[a] - x[b] : (double)(x[a] != x[b]);
        sum += process->weights[d] * differs * differs;
    }
    return sum;
}
