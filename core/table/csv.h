/* SPDX-License-Identifier: Apache-2.0 */
/* csv.h – reads a delimited table with a header row into JSON objects. */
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

/* Reads UTF-8 text; a delimiter of '\0' is detected. The header is the line with the
 * most `known` names, so a title or `sep=;` may precede it; without known names it is
 * the first line. A later line of known names is a new header. Empty cells, empty rows
 * and unnamed columns are omitted. ERR_INVALID with the line number: an unclosed quote,
 * too many cells, or a duplicate known name. */
enum err_code csv_parse(struct str text,
                        const struct map_str *known,
                        char delimiter,
                        struct csv_table *out,
                        struct err *err) MUST_USE;
void csv_table_fini(struct csv_table *table);
#define AUTO_CSV_TABLE CLEANUP(csv_table_fini)

#endif
