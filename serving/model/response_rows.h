/* SPDX-License-Identifier: Apache-2.0 */
/* response_rows.h – splits a model's response into one prediction per row. Pure. */
#ifndef SERVING_MODEL_RESPONSE_ROWS_H
#define SERVING_MODEL_RESPONSE_ROWS_H

#include <stddef.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/str.h"
#include "base/vec.h"

struct response_rows {
    VEC(struct str)
    values;     /* JSON, one per row; points into the response or into `text` */
    char *text; /* owned; may be NULL */
};

/* The response is a list with a value per row, an object of such lists or, for a single
 * row, any value. Otherwise ERR_CORRUPT. */
enum err_code response_split(struct str response,
                             size_t rows,
                             struct response_rows *out,
                             struct err *err) MUST_USE;

#endif
