/* SPDX-License-Identifier: Apache-2.0 */
/* reader.h – streams a file of rows in chunks, detecting whether it is a table or
 * JSON. Blocking; any thread, one at a time. */
#ifndef SERVING_SCORE_READER_H
#define SERVING_SCORE_READER_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/strbuf.h"
#include "core/table/options.h"
#include "serving/model/signature.h"
#include "serving/score/chunk.h"
#include "serving/score/form.h"
#include "serving/score/row_columns.h"

enum reader_output {
    READER_SAME, /* as the input */
    READER_CSV,  /* with semicolons where the input has them */
    READER_TSV,
    READER_JSON /* lines */
};

/* What it points to outlives the reader. */
struct reader_config {
    const char *path; /* "-": standard input */
    enum reader_output output;
    const struct signature *signature; /* NULL: none */
    struct table_options options;
    const atomic_bool
        *stop; /* once set, a read that waits for input returns ERR_CLOSED */
};

struct reader;
/* Reads the header, and decides each column's type from the first rows. */
enum err_code reader_open(const struct reader_config *config,
                          struct reader **out,
                          struct err *err) MUST_USE;
/* NULL allowed. */
void reader_close(struct reader *reader);

const struct form *reader_form(const struct reader *reader);
const struct row_columns *reader_columns(const struct reader *reader);
/* Bytes of the text; 0: unknown, as for a pipe or a compressed file. */
uint64_t reader_size(const struct reader *reader);
/* Guesses that the user should see, each a line that ends in a newline; "": none.
 * reader_next may append lines. */
const char *reader_warnings(const struct reader *reader);
/* Appends how cells are read. Rows that were read under another description may have
 * had other values. */
void reader_describe(const struct reader *reader, struct strbuf *out);

/* Leaves a column out of requests. Call it before reader_next and reader_warnings. */
void reader_set_label(struct reader *reader, size_t column);
/* Declares mlmodel.id_column; call it as early. ERR_USAGE: the input cannot have it. */
enum err_code
reader_set_id(struct reader *reader, const char *name, struct err *err) MUST_USE;
/* The label of a row of the last chunk as a JSON value, null if it is missing. */
struct str reader_label(const struct reader *reader, size_t row);

/* Skips to that place if the text before it is unchanged; otherwise does not move. Pass
 * places in order, before reading the first chunk. */
enum err_code reader_pass(struct reader *reader,
                          const struct place *place,
                          bool *same_out,
                          struct err *err) MUST_USE;
/* Reads up to this many rows into a chunk that the caller owns; NULL at the end. Errors
 * name the row and line. */
enum err_code reader_next(struct reader *reader,
                          size_t rows,
                          struct chunk **out,
                          struct err *err) MUST_USE;

/* Builds the request body, a JSON object, for rows [from, to) of the chunk, and returns
 * its content type. */
const char *reader_request(const struct reader *reader,
                           const struct chunk *chunk,
                           size_t from,
                           size_t to,
                           struct strbuf *body);

#endif
