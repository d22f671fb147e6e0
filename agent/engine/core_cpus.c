/* SPDX-License-Identifier: Apache-2.0 */
/* core_cpus.c – which CPUs an attempt gets for itself.
 * Owns the choice. Knows nodes and cores by their numbers only. Does not know attempts,
 * nor how many CPUs one should have. */
#include "agent/engine/core_cpus.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/mem.h"
#include "base/minmax.h"

uint32_t cpu_set_count(const struct cpu_set *set)
{
    uint32_t n = 0;
    for (size_t i = 0; i < CPUS_PER_AGENT_MAX / 64; i++) {
        for (uint64_t bits = set->bits[i]; bits != 0; bits &= bits - 1) {
            n++;
        }
    }
    return n;
}

static int place_compare(const void *a, const void *b)
{
    const struct cpu_place *x = a;
    const struct cpu_place *y = b;
    if (x->node != y->node) {
        return x->node < y->node ? -1 : 1;
    }
    if (x->core != y->core) {
        return x->core < y->core ? -1 : 1;
    }
    return x->cpu < y->cpu ? -1 : x->cpu > y->cpu;
}

void cpu_places_sort(struct cpu_place *places, size_t len)
{
    if (len > 0) {
        qsort(places, len, sizeof *places, place_compare);
    }
}

void cpu_pool_init(struct cpu_pool *pool, const struct cpu_place *places, size_t len)
{
    ASSERT(len <= CPUS_PER_AGENT_MAX);
    *pool = (struct cpu_pool){ .len = len };
    if (len > 0) {
        pool->places = mem_dup(places, len * sizeof *places);
        cpu_places_sort(pool->places, len);
    }
}

void cpu_pool_fini(struct cpu_pool *pool)
{
    mem_free(pool->places);
    *pool = (struct cpu_pool){};
}

/* Places [from, to) that are one node's or one core's. */
struct span {
    size_t from, to;
    uint32_t free;
};

static bool is_same(const struct cpu_place *a, const struct cpu_place *b, bool core)
{
    return a->node == b->node && (!core || a->core == b->core);
}

/* The node (or core) within the span that has most CPUs free, the first of several. */
static struct span freest(const struct cpu_pool *pool, struct span within, bool core)
{
    struct span best = {};
    size_t at = within.from;
    while (at < within.to) {
        struct span one = { .from = at };
        for (; at < within.to
               && is_same(&pool->places[one.from], &pool->places[at], core);
             at++) {
            one.free += cpu_set_has(&pool->taken, pool->places[at].cpu) ? 0 : 1;
        }
        one.to = at;
        best = one.free > best.free ? one : best;
    }
    return best;
}

/* Takes up to n free CPUs of one core; gives how many. */
static uint32_t
core_take(struct cpu_pool *pool, struct span core, uint32_t n, struct cpu_set *out)
{
    uint32_t taken = 0;
    for (size_t i = core.from; i < core.to && taken < n; i++) {
        uint32_t cpu = pool->places[i].cpu;
        if (!cpu_set_has(&pool->taken, cpu)) {
            cpu_set_add(&pool->taken, cpu);
            cpu_set_add(out, cpu);
            taken++;
        }
    }
    pool->taken_len += taken;
    return taken;
}

bool cpu_pool_take(struct cpu_pool *pool, uint32_t n, struct cpu_set *out)
{
    ASSERT(n > 0);
    if (pool->len - pool->taken_len < n) {
        return false;
    }
    memset(out, 0, sizeof *out);
    while (n > 0) {
        struct span node = freest(pool, (struct span){ .to = pool->len }, false);
        ASSERT(node.free > 0);
        for (uint32_t left = MIN_OF(node.free, n); left > 0;) {
            uint32_t taken = core_take(pool, freest(pool, node, true), left, out);
            ASSERT(taken > 0);
            left -= taken;
            n -= taken;
        }
    }
    return true;
}

void cpu_pool_give(struct cpu_pool *pool, const struct cpu_set *set)
{
    uint32_t n = cpu_set_count(set);
    for (size_t i = 0; i < CPUS_PER_AGENT_MAX / 64; i++) {
        ASSERT((pool->taken.bits[i] & set->bits[i]) == set->bits[i]);
        pool->taken.bits[i] &= ~set->bits[i];
    }
    ASSERT(pool->taken_len >= n);
    pool->taken_len -= n;
}
