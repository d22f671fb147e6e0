/* SPDX-License-Identifier: Apache-2.0 */
/* evaluate.h – runs a model on labelled rows, inside the trial of a check. Blocking. */
#ifndef SERVING_CHECK_EVALUATE_H
#define SERVING_CHECK_EVALUATE_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/warn.h"
#include "core/table/options.h"
#include "serving/deploy/model_folder.h"
#include "serving/engine/batching.h"
#include "serving/measure/measure.h"

/* The options that a check passes on to its trials. Strings are borrowed. */
struct evaluate_options {
    struct measure_options measure;
    struct table_options table;
    const char *params; /* a JSON object; NULL: none */
    enum batching batching;
};

struct chunk;
struct reader;

/* Supplies other rows than the file's, and takes their predictions unmeasured. */
struct evaluate_feed {
    /* As reader_next. All rows of the previous chunk have been recorded. */
    enum err_code (*next)(void *ctx,
                          struct reader *reader,
                          size_t rows,
                          struct chunk **out,
                          struct err *err);
    void (*record)(void *ctx, const struct measure_row *row); /* without its label */
    void *ctx;
    json_t *summary; /* an object that gets the fields of evaluation.json */
};

/* All borrowed. */
struct evaluate_config {
    const struct model_folder *folder;
    const char *data;  /* path of the rows */
    const char *label; /* their label column; NULL: as in held_out.h */
    const struct evaluate_options *options;
    const char *results; /* directory for result_files.h; NULL: only the metrics */
    warn_fn *log;
    const struct evaluate_feed *feed; /* NULL: none. With one, there are no results */
};

/* Rows without a label and rows that the model rejects are counted, and the first few
 * are logged. Any other failure of the model is an error. */
enum err_code evaluate(const struct evaluate_config *config,
                       struct metrics *out,
                       struct err *err) MUST_USE;

/* The value of a text from reader_label; owned. */
json_t *evaluate_parse_label(struct str text) MUST_USE;

#endif
