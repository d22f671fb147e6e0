/* SPDX-License-Identifier: Apache-2.0 */
/* search_set.h – applies a search to a set of runs, for callers that need more than the
 * next page: the number of matches, a page at any offset, or statistics.
 *
 * Conditions, values and their order are those of search_run. The time is linear in the
 * size of the set. `search->experiments` must list the experiments of all its runs; the
 * view and the parent of the search are not applied. */
#ifndef STORE_TRACK_SEARCH_SET_H
#define STORE_TRACK_SEARCH_SET_H

#include "store/track/run_set.h"
#include "store/track/search.h"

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

/* Appends `search->max` runs in the search's order, beginning with number `offset`.
 * Leaves only these in the set. */
void search_set_page(struct db *db,
                     struct search *search,
                     struct run_set *set,
                     size_t offset,
                     struct search_page *page_out);

/* Appends " FROM … WHERE …" for the index entries `x` of a metric, parameter or tag.
 * The name's key is the only value. */
void search_add_index(struct sql *sql,
                      const struct search *search,
                      enum filter_entity entity,
                      int64_t name);

#endif
