/* SPDX-License-Identifier: Apache-2.0 */
/* object_rows.h – reads rows that are JSON objects: one per line, spread over
 * lines, or the items of a list. Pure. */
#ifndef SERVING_SCORE_OBJECT_ROWS_H
#define SERVING_SCORE_OBJECT_ROWS_H

#include "base/compiler.h"
#include "base/err.h"
#include "serving/score/chunk.h"
#include "serving/score/form.h"
#include "serving/score/row_columns.h"

/* A place in text that holds objects. */
struct object_reader {
    struct str text;
    size_t at;
    size_t line; /* from 1 */
};

/* Skips the separators between objects. */
void object_rows_skip(struct object_reader *reader);
/* Adds the object at the place to the texts, and its label to `label`. ERR_AGAIN: its
 * end is not in the text. ERR_INVALID: there is no object, or it has a member that is
 * none of the columns; for JSON as output they do not matter. */
enum err_code object_rows_next(const struct row_columns *columns,
                               struct object_reader *reader,
                               const struct form *form,
                               struct chunk *chunk,
                               struct strbuf *label,
                               struct err *err) MUST_USE;
/* Adds the fields of the text's objects as columns, in the order of their first
 * appearance. False: some object has them in another order. */
bool object_rows_columns(struct object_reader reader, struct row_columns *out);

#endif
