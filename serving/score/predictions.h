/* SPDX-License-Identifier: Apache-2.0 */
/* predictions.h – what stands behind the input's columns: `prediction`, or the members
 * of predictions that are objects, and maybe `error`. Pure. */
#ifndef SERVING_SCORE_PREDICTIONS_H
#define SERVING_SCORE_PREDICTIONS_H

#include <stdbool.h>

#include "base/err.h"
#include "base/json.h"
#include "serving/score/form.h"
#include "serving/score/piece.h"
#include "serving/score/row_columns.h"

struct predictions {
    struct row_columns
        columns; /* `asked` is a member's own name; NULL: the whole value */
    char *error; /* name of the column for errors; NULL: there is none */
};
void predictions_fini(struct predictions *predictions);

/* Columns for answers as this piece's first good one. Names that the input has get a
 * number. */
void predictions_find(struct predictions *out,
                      const struct piece *piece,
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
/* Appends what the model says of a row. ERR_CORRUPT: it does not fit the columns, and
 * there is none for errors. */
enum err_code predictions_add(const struct predictions *predictions,
                              const struct form *form,
                              const struct reply *reply,
                              struct strbuf *out,
                              struct err *err) MUST_USE;

#endif
