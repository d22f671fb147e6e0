/* SPDX-License-Identifier: Apache-2.0 */
/* metric_rows.h – turns rows of named cells, from a table or from JSON, into points.
 * Pure. */
#ifndef METRICS_FORMATS_METRIC_ROWS_H
#define METRICS_FORMATS_METRIC_ROWS_H

#include "core/table/number.h"
#include "metrics/formats/fold_curves.h"
#include "metrics/formats/metric_sink.h"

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
/* Whether its name stands for steps or folds, which have whole numbers. */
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

#endif
