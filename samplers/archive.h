/* SPDX-License-Identifier: Apache-2.0 */
/* archive.h – a bounded set of the best trials of a multi-objective sweep, however long
 * its history is. */
#ifndef SAMPLERS_ARCHIVE_H
#define SAMPLERS_ARCHIVE_H

#include "core/history.h"

enum {
    ARCHIVE_LEAST = 256, /* of that many none is left out */
    ARCHIVE_MOST = 512
};

/* At most ARCHIVE_MOST finished trials among the first `rows` rows, ascending: those
 * with the least constraint violation, then the best Pareto rank, then the largest
 * crowding distance. Depends only on the rows. Borrowed until the next call. */
const uint32_t *
archive_rows(const struct history *history, size_t rows, size_t *len_out);

/* By how much a row misses all constraints together; 0: they hold; NaN: not known. */
double archive_missed(const struct history *history, size_t row);

/* Writes a row's objectives, the unknown ones as bad as can be. */
void archive_losses(const struct history *history, size_t row, double *losses_out);

#endif
