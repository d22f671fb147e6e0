/* SPDX-License-Identifier: Apache-2.0 */
/* fresh.c – random points that may be suggested.
 * Owns nothing. Knows how each kind of parameter is drawn, and when drawing is
 * hopeless. Does not know history.
 *
 * Every parameter has a stream of its own, named by (seed, trial, parameter, purpose),
 * so adding a parameter changes no other's values. */
#include "samplers/fresh.h"

#include "base/mem.h"
#include "core/spec/logscale.h"
#include "core/spec/prior.h"
#include "samplers/cells.h"
#include "samplers/relate.h"
#include "samplers/walk.h"

#include <math.h>

enum {
    DRAWS_MAX = 10000,
    /* Making a point that keeps to relations takes as long as many draws. */
    RELATED_MAX = 300,
    /* So many tried points in the way mean that few others are left. */
    TRIED_MAX = 200,
    /* For the share that is allowed: an error of a tenth, and a moment's work. */
    SHARE_ALLOWED_MIN = 100,
    SHARE_DRAWS_MIN = 2000,
    SHARE_DRAWS_MAX = 100000
};

/* ---- single values ---- */

static double at_log(double low, double high, double u)
{
    double from = logscale_log(low);
    double to = logscale_log(high);
    return logscale_exp(from + u * (to - from));
}

/* Where the values are numbered from 0, so many and equally likely; else 0. */
static uint64_t bins_of(const struct space *space, size_t i)
{
    const struct param *param = &space->params[i];
    bool by_size = param->kind == PARAM_INT && param->log;
    return by_size ? 0 : space_cardinality(space, i);
}

static double unbinned_value(const struct space *space, size_t i, double u)
{
    const struct param *param = &space->params[i];
    if (param->kind == PARAM_INT) {
        return space_snap(space, i, at_log(param->low - 0.5, param->high + 0.5, u));
    }
    if (param->log) {
        return space_snap(space, i, at_log(param->low, param->high, u));
    }
    return space_snap(space, i, param->low + u * (param->high - param->low));
}

double fresh_value(const struct space *space, size_t i, double u)
{
    u = logscale_unwarp(space->params[i].warp, u);
    uint64_t bins = bins_of(space, i);
    if (bins == 0) {
        return unbinned_value(space, i, u);
    }
    uint64_t k = (uint64_t)floor(u * (double)bins);
    return space_grid_at(space, i, k < bins ? k : bins - 1);
}

static double share_between(double low, double high, double v)
{
    double share = (v - low) / (high - low);
    if (!(share > 0.0)) {
        return 0.0;
    }
    return share < 1.0 ? share : 1.0 - 0x1p-53;
}

static double unwarped_share(const struct space *space, size_t i, double v)
{
    const struct param *param = &space->params[i];
    uint64_t bins = bins_of(space, i);
    if (bins > 0) {
        double step = param->step > 0.0 ? param->step : 1.0;
        double k = nearbyint((v - param->low) / step);
        return share_between(0.0, (double)bins, k + 0.5);
    }
    double margin = param->kind == PARAM_INT ? 0.5 : 0.0;
    if (param->log) {
        return share_between(logscale_log(param->low - margin),
                             logscale_log(param->high + margin), logscale_log(v));
    }
    return share_between(param->low, param->high, v);
}

double fresh_share(const struct space *space, size_t i, double v)
{
    return logscale_warp(space->params[i].warp, unwarped_share(space, i, v));
}

static double draw(const struct space *space, size_t i, struct rng *rng)
{
    uint64_t bins = bins_of(space, i);
    return bins > 0 && space->params[i].warp == 0
               ? space_grid_at(space, i, rng_below(rng, bins))
               : fresh_value(space, i, rng_uniform(rng));
}

/* ---- points ---- */

static bool is_searchable(const struct space *space)
{
    uint64_t size = space_size(space);
    return size != 0 && size <= GRID_CELLS_MAX;
}

/* The first point, from a random start on, that may be suggested; ERR_UNSUPPORTED,
 * without a message, where the space cannot be gone through. */
static enum err_code search(const struct suggest_request *request,
                            enum rng_purpose purpose,
                            double *x_out,
                            struct err *err)
{
    const struct space *space = request->space;
    if (!is_searchable(space)) {
        return ERR_UNSUPPORTED;
    }
    uint64_t len = cells_count(space);
    struct rng rng = rng_stream(request->seed, request->trial, STR_LIT(""), purpose);
    uint64_t start = rng_below(&rng, len);
    const uint64_t parts[2][2] = { { start, len }, { 0, start } };
    bool allowed = false;
    bool found = false;
    for (size_t part = 0; part < 2 && !found; part++) {
        struct cells cells;
        cells_init(&cells, space, parts[part][0]);
        while (!found && cells_find(&cells, parts[part][1], x_out)) {
            allowed = true;
            found = !suggest_is_tried(request, x_out);
            cells_step(&cells);
        }
        cells_fini(&cells);
    }
    if (found) {
        return ERR_OK;
    }
    return allowed ? err_set(err, ERR_NOTFOUND, "every point of the space was tried")
                   : err_set(err, ERR_INVALID,
                             "'forbid' rejects all points of the space (100%%), so no "
                             "trial can be suggested");
}

