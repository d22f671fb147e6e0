/* SPDX-License-Identifier: Apache-2.0 */
/* quadratic.c – weighted least squares, with as many terms as the trials support. */
#include "samplers/cma/internal.h"

#include <math.h>

#include "base/base.h"
#include "base/cholesky.h"

enum {
    TERMS_MAX = 66,  /* the work grows with their square for each trial */
    WEIGHT_BEST = 20 /* of the best trial, if the worst weighs 1 */
};

/* Minimum and maximum trials per term. Older trials describe another region. */
#define TRIALS_LEAST 1.1
#define TRIALS_MOST  1.5
/* Regularization, so that the solution is unique. */
#define RIDGE 1e-6

static size_t terms_of(size_t dims, enum quadratic_kind kind)
{
    const size_t terms[QUADRATIC_KIND_NR] = {
        [QUADRATIC_NONE] = 0,
        [QUADRATIC_LINEAR] = 1 + dims,
        [QUADRATIC_AXES] = 1 + 2 * dims,
        [QUADRATIC_FULL] = (dims + 1) * (dims + 2) / 2,
    };
    return terms[kind];
}

void quadratic_init(struct quadratic *model,
                    const struct evolution *evolution,
                    size_t marks)
{
    size_t n = evolution->dims;
    size_t most = evolution->separable ? QUADRATIC_AXES : QUADRATIC_FULL;
    while (terms_of(n, (enum quadratic_kind)most) > TERMS_MAX) {
        most--;
    }
    size_t terms = terms_of(n, (enum quadratic_kind)most) + marks;
    *model = (struct quadratic){ .dims = n,
                                 .marks = marks,
                                 .most = (enum quadratic_kind)most,
                                 .separable = evolution->separable };
    model->frame.mean = mem_alloc_array(n, sizeof(double));
    model->frame.axis = mem_alloc_array(model->separable ? n : n * n, sizeof(double));
    model->factor = mem_alloc_array(terms, sizeof(double));
    model->seen = mem_alloc_array(n + terms, sizeof(double));
    model->system = mem_alloc_array(terms * terms, sizeof(double));
}

void quadratic_fini(struct quadratic *model)
{
    mem_free(model->frame.mean);
    mem_free(model->frame.axis);
    mem_free(model->factor);
    mem_free(model->seen);
    mem_free(model->system);
}

size_t quadratic_trials(const struct quadratic *model)
{
    return (size_t)(TRIALS_MOST
                    * (double)(terms_of(model->dims, model->most) + model->marks))
           + 1;
}

/* ---- terms ---- */

static void take_frame(struct quadratic *model, const struct evolution *evolution)
{
    size_t n = model->dims;
    memcpy(model->frame.mean, evolution->mean, n * sizeof(double));
    for (size_t k = 0; k < n; k++) {
        double unit = 1 / (evolution->sigma * evolution->width[k]);
        if (model->separable) {
            model->frame.axis[k] = unit;
            continue;
        }
        for (size_t i = 0; i < n; i++) {
            model->frame.axis[k * n + i] = unit * evolution->axis[k * n + i];
        }
    }
}

static void whiten_step(const struct quadratic *model, const double *at, double *out)
{
    size_t n = model->dims;
    const double *mean = model->frame.mean;
    for (size_t k = 0; k < n; k++) {
        if (model->separable) {
            out[k] = model->frame.axis[k] * (at[k] - mean[k]);
            continue;
        }
        const double *axis = model->frame.axis + k * n;
        double sum = 0;
        for (size_t i = 0; i < n; i++) {
            sum += axis[i] * (at[i] - mean[i]);
        }
        out[k] = sum;
    }
}

