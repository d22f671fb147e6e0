/* SPDX-License-Identifier: Apache-2.0 */
/* bfgs.c – Broyden, Fletcher, Goldfarb and Shanno's method in a box.
 * Owns the estimate of the inverse curvature. Knows slopes. Does not know the function.
 *
 * A coordinate at a bound that the slope pushes outwards stands still for a step. A
 * step that does not help is halved; when none helps, the next one goes straight
 * downhill, once. */
#include "samplers/gp/bfgs.h"

#include <math.h>
#include <stdbool.h>
#include <string.h>

#include "base/mem.h"

enum {
    HALVES_MAX = 20
};

/* A gain below this share of the value is none. */
#define GAIN_LEAST 2.2e-9
/* So much of what the slope promises must come true. */
#define PROMISE_KEPT 1e-4

struct hike {
    const struct descent *descent;
    double *x, *slope;           /* here */
    double *next_x, *next_slope; /* where the step leads */
    double *step;
    double *bend;  /* the inverse curvature, len * len … */
    double *along; /* … and room for its product with a vector */
    bool fresh;    /* nothing is known of it */
};

static double dot(size_t n, const double *a, const double *b)
{
    double sum = 0;
    for (size_t i = 0; i < n; i++) {
        sum += a[i] * b[i];
    }
    return sum;
}

static double clip(const struct descent *descent, size_t i, double x)
{
    x = x > descent->low[i] ? x : descent->low[i];
    return x < descent->high[i] ? x : descent->high[i];
}

static bool is_level(const struct hike *hike)
{
    for (size_t i = 0; i < hike->descent->len; i++) {
        double there = clip(hike->descent, i, hike->x[i] - hike->slope[i]);
        if (fabs(there - hike->x[i]) > hike->descent->level) {
            return false;
        }
    }
    return true;
}

static bool is_held(const struct hike *hike, size_t i)
{
    const struct descent *descent = hike->descent;
    return (hike->x[i] <= descent->low[i] && hike->slope[i] > 0)
           || (hike->x[i] >= descent->high[i] && hike->slope[i] < 0);
}

/* Where to go and, for the first step, how far: 1. */
static void aim(struct hike *hike)
{
    size_t len = hike->descent->len;
    double *free = hike->next_slope;
    for (size_t i = 0; i < len; i++) {
        free[i] = is_held(hike, i) ? 0 : hike->slope[i];
    }
    if (hike->fresh) {
        double size = sqrt(dot(len, free, free));
        double by = size > 1 ? 1 / size : 1;
        for (size_t i = 0; i < len; i++) {
            hike->step[i] = -by * free[i];
        }
        return;
    }
    for (size_t i = 0; i < len; i++) {
        double sum = dot(len, hike->bend + i * len, free);
        hike->step[i] = is_held(hike, i) ? 0 : -sum;
    }
}

/* Writes where the step, or a part of it, leads; false when no part helps. */
static bool go(struct hike *hike, double *value)
{
    const struct descent *descent = hike->descent;
    double part = 1;
    for (size_t half = 0; half < HALVES_MAX; half++) {
        double promised = 0;
        for (size_t i = 0; i < descent->len; i++) {
            hike->next_x[i] = clip(descent, i, hike->x[i] + part * hike->step[i]);
            promised += hike->slope[i] * (hike->next_x[i] - hike->x[i]);
        }
        double next = descent->value(descent->data, hike->next_x, hike->next_slope);
        if (next <= *value + PROMISE_KEPT * promised) {
            *value = next;
            return true;
        }
        part *= 0.5;
    }
    return false;
}

/* How the slope changed along the last step tells of the curvature. */
static void learn(struct hike *hike)
{
    size_t len = hike->descent->len;
    double *step = hike->step;
    double *turn = hike->slope;
    for (size_t i = 0; i < len; i++) {
        step[i] = hike->next_x[i] - hike->x[i];
        turn[i] = hike->next_slope[i] - hike->slope[i];
    }
    double both = dot(len, step, turn);
    if (!(both > 1e-12)) {
        return;
    }
    if (hike->fresh) {
        memset(hike->bend, 0, len * len * sizeof *hike->bend);
        for (size_t i = 0; i < len; i++) {
            hike->bend[i * len + i] = both / dot(len, turn, turn);
        }
        hike->fresh = false;
    }
    for (size_t i = 0; i < len; i++) {
        hike->along[i] = dot(len, hike->bend + i * len, turn);
    }
    double most = (1 + dot(len, hike->along, turn) / both) / both;
    for (size_t i = 0; i < len; i++) {
        double *row = hike->bend + i * len;
        for (size_t j = 0; j < len; j++) {
            row[j] += most * step[i] * step[j]
                      - (step[i] * hike->along[j] + hike->along[i] * step[j]) / both;
        }
    }
}

static double walk_down(struct hike *hike)
{
    const struct descent *descent = hike->descent;
    size_t bytes = descent->len * sizeof(double);
    double value = descent->value(descent->data, hike->x, hike->slope);
    bool small = false;
    for (size_t k = 0; k < descent->steps_max && !small && isfinite(value); k++) {
        if (is_level(hike)) {
            break;
        }
        double before = value;
        aim(hike);
        if (!go(hike, &value)) {
            small = hike->fresh;
            hike->fresh = true;
            continue;
        }
        double size = fabs(before) > fabs(value) ? fabs(before) : fabs(value);
        small = before - value <= GAIN_LEAST * (size > 1 ? size : 1);
        learn(hike);
        memcpy(hike->x, hike->next_x, bytes);
        memcpy(hike->slope, hike->next_slope, bytes);
    }
    return value;
}

double descend(const struct descent *descent, double *x)
{
    size_t len = descent->len;
    double *AUTO_FREE room = mem_alloc_array(len * (len + 6), sizeof *room);
    struct hike hike = { .descent = descent,
                         .x = room,
                         .slope = room + len,
                         .next_x = room + 2 * len,
                         .next_slope = room + 3 * len,
                         .step = room + 4 * len,
                         .along = room + 5 * len,
                         .bend = room + 6 * len,
                         .fresh = true };
    memcpy(hike.x, x, len * sizeof *x);
    double value = walk_down(&hike);
    memcpy(x, hike.x, len * sizeof *x);
    return value;
}
