/* SPDX-License-Identifier: Apache-2.0 */
/* candidates.c – what points are worth.
 * Owns their values. Knows what may be suggested. Does not know how they were found. */
#include "samplers/gp/candidates.h"

#include <math.h>
#include <string.h>

#include "base/mem.h"
#include "core/spec/logscale.h"
#include "samplers/relate.h"

enum {
    DOUBT_EVERY = 8 /* one trial in so many may go where others failed */
};

/* Beside where trials end well, a share of that chance. What is uncertain promises
 * much, so a low chance alone would not keep the search away from where trials fail. */
#define CHANCE_SHARE 0.8

static double least_chance(const struct chance *chance)
{
    double most = 0;
    for (size_t i = 0; i < chance->len; i++) {
        const struct chance_node *node = &chance->nodes[i];
        most = node->left == 0 && node->share > most ? node->share : most;
    }
    return logscale_log(CHANCE_SHARE * most);
}

/* Where trials fail, of those that are known. */
static void chance_for(struct chance *chance,
                       const struct suggest_request *request,
                       const struct layout *layout)
{
    *chance = (struct chance){ .len = 1, .nodes = { { .share = 1 } } };
    if (!request->failures_teach) {
        return;
    }
    struct split split;
    split_init(&split, request->history, request->history_len, 0.5);
    chance_init(chance, layout->axes, request->history, &split);
    if (request->trial % DOUBT_EVERY == 0) {
        chance_doubt(chance);
    }
    split_fini(&split);
}

struct judge judge_of(const struct suggest_request *request,
                      const struct layout *layout,
                      struct chance *chance_out)
{
    chance_for(chance_out, request, layout);
    return (struct judge){ .request = request,
                           .layout = layout,
                           .chance = chance_out,
                           .chance_least = least_chance(chance_out) };
}

void spots_init(struct spots *spots, size_t room, size_t width)
{
    *spots = (struct spots){ .room = room, .width = width };
    spots->raw = mem_alloc_array(room * width, sizeof(double));
    spots->x = mem_alloc_array(room * width, sizeof(double));
    spots->worth = mem_alloc_array(room, sizeof(double));
}

void spots_fini(struct spots *spots)
{
    mem_free(spots->raw);
    mem_free(spots->x);
    mem_free(spots->worth);
}

void spots_keep(struct spots *spots, size_t i, const double *x)
{
    double *raw = spots_raw(spots, i);
    for (size_t p = 0; p < spots->width; p++) {
        raw[p] = isnan(x[p]) ? raw[p] : x[p];
    }
}

static bool may_be(const struct judge *judge, const double *x)
{
    return !space_is_forbidden(judge->request->space, x)
           && !suggest_is_tried(judge->request, x);
}

void spots_judge(struct spots *spots, const struct judge *judge)
{
    const struct space *space = judge->request->space;
    const struct layout *layout = judge->layout;
    size_t n = dense_pad(spots->len);
    double *AUTO_FREE place = mem_alloc_array(layout->dims, sizeof *place);
    double *AUTO_FREE promise = mem_alloc_array(n, sizeof *promise);
    struct matrix places = { mem_alloc_array(layout->dims * n, sizeof(double)), n };
    for (size_t i = 0; i < spots->len; i++) {
        double *x = spots_point(spots, i);
        memcpy(x, spots_raw(spots, i), spots->width * sizeof *x);
        space_prune(space, x);
        if (relate_can(space) && relate_repair(space, x)) {
            spots_keep(spots, i, x);
        }
        if (judge->promise == NULL) {
            continue;
        }
        layout_of(layout, x, place);
        for (size_t d = 0; d < layout->dims; d++) {
            places.at[d * n + i] = place[d];
        }
    }
    if (judge->promise != NULL) {
        promise_at_many(judge->promise, n, places, promise);
    }
    chance_of(judge->chance, layout->axes, spots->width, spots->len, spots->x,
              spots->worth);
    for (size_t i = 0; i < spots->len; i++) {
        promise[i] -= spots->worth[i] < judge->chance_least ? SPOTS_HOPELESS : 0;
        spots->worth[i] = may_be(judge, spots_point(spots, i))
                              ? spots->worth[i] + promise[i]
                              : -HUGE_VAL;
    }
    mem_free(places.at);
}

size_t spots_best(const struct spots *spots)
{
    size_t best = 0;
    for (size_t i = 1; i < spots->len; i++) {
        best = spots->worth[i] > spots->worth[best] ? i : best;
    }
    return best;
}