/* Writes 1, the place, its squares and its products, as far as they are used. */
static const double *
terms_at(struct quadratic *model, const double *at, const double *marks)
{
    size_t n = model->dims;
    double *u = model->seen;
    double *terms = u + n;
    double *next = terms + 1 + n;
    whiten_step(model, at, u);
    terms[0] = 1;
    memcpy(terms + 1, u, n * sizeof *u);
    for (size_t i = 0; i < n && model->kind >= QUADRATIC_AXES; i++) {
        *next++ = u[i] * u[i];
    }
    for (size_t i = 0; i < n && model->kind == QUADRATIC_FULL; i++) {
        for (size_t j = i + 1; j < n; j++) {
            *next++ = u[i] * u[j];
        }
    }
    for (size_t i = 0; i < model->marks; i++) {
        *next++ = marks != NULL ? marks[i] : 0;
    }
    return terms;
}

double quadratic_value(struct quadratic *model, const double *at, const double *marks)
{
    ASSERT(model->kind != QUADRATIC_NONE);
    const double *terms = terms_at(model, at, marks);
    size_t len = terms_of(model->dims, model->kind) + model->marks;
    double sum = 0;
    for (size_t i = 0; i < len; i++) {
        sum += model->factor[i] * terms[i];
    }
    return model->base + model->scale * sum;
}

/* ---- learning ---- */

/* By rank, from WEIGHT_BEST for the best down to 1. */
static double weight_of(const double *values, size_t len, size_t i)
{
    size_t better = 0;
    for (size_t j = 0; j < len; j++) {
        better += values[j] < values[i];
    }
    return 1 + (WEIGHT_BEST - 1) * (1 - (double)better / (double)len);
}

/* Finds base and scale; false when all values are the same or their spread overflows.
 */
static bool measure(struct quadratic *model,
                    const double *values,
                    const double *weights,
                    size_t len)
{
    double total = 0;
    double sum = 0;
    double squares = 0;
    for (size_t i = 0; i < len; i++) {
        total += weights[i];
        sum += weights[i] * values[i];
    }
    model->base = sum / total;
    for (size_t i = 0; i < len; i++) {
        double from_base = values[i] - model->base;
        squares += weights[i] * from_base * from_base;
    }
    model->scale = sqrt(squares / total);
    return isfinite(model->base) && isfinite(model->scale) && model->scale > 0;
}

static enum quadratic_kind kind_for(const struct quadratic *model, size_t len)
{
    size_t kind = model->most;
    while (kind > QUADRATIC_NONE
           && TRIALS_LEAST
                      * (double)(terms_of(model->dims, (enum quadratic_kind)kind)
                                 + model->marks)
                  > (double)len) {
        kind--;
    }
    return (enum quadratic_kind)kind;
}

void quadratic_fit(struct quadratic *model,
                   const struct evolution *evolution,
                   const double *points,
                   const double *values,
                   size_t len)
{
    double *AUTO_FREE weights =
        mem_alloc_array(len + TERMS_MAX + model->marks, sizeof *weights);
    for (size_t i = 0; i < len; i++) {
        weights[i] = weight_of(values, len, i);
    }
    model->kind = kind_for(model, len);
    if (model->kind == QUADRATIC_NONE || !measure(model, values, weights, len)) {
        model->kind = QUADRATIC_NONE;
        return;
    }
    size_t terms = terms_of(model->dims, model->kind) + model->marks;
    take_frame(model, evolution);
    memset(model->system, 0, terms * terms * sizeof *model->system);
    memset(model->factor, 0, terms * sizeof *model->factor);
    for (size_t i = 0; i < len; i++) {
        const double *point = points + i * (model->dims + model->marks);
        const double *t = terms_at(model, point, point + model->dims);
        double value = (values[i] - model->base) / model->scale;
        for (size_t p = 0; p < terms; p++) {
            double *row = model->system + p * terms;
            double part = weights[i] * t[p];
            model->factor[p] += part * value;
            for (size_t q = 0; q <= p; q++) {
                row[q] += part * t[q];
            }
        }
    }
    for (size_t p = 0; p < terms; p++) {
        model->system[p * terms + p] *= 1 + RIDGE;
        model->system[p * terms + p] += RIDGE * RIDGE;
    }
    cholesky_factor(terms, model->system, weights + len);
    cholesky_solve(terms, model->system, model->factor);
}
