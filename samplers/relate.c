/* SPDX-License-Identifier: Apache-2.0 */
/* relate.c – samples points that satisfy linear relations.
 *
 * Rejection sampling is tried first. Otherwise joint_assign constructs a feasible
 * point, and Gibbs sampling redraws each parameter many times within the range that the
 * others leave, until the starting point no longer matters. Where a sum is fixed, a
 * pivot parameter compensates for each change. */
#include "samplers/relate.h"

#include "base/base.h"
#include "base/minmax.h"
#include "core/spec/linear.h"
#include "core/spec/logscale.h"
#include "samplers/fresh.h"
#include "samplers/internal.h"

#include <math.h>

enum {
    DRAWS_MAX = 20,    /* of all parameters, before one is made */
    ASSIGNS_MAX = 200, /* that may end in a dead end */
    /* Each parameter moves so often, and once more for each pair, … */
    ROUNDS_MIN = 20,
    MOVES_MAX = 20000, /* … but so many moves have to do for all. */
    CUTS_MAX = 50,     /* draws of one move */
    PROJECTIONS = 30
};

/* Distances that count as none, in steps. */
#define ON_STEP 1e-6

struct walk {
    struct joint *joint;
    struct rng *rng;
    double *rows;     /* equal_len rows: pivot + sum of factor * value = last number */
    uint32_t *pivots; /* of each row; UINT32_MAX: it says nothing new */
    bool *is_pivot;   /* of each parameter */
    double *by;       /* of each parameter: how far it moves when one does by 1 */
};

static const struct param *param_of(const struct joint *joint, size_t i)
{
    return &joint->space->params[joint->params[i]];
}

/* ---- pivots ---- */

static double *row_at(const struct walk *walk, size_t r)
{
    return walk->rows + r * (walk->joint->len + 1);
}

/* Any parameter of the row; one without steps if there is one, because it can make up
 * for every change. */
static uint32_t pick_pivot(struct walk *walk, const double *row)
{
    const struct joint *joint = walk->joint;
    uint32_t picked = UINT32_MAX;
    uint64_t seen[2] = { 0, 0 };
    for (int steps = 0; steps < 2 && picked == UINT32_MAX; steps++) {
        for (size_t i = 0; i < joint->len; i++) {
            if (fabs(row[i]) > 1e-9
                && joint_has_steps(param_of(joint, i)) == (steps != 0)
                && rng_below(walk->rng, ++seen[steps]) == 0) {
                picked = (uint32_t)i;
            }
        }
    }
    return picked;
}

/* Solves the fixed sums for pivots, others each time. */
static void choose_pivots(struct walk *walk)
{
    const struct joint *joint = walk->joint;
    const size_t len = joint->len;
    memset(walk->rows, 0, joint->equal_len * (len + 1) * sizeof *walk->rows);
    memset(walk->is_pivot, 0, len * sizeof *walk->is_pivot);
    for (size_t r = 0; r < joint->equal_len; r++) {
        double *row = row_at(walk, r);
        for (size_t k = 0; k < joint->relations[r]->len; k++) {
            const struct linear_term *term = &joint->relations[r]->terms[k];
            row[joint->at[term->param]] = term->by;
        }
        row[len] = joint->relations[r]->is;
    }
    for (size_t r = 0; r < joint->equal_len; r++) {
        double *row = row_at(walk, r);
        uint32_t pivot = pick_pivot(walk, row);
        walk->pivots[r] = pivot;
        if (pivot == UINT32_MAX) {
            continue;
        }
        walk->is_pivot[pivot] = true;
        double factor = row[pivot];
        for (size_t i = 0; i <= len; i++) {
            row[i] /= factor;
        }
        for (size_t other = 0; other < joint->equal_len; other++) {
            double *from = row_at(walk, other);
            factor = other == r ? 0.0 : from[pivot];
            for (size_t i = 0; i <= len && factor != 0.0; i++) {
                from[i] -= factor * row[i];
            }
        }
    }
}

