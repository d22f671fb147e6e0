/* SPDX-License-Identifier: Apache-2.0 */
/* ranking.c – an indexable skip list (Pugh, "Skip lists", CACM 33, 1990, and his
 * "Cookbook", 1990). A node's height follows from its insertion index, so the same
 * numbers always give the same list. */
#include "core/ranking.h"

#include <math.h>

#include "base/rng.h"

void ranking_fini(struct ranking *ranking)
{
    vec_fini(&ranking->nodes);
    vec_fini(&ranking->links);
}

size_t ranking_len(const struct ranking *ranking)
{
    return ranking->nodes.len > 0 ? ranking->nodes.len - 1 : 0;
}

static struct rank_link *
link_of(const struct ranking *ranking, uint32_t node, unsigned level)
{
    return &ranking->links.ptr[ranking->nodes.ptr[node].links + level];
}

static void add_node(struct ranking *ranking, double value, unsigned levels)
{
    struct rank_node node = { .value = value, .links = (uint32_t)ranking->links.len };
    for (unsigned i = 0; i < levels; i++) {
        vec_push(&ranking->links, ((struct rank_link){ .width = 1 }));
    }
    vec_push(&ranking->nodes, node);
}

/* One in four is higher than 1, one in 16 higher than 2, … */
static unsigned levels_of(uint32_t node)
{
    static const uint32_t key[2] = {};
    uint32_t counter[4] = { node };
    uint32_t out[4];
    rng_philox4x32(counter, key, out);
    unsigned levels = 1;
    for (uint32_t bits = out[0]; levels < RANKING_LEVELS && (bits & 3u) == 0;
         bits >>= 2) {
        levels++;
    }
    return levels;
}

/* Puts the newest node behind those before it: on each level one, and how many numbers
 * stand up to there. */
static void join(struct ranking *ranking,
                 const uint32_t *before,
                 const uint32_t *passed,
                 unsigned levels)
{
    uint32_t node = (uint32_t)ranking->nodes.len - 1;
    for (unsigned i = 0; i < RANKING_LEVELS; i++) {
        struct rank_link *link = link_of(ranking, before[i], i);
        uint32_t width = passed[0] - passed[i];
        if (i < levels) {
            *link_of(ranking, node, i) =
                (struct rank_link){ .next = link->next, .width = link->width - width };
            *link = (struct rank_link){ .next = node, .width = width + 1 };
        } else {
            link->width++;
        }
    }
}

void ranking_add(struct ranking *ranking, double value)
{
    uint32_t before[RANKING_LEVELS];
    uint32_t passed[RANKING_LEVELS];
    uint32_t at = 0;
    uint32_t place = 0;
    static_assert(TRIALS_MAX < UINT32_MAX / 2, "links have numbers too");
    if (ranking->nodes.len == 0) {
        add_node(ranking, -HUGE_VAL, RANKING_LEVELS);
    }
    for (unsigned i = RANKING_LEVELS; i-- > 0;) {
        const struct rank_link *link = link_of(ranking, at, i);
        while (link->next != 0 && ranking->nodes.ptr[link->next].value < value) {
            place += link->width;
            at = link->next;
            link = link_of(ranking, at, i);
        }
        before[i] = at;
        passed[i] = place;
    }
    unsigned levels = levels_of((uint32_t)ranking->nodes.len);
    add_node(ranking, value, levels);
    join(ranking, before, passed, levels);
    if (value == 0) {
        ranking->zeros[signbit(value) ? 1 : 0] = true;
    }
}

double ranking_kth(const struct ranking *ranking, size_t k)
{
    uint32_t at = 0;
    size_t left = k + 1;
    ASSERT(k < ranking_len(ranking));
    for (unsigned i = RANKING_LEVELS; i-- > 0;) {
        const struct rank_link *link = link_of(ranking, at, i);
        while (link->width <= left) { /* the last one leads behind all numbers */
            left -= link->width;
            at = link->next;
            link = link_of(ranking, at, i);
        }
    }
    ASSERT(left == 0);
    return ranking->nodes.ptr[at].value;
}
