/* SPDX-License-Identifier: Apache-2.0 */
/* table_reader.h – reads a delimited table as rows of typed cells. The caller owns the
 * text, and may supply it in parts. */
#ifndef CORE_TABLE_TABLE_READER_H
#define CORE_TABLE_TABLE_READER_H

#include "base/map.h"
#include "base/vec.h"
#include "core/table/cell_reader.h"
#include "core/table/column.h"

/* Borrowed for the life of the table. */
struct table_config {
    const struct table_options *options;
    const struct map_str *known; /* names that identify the header; may be empty */
    /* A request body: commas, the header first, and rows that are complete. */
    bool is_request;
};

struct table_reader {
    struct column_context context;
    /* Set `declared`, `validated` and `unused` before table_reader_decide. A column
     * without a name has "". */
    VEC(struct typed_column) columns;
    struct table_cell *cells; /* of the last row, one for each column */
    struct cell_reader csv;   /* where the next row begins */
    size_t row_line;          /* where the last row began */
    size_t header_line;
    /* Private. */
    const struct map_str *known;
    bool has_guessed_title; /* the lines above the header may be part of the table */
    bool has_guessed_spaces;
    bool has_known_names;
    VEC(char *) names;
    struct strbuf row;
    bool blank_lines_are_rows;
};

/* Finds and reads the header of NUL-terminated text. Call table_reader_fini after
 * errors too.
 */
enum err_code table_reader_open(struct table_reader *table,
                                const struct table_config *config,
                                struct str text,
                                struct err *err) MUST_USE;
void table_reader_fini(struct table_reader *table);
#define AUTO_TABLE_READER CLEANUP(table_reader_fini)

/* Observes the rows of the text without consuming them, and returns their number.
 * is_cut: more text follows, so the last row may be incomplete. */
size_t table_reader_sample(struct table_reader *table, bool is_cut);
/* Applies --column-type and decides all columns; may be repeated. ERR_USAGE: the option
 * names no column or contradicts a declared type. */
enum err_code table_reader_decide(struct table_reader *table, struct err *err) MUST_USE;
/* Appends a line for each guess that the user should see. */
void table_reader_add_warnings(const struct table_reader *table, struct strbuf *out);

/* Reads the next row into `cells`; *found_out is false at the end of the text. Errors
 * do not name the row. If the text is a part and csv.at reaches its end, the result is
 * void: restore csv.at and csv.line, and repeat the call with more text. */
enum err_code table_reader_next(struct table_reader *table,
                                bool *found_out,
                                struct err *err) MUST_USE;

#endif
