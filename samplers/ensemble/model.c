/* SPDX-License-Identifier: Apache-2.0 */
/* model.c – means, deviations and expected improvement of the ensemble. */
#include "samplers/ensemble/internal.h"

#include <math.h>

#include "base/base.h"
#include "core/spec/logscale.h"

/* Deviations are taken to be this much wider than the model says. */
#define EXPLORATION 1.4

struct tile_prediction {
    double means[DENSE_TILE], variances[DENSE_TILE];
};

/* For DENSE_TILE points, given their correlations with the observations. */
static struct tile_prediction predict(const struct member *member,
                                      struct matrix correlations)
{
    const struct dense_ops *ops = dense_best();
    double size = logscale_exp(member->kernel->variance);
    double means[DENSE_TILE] = {};
    double explained[DENSE_TILE] = {};
    for (size_t i = 0; i < member->inverse.stride; i += DENSE_TILE) {
        double negated[DENSE_TILE][DENSE_TILE] = { { 0 } };
        ops->tile(i + DENSE_TILE, matrix_from(member->inverse, 0, i), correlations,
                  (struct matrix){ (double *)negated, DENSE_TILE });
        for (size_t r = 0; r < DENSE_TILE; r++) {
            for (size_t p = 0; p < DENSE_TILE; p++) {
                means[p] -= negated[r][p] * member->z[i + r];
                explained[p] += negated[r][p] * negated[r][p];
            }
        }
    }
    struct tile_prediction out;
    for (size_t p = 0; p < DENSE_TILE; p++) {
        out.means[p] = size * means[p];
        out.variances[p] = size * (1 - size * explained[p]);
    }
    return out;
}

/* What each trial would have given at the next one's fidelity. The caller frees it. */
static double *predict_moved(const struct member *member,
                             const struct observations *data)
{
    size_t n = data->x.stride;
    double *means = mem_alloc_array(n, sizeof *means);
    struct matrix correlations = matrix_alloc(n, n);
    kernel_between(member->kernel, data, data->moved, correlations);
    for (size_t p = 0; p < n; p += DENSE_TILE) {
        struct tile_prediction at = predict(member, matrix_from(correlations, 0, p));
        memcpy(means + p, at.means, sizeof at.means);
    }
    mem_free(correlations.at);
    return means;
}

/* "Gaussian Processes for Machine Learning" by Rasmussen and Williams, equation 5.12,
 * has the leave-one-out formula. */
static void add_means(struct ensemble_model *model, struct member *member)
{
    const struct observations *data = model->data;
    double noise = logscale_exp(member->kernel->noise);
    AUTO_FREE double *moved =
        data->moved.at != NULL ? predict_moved(member, data) : NULL;
    for (size_t i = 0; i < data->ended; i++) {
        const double *row = member->inverse.at + i * member->inverse.stride;
        double weight = 0;
        double precision = 0;
        for (size_t j = i; j < data->ended; j++) {
            weight += row[j] * member->z[j];
            precision += row[j] * row[j];
        }
        double mean =
            moved != NULL ? moved[i] : data->y[i] - (noise + data->noise[i]) * weight;
        member->best = fmax(member->best, mean);
        model->means[i] += mean / POSTERIOR_KERNELS;
        model->held_out[i] += (data->y[i] - weight / precision) / POSTERIOR_KERNELS;
    }
}

static void add_member(struct ensemble_model *model, const struct kernel *kernel)
{
    const struct observations *data = model->data;
    size_t n = data->x.stride;
    double *AUTO_FREE room = mem_alloc_array(2 * n * n, sizeof *room);
    struct matrix square = { room, n };
    struct matrix factor = { room + n * n, n };
    double *z = mem_alloc_array(n, sizeof *z);
    kernel_between(kernel, data, data->x, square);
    if (!kernel_factor(kernel, data, square.at, factor, z)) {
        mem_free(z);
        return;
    }
    struct member *member = &model->members[model->len++];
    *member = (struct member){ kernel, matrix_alloc(n, n), z, -HUGE_VAL };
    dense_invert(dense_best(), n, factor, square);
    dense_transpose(n, square, member->inverse);
    add_means(model, member);
}

void ensemble_model_init(struct ensemble_model *model,
                         const struct observations *data,
                         const struct kernel *kernels)
{
    *model = (struct ensemble_model){
        .data = data,
        .means = mem_alloc_array(data->ended, sizeof(double)),
        .held_out = mem_alloc_array(data->ended, sizeof(double)),
    };
    for (size_t k = 0; k < POSTERIOR_KERNELS; k++) {
        add_member(model, &kernels[k]);
    }
}

void ensemble_model_fini(struct ensemble_model *model)
{
    for (size_t k = 0; k < model->len; k++) {
        mem_free(model->members[k].inverse.at);
        mem_free(model->members[k].z);
    }
    mem_free(model->means);
    mem_free(model->held_out);
}

double ensemble_model_skill(const struct ensemble_model *model)
{
    double len = (double)model->data->ended;
    double mean = 0;
    double squares = 0;
    double covariance = 0;
    for (size_t i = 0; i < model->data->ended; i++) {
        mean += model->held_out[i] / len;
        squares += model->held_out[i] * model->held_out[i] / len;
        covariance += model->held_out[i] * model->data->y[i] / len;
    }
    double variance = squares - mean * mean;
    return variance > 1e-12 ? covariance / sqrt(variance) : 0;
}

/* The factor of gp/augmented_ei.h keeps the search from resampling noise. */
static double improvement(const struct member *member, double mean, double variance)
{
    double noise = logscale_exp(member->kernel->noise);
    variance = fmax(variance, 1e-12);
    double deviation = EXPLORATION * sqrt(variance);
    return deviation * logscale_exp(log_ei_at((mean - member->best) / deviation).log)
           * (1 - sqrt(noise / (noise + variance)));
}

void ensemble_model_rate(const struct ensemble_model *model,
                         struct matrix points,
                         double *ratings)
{
    size_t n = points.stride;
    double *AUTO_FREE sums = mem_alloc_array(n, sizeof *sums);
    struct matrix correlations = matrix_alloc(model->data->x.stride, n);
    for (size_t k = 0; k < model->len; k++) {
        kernel_between(model->members[k].kernel, model->data, points, correlations);
        for (size_t p = 0; p < n; p += DENSE_TILE) {
            struct tile_prediction at =
                predict(&model->members[k], matrix_from(correlations, 0, p));
            for (size_t i = 0; i < DENSE_TILE; i++) {
                sums[p + i] +=
                    improvement(&model->members[k], at.means[i], at.variances[i]);
            }
        }
    }
    for (size_t p = 0; p < n; p++) {
        ratings[p] += logscale_log(fmax(sums[p], 1e-300));
    }
    mem_free(correlations.at);
}