/* One stream a parameter. */
static struct rng *streams_of(const struct space *space,
                              uint64_t seed,
                              uint64_t trial,
                              enum rng_purpose purpose)
{
    struct rng *streams = mem_alloc_array(space->len, sizeof *streams);
    for (size_t i = 0; i < space->len; i++) {
        streams[i] = rng_stream(seed, trial, str_from(space->params[i].name), purpose);
    }
    return streams;
}

static void
draw_raw(const struct space *space, struct rng *streams, bool by_priors, double *x_out)
{
    for (size_t i = 0; i < space->len; i++) {
        x_out[i] = by_priors && prior_is_given(&space->params[i])
                       ? prior_value(space, i, rng_uniform(&streams[i]))
                       : draw(space, i, &streams[i]);
    }
    space_prune(space, x_out);
}

/* Draws until a point will do; false when that looks hopeless. */
static bool draw_point(const struct suggest_request *request,
                       struct rng *streams,
                       enum rng_purpose purpose,
                       double *x_out,
                       size_t *tried_out,
                       size_t *forbidden_out)
{
    const struct space *space = request->space;
    const bool related = relate_can(space);
    const bool by_priors =
        prior_in_space(space) && !request->ignores_priors
        && !(purpose == RNG_STARTUP && fresh_is_unbiased(request->trial));
    /* No parameter has that name. */
    struct rng rng = rng_stream(request->seed, request->trial, STR_LIT(" "), purpose);
    size_t tried_max = is_searchable(space) ? TRIED_MAX : DRAWS_MAX;
    size_t most = related ? RELATED_MAX : DRAWS_MAX;
    *tried_out = 0;
    *forbidden_out = 0;
    while (*tried_out < tried_max && *tried_out + *forbidden_out < most) {
        draw_raw(space, streams, by_priors, x_out);
        if (related && (!by_priors || *forbidden_out >= FRESH_PRIOR_REDRAWS)
            && !relate_draw(space, &rng, x_out)) {
            ++*forbidden_out;
            return false;
        }
        if (space_is_forbidden(space, x_out)) {
            ++*forbidden_out;
        } else if (suggest_is_tried(request, x_out)) {
            ++*tried_out;
        } else {
            return true;
        }
    }
    return false;
}

enum err_code fresh_point(const struct suggest_request *request,
                          enum rng_purpose purpose,
                          double *x_out,
                          struct err *err)
{
    const struct space *space = request->space;
    struct rng *AUTO_FREE streams =
        streams_of(space, request->seed, request->trial, purpose);
    size_t tried = 0;
    size_t forbidden = 0;
    if (draw_point(request, streams, purpose, x_out, &tried, &forbidden)) {
        return ERR_OK;
    }
    if (forbidden > tried && walk_point(request, purpose, x_out)) {
        return ERR_OK;
    }
    enum err_code code = search(request, purpose, x_out, err);
    if (code != ERR_UNSUPPORTED) {
        return code;
    }
    double all = (double)(tried + forbidden) / 100.0;
    return tried == 0
               ? err_set(err, ERR_INVALID,
                         "'forbid' rejected all of %zu random points (100%%), so "
                         "no trial can be suggested",
                         forbidden)
               : err_set(err, ERR_INVALID,
                         "none of %zu random points can be suggested: 'forbid' "
                         "rejected %.1f%%, %.1f%% were tried before",
                         tried + forbidden, (double)forbidden / all,
                         (double)tried / all);
}

double fresh_allowed_share(const struct space *space, uint64_t seed)
{
    struct rng *AUTO_FREE streams = streams_of(space, seed, 0, RNG_SUGGEST);
    double *AUTO_FREE x = mem_alloc_array(space->len, sizeof *x);
    unsigned drawn = 0;
    unsigned allowed = 0;
    while (drawn < SHARE_DRAWS_MIN
           || (allowed < SHARE_ALLOWED_MIN && drawn < SHARE_DRAWS_MAX)) {
        draw_raw(space, streams, true, x);
        allowed += space_is_forbidden(space, x) ? 0 : 1;
        drawn++;
    }
    return (double)allowed / (double)drawn;
}
