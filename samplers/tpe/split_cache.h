/* SPDX-License-Identifier: Apache-2.0 */
/* split_cache.h – what TPE knows of a history, kept with it from one suggestion to the
 * next, so that the next one only looks at the rows that came since.
 *
 * It follows from the rows alone: whoever asks for fewer rows than before, or asks for
 * the first time, gets the same after a look at all of them.
 */
#ifndef SAMPLERS_TPE_SPLIT_CACHE_H
#define SAMPLERS_TPE_SPLIT_CACHE_H

#include "core/history.h"
#include "samplers/tpe/split.h"

/* What split_init gives for the first `rows` rows. Borrowed until the next call. */
const struct split *
kept_split(const struct history *history, size_t rows, double gamma);

/* One number for each parameter, equal for those that were always active together in
 * the trials that ended, among the rows of the last kept_split. */
const uint64_t *kept_activity(const struct history *history);

#endif
