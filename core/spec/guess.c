/* SPDX-License-Identifier: Apache-2.0 */
/* guess.c – builds a point from guesses, and completes partial points within the
 * conditions and forbidden regions of a space. */
#include "core/spec/guess.h"

#include <math.h>

#include "base/rng.h"
#include "core/spec/linear.h"
#include "core/spec/logscale.h"
#include "core/spec/prior.h"

/* The search for an allowed point redraws one value at a time and restarts regularly.
 */
#define REDRAWS_MAX       20000u
#define REDRAWS_PER_START 500u

bool guess_matches(const struct space *space, const double *x)
{
    bool any = false;
    for (size_t i = 0; i < space->len; i++) {
        if (space->params[i].has_guess && !isnan(x[i])) {
            if (x[i] != space->params[i].guess) {
                return false;
            }
            any = true;
        }
    }
    return any;
}

bool guess_is_complete(const struct space *space, const double *x)
{
    for (size_t i = 0; i < space->len; i++) {
        if (!space->params[i].has_guess && !space->params[i].is_fidelity
            && !isnan(x[i])) {
            return false;
        }
    }
    return true;
}

bool guess_is_new(const struct space *from, const struct space *to)
{
    for (size_t i = 0; i < to->len; i++) {
        if (!to->params[i].has_guess) {
            continue;
        }
        int32_t old = space_find(from, to->params[i].name);
        if (old < 0 || !from->params[old].has_guess
            || !value_eq(space_value(from, (size_t)old, from->params[old].guess),
                         space_value(to, i, to->params[i].guess))) {
            return true;
        }
    }
    return false;
}

/* ---- completing a point ---- */

/* A legal value from `low` to `high`, or next to them, uniform on the parameter's
 * scale. */
static double draw_between(
    const struct space *space, size_t i, double low, double high, struct rng *rng)
{
    double u = rng_uniform(rng);
    bool log = space->params[i].log;
    return space_snap(
        space, i,
        log ? logscale_exp(logscale_log(low) * (1.0 - u) + logscale_log(high) * u)
            : low * (1.0 - u) + high * u);
}

static double
draw_value(const struct space *space, size_t i, bool on_grid, struct rng *rng)
{
    const struct param *param = &space->params[i];
    if (prior_is_given(param) && !on_grid) {
        return prior_value(space, i, rng_uniform(rng));
    }
    uint64_t levels = on_grid      ? space_grid_len(space, i)
                      : param->log ? 0
                                   : space_cardinality(space, i);
    return levels != 0 ? space_grid_at(space, i, rng_below(rng, levels))
                       : draw_between(space, i, param->low, param->high, rng);
}

/* A value of parameter i with which the relation holds at x. If its range has none, a
 * value nearer to that, so that another parameter can do the rest. Plain draws would
 * never meet an equation, and rarely a narrow inequality. */
static double draw_related(const struct space *space,
                           const struct linear *relation,
                           const double *x,
                           size_t i,
                           struct rng *rng)
{
    const struct param *param = &space->params[i];
    double rest = relation->is;
    double factor = 0;
    for (size_t k = 0; k < relation->len; k++) {
        const struct linear_term *term = &relation->terms[k];
        factor = term->param == i ? term->by : factor;
        rest -= term->param == i ? 0 : term->by * x[term->param];
    }
    if (factor == 0 || !isfinite(rest) || param->kind == PARAM_CHOICE) {
        return draw_value(space, i, false, rng);
    }
    double limit = rest / factor;
    if (limit < param->low || limit > param->high) {
        return draw_between(space, i, x[i],
                            limit < param->low ? param->low : param->high, rng);
    }
    return relation->equal ? space_snap(space, i, limit)
                           : draw_between(space, i, limit,
                                          factor > 0 ? param->low : param->high, rng);
}

/* Prunes `raw` into x, and returns how far x is from being acceptable; 0: it is. */
static double
violation(const struct space *space, const double *given, const double *raw, double *x)
{
    bool uses_given = false;
    memcpy(x, raw, space->len * sizeof *x);
    space_prune(space, x);
    for (size_t i = 0; i < space->len; i++) {
        uses_given = uses_given || (!isnan(given[i]) && !isnan(x[i]));
    }
    double excess =
        space_is_forbidden(space, x) ? fmax(space_excess(space, x), 1e-300) : 0.0;
    return excess + (uses_given ? 0.0 : 1.0);
}

bool point_complete(const struct space *space,
                    const double *given,
                    struct point_draw draw,
                    double *x_out)
{
    struct rng rng = rng_stream(draw.seed, draw.stream, STR_LIT(""), RNG_STARTUP);
    AUTO_FREE double *raw = mem_dup(given, space->len * sizeof *raw);
    AUTO_VEC VEC(size_t) missing = {};
    for (size_t i = 0; i < space->len; i++) {
        if (isnan(given[i])) {
            vec_push(&missing, i);
        }
    }
    if (missing.len == 0) {
        return violation(space, given, raw, x_out) == 0.0;
    }
    double least = HUGE_VAL;
    for (uint32_t n = 0; n < REDRAWS_MAX && least > 0.0; n++) {
        if (n % REDRAWS_PER_START == 0) {
            for (size_t k = 0; k < missing.len; k++) {
                size_t i = missing.ptr[k];
                raw[i] = draw_value(space, i, draw.on_grid, &rng);
            }
            least = violation(space, given, raw, x_out);
            continue;
        }
        size_t i = missing.ptr[rng_below(&rng, missing.len)];
        double before = raw[i];
        bool related = n % 2 == 1 && space->relations_len > 0 && !draw.on_grid;
        raw[i] = related ? draw_related(
                     space, &space->relations[rng_below(&rng, space->relations_len)],
                     raw, i, &rng)
                         : draw_value(space, i, draw.on_grid, &rng);
        double now = violation(space, given, raw, x_out);
        raw[i] = now <= least ? raw[i] : before;
        least = fmin(least, now);
    }
    return least == 0.0;
}

/* ---- comparing points ---- */

static bool is_on_grid(const struct space *space, size_t i, double x)
{
    uint64_t low = 0;
    uint64_t high = space_grid_len(space, i);
    while (low < high) {
        uint64_t middle = low + (high - low) / 2;
        double value = space_grid_at(space, i, middle);
        if (value == x) {
            return true;
        }
        low = value < x ? middle + 1 : low;
        high = value < x ? high : middle;
    }
    return isnan(x);
}

int32_t point_off_grid(const struct space *space, const double *x)
{
    for (size_t i = 0; i < space->len; i++) {
        if (!is_on_grid(space, i, x[i])) {
            return (int32_t)i;
        }
    }
    return -1;
}

bool point_equals(const struct space *space, const double *a, const double *b)
{
    for (size_t i = 0; i < space->len; i++) {
        if (a[i] != b[i] && !(isnan(a[i]) && isnan(b[i]))) {
            return false;
        }
    }
    return true;
}
