/* SPDX-License-Identifier: Apache-2.0 */
/* joint.c – finds groups of related parameters, and propagates their ranges through the
 * relations. */
#include "samplers/internal.h"

#include "base/mem.h"
#include "base/minmax.h"
#include "core/spec/linear.h"
#include "core/spec/logscale.h"
#include "samplers/fresh.h"

#include <math.h>

enum {
    PASSES_MAX = 50 /* over all relations; ranges that shrink for ever do so slowly */
};

/* Relative to the numbers that are added up. */
#define ROUNDING 1e-12

/* ---- finding them ---- */

static bool is_active(const struct linear *relation, const double *x)
{
    for (size_t k = 0; k < relation->len; k++) {
        if (isnan(x[relation->terms[k].param])) {
            return false;
        }
    }
    return true;
}

static uint32_t root_of(uint32_t *parent, uint32_t i)
{
    while (parent[i] != i) {
        parent[i] = parent[parent[i]];
        i = parent[i];
    }
    return i;
}

/* Writes each parameter's root: the least one that relations join it with. */
static void find_roots(const struct space *space, const double *x, uint32_t *parent)
{
    for (size_t i = 0; i < space->len; i++) {
        parent[i] = (uint32_t)i;
    }
    for (size_t r = 0; r < space->relations_len; r++) {
        const struct linear *relation = &space->relations[r];
        for (size_t k = 1; k < relation->len && is_active(relation, x); k++) {
            uint32_t a = root_of(parent, relation->terms[0].param);
            uint32_t b = root_of(parent, relation->terms[k].param);
            parent[MAX_OF(a, b)] = MIN_OF(a, b);
        }
    }
    for (size_t i = 0; i < space->len; i++) {
        parent[i] = root_of(parent, (uint32_t)i);
    }
}

static void take_relations(struct joint *joint, const double *x, const uint32_t *roots)
{
    const struct space *space = joint->space;
    for (int equal = 1; equal >= 0; equal--) {
        for (size_t r = 0; r < space->relations_len; r++) {
            const struct linear *relation = &space->relations[r];
            if (relation->equal == (equal != 0) && is_active(relation, x)
                && roots[relation->terms[0].param] == roots[joint->params[0]]) {
                joint->relations[joint->relations_len++] = relation;
            }
        }
        joint->equal_len = equal != 0 ? joint->relations_len : joint->equal_len;
    }
}

static void take_uses(struct joint *joint)
{
    size_t total = 0;
    joint->uses_at = mem_alloc_array(joint->len + 1, sizeof *joint->uses_at);
    for (size_t r = 0; r < joint->relations_len; r++) {
        for (size_t k = 0; k < joint->relations[r]->len; k++) {
            joint->uses_at[joint->at[joint->relations[r]->terms[k].param]]++;
            total++;
        }
    }
    joint->uses = mem_alloc_array(total, sizeof *joint->uses);
    for (size_t i = 0, sum = 0; i <= joint->len; i++) {
        sum += joint->uses_at[i];
        joint->uses_at[i] = sum; /* the end, from where they are filled in */
    }
    for (size_t r = joint->relations_len; r-- > 0;) {
        for (size_t k = 0; k < joint->relations[r]->len; k++) {
            const struct linear_term *term = &joint->relations[r]->terms[k];
            joint->uses[--joint->uses_at[joint->at[term->param]]] =
                (struct joint_use){ (uint32_t)r, term->by };
        }
    }
}

static void joint_init(struct joint *joint,
                       const struct space *space,
                       const double *x,
                       const uint32_t *roots,
                       uint32_t root)
{
    *joint = (struct joint){
        .space = space,
        .params = mem_alloc_array(space->len, sizeof *joint->params),
        .at = mem_alloc_array(space->len, sizeof *joint->at),
        .relations = mem_alloc_array(space->relations_len, sizeof(void *)),
    };
    for (size_t i = root; i < space->len; i++) {
        if (roots[i] == root) {
            joint->at[i] = (uint32_t)joint->len;
            joint->params[joint->len++] = (uint32_t)i;
        }
    }
    joint->value = mem_alloc_array(3 * joint->len, sizeof *joint->value);
    joint->low = joint->value + joint->len;
    joint->high = joint->low + joint->len;
    for (size_t i = 0; i < joint->len; i++) {
        joint->value[i] = x[joint->params[i]];
    }
    take_relations(joint, x, roots);
    take_uses(joint);
}