/* What rounding has moved them by is taken back. */
static void settle_pivots(const struct walk *walk)
{
    const struct joint *joint = walk->joint;
    for (size_t r = 0; r < joint->equal_len; r++) {
        uint32_t pivot = walk->pivots[r];
        const double *row = row_at(walk, r);
        if (pivot == UINT32_MAX) {
            continue;
        }
        double rest = row[joint->len];
        for (size_t i = 0; i < joint->len; i++) {
            rest -= i == pivot ? 0.0 : row[i] * joint->value[i];
        }
        joint->value[pivot] = space_snap(joint->space, joint->params[pivot], rest);
    }
}

/* ---- moves ---- */

/* By how much parameter i can move so that all relations still hold, when the pivots do
 * by walk->by. */
static void span_of(const struct walk *walk, size_t i, double *from_out, double *to_out)
{
    const struct joint *joint = walk->joint;
    double from = param_of(joint, i)->low - joint->value[i];
    double to = param_of(joint, i)->high - joint->value[i];
    for (size_t r = 0; r < joint->equal_len; r++) {
        uint32_t pivot = walk->pivots[r];
        double by = pivot != UINT32_MAX ? walk->by[pivot] : 0.0;
        if (by != 0.0) {
            double a = (param_of(joint, pivot)->low - joint->value[pivot]) / by;
            double b = (param_of(joint, pivot)->high - joint->value[pivot]) / by;
            from = fmax(from, fmin(a, b));
            to = fmin(to, fmax(a, b));
        }
    }
    for (size_t r = joint->equal_len; r < joint->relations_len; r++) {
        const struct linear *relation = joint->relations[r];
        double slope = 0.0;
        double left = relation->is;
        for (size_t k = 0; k < relation->len; k++) {
            size_t at = joint->at[relation->terms[k].param];
            slope += relation->terms[k].by * walk->by[at];
            left -= relation->terms[k].by * joint->value[at];
        }
        if (slope > 1e-12) {
            to = fmin(to, left / slope);
        } else if (slope < -1e-12) {
            from = fmax(from, left / slope);
        }
    }
    *from_out = MIN_OF(from, 0.0);
    *to_out = MAX_OF(to, 0.0);
}

/* How likely the pivot's value is beside others: its scale says so. */
static double weight_of(const struct param *param, double v)
{
    if (!param->log) {
        return 1.0;
    }
    return param->kind == PARAM_INT ? logscale_log((v + 0.5) / (v - 0.5)) : 1.0 / v;
}

/* Of all that move with walk->by when the parameter does by `far`. 0: a pivot would not
 * be on its steps. */
static double weight_at(const struct walk *walk, double far)
{
    const struct joint *joint = walk->joint;
    double weight = 1.0;
    for (size_t r = 0; r < joint->equal_len; r++) {
        uint32_t pivot = walk->pivots[r];
        if (pivot == UINT32_MAX || walk->by[pivot] == 0.0) {
            continue;
        }
        const struct param *param = param_of(joint, pivot);
        double v = joint->value[pivot] + far * walk->by[pivot];
        double snapped = space_snap(joint->space, joint->params[pivot], v);
        double step = param->step > 0.0 ? param->step : 1.0;
        if (joint_has_steps(param) && fabs(snapped - v) > ON_STEP * step) {
            return 0.0;
        }
        weight *= weight_of(param, snapped);
    }
    return weight;
}

static void move_to(const struct walk *walk, size_t i, double v)
{
    const struct joint *joint = walk->joint;
    double far = v - joint->value[i];
    joint->value[i] = v;
    for (size_t r = 0; r < joint->equal_len; r++) {
        uint32_t pivot = walk->pivots[r];
        if (pivot != UINT32_MAX && walk->by[pivot] != 0.0) {
            joint->value[pivot] =
                space_snap(joint->space, joint->params[pivot],
                           joint->value[pivot] + far * walk->by[pivot]);
        }
    }
}

/* Draws parameter i, which has a fixed sum. Values that the pivots make less likely are
 * drawn again from what is left around the present one (Neal, "Slice sampling", 2003).
 */
