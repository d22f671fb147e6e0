/* SPDX-License-Identifier: Apache-2.0 */
/* predictions.h – the columns appended to the input's: `prediction`, or the fields
 * of object predictions, and optionally `error`. Pure. */
#ifndef SERVING_SCORE_PREDICTIONS_H
#define SERVING_SCORE_PREDICTIONS_H

#include <stdbool.h>

#include "base/err.h"
#include "base/json.h"
#include "serving/score/chunk.h"
#include "serving/score/form.h"
#include "serving/score/row_columns.h"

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
enum err_code predictions_load(struct predictions *out,
                               const json_t *saved,
                               struct err *err) MUST_USE;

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
                              struct err *err) MUST_USE;

#endif