struct joint *joints_create(const struct space *space, const double *x, size_t *len_out)
{
    uint32_t *AUTO_FREE roots = mem_alloc_array(space->len, sizeof *roots);
    bool *AUTO_FREE joined = mem_alloc_array(space->len, sizeof *joined);
    size_t len = 0;
    find_roots(space, x, roots);
    for (size_t r = 0; r < space->relations_len; r++) {
        uint32_t root = roots[space->relations[r].terms[0].param];
        if (is_active(&space->relations[r], x) && !joined[root]) {
            joined[root] = true;
            len++;
        }
    }
    struct joint *joints = len > 0 ? mem_alloc_array(len, sizeof *joints) : NULL;
    *len_out = len;
    for (uint32_t i = 0, k = 0; k < len; i++) {
        if (joined[i]) {
            joint_init(&joints[k++], space, x, roots, i);
        }
    }
    return joints;
}

void joints_destroy(struct joint *joints, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        mem_free(joints[i].params);
        mem_free(joints[i].at);
        mem_free(joints[i].relations);
        mem_free(joints[i].uses);
        mem_free(joints[i].uses_at);
        mem_free(joints[i].value);
    }
    mem_free(joints);
}

/* ---- relations ---- */

/* The sum of all terms but that of parameter i; *size_out: what rounding is relative
 * to. */
static double sum_without(const struct joint *joint,
                          const struct linear *relation,
                          size_t i,
                          double *size_out)
{
    double sum = 0.0;
    *size_out = fabs(relation->is);
    for (size_t k = 0; k < relation->len; k++) {
        size_t other = joint->at[relation->terms[k].param];
        double part = other == i ? 0.0 : relation->terms[k].by * joint->value[other];
        sum += part;
        *size_out += fabs(part);
    }
    return sum;
}

bool joint_holds(const struct joint *joint)
{
    for (size_t r = 0; r < joint->relations_len; r++) {
        const struct linear *relation = joint->relations[r];
        double size = 0.0;
        double over = sum_without(joint, relation, SIZE_MAX, &size) - relation->is;
        if (over > ROUNDING * size || (relation->equal && over < -ROUNDING * size)) {
            return false;
        }
    }
    return true;
}

void joint_range(const struct joint *joint, size_t i, double *from_out, double *to_out)
{
    const struct param *param = &joint->space->params[joint->params[i]];
    *from_out = param->low;
    *to_out = param->high;
    for (size_t u = joint->uses_at[i]; u < joint->uses_at[i + 1]; u++) {
        const struct joint_use *use = &joint->uses[u];
        if (use->relation < joint->equal_len) {
            continue;
        }
        const struct linear *relation = joint->relations[use->relation];
        double size = 0.0;
        double bound =
            (relation->is - sum_without(joint, relation, i, &size)) / use->by;
        if (use->by > 0.0) {
            *to_out = MIN_OF(bound, *to_out);
        } else {
            *from_out = MAX_OF(bound, *from_out);
        }
    }
}

/* ---- values ---- */

/* Values in steps: which ones lie there. False: none. */
static bool steps_between(const struct param *param,
                          double from,
                          double to,
                          double *first_out,
                          double *last_out)
{
    double step = param->step > 0.0 ? param->step : 1.0;
    double slack = ROUNDING * (fabs(param->low) + fabs(param->high)) / step + 1e-9;
    *first_out = ceil((from - param->low) / step - slack);
    *last_out = floor((to - param->low) / step + slack);
    return *first_out <= *last_out;
}

bool joint_has_steps(const struct param *param)
{
    return param->kind == PARAM_INT || param->step > 0.0;
}

static double between_logs(double from, double to, double u)
{
    double low = logscale_log(from);
    /* Rounding would miss the ends, which a search often takes. */
    return u <= 0   ? from
           : u >= 1 ? to
                    : logscale_exp(low + u * (logscale_log(to) - low));
}

double
joint_value(const struct joint *joint, size_t i, double from, double to, double u)
{
    const struct space *space = joint->space;
    const size_t at = joint->params[i];
    const struct param *param = &space->params[at];
    double first = 0.0;
    double last = 0.0;
    if (!joint_has_steps(param)) {
        if (!(from <= to)) {
            return (double)NAN;
        }
        double v = param->log ? between_logs(from, to, u) : from + u * (to - from);
        return clamp_f64(v, from, to);
    }
    if (!steps_between(param, from, to, &first, &last)) {
        return (double)NAN;
    }
    if (param->kind == PARAM_INT && param->log) {
        double low = param->low + first;
        double high = param->low + last;
        return clamp_f64(nearbyint(between_logs(low - 0.5, high + 0.5, u)), low, high);
    }
    return space_grid_at(space, at,
                         (uint64_t)(first + floor(u * (last - first + 1.0))));
}

/* ---- giving values to all ---- */

