/* SPDX-License-Identifier: Apache-2.0 */
/* learning_rate.c – estimates the signal-to-noise ratio of updates and adapts their
 * rates. */
#include "samplers/cma/internal.h"

#include <math.h>

#include "base/base.h"
#include "base/minmax.h"
#include "core/spec/logscale.h"

#define PLACE_FADE 0.1
#define SHAPE_FADE 0.03
#define SIGNAL     1.4 /* times the rate: the signal that keeps it */
#define CHANGE     0.1 /* of the rate, at most */

static void steps_init(struct lra_steps *steps, size_t len, double fade)
{
    *steps = (struct lra_steps){ .len = len, .fade = fade, .rate = 1 };
    steps->mean = mem_alloc_array(len, sizeof *steps->mean);
}

static void steps_reset(struct lra_steps *steps)
{
    memset(steps->mean, 0, steps->len * sizeof *steps->mean);
    steps->power = 0;
    steps->rate = 1;
}

void lra_init(struct lra *lra, size_t dims)
{
    steps_init(&lra->place, dims, PLACE_FADE);
    steps_init(&lra->shape, dims * dims, SHAPE_FADE);
}

void lra_fini(struct lra *lra)
{
    mem_free(lra->place.mean);
    mem_free(lra->shape.mean);
}

void lra_reset(struct lra *lra)
{
    steps_reset(&lra->place);
    steps_reset(&lra->shape);
}

/* Adds a step, measured as the old distribution sees it, and adapts the rate. */
static void add_step(struct lra_steps *steps, const double *step)
{
    double b = steps->fade;
    double length = 0;
    double common = 0;
    for (size_t i = 0; i < steps->len; i++) {
        length += step[i] * step[i];
        steps->mean[i] = (1 - b) * steps->mean[i] + b * step[i];
        common += steps->mean[i] * steps->mean[i];
    }
    steps->power = (1 - b) * steps->power + b * length;
    double noise = steps->power - common;
    double signal = common - b / (2 - b) * steps->power;
    double wanted = noise > 0 ? signal / noise / (SIGNAL * steps->rate) - 1 : 1;
    wanted = wanted < -1 ? -1 : MIN_OF(wanted, 1);
    steps->rate *= logscale_exp(MIN_OF(CHANGE * steps->rate, b) * wanted);
    steps->rate = MIN_OF(steps->rate, 1);
}

/* Writes the symmetric root of the inverse covariance, sigma included. */
static void inverse_root(const struct evolution *e, double *root)
{
    size_t n = e->dims;
    memset(root, 0, n * n * sizeof *root);
    for (size_t k = 0; k < n; k++) {
        const double *axis = e->axis + k * n;
        double unit = 1 / (e->sigma * e->width[k]);
        for (size_t i = 0; i < n; i++) {
            for (size_t j = 0; j < n; j++) {
                root[i * n + j] += unit * axis[i] * axis[j];
            }
        }
    }
}

/* out = a b, all n rows of n. */
static void multiply(size_t n, const double *a, const double *b, double *out)
{
    memset(out, 0, n * n * sizeof *out);
    for (size_t i = 0; i < n; i++) {
        for (size_t k = 0; k < n; k++) {
            for (size_t j = 0; j < n; j++) {
                out[i * n + j] += a[i * n + k] * b[k * n + j];
            }
        }
    }
}

/* The mean and, behind it, the covariance with sigma in it. */
static double *state_of(const struct evolution *e)
{
    size_t n = e->dims;
    double *state = mem_alloc_array(n + n * n, sizeof *state);
    memcpy(state, e->mean, n * sizeof *state);
    for (size_t i = 0; i < n * n; i++) {
        state[n + i] = e->sigma * e->sigma * e->covariance[i];
    }
    return state;
}

/* Whitens a step with the old distribution; `whitened` has the same size. */
static void
whiten_step(size_t n, const double *root, const double *step, double *whitened)
{
    double *AUTO_FREE half = mem_alloc_array(n * n, sizeof *half);
    for (size_t i = 0; i < n; i++) {
        whitened[i] = 0;
        for (size_t j = 0; j < n; j++) {
            whitened[i] += root[i * n + j] * step[j];
        }
    }
    multiply(n, root, step + n, half);
    multiply(n, half, root, whitened + n);
    for (size_t i = 0; i < n * n; i++) {
        whitened[n + i] /= sqrt(2);
    }
}

void lra_learn(struct lra *lra, struct evolution *evolution, const double *points)
{
    size_t n = evolution->dims;
    size_t len = n + n * n;
    double before = lra->place.rate;
    ASSERT(!evolution->separable);
    double *AUTO_FREE root = mem_alloc_array(n * n, sizeof *root);
    double *AUTO_FREE whitened = mem_alloc_array(len, sizeof *whitened);
    double *AUTO_FREE old = state_of(evolution);
    inverse_root(evolution, root);
    evolution_learn(evolution, points);
    double *AUTO_FREE step = state_of(evolution);
    for (size_t i = 0; i < len; i++) {
        step[i] -= old[i];
    }
    whiten_step(n, root, step, whitened);
    add_step(&lra->place, whitened);
    add_step(&lra->shape, whitened + n);
    for (size_t i = 0; i < len; i++) {
        old[i] += (i < n ? lra->place.rate : lra->shape.rate) * step[i];
    }
    evolution_move(evolution, old, old + n);
    evolution->sigma *= before / lra->place.rate;
}
