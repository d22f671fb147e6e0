/* SPDX-License-Identifier: Apache-2.0 */
/* split_cache.c – a split that follows its history row by row.
 * Owns what is kept with a history. Knows how one more row changes a split. Does not
 * know what makes a trial good (split.c).
 *
 * The good ones are few and stand in their order, so a new row is compared with the
 * worst of them. Only when one of them is taken back, or more may be good than before,
 * the next best is looked for among all others. */
#include "samplers/tpe/split_cache.h"

#include <math.h>
#include <string.h>

#include "base/assert.h"
#include "base/mem.h"
#include "base/vec.h"

enum {
    NONE = UINT32_MAX
};

struct kept {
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

/* Where the row stands in the list or would stand. */
static size_t place_of(const uint32_t *list, size_t len, uint32_t row)
{
    size_t low = 0;
    size_t high = len;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (list[middle] < row) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static void list_add(uint32_t **list, size_t *len, size_t *cap, uint32_t row)
{
    *list = vec_grow(*list, cap, *len + 1, sizeof **list);
    size_t at = place_of(*list, *len, row);
    memmove(*list + at + 1, *list + at, (*len - at) * sizeof **list);
    (*list)[at] = row;
    ++*len;
}

static bool list_remove(uint32_t *list, size_t *len, uint32_t row)
{
    size_t at = place_of(list, *len, row);
    if (at == *len || list[at] != row) {
        return false;
    }
    vec_shift(list, at, (*len)--, sizeof *list);
    return true;
}

static void add_above(struct kept *kept, uint32_t row)
{
    list_add(&kept->split.above, &kept->split.above_len, &kept->above_cap, row);
}

/* ---- the good ones ---- */

/* A strict order: earlier rows first among equals. */
static bool comes_first(const struct history *history, uint32_t a, uint32_t b)
{
    return split_better(history, a, b) || (a < b && !split_better(history, b, a));
}

static void promote(struct kept *kept, const struct history *history, uint32_t row)
{
    size_t at = kept->split.below_len++;
    while (at > 0 && comes_first(history, row, kept->best[at - 1])) {
        kept->best[at] = kept->best[at - 1];
        at--;
    }
    kept->best[at] = row;
}

static void promote_next(struct kept *kept, const struct history *history)
{
    struct split *split = &kept->split;
    size_t next = 0;
    for (size_t i = 1; i < split->above_len; i++) {
        next = split_better(history, split->above[i], split->above[next]) ? i : next;
    }
    promote(kept, history, split->above[next]);
    vec_shift(split->above, next, split->above_len--, sizeof *split->above);
}

/* Takes back what was known of a trial. */
static void forget(struct kept *kept, uint32_t row)
{
    struct split *split = &kept->split;
    if (list_remove(split->above, &split->above_len, row)
        || list_remove(split->failed, &split->failed_len, row)) {
        return;
    }
    for (size_t i = 0; i < split->below_len; i++) {
        if (kept->best[i] == row) {
            vec_shift(kept->best, i, split->below_len--, sizeof *kept->best);
            return;
        }
    }
}

/* Moves trials until so many are good as should be. */
static void settle(struct kept *kept, const struct history *history)
{
    struct split *split = &kept->split;
    size_t want = split_share(split->below_len + split->above_len, kept->gamma);
    while (split->below_len > want) {
        add_above(kept, kept->best[--split->below_len]);
    }
    while (split->below_len < want) {
        promote_next(kept, history);
    }
}

/* ---- rows ---- */

/* The trial's row before this one, or NONE. */
static uint32_t replace(struct kept *kept, uint32_t trial, uint32_t row)
{
    if (trial == HISTORY_PRIOR) {
        return NONE;
    }
    while (kept->newest.len <= trial) {
        vec_push(&kept->newest, NONE);
    }
    uint32_t before = kept->newest.ptr[trial];
    kept->newest.ptr[trial] = row;
    return before;
}

static void see_activity(struct kept *kept, const struct history *history, size_t row)
{
    if (!split_counts(history, row, row + 1)) {
        return;
    }
    for (size_t i = 0; i < history->dims; i++) {
        uint64_t *seen = &kept->activity[i];
        *seen = *seen * 0x5851f42d4c957f2du + (isnan(history->x[i][row]) ? 2 : 1);
    }
}

static void add_row(struct kept *kept, const struct history *history, uint32_t row)
{
    struct split *split = &kept->split;
    uint32_t before = replace(kept, history->trial[row], row);
    if (before != NONE) {
        forget(kept, before);
    }
    size_t worst = split->below_len - 1;
    if (split_has_failed(history, row, row + 1)) {
        list_add(&split->failed, &split->failed_len, &kept->failed_cap, row);
    } else if (!split_counts(history, row, row + 1)) {
        ;
    } else if (split->below_len > 0 && split_better(history, row, kept->best[worst])) {
        promote(kept, history, row);
    } else {
        add_above(kept, row);
    }
    settle(kept, history);
}

/* ---- the whole ---- */

static const char owner;

static void kept_destroy(void *data)
{
    struct kept *kept = data;
    split_fini(&kept->split);
    vec_fini(&kept->newest);
    mem_free(kept->activity);
    mem_free(kept);
}

static struct kept *kept_create(const struct history *history, double gamma)
{
    struct kept *kept = mem_alloc(sizeof *kept);
    kept->gamma = gamma;
    kept->activity = mem_alloc_array(history->dims, sizeof *kept->activity);
    kept->split.below = mem_alloc_array(SPLIT_BELOW_MAX, sizeof *kept->split.below);
    kept->split.rank = mem_alloc_array(SPLIT_BELOW_MAX, sizeof *kept->split.rank);
    return kept;
}

/* Writes the good ones in the order of rows. */
static void list_below(struct kept *kept, const struct history *history)
{
    struct split *split = &kept->split;
    for (size_t i = 0; i < split->below_len; i++) {
        size_t at = i;
        for (; at > 0 && split->below[at - 1] > kept->best[i]; at--) {
            split->below[at] = split->below[at - 1];
            split->rank[at] = split->rank[at - 1];
        }
        split->below[at] = kept->best[i];
        split->rank[at] = split_rank_of(history, kept->best, i);
    }
}

const struct split *kept_split(const struct history *history, size_t rows, double gamma)
{
    static const struct split nothing;
    if (history == NULL) {
        return &nothing;
    }
    ASSERT(rows <= history->len && rows < UINT32_MAX);
    void **memo = history_memo(history, &owner, kept_destroy);
    struct kept *kept = *memo;
    if (kept != NULL && (rows < kept->rows || gamma != kept->gamma)) {
        kept_destroy(kept);
        kept = NULL;
    }
    kept = kept == NULL ? kept_create(history, gamma) : kept;
    *memo = kept;
    bool several = history->more.objectives + history->more.constraints > 0;
    for (; kept->rows < rows; kept->rows++) {
        see_activity(kept, history, kept->rows);
        if (!several) {
            add_row(kept, history, (uint32_t)kept->rows);
        }
    }
    if (several) {
        split_fini(&kept->split);
        split_init(&kept->split, history, rows, gamma);
    } else {
        list_below(kept, history);
    }
    return &kept->split;
}

const uint64_t *kept_activity(const struct history *history)
{
    const struct kept *kept = *history_memo(history, &owner, kept_destroy);
    return kept->activity;
}
