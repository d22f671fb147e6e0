/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of metrics/formats/ use. */
#ifndef METRICS_FORMATS_INTERNAL_H
#define METRICS_FORMATS_INTERNAL_H

#include <stddef.h>
#include <stdint.h>

#include "core/table/table.h"
#include "metrics/formats/formats.h"

/* ---- named_rows.c ---- */

struct named_cell {
    const char *column; /* borrowed from its row_column */
    size_t row;
    double value;
    char *name; /* owned: the row's label, and the column */
};

/* Of one file. Zeroed: none yet. */
struct named_rows {
    VEC(struct named_cell) cells;
    bool is_curve;
};

/* For each number of a row that has no step. The label may be empty. */
void named_rows_add(struct named_rows *rows,
                    const struct metric_names *names,
                    struct named_cell cell,
                    struct str label);
/* Once the file is complete. */
void named_rows_emit(const struct named_rows *rows, const struct metric_sink *sink);
void named_rows_fini(struct named_rows *rows);

/* ---- metric_rows.c: turns rows of named cells, from a table or from JSON, into
 * points. Pure. */

struct metric_rows; /* of one file */
struct row_column;  /* a name, known for as long as its file */

struct metric_rows *metric_rows_create(void) MUST_USE;
/* All rows are of this fold, which others of the `folds` (borrowed) follow. Without it
 * a column may name folds. */
void metric_rows_of_fold(struct metric_rows *rows,
                         struct fold_curves *folds,
                         uint64_t fold);
/* NULL allowed. */
void metric_rows_destroy(struct metric_rows *rows);

bool metric_rows_is_fold(struct str name);
/* The column of that name; NULL: there are too many. */
struct row_column *metric_rows_column(struct metric_rows *rows, struct str name);
/* As it is stored. */
const char *row_column_name(const struct row_column *column);
/* Whether the column's name denotes steps or folds, which are integers. */
bool row_column_is_integer(const struct row_column *column);

/* The next cell of the row; its text is read at once. */
void metric_rows_cell(struct metric_rows *rows,
                      struct row_column *column,
                      enum cell_kind is,
                      double value,
                      struct str text);

struct row_place {
    size_t
        number;   /* in the file, from 0: there it stands again when all is rewritten */
    bool counted; /* which is its step, if no column tells one */
    bool muted;   /* it was there before the attempt */
};
/* The row is whole: tells its points, if they are news. */
void metric_rows_end(struct metric_rows *rows,
                     struct row_place place,
                     const struct metric_sink *sink);

/* No row follows. */
void metric_rows_finish(struct metric_rows *rows, const struct metric_sink *sink);

/* ---- metric_json.c: reads rows from JSON metrics files. Pure.
 *
 * A row is an object with numbers. It may be on one line or several, in an array, or in
 * a list inside another object (`log_history` of a Trainer). Lists of numbers are
 * curves (Keras' `history.history`). */

struct metric_json;

struct metric_json *metric_json_create(struct metric_rows *rows) MUST_USE;
/* NULL allowed. */
void metric_json_destroy(struct metric_json *json);

/* Whether the line belongs to a document: it begins one, or one is open. */
bool metric_json_takes(const struct metric_json *json, struct str line);
/* Feeds the next line. False if it was a complete document that cannot be parsed. */
bool metric_json_line(struct metric_json *json,
                      struct str line,
                      bool muted,
                      const struct metric_sink *sink) MUST_USE;

/* Its file begins again. */
void metric_json_rewind(struct metric_json *json);
/* Nothing follows: of a list that did not end its whole items count. */
void metric_json_finish(struct metric_json *json, const struct metric_sink *sink);

/* ---- metric_table.c: reads rows from the lines of a table while a program writes it.
 * Pure. */

struct metric_table;

/* `any`: the file is declared to be a table. Otherwise it may be arbitrary text, and
 * only a clear table is accepted. */
struct metric_table *metric_table_create(struct metric_rows *rows, bool any) MUST_USE;
/* NULL allowed. */
void metric_table_destroy(struct metric_table *table);

/* The next line, trimmed, also an empty one. */
void metric_table_line(struct metric_table *table,
                       struct str line,
                       bool muted,
                       const struct metric_sink *sink);
/* Whether it is a row with numbers under the names so far. */
bool metric_table_takes(struct metric_table *table,
                        struct str line,
                        struct metric_names *names);

enum row_quotes {
    QUOTES_CLOSED,
    QUOTES_OPEN, /* a quoted cell goes on in the next line */
    QUOTES_STRAY /* a quote has taken in other rows by mistake */
};
/* Of one or several lines, as a row below the header or the words that wait. */
enum row_quotes metric_table_quotes(struct metric_table *table, struct str row);

/* Its file begins again. */
void metric_table_rewind(struct metric_table *table);
/* No line follows. */
void metric_table_finish(struct metric_table *table, const struct metric_sink *sink);

#endif
