/* SPDX-License-Identifier: Apache-2.0 */
/* reader.h – a file of rows, of any size, a piece at a time. Tables and JSON are told
 * apart by what the file holds. Blocking; any thread, one at a time. */
#ifndef SERVING_SCORE_READER_H
#define SERVING_SCORE_READER_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/map.h"
#include "base/strbuf.h"
#include "serving/score/form.h"
#include "serving/score/piece.h"
#include "serving/score/row_columns.h"

enum reader_output {
    READER_SAME, /* as the input */
    READER_CSV,  /* with semicolons where the input has them */
    READER_TSV,
    READER_JSON /* lines */
};

/* Borrowed; `stop` outlives the reader. */
struct reader_config {
    const char *path; /* "-": standard input */
    enum reader_output output;
    const struct map_str *known; /* as in table_rows.h */
    const atomic_bool *stop;     /* set: whoever waits for input gets ERR_CLOSED */
};

struct reader;
/* Reads the header. */
enum err_code reader_open(const struct reader_config *config,
                          struct reader **out,
                          struct err *err) MUST_USE;
/* NULL allowed. */
void reader_close(struct reader *reader);

const struct form *reader_form(const struct reader *reader);
const struct row_columns *reader_columns(const struct reader *reader);
/* Bytes of the file; 0: nobody knows, as of a pipe. */
uint64_t reader_size(const struct reader *reader);

/* Goes on from that place if the text before it is what it was when the place was
 * noted; else stays where it is. Places come in their order, before the first piece. */
enum err_code reader_pass(struct reader *reader,
                          const struct place *place,
                          bool *same_out,
                          struct err *err) MUST_USE;
/* The next rows, at most so many, given to the caller; NULL: there are no more. Errors
 * say where. */
enum err_code reader_next(struct reader *reader,
                          size_t rows,
                          struct piece **out,
                          struct err *err) MUST_USE;

/* What a question about the piece's rows [from, to) says: its body and its type. */
const char *reader_question(const struct reader *reader,
                            const struct piece *piece,
                            size_t from,
                            size_t to,
                            struct strbuf *body);

#endif
