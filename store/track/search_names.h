/* SPDX-License-Identifier: Apache-2.0 */
/* search_names.h – resolves the bare names of a filter, such as `lr` in `lr < 0.001`.
 *
 * A name is a parameter if one of the searched runs has that parameter, and otherwise a
 * metric. In a comparison with a number only numeric values count, so `loss < 0.1` is
 * the metric even beside the parameter `loss = 'huber'`. */
#ifndef STORE_TRACK_SEARCH_NAMES_H
#define STORE_TRACK_SEARCH_NAMES_H

#include "store/track/search.h"

/* The searched runs are those below `root`, or if that is 0, those in the `len`
 * experiments, or without these, all. An unknown name fails `db`. */
void search_resolve_names(struct db *db,
                          struct filter *filter,
                          uint64_t root,
                          const int64_t *experiments,
                          size_t len);

/* The same for one clause, if the caller has checked the parameters of its runs. */
void search_resolve_name(struct db *db, struct filter_clause *clause, bool is_param);

#endif
