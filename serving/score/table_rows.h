/* SPDX-License-Identifier: Apache-2.0 */
/* table_rows.h – converts the rows of a CSV or similar file for requests and for
 * the output. Pure. */
#ifndef SERVING_SCORE_TABLE_ROWS_H
#define SERVING_SCORE_TABLE_ROWS_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/map.h"
#include "core/table/cell_reader.h"
#include "serving/score/chunk.h"
#include "serving/score/form.h"
#include "serving/score/row_columns.h"

struct table_rows {
    struct row_columns columns;
    char decimal; /* decimal mark; '\0': detected for each number */
};

/* Finds and reads the header, and detects the number format from the following rows of
 * `csv->text`. known: the model's column names, with a value for string columns. */
enum err_code table_rows_begin(struct table_rows *table,
                               struct cell_reader *csv,
                               const struct map_str *known,
                               struct err *err) MUST_USE;
/* The first line of a request about these rows: the names that the model gets. */
void table_rows_head(const struct table_rows *table, struct strbuf *out);
/* Adds the next row to the texts; *any_out: it has a cell that is not empty. */
enum err_code table_rows_next(const struct table_rows *table,
                              struct cell_reader *csv,
                              const struct form *form,
                              struct chunk *chunk,
                              bool *any_out,
                              struct err *err) MUST_USE;

#endif
