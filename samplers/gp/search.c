/* SPDX-License-Identifier: Apache-2.0 */
/* search.c – random points, and uphill from the most promising ones.
 * Owns the points to begin from. Knows how they are drawn. Does not know what makes
 * them good. */
#include "samplers/gp/search.h"

#include <math.h>
#include <string.h>

#include "base/mem.h"
#include "core/spec/logscale.h"
#include "samplers/fresh.h"
#include "samplers/gp/local_search.h"
#include "samplers/gp/stopped.h"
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
static bool list_all(const struct space *space, struct spots *spots)
{
    uint64_t size = space_size(space);
    if (size == 0 || size > CANDIDATES) {
        return false;
    }
    for (; spots->len < size; spots->len++) {
        uint64_t rest = spots->len;
        for (size_t i = 0; i < space->len; i++) {
            uint64_t levels = space_cardinality(space, i);
            spots_raw(spots, spots->len)[i] = space_grid_at(space, i, rest % levels);
            rest /= levels;
        }
    }
    return true;
}

static void
draw_candidates(const struct search *search, struct rng *rng, struct spots *spots)
{
    const struct space *space = search->judge.request->space;
    double *AUTO_FREE x = mem_alloc_array(space->len, sizeof *x);
    for (size_t draw = 0; draw < DRAWS && spots->len < CANDIDATES; draw++) {
        double *raw = spots_raw(spots, spots->len);
        draw_raw(space, rng, raw);
        memcpy(x, raw, space->len * sizeof *x);
        space_prune(space, x);
        if (relate_can(space) && relate_draw(space, rng, x)) {
            spots_keep(spots, spots->len, x);
        }
        if (!space_is_forbidden(space, x)) {
            spots->len++;
        } else if (draw < REPAIRS && walk_repair(search->judge.request, x)) {
            spots_keep(spots, spots->len++, x);
        }
    }
    for (size_t k = 0; k < search->known_len; k++) {
        fill_raw(space, rng, search->known + k * space->len,
                 spots_raw(spots, spots->len++));
    }
}

/* Adds noise so that a start is drawn by what it promises, the best one always. */
static void shuffle(struct rng *rng, const struct spots *spots, double *order)
{
    size_t best = spots_best(spots);
    for (size_t i = 0; i < spots->len; i++) {
        double u = rng_uniform(rng);
        double noise = -logscale_log(-logscale_log(u > 0 ? u : 0x1p-54));
        order[i] = i == best ? HUGE_VAL : spots->worth[i] + noise;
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

/* Goes uphill from the most promising spots and the known ones, which stand last. */
static void climb_all(const struct search *search, struct rng *rng, struct spots *spots)
{
    double *AUTO_FREE order = mem_alloc_array(spots->len, sizeof *order);
    shuffle(rng, spots, order);
    /* With several objectives each step costs as many times more. */
    size_t starts = STARTS / search->judge.promise->objectives;
    for (size_t k = 0; k == 0 || k < starts; k++) {
        climb_up(&search->judge, spots, take_next(spots->len, order));
    }
    for (size_t k = 0; k < search->known_len; k++) {
        climb_up(&search->judge, spots, spots->len - search->known_len + k);
    }
}

/* The best spot, passing over those where stopped trials crowd. */
static size_t best_open(const struct search *search, struct spots *spots)
{
    const struct layout *layout = search->judge.layout;
    double *AUTO_FREE place = mem_alloc_array(layout->dims, sizeof *place);
    size_t best = spots_best(spots);
    while (search->stopped > 0 && spots->worth[best] > -HUGE_VAL) {
        layout_of(layout, spots_point(spots, best), place);
        if (!stopped_crowd(search->seen, search->stopped, place)) {
            break;
        }
        spots->worth[best] = -HUGE_VAL;
        best = spots_best(spots);
    }
    return best;
}

bool search_point(const struct search *search, double *x_out)
{
    const struct suggest_request *request = search->judge.request;
    struct rng rng =
        rng_stream(request->seed, request->trial, STR_LIT(""), RNG_CANDIDATES);
    struct spots spots;
    spots_init(&spots, CANDIDATES + search->known_len, request->space->len);
    bool all = list_all(request->space, &spots);
    if (!all) {
        draw_candidates(search, &rng, &spots);
    }
    spots_judge(&spots, &search->judge);
    if (!all) {
        climb_all(search, &rng, &spots);
    }
    size_t best = best_open(search, &spots);
    bool found = spots.worth[best] > -HUGE_VAL;
    memcpy(x_out, spots_point(&spots, best), request->space->len * sizeof *x_out);
    spots_fini(&spots);
    return found;
}
