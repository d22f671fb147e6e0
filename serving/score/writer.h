/* SPDX-License-Identifier: Apache-2.0 */
/* writer.h – the output: pieces in their order, in a file that gets its name when it is
 * whole. Until then it lies beside as OUTPUT.part, with a journal (journal.h) by which
 * a later process goes on. Blocking; any thread, one at a time. */
#ifndef SERVING_SCORE_WRITER_H
#define SERVING_SCORE_WRITER_H

#include <stdbool.h>

#include "base/compiler.h"
#include "base/err.h"
#include "serving/score/piece.h"
#include "serving/score/reader.h"

struct writer_config {
    const char *path;  /* NULL or "-": standard output. Devices and pipes are written to
                          as they are. */
    const char *model; /* whose answers these are: another one begins anew */
    bool errors;       /* a column says why a row has no prediction */
};

struct writer;
/* Both are borrowed, the reader for as long as the writer. Looks how far an earlier
 * process came, and brings the reader there. *why_out: why its work, or a part of it,
 * is done anew; NULL: it is not; owned. */
enum err_code writer_open(const struct writer_config *config,
                          struct reader *reader,
                          struct writer **out,
                          char **why_out,
                          struct err *err) MUST_USE;
/* Rows that the output has. */
uint64_t writer_rows(const struct writer *writer);
/* ERR_USAGE: a row was refused, and there is no column for errors; what is before this
 * piece is kept. */
enum err_code
writer_add(struct writer *writer, const struct piece *piece, struct err *err) MUST_USE;
/* The output is whole. */
enum err_code writer_finish(struct writer *writer, struct err *err) MUST_USE;
/* What is not finished stays for a later process. NULL allowed. */
void writer_close(struct writer *writer);

#endif
