/* SPDX-License-Identifier: Apache-2.0 */
/* cache.h – the trials of one sweep in memory, for questions that look at all of them
 * and come again and again, as those of the web page do. */
#ifndef STORE_QUERY_CACHE_H
#define STORE_QUERY_CACHE_H

#include "store/query/columns.h"
#include "store/track/ranking.h"
#include "store/track/search.h"

/* What a reader may keep. */
#define CACHE_BYTES_MAX ((size_t)64 * 1024 * 1024)

struct cache;

struct cache *cache_create(void);
void cache_destroy(struct cache *cache);

/* The trials of the sweep as they are now; borrowed until the next question. NULL: the
 * reader keeps nothing, or there are too many; then ask the store. */
const struct columns *cache_columns(struct store_reader *reader, uint64_t sweep_run);
/* The same, but only if that sweep is kept already. */
const struct columns *cache_peek(struct store_reader *reader, uint64_t sweep_run);

/* The trials as all results of the sweep judge them, borrowed like the columns; NULL:
 * one objective judges alone. `own` has them when the reader does not keep them. */
const struct ranking *
cache_ranking(struct store_reader *reader, uint64_t sweep_run, struct ranking *own);

/* Appends the numbers of the trials that the search finds among the columns, in its
 * order; parameters that are numbers go by size. False: it asks for more than columns
 * tell, and nothing was appended. */
bool cache_search(struct store_reader *reader,
                  const struct columns *columns,
                  const struct search *search,
                  json_t *numbers);

#endif
