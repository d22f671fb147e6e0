/* SPDX-License-Identifier: Apache-2.0 */
/* search.c – draws random candidates and runs a local search from the best of them. */
#include "samplers/gp/internal.h"

#include <math.h>

#include "core/spec/logscale.h"
#include "samplers/fresh.h"
#include "samplers/relate.h"
#include "samplers/walk.h"

enum {
    CANDIDATES = 256,
    DRAWS = 4 * CANDIDATES, /* some may be forbidden */
    REPAIRS = 16,           /* if hardly any is allowed */
    STARTS = 4              /* candidates to go uphill from, by one objective */
};

static void draw_raw(const struct space *space, struct rng *rng, double *raw)
{
    for (size_t i = 0; i < space->len; i++) {
        raw[i] = fresh_value(space, i, rng_uniform(rng));
    }
}

/* Of a point that may lack values or have old ones. */
static void
fill_raw(const struct space *space, struct rng *rng, const double *x, double *raw)
{
    draw_raw(space, rng, raw);
    for (size_t i = 0; i < space->len; i++) {
        raw[i] = isnan(x[i]) ? raw[i] : space_snap(space, i, x[i]);
    }
}

/* All points of a space that has no more than candidates. */
static bool list_all(const struct space *space, struct gp_candidates *candidates)
{
    uint64_t size = space_size(space);
    if (size == 0 || size > CANDIDATES) {
        return false;
    }
    for (; candidates->len < size; candidates->len++) {
        uint64_t rest = candidates->len;
        for (size_t i = 0; i < space->len; i++) {
            uint64_t levels = space_cardinality(space, i);
            gp_candidates_raw(candidates, candidates->len)[i] =
                space_grid_at(space, i, rest % levels);
            rest /= levels;
        }
    }
    return true;
}

static void draw_candidates(const struct search *search,
                            struct rng *rng,
                            struct gp_candidates *candidates)
{
    const struct space *space = search->scorer.request->space;
    double *AUTO_FREE x = mem_alloc_array(space->len, sizeof *x);
    for (size_t draw = 0; draw < DRAWS && candidates->len < CANDIDATES; draw++) {
        double *raw = gp_candidates_raw(candidates, candidates->len);
        draw_raw(space, rng, raw);
        memcpy(x, raw, space->len * sizeof *x);
        space_prune(space, x);
        if (relate_can(space) && relate_draw(space, rng, x)) {
            gp_candidates_keep(candidates, candidates->len, x);
        }
        if (!space_is_forbidden(space, x)) {
            candidates->len++;
        } else if (draw < REPAIRS && walk_repair(search->scorer.request, x)) {
            gp_candidates_keep(candidates, candidates->len++, x);
        }
    }
    for (size_t k = 0; k < search->known_len; k++) {
        fill_raw(space, rng, search->known + k * space->len,
                 gp_candidates_raw(candidates, candidates->len++));
    }
}

/* Adds Gumbel noise, so that starts are drawn in proportion to their acquisition value.
 * The best candidate always comes first. */
static void
shuffle(struct rng *rng, const struct gp_candidates *candidates, double *order)
{
    size_t best = gp_candidates_best(candidates);
    for (size_t i = 0; i < candidates->len; i++) {
        double u = rng_uniform(rng);
        double noise = -logscale_log(-logscale_log(u > 0 ? u : 0x1p-54));
        order[i] = i == best ? HUGE_VAL : candidates->score[i] + noise;
    }
}

static size_t take_next(size_t len, double *order)
{
    size_t next = 0;
    for (size_t i = 1; i < len; i++) {
        next = order[i] > order[next] ? i : next;
    }
    order[next] = -HUGE_VAL;
    return next;
}

/* Runs a local search from the best candidates and from the known points, which come
 * last. */
static void optimize_starts(const struct search *search,
                            struct rng *rng,
                            struct gp_candidates *candidates)
{
    double *AUTO_FREE order = mem_alloc_array(candidates->len, sizeof *order);
    shuffle(rng, candidates, order);
    /* With several objectives each step costs as many times more. */
    size_t starts = STARTS / search->scorer.acquisition->objectives;
    for (size_t k = 0; k == 0 || k < starts; k++) {
        local_search_from(&search->scorer, candidates,
                          take_next(candidates->len, order));
    }
    for (size_t k = 0; k < search->known_len; k++) {
        local_search_from(&search->scorer, candidates,
                          candidates->len - search->known_len + k);
    }
}

/* The best candidate outside regions with many pruned trials. */
static size_t best_open(const struct search *search, struct gp_candidates *candidates)
{
    const struct layout *layout = search->scorer.layout;
    double *AUTO_FREE place = mem_alloc_array(layout->dims, sizeof *place);
    size_t best = gp_candidates_best(candidates);
    while (search->stopped > 0 && candidates->score[best] > -HUGE_VAL) {
        layout_of(layout, gp_candidates_point(candidates, best), place);
        if (!stopped_crowd(search->data, search->stopped, place)) {
            break;
        }
        candidates->score[best] = -HUGE_VAL;
        best = gp_candidates_best(candidates);
    }
    return best;
}

bool search_point(const struct search *search, double *x_out)
{
    const struct suggest_request *request = search->scorer.request;
    struct rng rng =
        rng_stream(request->seed, request->trial, STR_LIT(""), RNG_CANDIDATES);
    struct gp_candidates candidates;
    gp_candidates_init(&candidates, CANDIDATES + search->known_len,
                       request->space->len);
    bool all = list_all(request->space, &candidates);
    if (!all) {
        draw_candidates(search, &rng, &candidates);
    }
    gp_candidates_score(&candidates, &search->scorer);
    if (!all) {
        optimize_starts(search, &rng, &candidates);
    }
    size_t best = best_open(search, &candidates);
    bool found = candidates.score[best] > -HUGE_VAL;
    memcpy(x_out, gp_candidates_point(&candidates, best),
           request->space->len * sizeof *x_out);
    gp_candidates_fini(&candidates);
    return found;
}
