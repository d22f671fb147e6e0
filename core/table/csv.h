/* SPDX-License-Identifier: Apache-2.0 */
/* csv.h – tables with a header, as people and programs save them
 * (core/table/cell_reader.h).
 */
#ifndef CORE_TABLE_CSV_H
#define CORE_TABLE_CSV_H

#include "base/err.h"
#include "base/json.h"
#include "base/map.h"
#include "base/vec.h"
#include "core/table/cell_reader.h"

struct csv_table {
    json_t *rows;      /* objects by the header's names: the text of each cell */
    json_t *names;     /* of the last header, also of empty columns; NULL: no table */
    VEC(size_t) lines; /* where each row begins, from 1 */
};

/* Reads UTF-8 text. The header is the line that has the most of the `known` names, so
 * there may be a title above it, or `sep=;`; with NULL or none of them it is the first.
 * Another line of such names further down is the header of the rows beneath it.
 * Empty cells and rows are left out, and so are columns without a name. ERR_INVALID
 * with the line: a quote without its end, too many cells, a known name twice. */
enum err_code csv_parse(struct str text,
                        const struct map_str *known,
                        struct csv_table *out,
                        struct err *err) MUST_USE;
/* Moves to the header that csv_parse would find, and sets what separates the cells.
 * Gives how many known names it has. The text ends in a zero. */
size_t csv_find_header(struct cell_reader *csv, const struct map_str *known);
/* Reads the header there: a name for each column, "" where it has none, or that of a
 * column before it. *names_out is replaced. */
enum err_code csv_read_names(struct cell_reader *csv,
                             const struct map_str *known,
                             json_t **names_out,
                             struct err *err) MUST_USE;
void csv_table_fini(struct csv_table *table);
#define AUTO_CSV_TABLE CLEANUP(csv_table_fini)

#endif
