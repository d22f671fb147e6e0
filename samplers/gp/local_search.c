/* SPDX-License-Identifier: Apache-2.0 */
/* local_search.c – the way uphill.
 * Owns the points looked at on the way. Knows how to move in a space with steps,
 * choices and conditions. Does not know what makes a spot good. */
#include "samplers/gp/local_search.h"

#include <math.h>
#include <string.h>

#include "base/mem.h"
#include "base/rng.h"
#include "samplers/gp/bfgs.h"
#include "samplers/relate.h"
#include "samplers/walk.h"

enum {
    ROUNDS_MAX = 20,
    STEPS_MAX = 60,
    HALVES = 7,      /* points looked at on the way along a slope */
    LEVELS_MAX = 16, /* tried one by one; of more, those at distances 1, 2, 4 … */
    POWERS = 20,
    PAIRS = 32,              /* of parameters that are moved against each other … */
    PAIR_HALVES = 8,         /* … by a range, a half of it, a quarter … */
    OTHERS_MAX = 2 * POWERS, /* looked at together */
    WORK_MAX = 5000000       /* points looked at, each times trials and dimensions */
};

/* A slope that small is none. */
#define LEVEL 1e-2
/* A round that gains less is the last. */
#define GAIN_LEAST 1e-6

struct climb {
    const struct judge *judge;
    double *raw; /* here … */
    double *x;
    double worth;
    struct spots others; /* … and where it may go */
    size_t left;         /* points that may still be looked at */
    /* what is moved along the slope */
    size_t *moved; /* dimensions */
    size_t moved_len;
    double *place, *slope;
    const double *widths; /* by dimension: how many length scales the range has */
    struct rng rng;
};

/* Goes to the best of the others if that is better. */
static bool take_best(struct climb *climb)
{
    if (climb->others.len == 0) {
        return false;
    }
    size_t len = climb->others.len;
    climb->left -= len < climb->left ? len : climb->left;
    spots_judge(&climb->others, climb->judge);
    size_t best = spots_best(&climb->others);
    if (!(climb->others.worth[best] > climb->worth)) {
        return false;
    }
    size_t bytes = climb->others.width * sizeof(double);
    memcpy(climb->raw, spots_raw(&climb->others, best), bytes);
    memcpy(climb->x, spots_point(&climb->others, best), bytes);
    climb->worth = climb->others.worth[best];
    return true;
}

/* Another spot that is like this one. */
static double *add_other(struct climb *climb)
{
    double *raw = spots_raw(&climb->others, climb->others.len++);
    memcpy(raw, climb->raw, climb->others.width * sizeof *raw);
    return raw;
}

/* The negative promise at coordinates in units of the length scales. */
static double loss_at(void *data, const double *z, double *slope_out)
{
    struct climb *climb = data;
    for (size_t k = 0; k < climb->moved_len; k++) {
        size_t d = climb->moved[k];
        climb->place[d] = z[k] / climb->widths[d];
    }
    double promise = promise_at(climb->judge->promise, climb->place, climb->slope);
    for (size_t k = 0; k < climb->moved_len; k++) {
        size_t d = climb->moved[k];
        slope_out[k] = -climb->slope[d] / climb->widths[d];
    }
    return -promise;
}

static void choose_moved(struct climb *climb)
{
    const struct layout *layout = climb->judge->layout;
    climb->moved_len = 0;
    for (size_t d = 0; d < layout->numbers; d++) {
        size_t i = layout->axis_of[d];
        if (layout->axes[i].kind == AXIS_REAL && !isnan(climb->x[i])) {
            climb->moved[climb->moved_len++] = d;
        }
    }
}

static void put_numbers(const struct climb *climb, const double *shares, double *raw)
{
    const struct layout *layout = climb->judge->layout;
    for (size_t k = 0; k < climb->moved_len; k++) {
        size_t i = layout->axis_of[climb->moved[k]];
        raw[i] = axis_value(&layout->axes[i], shares[k]);
    }
}

/* What is allowed near the end of the way. */
static void add_repaired(struct climb *climb, const double *end)
{
    const struct suggest_request *request = climb->judge->request;
    double *raw = add_other(climb);
    put_numbers(climb, end, raw);
    double *AUTO_FREE x = mem_dup(raw, request->space->len * sizeof *x);
    space_prune(request->space, x);
    if (!space_is_forbidden(request->space, x) || !walk_repair(request, x)) {
        climb->others.len--;
        return;
    }
    spots_keep(&climb->others, climb->others.len - 1, x);
}

/* The end of the way and some points before it, for where the end is forbidden or
 * likely to fail. */
static void add_way(struct climb *climb, const double *from, double *to)
{
    put_numbers(climb, to, add_other(climb));
    const struct space *space = climb->judge->request->space;
    if (space->forbids_len > 0 && !relate_can(space)) {
        add_repaired(climb, to);
    }
    for (size_t half = 0; half < HALVES; half++) {
        for (size_t k = 0; k < climb->moved_len; k++) {
            to[k] = 0.5 * (from[k] + to[k]);
        }
        put_numbers(climb, to, add_other(climb));
    }
}