/* The least and the most that the relation's sum can be. */
static void sum_range(const struct joint *joint,
                      const struct linear *relation,
                      double *least_out,
                      double *most_out)
{
    *least_out = 0.0;
    *most_out = 0.0;
    for (size_t k = 0; k < relation->len; k++) {
        size_t i = joint->at[relation->terms[k].param];
        double by = relation->terms[k].by;
        *least_out += by * (by > 0.0 ? joint->low[i] : joint->high[i]);
        *most_out += by * (by > 0.0 ? joint->high[i] : joint->low[i]);
    }
}

/* Narrows the range of parameter i to [from, to]; true when that changed much. */
static bool narrow(struct joint *joint, size_t i, double from, double to)
{
    const struct param *param = &joint->space->params[joint->params[i]];
    double first = 0.0;
    double last = 0.0;
    if (joint_has_steps(param)) {
        double step = param->step > 0.0 ? param->step : 1.0;
        bool any = steps_between(param, from, to, &first, &last);
        from = any ? param->low + first * step : HUGE_VAL;
        to = any ? param->low + last * step : -HUGE_VAL;
    }
    double much = 1e-9 * (param->high - param->low);
    bool changed = from > joint->low[i] + much || to < joint->high[i] - much;
    joint->low[i] = MAX_OF(from, joint->low[i]);
    joint->high[i] = MIN_OF(to, joint->high[i]);
    return changed;
}

static bool narrow_by(struct joint *joint, const struct linear *relation)
{
    double least = 0.0;
    double most = 0.0;
    bool changed = false;
    sum_range(joint, relation, &least, &most);
    for (size_t k = 0; k < relation->len; k++) {
        size_t i = joint->at[relation->terms[k].param];
        double by = relation->terms[k].by;
        double own_least = by * (by > 0.0 ? joint->low[i] : joint->high[i]);
        double own_most = by * (by > 0.0 ? joint->high[i] : joint->low[i]);
        double up = (relation->is - (least - own_least)) / by;
        double down = relation->equal ? (relation->is - (most - own_most)) / by
                                      : (by > 0.0 ? -HUGE_VAL : HUGE_VAL);
        changed =
            narrow(joint, i, by > 0.0 ? down : up, by > 0.0 ? up : down) || changed;
    }
    return changed;
}

/* Ranges that no value of the others leaves are cut off. False: one is empty. */
static bool narrow_all(struct joint *joint)
{
    bool changed = true;
    for (size_t pass = 0; pass < PASSES_MAX && changed; pass++) {
        changed = false;
        for (size_t r = 0; r < joint->relations_len; r++) {
            changed = narrow_by(joint, joint->relations[r]) || changed;
        }
    }
    for (size_t i = 0; i < joint->len; i++) {
        const struct param *param = &joint->space->params[joint->params[i]];
        double slack = ROUNDING * (fabs(param->low) + fabs(param->high));
        if (!(joint->low[i] <= joint->high[i] + slack)) {
            return false;
        }
    }
    return true;
}

/* Parameters with steps come first: the others can make up for them. */
static void order_of(const struct joint *joint, struct rng *rng, uint32_t *order)
{
    size_t len = 0;
    size_t stepped = 0;
    for (int steps = 1; steps >= 0; steps--) {
        for (size_t i = 0; i < joint->len; i++) {
            const struct param *param = &joint->space->params[joint->params[i]];
            if (joint_has_steps(param) == (steps != 0)) {
                order[len++] = (uint32_t)i;
            }
        }
        stepped = steps != 0 ? len : stepped;
    }
    if (rng != NULL) {
        rng_shuffle_u32(rng, order, stepped);
        rng_shuffle_u32(rng, order + stepped, len - stepped);
    }
}

bool joint_assign(struct joint *joint, const double *wish, struct rng *rng)
{
    uint32_t *AUTO_FREE order = mem_alloc_array(joint->len, sizeof *order);
    order_of(joint, wish != NULL ? NULL : rng, order);
    for (size_t i = 0; i < joint->len; i++) {
        joint->low[i] = joint->space->params[joint->params[i]].low;
        joint->high[i] = joint->space->params[joint->params[i]].high;
    }
    for (size_t k = 0; k < joint->len; k++) {
        size_t i = order[k];
        if (!narrow_all(joint)) {
            return false;
        }
        double low = joint->low[i];
        double high = MAX_OF(joint->high[i], low);
        double v = wish != NULL ? space_snap(joint->space, joint->params[i],
                                             clamp_f64(wish[i], low, high))
                                : joint_value(joint, i, low, high, rng_uniform(rng));
        if (isnan(v)) {
            return false;
        }
        joint->value[i] = v;
        joint->low[i] = v;
        joint->high[i] = v;
    }
    return joint_holds(joint);
}
