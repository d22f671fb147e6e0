/* SPDX-License-Identifier: Apache-2.0 */
/* quadratic.c – weighted least squares.
 * Owns the factors. Knows which terms so many trials can tell. Does not know parameters
 * or what the guesses are for. */
#include "samplers/cma/quadratic.h"

#include <math.h>
#include <string.h>

#include "base/assert.h"
#include "base/cholesky.h"
#include "base/mem.h"

enum {
    TERMS_MAX = 66,  /* the work grows with their square for each trial */
    WEIGHT_BEST = 20 /* of the best trial, if the worst weighs 1 */
};

/* Trials for each term, at least and at most: older ones tell of another place. */
#define TRIALS_LEAST 1.1
#define TRIALS_MOST  1.5
/* So much of a term's weight is doubted, so that there is always one solution. */
#define DOUBT 1e-6

static size_t terms_of(size_t dims, enum guess_kind kind)
{
    const size_t terms[GUESS_KIND_NR] = {
        [GUESS_NONE] = 0,
        [GUESS_LINEAR] = 1 + dims,
        [GUESS_AXES] = 1 + 2 * dims,
        [GUESS_FULL] = (dims + 1) * (dims + 2) / 2,
    };
    return terms[kind];
}

void guess_init(struct guess *guess, const struct evolution *evolution, size_t marks)
{
    size_t n = evolution->dims;
    size_t most = evolution->separable ? GUESS_AXES : GUESS_FULL;
    while (terms_of(n, (enum guess_kind)most) > TERMS_MAX) {
        most--;
    }
    size_t terms = terms_of(n, (enum guess_kind)most) + marks;
    *guess = (struct guess){ .dims = n,
                             .marks = marks,
                             .most = (enum guess_kind)most,
                             .separable = evolution->separable };
    guess->frame.mean = mem_alloc_array(n, sizeof(double));
    guess->frame.axis = mem_alloc_array(guess->separable ? n : n * n, sizeof(double));
    guess->factor = mem_alloc_array(terms, sizeof(double));
    guess->seen = mem_alloc_array(n + terms, sizeof(double));
    guess->system = mem_alloc_array(terms * terms, sizeof(double));
}

void guess_fini(struct guess *guess)
{
    mem_free(guess->frame.mean);
    mem_free(guess->frame.axis);
    mem_free(guess->factor);
    mem_free(guess->seen);
    mem_free(guess->system);
}

size_t guess_trials(const struct guess *guess)
{
    return (size_t)(TRIALS_MOST
                    * (double)(terms_of(guess->dims, guess->most) + guess->marks))
           + 1;
}

/* ---- terms ---- */

static void take_frame(struct guess *guess, const struct evolution *evolution)
{
    size_t n = guess->dims;
    memcpy(guess->frame.mean, evolution->mean, n * sizeof(double));
    for (size_t k = 0; k < n; k++) {
        double unit = 1 / (evolution->sigma * evolution->width[k]);
        if (guess->separable) {
            guess->frame.axis[k] = unit;
            continue;
        }
        for (size_t i = 0; i < n; i++) {
            guess->frame.axis[k * n + i] = unit * evolution->axis[k * n + i];
        }
    }
}

static void see(const struct guess *guess, const double *at, double *out)
{
    size_t n = guess->dims;
    const double *mean = guess->frame.mean;
    for (size_t k = 0; k < n; k++) {
        if (guess->separable) {
            out[k] = guess->frame.axis[k] * (at[k] - mean[k]);
            continue;
        }
        const double *axis = guess->frame.axis + k * n;
        double sum = 0;
        for (size_t i = 0; i < n; i++) {
            sum += axis[i] * (at[i] - mean[i]);
        }
        out[k] = sum;
    }
}

/* Writes 1, the place, its squares and its products, as far as they are used. */
static const double *
terms_at(struct guess *guess, const double *at, const double *marks)
{
    size_t n = guess->dims;
    double *u = guess->seen;
    double *terms = u + n;
    double *next = terms + 1 + n;
    see(guess, at, u);
    terms[0] = 1;
    memcpy(terms + 1, u, n * sizeof *u);
    for (size_t i = 0; i < n && guess->kind >= GUESS_AXES; i++) {
        *next++ = u[i] * u[i];
    }
    for (size_t i = 0; i < n && guess->kind == GUESS_FULL; i++) {
        for (size_t j = i + 1; j < n; j++) {
            *next++ = u[i] * u[j];
        }
    }
    for (size_t i = 0; i < guess->marks; i++) {
        *next++ = marks != NULL ? marks[i] : 0;
    }
    return terms;
}

double guess_value(struct guess *guess, const double *at, const double *marks)
{
    ASSERT(guess->kind != GUESS_NONE);
    const double *terms = terms_at(guess, at, marks);
    size_t len = terms_of(guess->dims, guess->kind) + guess->marks;
    double sum = 0;
    for (size_t i = 0; i < len; i++) {
        sum += guess->factor[i] * terms[i];
    }
    return guess->base + guess->scale * sum;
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
static bool
measure(struct guess *guess, const double *values, const double *weights, size_t len)
{
    double total = 0;
    double sum = 0;
    double squares = 0;
    for (size_t i = 0; i < len; i++) {
        total += weights[i];
        sum += weights[i] * values[i];
    }
    guess->base = sum / total;
    for (size_t i = 0; i < len; i++) {
        double from_base = values[i] - guess->base;
        squares += weights[i] * from_base * from_base;
    }
    guess->scale = sqrt(squares / total);
    return isfinite(guess->base) && isfinite(guess->scale) && guess->scale > 0;
}

static enum guess_kind kind_for(const struct guess *guess, size_t len)
{
    size_t kind = guess->most;
    while (kind > GUESS_NONE
           && TRIALS_LEAST
                      * (double)(terms_of(guess->dims, (enum guess_kind)kind)
                                 + guess->marks)
                  > (double)len) {
        kind--;
    }
    return (enum guess_kind)kind;
}

void guess_learn(struct guess *guess,
                 const struct evolution *evolution,
                 const double *points,
                 const double *values,
                 size_t len)
{
    double *AUTO_FREE weights =
        mem_alloc_array(len + TERMS_MAX + guess->marks, sizeof *weights);
    for (size_t i = 0; i < len; i++) {
        weights[i] = weight_of(values, len, i);
    }
    guess->kind = kind_for(guess, len);
    if (guess->kind == GUESS_NONE || !measure(guess, values, weights, len)) {
        guess->kind = GUESS_NONE;
        return;
    }
    size_t terms = terms_of(guess->dims, guess->kind) + guess->marks;
    take_frame(guess, evolution);
    memset(guess->system, 0, terms * terms * sizeof *guess->system);
    memset(guess->factor, 0, terms * sizeof *guess->factor);
    for (size_t i = 0; i < len; i++) {
        const double *point = points + i * (guess->dims + guess->marks);
        const double *t = terms_at(guess, point, point + guess->dims);
        double value = (values[i] - guess->base) / guess->scale;
        for (size_t p = 0; p < terms; p++) {
            double *row = guess->system + p * terms;
            double part = weights[i] * t[p];
            guess->factor[p] += part * value;
            for (size_t q = 0; q <= p; q++) {
                row[q] += part * t[q];
            }
        }
    }
    for (size_t p = 0; p < terms; p++) {
        guess->system[p * terms + p] *= 1 + DOUBT;
        guess->system[p * terms + p] += DOUBT * DOUBT;
    }
    cholesky_factor(terms, guess->system, weights + len);
    cholesky_solve(terms, guess->system, guess->factor);
}
