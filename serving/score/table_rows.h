/* SPDX-License-Identifier: Apache-2.0 */
/* table_rows.h – formats the rows of a table for requests and for the output. Pure. */
#ifndef SERVING_SCORE_TABLE_ROWS_H
#define SERVING_SCORE_TABLE_ROWS_H

#include "core/table/table_reader.h"
#include "serving/model/signature.h"
#include "serving/score/chunk.h"
#include "serving/score/form.h"
#include "serving/score/row_columns.h"

/* Lists the table's columns. A column is not sent if it has no name, or if it repeats a
 * name that the model does not read. ERR_INVALID: an input is repeated or not UTF-8. */
enum err_code table_rows_columns(const struct table_reader *table,
                                 const struct map_str *inputs,
                                 struct row_columns *out,
                                 struct err *err) MUST_USE;
/* Declares the types that the signature gives the columns. */
void table_rows_declare(struct table_reader *table,
                        const struct row_columns *columns,
                        const struct signature *signature,
                        const struct map_str *inputs);
/* Appends the start of a request body, up to its first row. */
void table_rows_add_head(const struct row_columns *columns, struct strbuf *out);
/* Appends the table's last row to the chunk's texts, and its label to `label`. */
void table_rows_add(const struct table_reader *table,
                    const struct row_columns *columns,
                    const struct form *form,
                    struct chunk *chunk,
                    struct strbuf *label);
/* Whether JSON can hold the row's unused cells. The reader has checked the others. */
enum err_code table_rows_check_utf8(const struct table_reader *table,
                                    struct err *err) MUST_USE;

#endif
