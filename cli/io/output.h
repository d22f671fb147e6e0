/* SPDX-License-Identifier: Apache-2.0 */
/* output.h – how verbs print what they found: `-o table|json|csv|tsv` over JSON values,
 * and plain lines on stdout and stderr. */
#ifndef CLI_IO_OUTPUT_H
#define CLI_IO_OUTPUT_H

#include <stddef.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "base/strbuf.h"
#include "cli/io/io.h"
#include "cli/term/term.h"

/* Text of one object or one page of help. */
#define OUTPUT_TEXT_BYTES_MAX ((size_t)1024 * 1024)

/* One column of a table. */
struct output_column {
    const char *path;  /* "trials.finished"; "params.*" stands for all members */
    const char *title; /* with "*": put before each member's name, may be "" */
    enum output_kind kind;
};

/* Reads --output. ERR_USAGE with the nearest name. */
enum err_code
output_format_get(const struct opts *opts, enum output_format *out, struct err *err);
/* The same for a command that also takes `svg`, for which the format is OUTPUT_TABLE.
 */
enum err_code output_format_or_svg(const struct opts *opts,
                                   enum output_format *format_out,
                                   bool *svg_out,
                                   struct err *err);

/* Rows that are never all in memory: `next` gives those from a number on, and at the
 * end none. For a table it is asked twice for each. */
struct output_pages {
    enum err_code (*next)(void *ctx, size_t from, json_t **rows_out, struct err *err);
    void *ctx;
    const struct output_column *columns; /* without * */
    size_t columns_len;
};
/* Prints as output_rows and output_flush_as would; *status_out: as of the latter. */
enum err_code output_pages(const struct output_pages *pages,
                           enum output_format format,
                           int *status_out,
                           struct err *err);

/* Appends these members of the rows as CSV or TSV. */
void output_columns(const json_t *rows,
                    const char *const *paths,
                    size_t paths_len,
                    enum output_format format,
                    struct strbuf *out);

/* Appends an array of objects. Tables show the columns (those without any value are
 * left out, cut to width characters if width is not 0); csv and tsv have all members,
 * objects flattened to "params.x", in order of first appearance, and no text that a
 * spreadsheet would run (cell_text.c). */
void output_rows(const json_t *rows,
                 const struct output_column *columns,
                 size_t columns_len,
                 enum output_format format,
                 size_t width,
                 struct strbuf *out);

/* Appends one line of csv: the row's members at the paths ("params.x"), or the paths
 * themselves when row is NULL. */
void output_csv_line(const json_t *row,
                     const char *const *paths,
                     size_t paths_len,
                     struct strbuf *out);

/* Appends one object: as a table one `name  value` line a member, objects flattened. */
void output_object(const json_t *object, enum output_format format, struct strbuf *out);

#endif
