/* SPDX-License-Identifier: Apache-2.0 */
/* param_cell.h – parses a table cell as the value of a parameter. */
#ifndef CLIENT_POINTS_PARAM_CELL_H
#define CLIENT_POINTS_PARAM_CELL_H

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
    DECIMAL_TYPED /* as a value of JSON; texts in it have decimal points */
};

/* Parses a number; false if it is none or uses the other separator. */
bool cell_number(struct str text, enum decimal decimal, double *out);

/* The integer value of a JSON number, including 2.0; false if it has none. */
bool cell_integer(const json_t *cell, int64_t *out);

/* Converts a cell to the internal value of parameter i. A choice matches literally or
 * else by value, and numbers may have float rounding errors. ERR_INVALID: the value is
 * outside the space, or matches several choices. */
enum err_code param_cell_read(const struct space *space,
                              size_t i,
                              const json_t *cell,
                              enum decimal decimal,
                              double *out,
                              struct err *err) MUST_USE;

#endif
