/* SPDX-License-Identifier: Apache-2.0 */
/* features.h – cuts the rows that the reader sends to a model into features, and joins
 * them again with some features taken from another row. Values stay JSON text, so the
 * model gets exactly what the file had. Pure. */
#ifndef SERVING_IMPORTANCE_FEATURES_H
#define SERVING_IMPORTANCE_FEATURES_H

#include "serving/score/score.h"

/* A column, or one number of a column of tensors. */
struct shuffled_feature {
    char *name;         /* "age" or "pixels[17]"; owned */
    const char *column; /* "age" or "pixels" */
    struct str *cells;  /* one per row; empty: the row lacks the field */
    bool is_input;      /* the model reads it */
    bool continues;     /* the tensor of the previous feature */
    bool is_shuffled;   /* the caller sets it */
};

struct features {
    VEC(struct shuffled_feature) list;
    size_t rows;
    const char *brackets; /* around a row: "{}", "[]" or "" */
    struct row_columns columns;
};

/* The cells point into `rows`. Finish `out` also after an error. */
enum err_code features_cut(const struct reader *reader,
                           const struct signature *signature,
                           const struct str *rows,
                           size_t rows_len,
                           struct features *out,
                           struct err *err);
/* Zeroed structs are allowed. */
void features_fini(struct features *features);

/* Appends a row as in a chunk, with the shuffled features of the row `donor`. */
void features_join(const struct features *features,
                   size_t row,
                   size_t donor,
                   struct strbuf *out);

#endif
