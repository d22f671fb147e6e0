/* SPDX-License-Identifier: Apache-2.0 */
/* titles.h – finds where a table begins, and what separates its cells, by the shape of
 * its first rows. */
#ifndef CORE_TABLE_TITLES_H
#define CORE_TABLE_TITLES_H

#include "core/table/cell_reader.h"

/* For a header that has no known names: moves from the presumed header to the first row
 * that is as wide as those below it. delimiter: '\0' to try all. */
void titles_skip(struct cell_reader *csv, char delimiter);
/* Whether a line above the header, at the current position, is about as wide as it and
 * has at least this many numbers. */
bool titles_look_like_rows(struct cell_reader csv, size_t numbers_min);
/* For a header without any other delimiter: whether spaces separate the cells. is_name:
 * the whole line is a known name, so only row names can precede its values. */
bool titles_has_spaced_cells(struct cell_reader csv, bool is_name);

#endif