static void move_with_pivots(const struct walk *walk, size_t i)
{
    const struct joint *joint = walk->joint;
    const double now = joint->value[i];
    double from = 0.0;
    double to = 0.0;
    for (size_t r = 0; r < joint->equal_len; r++) {
        if (walk->pivots[r] != UINT32_MAX) {
            walk->by[walk->pivots[r]] = -row_at(walk, r)[i];
        }
    }
    walk->by[i] = 1.0;
    span_of(walk, i, &from, &to);
    from += now;
    to += now;
    double level = rng_uniform(walk->rng) * weight_at(walk, 0.0);
    for (size_t cut = 0; cut < CUTS_MAX && from < to; cut++) {
        double v = joint_value(joint, i, from, to, rng_uniform(walk->rng));
        double weight = isnan(v) ? 0.0 : weight_at(walk, v - now);
        if (weight > 0.0 && weight >= level) {
            move_to(walk, i, v);
            break;
        }
        if (weight > 0.0) {
            *(v < now ? &from : &to) = v;
        }
    }
    walk->by[i] = 0.0;
}

static void move(const struct walk *walk, size_t i)
{
    const struct joint *joint = walk->joint;
    size_t first = joint->uses_at[i];
    if (first < joint->uses_at[i + 1]
        && joint->uses[first].relation < joint->equal_len) { /* these stand first */
        move_with_pivots(walk, i);
        return;
    }
    double from = 0.0;
    double to = 0.0;
    joint_range(joint, i, &from, &to);
    double v = joint_value(joint, i, from, to, rng_uniform(walk->rng));
    joint->value[i] = isnan(v) ? joint->value[i] : v;
}

static void walk_around(struct joint *joint, struct rng *rng)
{
    const size_t len = joint->len;
    double *AUTO_FREE numbers =
        mem_alloc_array(joint->equal_len * (len + 1) + len, sizeof *numbers);
    uint32_t *AUTO_FREE pivots = mem_alloc_array(joint->equal_len, sizeof *pivots);
    bool *AUTO_FREE is_pivot = mem_alloc_array(len, sizeof *is_pivot);
    struct walk walk = { .joint = joint,
                         .rng = rng,
                         .by = numbers,
                         .rows = numbers + len,
                         .pivots = pivots,
                         .is_pivot = is_pivot };
    size_t rounds = ROUNDS_MIN + len * len;
    size_t most = 1 + MOVES_MAX / len;
    for (size_t round = 0; round < rounds && round < most; round++) {
        choose_pivots(&walk);
        for (size_t i = 0; i < len; i++) {
            if (!is_pivot[i]) {
                move(&walk, i);
            }
        }
        settle_pivots(&walk);
    }
}

/* ---- order ---- */

static bool same_range(const struct param *a, const struct param *b)
{
    return a->kind == b->kind && a->low == b->low && a->high == b->high
           && a->log == b->log && a->step == b->step;
}

/* One of two parameters of one range is not above the other. */
static bool is_order(const struct joint *joint, const struct linear *relation)
{
    const struct linear_term *terms = relation->terms;
    return !relation->equal && relation->len == 2 && relation->is == 0.0
           && terms[0].by == -terms[1].by
           && same_range(&joint->space->params[terms[0].param],
                         &joint->space->params[terms[1].param]);
}

/* Exchanges values that are in the wrong order, which keeps them as random as they
 * were. */
static void put_in_order(const struct joint *joint)
{
    bool changed = true;
    for (size_t pass = 0; pass < joint->len && changed; pass++) {
        changed = false;
        for (size_t r = joint->equal_len; r < joint->relations_len; r++) {
            const struct linear_term *terms = joint->relations[r]->terms;
            if (!is_order(joint, joint->relations[r])) {
                continue;
            }
            double *less =
                &joint->value[joint->at[terms[terms[0].by > 0 ? 0 : 1].param]];
            double *more =
                &joint->value[joint->at[terms[terms[0].by > 0 ? 1 : 0].param]];
            if (*less > *more) {
                double kept = *less;
                *less = *more;
                *more = kept;
                changed = true;
            }
        }
    }
}

