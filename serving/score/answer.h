/* SPDX-License-Identifier: Apache-2.0 */
/* answer.h – what a model says of several rows, taken apart into what it says of each.
 * Pure. */
#ifndef SERVING_SCORE_ANSWER_H
#define SERVING_SCORE_ANSWER_H

#include <stddef.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/str.h"
#include "base/vec.h"

struct answer_rows {
    VEC(struct str) values; /* JSON, one a row; borrowed from the answer or from … */
    char *text;             /* … this, which is owned; NULL: from the answer alone */
};

/* answer: a list with a value for each row, an object of such lists, or, for one row,
 * any value. Else ERR_CORRUPT. */
enum err_code answer_split(struct str answer,
                           size_t rows,
                           struct answer_rows *out,
                           struct err *err) MUST_USE;

#endif
