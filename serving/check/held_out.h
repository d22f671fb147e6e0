/* SPDX-License-Identifier: Apache-2.0 */
/* held_out.h – reads a file of labelled rows in chunks. Blocking. */
#ifndef SERVING_CHECK_HELD_OUT_H
#define SERVING_CHECK_HELD_OUT_H

#include <stddef.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "base/vec.h"
#include "serving/model/signature.h"
#include "serving/score/chunk.h"

struct held_out;

/* label: the column; NULL: the one that the model does not read. signature: NULL: none.
 * Errors name the columns that are there. */
enum err_code held_out_open(const char *path,
                            const struct signature *signature,
                            const char *label,
                            struct held_out **out,
                            struct err *err) MUST_USE;
/* NULL allowed. */
void held_out_close(struct held_out *file);
/* The column's name; borrowed. */
const char *held_out_label(const struct held_out *file);

/* Zeroed: no rows. */
struct held_rows {
    struct lines sent; /* an object of JSON each, without its label */
    json_t *labels;    /* a list of texts, numbers and booleans; owned */
    VEC(size_t) at;    /* the line of the file in which each begins */
};
void held_rows_fini(struct held_rows *rows);

/* Replaces the rows by the next ones; without any the file is over. ERR_INVALID with
 * the line: a row without a label. */
enum err_code
held_out_next(struct held_out *file, struct held_rows *rows, struct err *err) MUST_USE;

#endif
