/* SPDX-License-Identifier: Apache-2.0 */
/* split_results.h – TPE's good trials in a multi-objective or constrained sweep. */
#ifndef SAMPLERS_TPE_SPLIT_RESULTS_H
#define SAMPLERS_TPE_SPLIT_RESULTS_H

#include "samplers/tpe/split.h"

/* The `want` best of the first `rows` rows that count, or as many as are good, best
 * first, and how many are better than each. Gives how many there are. */
size_t split_best_results(const struct history *history,
                          size_t rows,
                          size_t want,
                          uint32_t *best,
                          uint32_t *rank_out);

/* The row's trial is known to miss a constraint. */
bool split_misses(const struct history *history, size_t row);

#endif
