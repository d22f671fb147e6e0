/* SPDX-License-Identifier: Apache-2.0 */
/* split_cache.c – updates TPE's split into good and other trials row by row.
 *
 * The good trials are few and sorted, so a new row is only compared with the worst of
 * them. The others are scanned only when a good one is withdrawn or their number grows.
 */
#include "samplers/tpe/internal.h"

#include <math.h>

#include "base/base.h"
#include "base/sort.h"

enum {
    NONE = UINT32_MAX
};

struct split_cache {
    struct split split;                 /* below and rank have room for all … */
    size_t above_cap, failed_cap;       /* … the others for so many */
    uint32_t best[SPLIT_BELOW_MAX + 1]; /* split.below, best first; one more while
                                           another leaves */
    double gamma;
    size_t rows;          /* of the history, which are in it */
    VEC(uint32_t) newest; /* by trial: its newest of them; NONE: none */
    uint64_t *activity;   /* by parameter; owned */
};

/* ---- the two long lists, in the order of rows ---- */

static void list_add(uint32_t **list, size_t *len, size_t *cap, uint32_t row)
{
    *list = vec_grow(*list, cap, *len + 1, sizeof **list);
    size_t at = lower_bound_u32(*list, *len, row);
    memmove(*list + at + 1, *list + at, (*len - at) * sizeof **list);
    (*list)[at] = row;
    ++*len;
}

static bool list_remove(uint32_t *list, size_t *len, uint32_t row)
{
    size_t at = lower_bound_u32(list, *len, row);
    if (at == *len || list[at] != row) {
        return false;
    }
    vec_shift(list, at, (*len)--, sizeof *list);
    return true;
}

static void add_above(struct split_cache *cache, uint32_t row)
{
    list_add(&cache->split.above, &cache->split.above_len, &cache->above_cap, row);
}

/* ---- the good ones ---- */

/* A strict order: earlier rows first among equals. */
static bool comes_first(const struct history *history, uint32_t a, uint32_t b)
{
    return split_better(history, a, b) || (a < b && !split_better(history, b, a));
}

static void
promote(struct split_cache *cache, const struct history *history, uint32_t row)
{
    size_t at = cache->split.below_len++;
    while (at > 0 && comes_first(history, row, cache->best[at - 1])) {
        cache->best[at] = cache->best[at - 1];
        at--;
    }
    cache->best[at] = row;
}

static void promote_next(struct split_cache *cache, const struct history *history)
{
    struct split *split = &cache->split;
    size_t next = 0;
    for (size_t i = 1; i < split->above_len; i++) {
        next = split_better(history, split->above[i], split->above[next]) ? i : next;
    }
    promote(cache, history, split->above[next]);
    vec_shift(split->above, next, split->above_len--, sizeof *split->above);
}

/* Withdraws a trial's earlier row. */
static void forget(struct split_cache *cache, uint32_t row)
{
    struct split *split = &cache->split;
    if (list_remove(split->above, &split->above_len, row)
        || list_remove(split->failed, &split->failed_len, row)) {
        return;
    }
    for (size_t i = 0; i < split->below_len; i++) {
        if (cache->best[i] == row) {
            vec_shift(cache->best, i, split->below_len--, sizeof *cache->best);
            return;
        }
    }
}

/* Moves trials until so many are good as should be. */
static void settle(struct split_cache *cache, const struct history *history)
{
    struct split *split = &cache->split;
    size_t want = split_share(split->below_len + split->above_len, cache->gamma);
    while (split->below_len > want) {
        add_above(cache, cache->best[--split->below_len]);
    }
    while (split->below_len < want) {
        promote_next(cache, history);
    }
}

/* ---- rows ---- */

/* The trial's row before this one, or NONE. */
static uint32_t replace(struct split_cache *cache, uint32_t trial, uint32_t row)
{
    if (trial == HISTORY_PRIOR) {
        return NONE;
    }
    while (cache->newest.len <= trial) {
        vec_push(&cache->newest, NONE);
    }
    uint32_t before = cache->newest.ptr[trial];
    cache->newest.ptr[trial] = row;
    return before;
}

static void
see_activity(struct split_cache *cache, const struct history *history, size_t row)
{
    if (!split_counts(history, row, row + 1)) {
        return;
    }
    for (size_t i = 0; i < history->dims; i++) {
        uint64_t *seen = &cache->activity[i];
        *seen = *seen * 0x5851f42d4c957f2du + (isnan(history->x[i][row]) ? 2 : 1);
    }
}

static void
add_row(struct split_cache *cache, const struct history *history, uint32_t row)
{
    struct split *split = &cache->split;
    uint32_t before = replace(cache, history->trial[row], row);
    if (before != NONE) {
        forget(cache, before);
    }
    size_t worst = split->below_len - 1;
    if (split_has_failed(history, row, row + 1)) {
        list_add(&split->failed, &split->failed_len, &cache->failed_cap, row);
    } else if (!split_counts(history, row, row + 1)) {
        ;
    } else if (split->below_len > 0 && split_better(history, row, cache->best[worst])) {
        promote(cache, history, row);
    } else {
        add_above(cache, row);
    }
    settle(cache, history);
}

/* ---- the whole ---- */

static const char owner;

static void cache_destroy(void *data)
{
    struct split_cache *cache = data;
    split_fini(&cache->split);
    vec_fini(&cache->newest);
    mem_free(cache->activity);
    mem_free(cache);
}

static struct split_cache *cache_create(const struct history *history, double gamma)
{
    struct split_cache *cache = mem_alloc(sizeof *cache);
    cache->gamma = gamma;
    cache->activity = mem_alloc_array(history->dims, sizeof *cache->activity);
    cache->split.below = mem_alloc_array(SPLIT_BELOW_MAX, sizeof *cache->split.below);
    cache->split.rank = mem_alloc_array(SPLIT_BELOW_MAX, sizeof *cache->split.rank);
    return cache;
}

/* Writes the good ones in the order of rows. */
static void list_below(struct split_cache *cache, const struct history *history)
{
    struct split *split = &cache->split;
    for (size_t i = 0; i < split->below_len; i++) {
        size_t at = i;
        for (; at > 0 && split->below[at - 1] > cache->best[i]; at--) {
            split->below[at] = split->below[at - 1];
            split->rank[at] = split->rank[at - 1];
        }
        split->below[at] = cache->best[i];
        split->rank[at] = split_rank_of(history, cache->best, i);
    }
}

const struct split *
split_cache_get(const struct history *history, size_t rows, double gamma)
{
    static const struct split nothing;
    if (history == NULL) {
        return &nothing;
    }
    ASSERT(rows <= history->len && rows < UINT32_MAX);
    void **memo = history_memo(history, &owner, cache_destroy);
    struct split_cache *cache = *memo;
    if (cache != NULL && (rows < cache->rows || gamma != cache->gamma)) {
        cache_destroy(cache);
        cache = NULL;
    }
    cache = cache == NULL ? cache_create(history, gamma) : cache;
    *memo = cache;
    bool several = history->more.objectives + history->more.constraints > 0;
    for (; cache->rows < rows; cache->rows++) {
        see_activity(cache, history, cache->rows);
        if (!several) {
            add_row(cache, history, (uint32_t)cache->rows);
        }
    }
    if (several) {
        split_fini(&cache->split);
        split_init(&cache->split, history, rows, gamma);
    } else {
        list_below(cache, history);
    }
    return &cache->split;
}

const uint64_t *split_cache_activity(const struct history *history)
{
    const struct split_cache *cache = *history_memo(history, &owner, cache_destroy);
    return cache->activity;
}
