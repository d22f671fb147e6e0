/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of serving/score/ use. */
#ifndef SERVING_SCORE_INTERNAL_H
#define SERVING_SCORE_INTERNAL_H

#include "base/base.h"
#include "base/json.h"
#include "core/table/table.h"
#include "package/blob.h"
#include "serving/model/model.h"
#include "serving/score/score.h"

/* ---- gzip_output.c: writes a gzip file in blocks. A later process can cut the file
 * after any block and continue it. Pure. */

/* All that is needed to continue a file. Zeroed: the file is empty. */
struct gzip_output {
    uint32_t crc;   /* CRC-32 of the text so far */
    uint64_t bytes; /* its length, uncompressed */
};

/* Appends the next bytes of the file. The text has at most 1 GiB, and only the last one
 * may be empty. */
void gzip_output_add(struct gzip_output *gzip,
                     struct str text,
                     bool is_last,
                     struct strbuf *out);

/* ---- journal.c: records the progress of an unfinished output in a file next to it.
 *
 * The first line holds all settings that affect the output. Each later line is a
 * checkpoint: a position in the input, and the output bytes for it that are on disk.
 * Blocking; one thread at a time. */

struct journal_mark {
    struct place place;
    uint64_t bytes;          /* of the output */
    uint32_t checksum;       /* CRC-32 of them */
    uint64_t failed;         /* rows in it that have an error */
    struct gzip_output gzip; /* zeroed if the output is not compressed */
};

struct journal {
    int fd;
    char *path;
    json_t *head; /* NULL: there was no journal, or none that can be read */
    VEC(struct journal_mark) marks;
};

/* Reads it, or makes an empty one. ERR_LOCKED: another process writes this output. */
enum err_code journal_open(const char *path, struct journal *out, struct err *err);
/* Restarts the journal with this head, which is borrowed. */
enum err_code journal_begin(struct journal *journal, json_t *head, struct err *err);
/* Forgets the marks from `len` on. */
enum err_code journal_cut(struct journal *journal, size_t len, struct err *err);
enum err_code
journal_add(struct journal *journal, const struct journal_mark *mark, struct err *err);
/* Removes the file; it stays open. */
void journal_remove(struct journal *journal);
void journal_close(struct journal *journal);

/* ---- model_hash.c: identifies a model by the content of its files. Blocking. */

/* Hashes the relative names and the contents of the files that a package of the
 * directory would hold. The output file, its .part and its .journal do not count if
 * they are in the directory. */
enum err_code model_hash(const char *directory,
                         const char *output,
                         struct blob_hash *out,
                         struct err *err);

/* ---- object_rows.c: reads rows that are JSON objects: one per line, spread over
 * lines, or the items of a list. Pure. */

/* A place in text that holds objects. */
struct object_reader {
    struct str text;
    size_t at;
    size_t line; /* from 1 */
};

/* Skips the separators between objects. */
void object_rows_skip(struct object_reader *reader);
/* Appends the reader's next object to the chunk, and its label to `label`. ERR_AGAIN:
 * the object is incomplete. ERR_INVALID: there is no object, or it has a field without
 * a column, which is allowed if the output is JSON. */
enum err_code object_rows_next(const struct row_columns *columns,
                               struct object_reader *reader,
                               const struct form *form,
                               struct chunk *chunk,
                               struct strbuf *label,
                               struct err *err);
/* Adds the fields of the text's objects as columns, in the order of their first
 * appearance. False: some object has them in another order. */
bool object_rows_columns(struct object_reader reader, struct row_columns *out);

/* ---- pace.c: flow control: the number of rows in flight, and the chunk size. Pure.
 *
 * A model may take a microsecond or a minute per row, so the window starts small
 * and grows while responses are fast. */

struct pace {
    size_t workers; /* that share the rows, at least 1 */
    size_t rows;    /* maximum number in flight */
};

void pace_init(struct pace *pace, size_t workers);
/* The size of the next chunk while `open` rows are in flight; 0: wait. */
size_t pace_chunk(const struct pace *pace, size_t open);
/* Records that these rows completed after this time, including queueing. */
void pace_completed(struct pace *pace, size_t rows, int64_t ms);

/* ---- predictions.c: the columns appended to the input's: `prediction`, or the fields
 * of object predictions, and optionally `error`. Pure. */

struct predictions {
    struct row_columns
        columns; /* `sent` is the key in the prediction; NULL: the whole value */
    char *error; /* name of the column for errors; NULL: there is none */
};
void predictions_fini(struct predictions *predictions);

/* Whether any row of the chunk was successful. */
bool predictions_exist(const struct chunk *chunk);
/* Derives the columns from the chunk's first successful prediction. Names that the
 * input already has get a number. */
void predictions_find(struct predictions *out,
                      const struct chunk *chunk,
                      const struct row_columns *input,
                      bool errors);
/* For a later process; new reference. */
json_t *predictions_save(const struct predictions *predictions);
enum err_code
predictions_load(struct predictions *out, const json_t *saved, struct err *err);

/* Appends the names, as cells of a header. */
void predictions_titles(const struct predictions *predictions,
                        const struct form *form,
                        struct strbuf *out);
/* Appends the cells of a row's prediction and error. Fails if the row was rejected, or
 * with ERR_CORRUPT if its prediction does not fit the columns; the error column, if
 * there is one, then holds the message. */
enum err_code predictions_add(const struct predictions *predictions,
                              const struct form *form,
                              const struct reply *reply,
                              struct strbuf *out,
                              struct err *err);

/* ---- table_rows.c: formats the rows of a table for requests and for the output. Pure.
 */

/* Lists the table's columns. A column is not sent if it has no name, or if it repeats a
 * name that the model does not read. ERR_INVALID: an input is repeated or not UTF-8. */
enum err_code table_rows_columns(const struct table_reader *table,
                                 const struct map_str *inputs,
                                 struct row_columns *out,
                                 struct err *err);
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
enum err_code table_rows_check_utf8(const struct table_reader *table, struct err *err);

#endif