static bool move_numbers(struct climb *climb)
{
    choose_moved(climb);
    size_t len = climb->moved_len;
    if (len == 0) {
        return false;
    }
    double *AUTO_FREE z = mem_alloc_array(4 * len, sizeof *z);
    double *low = z + len;
    double *high = z + 2 * len;
    double *from = z + 3 * len;
    layout_of(climb->judge->layout, climb->x, climb->place);
    for (size_t k = 0; k < len; k++) {
        size_t d = climb->moved[k];
        from[k] = climb->place[d];
        high[k] = climb->widths[d];
        z[k] = from[k] * climb->widths[d];
    }
    const struct descent descent = { .len = len,
                                     .low = low,
                                     .high = high,
                                     .value = loss_at,
                                     .data = climb,
                                     .level = LEVEL,
                                     .steps_max = STEPS_MAX };
    (void)descend(&descent, z);
    for (size_t k = 0; k < len; k++) {
        z[k] /= high[k];
    }
    climb->others.len = 0;
    add_way(climb, from, z);
    return take_best(climb);
}

/* By its number among the parameter's values, ascending. */
static double level_value(const struct axis *axis, uint64_t level)
{
    return axis->rank_of != NULL ? axis->by_rank[level]
                                 : space_grid_at(axis->space, axis->param, level);
}

static uint64_t level_of(const struct axis *axis, double v)
{
    const struct param *param = &axis->space->params[axis->param];
    if (axis->rank_of != NULL || param->kind == PARAM_CHOICE) {
        return (uint64_t)(axis->rank_of != NULL ? axis->rank_of[(size_t)v] : v);
    }
    return (uint64_t)nearbyint((v - param->low) / (2 * axis->half_step));
}

/* Tries other values of one parameter. */
static bool move_level(struct climb *climb, size_t i)
{
    const struct axis *axis = &climb->judge->layout->axes[i];
    uint64_t levels = space_cardinality(axis->space, i);
    uint64_t here = level_of(axis, climb->raw[i]);
    climb->others.len = 0;
    for (uint64_t k = 0; k < levels && levels <= LEVELS_MAX; k++) {
        if (k != here) {
            add_other(climb)[i] = level_value(axis, k);
        }
    }
    for (unsigned power = 0; power < POWERS && levels > LEVELS_MAX; power++) {
        uint64_t by = UINT64_C(1) << power;
        if (here >= by) {
            add_other(climb)[i] = level_value(axis, here - by);
        }
        if (here + by < levels) {
            add_other(climb)[i] = level_value(axis, here + by);
        }
    }
    return take_best(climb);
}

static bool move_levels(struct climb *climb)
{
    const struct layout *layout = climb->judge->layout;
    bool moved = false;
    for (size_t i = 0; i < layout->space->len; i++) {
        bool level =
            layout->axes[i].kind == AXIS_STEPPED || layout->axes[i].kind == AXIS_CHOICE;
        while (level && climb->left > 0 && !isnan(climb->x[i])
               && move_level(climb, i)) {
            moved = true;
        }
    }
    return moved;
}

/* Moves two numbers against each other: where sums are given, no other way is open. */
static bool move_pairs(struct climb *climb)
{
    const struct space *space = climb->judge->request->space;
    climb->others.len = 0;
    for (size_t k = 0; k < PAIRS; k++) {
        size_t i = (size_t)rng_below(&climb->rng, space->len);
        size_t j = (size_t)rng_below(&climb->rng, space->len);
        double far = 1.0 / (double)(1U << rng_below(&climb->rng, PAIR_HALVES));
        const struct param *param = &space->params[i];
        bool numbers =
            param->kind != PARAM_CHOICE && space->params[j].kind != PARAM_CHOICE;
        if (i != j && numbers) {
            double *raw = add_other(climb);
            raw[i] = space_snap(space, i, raw[i] + far * (param->high - param->low));
            raw[j] = space_snap(space, j, raw[j] + climb->raw[i] - raw[i]);
        }
    }
    return take_best(climb);
}

static bool move_related(struct climb *climb)
{
    bool moved = false;
    while (relate_can(climb->judge->request->space) && climb->left > 0
           && move_pairs(climb)) {
        moved = true;
    }
    return moved;
}

static void climb_rounds(struct climb *climb)
{
    for (size_t round = 0; round < ROUNDS_MAX; round++) {
        double before = climb->worth;
        bool again = move_numbers(climb) && relate_can(climb->judge->request->space);
        again = move_levels(climb) || again;
        again = move_related(climb) || again;
        if (!again || climb->worth < before + GAIN_LEAST) {
            break;
        }
    }
}

void climb_up(const struct judge *judge, struct spots *spots, size_t spot)
{
    size_t dims = judge->layout->dims;
    const struct process *process = judge->promise->processes;
    const struct suggest_request *request = judge->request;
    struct climb climb = {
        .judge = judge,
        .raw = spots_raw(spots, spot),
        .x = spots_point(spots, spot),
        .worth = spots->worth[spot],
        .left = 1 + WORK_MAX / (process->len * (dims + 1)),
        .moved = mem_alloc_array(dims, sizeof *climb.moved),
        .place = mem_alloc_array(dims, sizeof *climb.place),
        .slope = mem_alloc_array(dims, sizeof *climb.slope),
        .widths = process->widths,
        .rng = rng_stream(request->seed, request->trial, STR_LIT(""), RNG_ORDER),
    };
    spots_init(&climb.others, OTHERS_MAX, spots->width);
    climb_rounds(&climb);
    spots->worth[spot] = climb.worth;
    spots_fini(&climb.others);
    mem_free(climb.moved);
    mem_free(climb.place);
    mem_free(climb.slope);
}
