/* SPDX-License-Identifier: Apache-2.0 */
/* local_search.c – local optimization of the acquisition function, in spaces with
 * steps, choices and conditions. */
#include "samplers/gp/internal.h"

#include <math.h>

#include "base/minmax.h"
#include "base/rng.h"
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

/* Gradient tolerance of BFGS. */
#define LEVEL 1e-2
/* A round that gains less is the last. */
#define GAIN_LEAST 1e-6

struct local_search {
    const struct scorer *scorer;
    double *raw; /* here … */
    double *x;
    double score;
    struct gp_candidates others; /* … and where it may go */
    size_t left;                 /* points that may still be looked at */
    /* what is moved along the slope */
    size_t *moved; /* dimensions */
    size_t moved_len;
    double *place, *slope;
    const double *widths; /* by dimension: how many length scales the range has */
    struct rng rng;
};

/* Moves to the best neighbour if it is an improvement. */
static bool take_best(struct local_search *search)
{
    if (search->others.len == 0) {
        return false;
    }
    size_t len = search->others.len;
    search->left -= MIN_OF(len, search->left);
    gp_candidates_score(&search->others, search->scorer);
    size_t best = gp_candidates_best(&search->others);
    if (!(search->others.score[best] > search->score)) {
        return false;
    }
    size_t bytes = search->others.width * sizeof(double);
    memcpy(search->raw, gp_candidates_raw(&search->others, best), bytes);
    memcpy(search->x, gp_candidates_point(&search->others, best), bytes);
    search->score = search->others.score[best];
    return true;
}

/* Adds a copy of the current point as a neighbour. */
static double *add_other(struct local_search *search)
{
    double *raw = gp_candidates_raw(&search->others, search->others.len++);
    memcpy(raw, search->raw, search->others.width * sizeof *raw);
    return raw;
}

/* The negated acquisition value, at coordinates in units of the length scales. */
static double loss_at(void *data, const double *z, double *slope_out)
{
    struct local_search *search = data;
    for (size_t k = 0; k < search->moved_len; k++) {
        size_t d = search->moved[k];
        search->place[d] = z[k] / search->widths[d];
    }
    double acquisition =
        acquisition_at(search->scorer->acquisition, search->place, search->slope);
    for (size_t k = 0; k < search->moved_len; k++) {
        size_t d = search->moved[k];
        slope_out[k] = -search->slope[d] / search->widths[d];
    }
    return -acquisition;
}

static void choose_moved(struct local_search *search)
{
    const struct layout *layout = search->scorer->layout;
    search->moved_len = 0;
    for (size_t d = 0; d < layout->numbers; d++) {
        size_t i = layout->axis_of[d];
        if (layout->axes[i].kind == AXIS_REAL && !isnan(search->x[i])) {
            search->moved[search->moved_len++] = d;
        }
    }
}

static void
put_numbers(const struct local_search *search, const double *shares, double *raw)
{
    const struct layout *layout = search->scorer->layout;
    for (size_t k = 0; k < search->moved_len; k++) {
        size_t i = layout->axis_of[search->moved[k]];
        raw[i] = axis_value(&layout->axes[i], shares[k]);
    }
}

/* Adds an allowed point near the end of the step. */
static void add_repaired(struct local_search *search, const double *end)
{
    const struct suggest_request *request = search->scorer->request;
    double *raw = add_other(search);
    put_numbers(search, end, raw);
    double *AUTO_FREE x = mem_dup(raw, request->space->len * sizeof *x);
    space_prune(request->space, x);
    if (!space_is_forbidden(request->space, x) || !walk_repair(request, x)) {
        search->others.len--;
        return;
    }
    gp_candidates_keep(&search->others, search->others.len - 1, x);
}

/* Adds the end of the step and some points before it, in case the end is forbidden or
 * likely to fail. */
static void add_way(struct local_search *search, const double *from, double *to)
{
    put_numbers(search, to, add_other(search));
    const struct space *space = search->scorer->request->space;
    if (space->forbids_len > 0 && !relate_can(space)) {
        add_repaired(search, to);
    }
    for (size_t half = 0; half < HALVES; half++) {
        for (size_t k = 0; k < search->moved_len; k++) {
            to[k] = 0.5 * (from[k] + to[k]);
        }
        put_numbers(search, to, add_other(search));
    }
}

