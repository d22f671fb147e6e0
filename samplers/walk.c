/* SPDX-License-Identifier: Apache-2.0 */
/* walk.c – a random walk within the region that `forbid` allows.
 *
 * A point is a quantile in [0, 1) for each parameter (fresh_value). From a random start
 * the walk first reduces the violation (space_excess) to 0, by moves and by swaps,
 * which sort parameters without biasing them.
 *
 * A move samples a line through the point, and shrinks the line towards the point
 * whenever it hits a forbidden value (Neal, "Slice sampling", 2003). This keeps the
 * distribution uniform on a region of any shape. A line changes one parameter, or two
 * in a fixed ratio, so that sums and differences can stay constant. */
#include "samplers/walk.h"

#include "base/base.h"
#include "base/minmax.h"
#include "core/spec/logscale.h"
#include "core/spec/space.h"
#include "samplers/fresh.h"
#include "samplers/relate.h"

#include <math.h>

enum {
    STARTS_MAX = 40, /* random places to go down from */
    DOWN_MAX = 4000, /* points looked at from each, and … */
    DOWN_PAIR = 20,  /* … for each pair of parameters */
    CUTS_MAX = 100,  /* of one line */
    LEVEL_MAX = 6,   /* points like this one that tell that a line is level */
    /* Rounds of moves that get away from the start: so many, one more for each pair of
     * parameters, but less where each takes long. */
    ROUNDS_MIN = 20,
    WORK_MAX = 100000,
    TRIED_ROUNDS_MAX = 50 /* more of them when the point was tried */
};

struct walk {
    const struct space *space;
    struct rng rng;
    double *share; /* of each parameter */
    double *raw;   /* the values there, not pruned */
    double *x;     /* room for a pruned point */
    double *scale; /* by how much a share moves when the value does by 1 */
    double excess; /* there; 0: allowed */
    size_t left;   /* points that may still be looked at on the way down */
    bool down;     /* each step must go down */
};

static double scale_of(const struct space *space, size_t i)
{
    const struct param *param = &space->params[i];
    double values = (double)space_cardinality(space, i);
    if (param->log && param->low < param->high) {
        return 1.0 / (logscale_log(param->high) - logscale_log(param->low));
    }
    if (values > 0.0) {
        return 1.0 / (values * (param->step > 0.0 ? param->step : 1.0));
    }
    return 1.0 / (param->high - param->low);
}

static void walk_init(struct walk *walk,
                      const struct suggest_request *request,
                      enum rng_purpose purpose)
{
    const struct space *space = request->space;
    *walk = (struct walk){
        .space = space,
        .rng = rng_stream(request->seed, request->trial, STR_LIT(""), purpose),
        .share = mem_alloc_array(space->len, sizeof(double)),
        .raw = mem_alloc_array(space->len, sizeof(double)),
        .x = mem_alloc_array(space->len, sizeof(double)),
        .scale = mem_alloc_array(space->len, sizeof(double)),
    };
    for (size_t i = 0; i < space->len; i++) {
        walk->scale[i] = scale_of(space, i);
    }
}

static void walk_fini(struct walk *walk)
{
    mem_free(walk->share);
    mem_free(walk->raw);
    mem_free(walk->x);
    mem_free(walk->scale);
}

/* ---- steps ---- */

static void put(struct walk *walk, size_t i, double share)
{
    walk->share[i] = share;
    walk->raw[i] = fresh_value(walk->space, i, share);
}

/* Writes the pruned point to walk->x. */
static double look(struct walk *walk)
{
    walk->left -= walk->left > 0 ? 1 : 0;
    memcpy(walk->x, walk->raw, walk->space->len * sizeof *walk->x);
    space_prune(walk->space, walk->x);
    return space_excess(walk->space, walk->x);
}

static void put_random(struct walk *walk)
{
    for (size_t i = 0; i < walk->space->len; i++) {
        put(walk, i, rng_uniform(&walk->rng));
    }
    walk->excess = look(walk);
}

/* Cuts the line's ends to where the parameter's share stays in [0, 1]. */
static void cut_to_range(double share, double by, double *from, double *to)
{
    double low = (by > 0.0 ? -share : 1.0 - share) / by;
    double high = (by > 0.0 ? 1.0 - share : -share) / by;
    *from = MAX_OF(low, *from);
    *to = MIN_OF(high, *to);
}

static bool is_share(double share)
{
    return share >= 0.0 && share < 1.0;
}

/* Moves parameter i by a multiple of by_i and j by the same of by_j; i and j may be
 * one. */
static void move(struct walk *walk, size_t i, double by_i, size_t j, double by_j)
{
    const double share_i = walk->share[i];
    const double share_j = walk->share[j];
    double from = -HUGE_VAL;
    double to = HUGE_VAL;
    size_t level = 0;
    cut_to_range(share_i, by_i, &from, &to);
    cut_to_range(share_j, by_j, &from, &to);
    for (size_t cut = 0; cut < CUTS_MAX && level < LEVEL_MAX && walk->left > 0; cut++) {
        double at = from + rng_uniform(&walk->rng) * (to - from);
        if (is_share(share_i + at * by_i) && is_share(share_j + at * by_j)) {
            put(walk, i, share_i + at * by_i);
            put(walk, j, share_j + at * by_j);
            double excess = look(walk);
            if (excess < walk->excess || (!walk->down && excess == walk->excess)) {
                walk->excess = excess;
                return;
            }
            level += excess == walk->excess ? 1 : 0;
        }
        *(at < 0.0 ? &from : &to) = at;
    }
    put(walk, i, share_i);
    put(walk, j, share_j);
}

