/* SPDX-License-Identifier: Apache-2.0 */
/* split_cache.h – TPE's split, cached with the history so that a suggestion only
 * processes new rows.
 *
 * The result depends only on the rows: a request for fewer rows than before recomputes
 * it. */
#ifndef SAMPLERS_TPE_SPLIT_CACHE_H
#define SAMPLERS_TPE_SPLIT_CACHE_H

#include "core/history.h"
#include "samplers/tpe/split.h"

/* What split_init gives for the first `rows` rows. Borrowed until the next call. */
const struct split *
split_cache_get(const struct history *history, size_t rows, double gamma);

/* One number for each parameter, equal for those that were always active together in
 * the trials that ended, among the rows of the last split_cache_get. */
const uint64_t *split_cache_activity(const struct history *history);

#endif
