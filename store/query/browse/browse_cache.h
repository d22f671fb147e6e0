/* SPDX-License-Identifier: Apache-2.0 */
/* browse_cache.h – caches what sorting and filtering a table do not change: the runs of
 * its level, and the summaries of large families. Valid until the next commit. */
#ifndef STORE_QUERY_BROWSE_BROWSE_CACHE_H
#define STORE_QUERY_BROWSE_BROWSE_CACHE_H

#include "store/query/browse/children.h"

struct browse_cache;

void browse_cache_destroy(struct browse_cache *cache);

/* As selection_runs. */
struct run_set browse_cache_runs(struct store_reader *reader,
                                 const struct selection *selection);

/* As children_summarize. */
void browse_cache_summarize(struct store_reader *reader,
                            const struct selection *selection,
                            const struct tree_row *rows,
                            size_t len);

#endif
