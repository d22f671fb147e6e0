/* SPDX-License-Identifier: Apache-2.0 */
/* param_cell.h – a parameter's value as tables of other programs have it. */
#ifndef PROJECT_POINTS_PARAM_CELL_H
#define PROJECT_POINTS_PARAM_CELL_H

#include <stdbool.h>
#include <stddef.h>

#include "base/err.h"
#include "base/json.h"
#include "base/str.h"
#include "core/spec/space.h"
#include "core/table/number.h"

/* How a table writes 0.5. */
enum decimal {
    DECIMAL_POINT,
    DECIMAL_COMMA,
    DECIMAL_TYPED, /* as a value of JSON; texts in it have decimal points */
    DECIMAL_EITHER /* a text like 1,234: a comma between thousands, or a decimal one */
};

/* Which of them a text speaks for; false: none. */
bool decimal_of(struct str text, enum decimal *out);

/* The number in a text; false: it is none, or written the other way. */
bool cell_number(struct str text, enum decimal decimal, double *out);

/* The whole number that a value of JSON is, also 2.0; false: it is none. */
bool cell_whole(const json_t *cell, int64_t *out);

/* False: the text is neither true nor false, in English or as spreadsheets write it. */
bool cell_truth(struct str text, bool *out);

/* The internal value of parameter i, from the text of a cell or a value of JSON. A
 * choice is the one that is written so, or else the one that is meant; numbers may have
 * the rounding errors of float arithmetic.
 * ERR_INVALID: it is none of the parameter's, or two of its choices are written so. */
enum err_code param_cell_read(const struct space *space,
                              size_t i,
                              const json_t *cell,
                              enum decimal decimal,
                              double *out,
                              struct err *err) MUST_USE;

#endif
