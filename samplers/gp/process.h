/* SPDX-License-Identifier: Apache-2.0 */
/* process.h – Gaussian process regression. Targets are standardized, and greater is
 * better.
 *
 * The kernel is Matérn 5/2 with a length scale for each dimension. See Rasmussen and
 * Williams, "Gaussian Processes for Machine Learning". */
#ifndef SAMPLERS_GP_PROCESS_H
#define SAMPLERS_GP_PROCESS_H

#include <stddef.h>

#include "samplers/gp/dense.h"

/* Inputs and targets of a model with numbers + choices dimensions. */
struct dataset {
    size_t numbers, choices;
    size_t len;      /* points … */
    size_t observed; /* … of which the first ones have a value; the others are open */
    struct matrix x; /* one row a dimension, one column a point, padded */
    const double *y; /* `observed` of them */
};

static inline size_t dataset_dims(const struct dataset *data)
{
    return data->numbers + data->choices;
}

/* Hyperparameters are an array of logarithms: the inverse square of each dimension's
 * length scale, then the signal variance, then the noise variance beyond
 * PROCESS_NOISE_LEAST. */
#define PROCESS_NOISE_LEAST 1e-9
/* Beyond these they would overflow. */
#define PROCESS_LOG_MAX 15.0

struct process {
    const struct dense_ops *ops;
    size_t len; /* points, padded */
    size_t dims;
    double variance;
    double noise;    /* variance of an observation */
    double *weights; /* of a squared difference, by dimension */
    double *widths;  /* by which numbers are multiplied: the roots of those, else 1 */
    struct dense_points points;
    struct matrix inverse;    /* of the covariance's lower factor */
    struct matrix transposed; /* the same */
    double *alpha;            /* inverse covariance times the targets */
    double *work;             /* private: 4 * len + dims */
};

/* Open points get their posterior mean as target (kriging believer): they change no
 * mean, but lower the variance around them. */
void process_init(struct process *process,
                  const struct dense_ops *ops,
                  const struct dataset *data,
                  const double *logs);
void process_fini(struct process *process);

struct gp_prediction {
    double mean, deviation;
};

/* At one place, and the derivatives by its numbers. */
struct gp_prediction process_at(const struct process *process,
                                const double *place,
                                double *mean_slope_out,
                                double *deviation_slope_out);

/* At each of n places, n padded: one row a dimension, one column a place. */
void process_at_many(const struct process *process,
                     size_t n,
                     struct matrix places,
                     struct gp_prediction *out);

/* The squared distance of two points of `data`, in length scales. */
double process_distance(const struct process *process,
                        const struct dataset *data,
                        size_t a,
                        size_t b);

#endif
