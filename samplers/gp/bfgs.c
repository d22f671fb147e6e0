/* SPDX-License-Identifier: Apache-2.0 */
/* bfgs.c – BFGS with bound constraints and a backtracking line search.
 *
 * A coordinate at a bound is held for a step if the gradient points outwards. If the
 * line search fails, steepest descent is tried once. */
#include "samplers/gp/gp.h"

#include "base/minmax.h"

#include <math.h>

enum {
    HALVES_MAX = 20
};

/* Stop when the relative improvement is below this. */
#define GAIN_LEAST 2.2e-9
/* Sufficient decrease: the share of the predicted improvement that a step must achieve.
 */
#define ARMIJO 1e-4

struct bfgs {
    const struct bfgs_problem *problem;
    double *x, *slope;           /* here */
    double *next_x, *next_slope; /* where the step leads */
    double *step;
    double *inverse_hessian; /* len * len */
    double *along;           /* scratch: its product with a vector */
    bool fresh;              /* there is no estimate of the Hessian yet */
};

static double dot(size_t n, const double *a, const double *b)
{
    double sum = 0;
    for (size_t i = 0; i < n; i++) {
        sum += a[i] * b[i];
    }
    return sum;
}

static double clip(const struct bfgs_problem *problem, size_t i, double x)
{
    x = MAX_OF(x, problem->low[i]);
    return MIN_OF(x, problem->high[i]);
}

static bool has_converged(const struct bfgs *bfgs)
{
    for (size_t i = 0; i < bfgs->problem->len; i++) {
        double there = clip(bfgs->problem, i, bfgs->x[i] - bfgs->slope[i]);
        if (fabs(there - bfgs->x[i]) > bfgs->problem->tolerance) {
            return false;
        }
    }
    return true;
}

static bool is_at_bound(const struct bfgs *bfgs, size_t i)
{
    const struct bfgs_problem *problem = bfgs->problem;
    return (bfgs->x[i] <= problem->low[i] && bfgs->slope[i] > 0)
           || (bfgs->x[i] >= problem->high[i] && bfgs->slope[i] < 0);
}

/* Computes the step. The first one has a length of at most 1. */
static void choose_direction(struct bfgs *bfgs)
{
    size_t len = bfgs->problem->len;
    double *free = bfgs->next_slope;
    for (size_t i = 0; i < len; i++) {
        free[i] = is_at_bound(bfgs, i) ? 0 : bfgs->slope[i];
    }
    if (bfgs->fresh) {
        double size = sqrt(dot(len, free, free));
        double by = size > 1 ? 1 / size : 1;
        for (size_t i = 0; i < len; i++) {
            bfgs->step[i] = -by * free[i];
        }
        return;
    }
    for (size_t i = 0; i < len; i++) {
        double sum = dot(len, bfgs->inverse_hessian + i * len, free);
        bfgs->step[i] = is_at_bound(bfgs, i) ? 0 : -sum;
    }
}

/* Halves the step until it satisfies the Armijo condition; false if it never does. */
static bool line_search(struct bfgs *bfgs, double *value)
{
    const struct bfgs_problem *problem = bfgs->problem;
    double part = 1;
    for (size_t half = 0; half < HALVES_MAX; half++) {
        double predicted = 0;
        for (size_t i = 0; i < problem->len; i++) {
            bfgs->next_x[i] = clip(problem, i, bfgs->x[i] + part * bfgs->step[i]);
            predicted += bfgs->slope[i] * (bfgs->next_x[i] - bfgs->x[i]);
        }
        double next = problem->value(problem->data, bfgs->next_x, bfgs->next_slope);
        if (next <= *value + ARMIJO * predicted) {
            *value = next;
            return true;
        }
        if (fabs(predicted) < problem->gain_min) {
            break;
        }
        part *= 0.5;
    }
    return false;
}

/* The BFGS update, from the change of the gradient along the last step. */
static void update_hessian(struct bfgs *bfgs)
{
    size_t len = bfgs->problem->len;
    double *step = bfgs->step;
    double *change = bfgs->slope;
    for (size_t i = 0; i < len; i++) {
        step[i] = bfgs->next_x[i] - bfgs->x[i];
        change[i] = bfgs->next_slope[i] - bfgs->slope[i];
    }
    double curvature = dot(len, step, change);
    if (!(curvature > 1e-12)) {
        return;
    }
    if (bfgs->fresh) {
        memset(bfgs->inverse_hessian, 0, len * len * sizeof *bfgs->inverse_hessian);
        for (size_t i = 0; i < len; i++) {
            bfgs->inverse_hessian[i * len + i] = curvature / dot(len, change, change);
        }
        bfgs->fresh = false;
    }
    for (size_t i = 0; i < len; i++) {
        bfgs->along[i] = dot(len, bfgs->inverse_hessian + i * len, change);
    }
    double most = (1 + dot(len, bfgs->along, change) / curvature) / curvature;
    for (size_t i = 0; i < len; i++) {
        double *row = bfgs->inverse_hessian + i * len;
        for (size_t j = 0; j < len; j++) {
            row[j] +=
                most * step[i] * step[j]
                - (step[i] * bfgs->along[j] + bfgs->along[i] * step[j]) / curvature;
        }
    }
}

static double iterate(struct bfgs *bfgs)
{
    const struct bfgs_problem *problem = bfgs->problem;
    size_t bytes = problem->len * sizeof(double);
    double value = problem->value(problem->data, bfgs->x, bfgs->slope);
    bool small = false;
    for (size_t k = 0; k < problem->steps_max && !small && isfinite(value); k++) {
        if (has_converged(bfgs)) {
            break;
        }
        double before = value;
        choose_direction(bfgs);
        if (!line_search(bfgs, &value)) {
            small = bfgs->fresh;
            bfgs->fresh = true;
            continue;
        }
        double size = MAX_OF(fabs(before), fabs(value));
        small =
            before - value <= fmax(GAIN_LEAST * (MAX_OF(size, 1)), problem->gain_min);
        update_hessian(bfgs);
        memcpy(bfgs->x, bfgs->next_x, bytes);
        memcpy(bfgs->slope, bfgs->next_slope, bytes);
    }
    return value;
}

double bfgs_minimize(const struct bfgs_problem *problem, double *x)
{
    size_t len = problem->len;
    double *AUTO_FREE work = mem_alloc_array(len * (len + 6), sizeof *work);
    struct bfgs bfgs = { .problem = problem,
                         .x = work,
                         .slope = work + len,
                         .next_x = work + 2 * len,
                         .next_slope = work + 3 * len,
                         .step = work + 4 * len,
                         .along = work + 5 * len,
                         .inverse_hessian = work + 6 * len,
                         .fresh = true };
    memcpy(bfgs.x, x, len * sizeof *x);
    double value = iterate(&bfgs);
    memcpy(x, bfgs.x, len * sizeof *x);
    return value;
}
