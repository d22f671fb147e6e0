/* SPDX-License-Identifier: Apache-2.0 */
/* cache.h – caches the trials of one sweep in memory, for repeated queries over all
 * trials, such as those of the web page. */
#ifndef STORE_QUERY_CACHE_H
#define STORE_QUERY_CACHE_H

#include "store/query/columns.h"
#include "store/track/search.h"
#include "store/track/trial_ranking.h"

/* What a reader may keep. */
#define CACHE_BYTES_MAX ((size_t)64 * 1024 * 1024)

struct cache;

struct cache *cache_create(void);
void cache_destroy(struct cache *cache);

/* The current trials of the sweep; borrowed until the next query. NULL: the reader has
 * no cache, or there are too many trials; query the store instead. */
const struct columns *cache_columns(struct store_reader *reader, uint64_t sweep_run);
/* The same, but only if that sweep is kept already. */
const struct columns *cache_peek(struct store_reader *reader, uint64_t sweep_run);

/* The ranking of the trials, borrowed like the columns; NULL: the sweep has a single
 * objective and no constraint. It is stored in `own` if the reader does not cache
 * it. */
const struct trial_ranking *cache_ranking(struct store_reader *reader,
                                          uint64_t sweep_run,
                                          struct trial_ranking *own);

/* Appends the numbers of the matching trials, in the search's order; numeric parameters
 * sort numerically. False: the search needs more than the columns, and nothing was
 * appended. */
bool cache_search(struct store_reader *reader,
                  const struct columns *columns,
                  const struct search *search,
                  json_t *numbers);

#endif
