/* SPDX-License-Identifier: Apache-2.0 */
/* split.h – which trials are the good ones. */
#ifndef SAMPLERS_TPE_SPLIT_H
#define SAMPLERS_TPE_SPLIT_H

#include <stddef.h>
#include <stdint.h>

#include "core/history.h"

enum {
    SPLIT_BELOW_MAX = 25
};

/* Rows of a history, both lists in its order; owned. */
struct split {
    uint32_t *below; /* the good ones */
    uint32_t *rank;  /* how many trials are better than each of them */
    size_t below_len;
    uint32_t *above; /* the rest that ended finished or pruned */
    size_t above_len;
    uint32_t *failed; /* those that failed */
    size_t failed_len;
};

/* Divides the first `rows` rows: below gets the share gamma (rounded up, at most
 * SPLIT_BELOW_MAX) of the n finished and pruned rows: the finished by loss, earlier
 * rows first among equals, then the pruned that got furthest, the better loss first
 * among them. With several objectives or constraints: see split_results.c. history may
 * be NULL. */
void split_init(struct split *split,
                const struct history *history,
                size_t rows,
                double gamma);
void split_fini(struct split *split);

/* ---- its rules, for who keeps a split up to date (kept.h) ---- */

/* How many of n are good. */
size_t split_share(size_t n, double gamma);

/* One of the first `rows`, and what its trial came to in the end: a result, or that it
 * failed. */
bool split_counts(const struct history *history, size_t row, size_t rows);
bool split_has_failed(const struct history *history, size_t row, size_t rows);

/* True when row a is strictly better than row b. */
bool split_better(const struct history *history, size_t a, size_t b);

/* How many of `best`, best first, are better than the one there: equal trials have
 * equal ranks. */
uint32_t split_rank_of(const struct history *history, const uint32_t *best, size_t at);

#endif
