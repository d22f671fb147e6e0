/* SPDX-License-Identifier: Apache-2.0 */
/* metric_file.h – the bytes of a metrics file, as they come → points. Pure.
 *
 * A file is fed in order. When it was written anew it is fed from its beginning again;
 * what is as it was says nothing then. */
#ifndef METRICS_FORMATS_METRIC_FILE_H
#define METRICS_FORMATS_METRIC_FILE_H

#include "metrics/formats/formats.h"

enum metric_file_kind {
    METRIC_FILE_TEXT,   /* JSON, NAME=VALUE lines, or as below */
    METRIC_FILE_TABLE,  /* rows under a line of names */
    METRIC_FILE_EVENTS, /* of TensorBoard */
    METRIC_FILE_KIND_NR
};

struct metric_file;

/* `prefix` goes before the names of events: the folder they lie in; "" for none. */
struct metric_file *metric_file_create(enum metric_file_kind kind,
                                       const char *prefix) MUST_USE;
/* NULL allowed. */
void metric_file_destroy(struct metric_file *file);

/* Before it is fed: its rows are of one fold, see metric_rows.c. */
void metric_file_of_fold(struct metric_file *file,
                         struct fold_curves *folds,
                         uint64_t fold);

/* What is fed from now on was there before the attempt: it gives names of columns, but
 * no points. */
void metric_file_mute(struct metric_file *file, bool mute);

/* The next bytes. False: they are no such file, and nothing more will be read of it. */
bool metric_file_feed(struct metric_file *file,
                      struct str bytes,
                      const struct metric_sink *sink) MUST_USE;

/* It did not grow for a while: a JSON object without a newline behind it is whole. */
void metric_file_rest(struct metric_file *file, const struct metric_sink *sink);

/* Nothing follows: its last line counts without a newline too. */
void metric_file_end(struct metric_file *file, const struct metric_sink *sink);

/* It is fed from its beginning again. */
void metric_file_again(struct metric_file *file);

#endif