/* Two parameters at once, in one of the ratios that sums often have. */
static void move_pair(struct walk *walk)
{
    static const double ratios[] = { 1.0, 1.0, 1.0, 2.0, 0.5 };
    size_t len = walk->space->len;
    size_t i = (size_t)rng_below(&walk->rng, len);
    size_t j = (i + 1 + (size_t)rng_below(&walk->rng, len - 1)) % len;
    double ratio = ratios[rng_below(&walk->rng, ARRAY_LEN(ratios))];
    double sign = rng_below(&walk->rng, 4) == 0 ? 1.0 : -1.0;
    move(walk, i, walk->scale[i], j, sign * ratio * walk->scale[j]);
}

/* Each parameter by itself, and as many pairs. */
static void move_all(struct walk *walk)
{
    size_t len = walk->space->len;
    for (size_t i = 0; i < len && walk->left > 0; i++) {
        move(walk, i, 1.0, i, 1.0);
        if (len > 1) {
            move_pair(walk);
        }
    }
}

/* ---- down to what is allowed ---- */

/* True when that is better. */
static bool swap(struct walk *walk, size_t i, size_t j)
{
    const double share_i = walk->share[i];
    const double share_j = walk->share[j];
    put(walk, i, share_j);
    put(walk, j, share_i);
    double excess = look(walk);
    if (excess < walk->excess) {
        walk->excess = excess;
        return true;
    }
    put(walk, i, share_i);
    put(walk, j, share_j);
    return false;
}

static void swap_all(struct walk *walk)
{
    size_t len = walk->space->len;
    bool better = true;
    while (better && walk->excess > 0.0 && walk->left > 0) {
        better = false;
        for (size_t i = 0; i < len && walk->left > 0; i++) {
            for (size_t j = i + 1; j < len && walk->excess > 0.0; j++) {
                better = swap(walk, i, j) || better;
            }
        }
    }
}

/* True when it arrived. */
static bool go_down(struct walk *walk)
{
    size_t len = walk->space->len;
    walk->left = DOWN_MAX + DOWN_PAIR * len * len / 2;
    swap_all(walk);
    while (walk->excess > 0.0 && walk->left > 0) {
        move_all(walk);
    }
    return walk->excess == 0.0;
}

/* ---- points ---- */

/* The number must not depend on the way: a walk that ended by the work done would more
 * often end where a step takes long. */
static size_t rounds_of(const struct space *space)
{
    size_t rounds = ROUNDS_MIN + space->len * space->len / 2;
    size_t most = 1 + WORK_MAX / (space->len * (space->len + space->forbids_len));
    return MIN_OF(rounds, most);
}

/* Walks on until the point is none that was tried. */
static bool
take_untried(struct walk *walk, const struct suggest_request *request, double *x_out)
{
    for (size_t round = 0; round < TRIED_ROUNDS_MAX; round++) {
        (void)look(walk);
        memcpy(x_out, walk->x, walk->space->len * sizeof *x_out);
        if (!suggest_is_tried(request, x_out)) {
            return true;
        }
        move_all(walk);
    }
    return false;
}

bool walk_point(const struct suggest_request *request,
                enum rng_purpose purpose,
                double *x_out)
{
    struct walk walk;
    bool found = false;
    walk_init(&walk, request, purpose);
    for (size_t start = 0; start < STARTS_MAX && !found; start++) {
        put_random(&walk);
        found = go_down(&walk);
    }
    if (found) {
        walk.left = SIZE_MAX;
        for (size_t k = rounds_of(request->space); k > 0; k--) {
            move_all(&walk);
        }
        found = take_untried(&walk, request, x_out);
    }
    walk_fini(&walk);
    return found;
}

/* What only relations forbid needs no search. */
static bool repair_relations(const struct suggest_request *request, double *x)
{
    const struct space *space = request->space;
    size_t size = space->len * sizeof *x;
    double *AUTO_FREE moved = mem_dup(x, size);
    if (!relate_can(space) || !relate_repair(space, moved)
        || space_is_forbidden(space, moved) || suggest_is_tried(request, moved)) {
        return false;
    }
    bool differs = memcmp(x, moved, size) != 0;
    memcpy(x, moved, size);
    return differs;
}

bool walk_repair(const struct suggest_request *request, double *x)
{
    if (repair_relations(request, x)) {
        return true;
    }
    struct walk walk;
    size_t len = request->space->len;
    walk_init(&walk, request, RNG_CANDIDATES);
    for (size_t i = 0; i < len; i++) {
        put(&walk, i,
            isnan(x[i]) ? rng_uniform(&walk.rng)
                        : fresh_share(request->space, i, x[i]));
    }
    walk.excess = look(&walk);
    walk.down = true;
    bool found = walk.excess > 0.0 && go_down(&walk);
    if (found) {
        (void)look(&walk);
        found = !suggest_is_tried(request, walk.x);
    }
    if (found) {
        memcpy(x, walk.x, len * sizeof *x);
    }
    walk_fini(&walk);
    return found;
}
