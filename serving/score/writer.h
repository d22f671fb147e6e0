/* SPDX-License-Identifier: Apache-2.0 */
/* writer.h – writes chunks in order to OUTPUT.part, which is renamed when
 * complete. A journal (journal.h) lets a later run resume. Blocking; any thread,
 * one at a time. */
#ifndef SERVING_SCORE_WRITER_H
#define SERVING_SCORE_WRITER_H

#include <stdbool.h>

#include "base/compiler.h"
#include "base/err.h"
#include "serving/score/chunk.h"
#include "serving/score/reader.h"

/* Suffixes of the files that hold an unfinished output. */
#define WRITER_PART    ".part"
#define WRITER_JOURNAL ".journal"

/* An output is resumed only if all fields but `model` are unchanged. */
struct writer_config {
    /* NULL or "-": standard output. Devices and pipes are written to directly. A name
     * that ends in .gz is compressed. */
    const char *path;
    const char *model;      /* its name, for messages */
    const char *model_hash; /* NULL: unknown, so nothing is resumed */
    const char *params;     /* JSON; NULL: none */
    const char *env;        /* NULL: the model's own */
    bool is_unbatched;      /* the model gets one row at a time */
    bool is_watched;        /* all rows must pass, so nothing is resumed */
    bool errors;            /* add an error column for rows without a prediction */
};

struct writer;
/* Both are borrowed, the reader for the writer's lifetime. Advances the reader past the
 * rows that an earlier run has written. *why_out (owned): why some of its output was
 * discarded, or NULL. */
enum err_code writer_open(const struct writer_config *config,
                          struct reader *reader,
                          struct writer **out,
                          char **why_out,
                          struct err *err) MUST_USE;
/* Rows that the output has. */
uint64_t writer_rows(const struct writer *writer);
/* Rows with an error among them. */
uint64_t writer_failed_rows(const struct writer *writer);
/* ERR_USAGE: a row was refused, and there is no column for errors; what is before this
 * chunk is kept. */
enum err_code
writer_add(struct writer *writer, const struct chunk *chunk, struct err *err) MUST_USE;
/* The output is whole. */
enum err_code writer_finish(struct writer *writer, struct err *err) MUST_USE;
/* Removes the unfinished output, including the rows of earlier runs. Only writer_close
 * may follow. */
void writer_discard(struct writer *writer);
/* Unfinished output is kept so that it can be resumed. NULL allowed. */
void writer_close(struct writer *writer);

#endif