static bool move_numbers(struct local_search *search)
{
    choose_moved(search);
    size_t len = search->moved_len;
    if (len == 0) {
        return false;
    }
    double *AUTO_FREE z = mem_alloc_array(4 * len, sizeof *z);
    double *low = z + len;
    double *high = z + 2 * len;
    double *from = z + 3 * len;
    layout_of(search->scorer->layout, search->x, search->place);
    for (size_t k = 0; k < len; k++) {
        size_t d = search->moved[k];
        from[k] = search->place[d];
        high[k] = search->widths[d];
        z[k] = from[k] * search->widths[d];
    }
    const struct bfgs_problem problem = { .len = len,
                                          .low = low,
                                          .high = high,
                                          .value = loss_at,
                                          .data = search,
                                          .tolerance = LEVEL,
                                          .steps_max = STEPS_MAX };
    (void)bfgs_minimize(&problem, z);
    for (size_t k = 0; k < len; k++) {
        z[k] /= high[k];
    }
    search->others.len = 0;
    add_way(search, from, z);
    return take_best(search);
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
static bool move_level(struct local_search *search, size_t i)
{
    const struct axis *axis = &search->scorer->layout->axes[i];
    uint64_t levels = space_cardinality(axis->space, i);
    uint64_t here = level_of(axis, search->raw[i]);
    search->others.len = 0;
    for (uint64_t k = 0; k < levels && levels <= LEVELS_MAX; k++) {
        if (k != here) {
            add_other(search)[i] = level_value(axis, k);
        }
    }
    for (unsigned power = 0; power < POWERS && levels > LEVELS_MAX; power++) {
        uint64_t by = UINT64_C(1) << power;
        if (here >= by) {
            add_other(search)[i] = level_value(axis, here - by);
        }
        if (here + by < levels) {
            add_other(search)[i] = level_value(axis, here + by);
        }
    }
    return take_best(search);
}

static bool move_levels(struct local_search *search)
{
    const struct layout *layout = search->scorer->layout;
    bool moved = false;
    for (size_t i = 0; i < layout->space->len; i++) {
        bool level =
            layout->axes[i].kind == AXIS_STEPPED || layout->axes[i].kind == AXIS_CHOICE;
        while (level && search->left > 0 && !isnan(search->x[i])
               && move_level(search, i)) {
            moved = true;
        }
    }
    return moved;
}

/* Moves two numbers in opposite directions, the only move that keeps a fixed sum. */
static bool move_pairs(struct local_search *search)
{
    const struct space *space = search->scorer->request->space;
    search->others.len = 0;
    for (size_t k = 0; k < PAIRS; k++) {
        size_t i = (size_t)rng_below(&search->rng, space->len);
        size_t j = (size_t)rng_below(&search->rng, space->len);
        double far = 1.0 / (double)(1U << rng_below(&search->rng, PAIR_HALVES));
        const struct param *param = &space->params[i];
        bool numbers =
            param->kind != PARAM_CHOICE && space->params[j].kind != PARAM_CHOICE;
        if (i != j && numbers) {
            double *raw = add_other(search);
            raw[i] = space_snap(space, i, raw[i] + far * (param->high - param->low));
            raw[j] = space_snap(space, j, raw[j] + search->raw[i] - raw[i]);
        }
    }
    return take_best(search);
}

static bool move_related(struct local_search *search)
{
    bool moved = false;
    while (relate_can(search->scorer->request->space) && search->left > 0
           && move_pairs(search)) {
        moved = true;
    }
    return moved;
}

static void search_rounds(struct local_search *search)
{
    for (size_t round = 0; round < ROUNDS_MAX; round++) {
        double before = search->score;
        bool improved =
            move_numbers(search) && relate_can(search->scorer->request->space);
        improved = move_levels(search) || improved;
        improved = move_related(search) || improved;
        if (!improved || search->score < before + GAIN_LEAST) {
            break;
        }
    }
}

void local_search_from(const struct scorer *scorer,
                       struct gp_candidates *candidates,
                       size_t index)
{
    size_t dims = scorer->layout->dims;
    const struct process *process = scorer->acquisition->processes;
    const struct suggest_request *request = scorer->request;
    struct local_search search = {
        .scorer = scorer,
        .raw = gp_candidates_raw(candidates, index),
        .x = gp_candidates_point(candidates, index),
        .score = candidates->score[index],
        .left = 1 + WORK_MAX / (process->len * (dims + 1)),
        .moved = mem_alloc_array(dims, sizeof *search.moved),
        .place = mem_alloc_array(dims, sizeof *search.place),
        .slope = mem_alloc_array(dims, sizeof *search.slope),
        .widths = process->widths,
        .rng = rng_stream(request->seed, request->trial, STR_LIT(""), RNG_ORDER),
    };
    gp_candidates_init(&search.others, OTHERS_MAX, candidates->width);
    search_rounds(&search);
    candidates->score[index] = search.score;
    gp_candidates_fini(&search.others);
    mem_free(search.moved);
    mem_free(search.place);
    mem_free(search.slope);
}
