/* SPDX-License-Identifier: Apache-2.0 */
/* header.h – finds a table's header and the separator of its cells. */
#ifndef CORE_TABLE_HEADER_H
#define CORE_TABLE_HEADER_H

#include <stdbool.h>

#include "base/map.h"
#include "core/table/cell_reader.h"

/* ---- in a complete text ---- */

/* Moves to the line with the most `known` names, or else the first, sets the separator,
 * and returns the number of known names. The text must be NUL-terminated. */
size_t
header_find(struct cell_reader *csv, const struct map_str *known, char delimiter);
/* Whether the row at the current position begins with a row name, for which R writes no
 * column name: it then has one cell more than the header, and the first is quoted. */
bool header_omits_row_names(struct cell_reader csv, size_t names);
/* The last cell as a name; spaces around a known one are no part of it. */
struct str header_cell_name(const struct cell_reader *csv, const struct map_str *known);
/* Whether the row has names where others have values: tables that were put below each
 * other have a header each. known_len: the known names of the first header. */
bool header_is_repeated(struct cell_reader csv,
                        const struct map_str *known,
                        size_t known_len);
/* For a header that has no known names: moves from the presumed header to the first row
 * that is as wide as those below it. delimiter: '\0' to try all. */
void header_skip_titles(struct cell_reader *csv, char delimiter);
/* Whether a line above the header, at the current position, is about as wide as it and
 * has at least this many numbers. */
bool header_has_rows_above(struct cell_reader csv, size_t numbers_min);
/* For a header without any other delimiter: whether spaces separate the cells. is_name:
 * the whole line is a known name, so only row names can precede its values. */
bool header_has_spaced_cells(struct cell_reader csv, bool is_name);

/* ---- in a file that is still being written ---- */

/* How the cells of a header and a row correspond. */
enum table_shape {
    SHAPE_EVEN,   /* a name for each cell */
    SHAPE_INDEX,  /* the first cell has no name: it numbers the row, as R writes it */
    SHAPE_COMMAS, /* commas separate cells and stand before fractions: 1,0,75 */
    SHAPE_NR
};

struct table_fit {
    unsigned score; /* 0: it is no header of that row */
    char sep;
    enum table_shape shape;
};

/* The best interpretation of two lines as a header and a row with a number. Whitespace
 * is tried as the separator only with `blanks`, because prose has spaces too. */
struct table_fit table_fit(struct str names, struct str row, bool blanks);

#endif
