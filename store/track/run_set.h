/* SPDX-License-Identifier: Apache-2.0 */
/* run_set.h – sets of runs, and searches in them. */
#ifndef STORE_TRACK_RUN_SET_H
#define STORE_TRACK_RUN_SET_H

#include "base/base.h"
#include "store/track/search.h"

/* ---- run_set.c: a set of run keys, in which each run has a position. */

#define RUN_SET_ABSENT SIZE_MAX

/* Zeroed, it is empty. */
struct run_set {
    VEC(uint64_t) runs; /* ascending; the index of a run is its position */
    /* Private. Keys are consecutive numbers, so an array can map them. */
    uint64_t first;
    size_t span;
    uint32_t *slots; /* position + 1 of the key `first` + index; 0: absent */
};

/* To be called after pushing to `runs`, in any order. Sorts and removes duplicates. */
void run_set_seal(struct run_set *set);
void run_set_fini(struct run_set *set);
#define AUTO_RUN_SET CLEANUP(run_set_fini)

/* Keeps the runs at whose position `marks` equals `wanted`. */
void run_set_keep(struct run_set *set, const bool *marks, bool wanted);

/* The position of a run, or RUN_SET_ABSENT. */
static inline size_t run_set_find(const struct run_set *set, uint64_t run)
{
    uint64_t index = run - set->first;
    return index < set->span ? (size_t)set->slots[index] - 1 : RUN_SET_ABSENT;
}

static inline bool run_set_has(const struct run_set *set, uint64_t run)
{
    return run_set_find(set, run) != RUN_SET_ABSENT;
}

/* ---- search_set.c: applies a search to a set of runs, for callers that need more than
 * the next page: the number of matches, a page at any offset, or statistics.
 *
 * Conditions, values and their order are those of search_run. The time is linear in the
 * size of the set. `search->experiments` must list the experiments of all its runs; the
 * view and the parent of the search are not applied. */

/* The values of one key, by position in a set. */
struct search_column {
    struct search_value *values;
    size_t len;
    struct arena texts; /* owns those of the values */
};

void search_column_fini(struct search_column *column);
#define AUTO_SEARCH_COLUMN CLEANUP(search_column_fini)

struct search_column search_set_column(struct db *db,
                                       const struct search *search,
                                       const struct run_set *set,
                                       const struct filter_key *key);

/* Removes the runs that do not match the filter. */
void search_set_filter(struct db *db, const struct search *search, struct run_set *set);

/* May give runs that lack a metric a value by which they sort. */
struct search_fill {
    void (*fn)(void *ctx,
               const struct run_set *set,
               const char *metric,
               struct search_column *column);
    void *ctx;
};

/* Appends `search->max` runs in the search's order, beginning with number `offset`.
 * Leaves only these in the set. `fill` may be NULL. */
void search_set_page(struct db *db,
                     struct search *search,
                     struct run_set *set,
                     size_t offset,
                     const struct search_fill *fill,
                     struct search_page *page_out);

/* Appends " FROM … WHERE …" for the index entries `x` of a metric, parameter or tag.
 * The name's key is the only value. */
void search_add_index(struct sql *sql,
                      const struct search *search,
                      enum filter_entity entity,
                      int64_t name);

#endif