/* Values in order are all that is asked for, and no two are the same: then those of
 * random ones are as likely as each other. */
static bool is_plain_order(const struct joint *joint)
{
    bool plain = joint->relations_len + 1 == joint->len;
    for (size_t r = 0; r < joint->relations_len; r++) {
        plain = plain && is_order(joint, joint->relations[r]);
    }
    for (size_t i = 0; i < joint->len && plain; i++) {
        size_t first = joint->uses_at[i];
        size_t uses = joint->uses_at[i + 1] - first;
        plain =
            !joint_has_steps(param_of(joint, i))
            && (uses == 1
                || (uses == 2 && joint->uses[first].by == -joint->uses[first + 1].by));
    }
    return plain;
}

/* ---- points ---- */

static void draw_all(const struct joint *joint, struct rng *rng)
{
    for (size_t i = 0; i < joint->len; i++) {
        joint->value[i] = fresh_value(joint->space, joint->params[i], rng_uniform(rng));
    }
}

static bool draw_joint(struct joint *joint, struct rng *rng)
{
    bool plain = is_plain_order(joint);
    bool found = joint_holds(joint);
    for (size_t k = 0; k < DRAWS_MAX && !found && !plain && joint->equal_len == 0;
         k++) {
        draw_all(joint, rng);
        found = joint_holds(joint);
    }
    if (found) {
        return true;
    }
    put_in_order(joint);
    found = joint_holds(joint);
    for (size_t k = 0; k < ASSIGNS_MAX && !found; k++) {
        found = joint_assign(joint, NULL, rng);
    }
    if (found && !plain) {
        walk_around(joint, rng);
    }
    return found;
}

/* Moves all parameters of each relation that does not hold by the same share of their
 * ranges, again and again. */
static void project(const struct joint *joint)
{
    for (size_t pass = 0; pass < PROJECTIONS && !joint_holds(joint); pass++) {
        for (size_t r = 0; r < joint->relations_len; r++) {
            const struct linear *relation = joint->relations[r];
            double left = relation->is;
            double squares = 0.0;
            for (size_t k = 0; k < relation->len; k++) {
                size_t i = joint->at[relation->terms[k].param];
                double range = param_of(joint, i)->high - param_of(joint, i)->low;
                left -= relation->terms[k].by * joint->value[i];
                squares +=
                    relation->terms[k].by * relation->terms[k].by * range * range;
            }
            for (size_t k = 0; k < relation->len && squares > 0.0; k++) {
                size_t i = joint->at[relation->terms[k].param];
                const struct param *param = param_of(joint, i);
                double range = param->high - param->low;
                double by = relation->terms[k].by * range * range / squares;
                double v =
                    joint->value[i] + (relation->equal || left < 0 ? left : 0) * by;
                joint->value[i] = clamp_f64(v, param->low, param->high);
            }
        }
    }
}

static bool repair_joint(struct joint *joint, struct rng *)
{
    if (joint_holds(joint)) {
        return true;
    }
    put_in_order(joint);
    project(joint);
    double *AUTO_FREE wish = mem_dup(joint->value, joint->len * sizeof *wish);
    return joint_assign(joint, wish, NULL);
}

bool relate_can(const struct space *space)
{
    return space->relations_len > 0 && !space->relations_steer;
}

static bool for_joints(const struct space *space,
                       bool (*each)(struct joint *joint, struct rng *rng),
                       struct rng *rng,
                       double *x)
{
    size_t len = 0;
    bool found = true;
    struct joint *joints = joints_create(space, x, &len);
    for (size_t k = 0; k < len && found; k++) {
        found = each(&joints[k], rng);
    }
    for (size_t k = 0; k < len && found; k++) {
        for (size_t i = 0; i < joints[k].len; i++) {
            x[joints[k].params[i]] = joints[k].value[i];
        }
    }
    joints_destroy(joints, len);
    return found;
}

bool relate_draw(const struct space *space, struct rng *rng, double *x)
{
    return for_joints(space, draw_joint, rng, x);
}

bool relate_repair(const struct space *space, double *x)
{
    return for_joints(space, repair_joint, NULL, x);
}
