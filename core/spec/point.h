/* SPDX-License-Identifier: Apache-2.0 */
/* point.h – points by name and value, as people give them and programs get them. */
#ifndef CORE_SPEC_POINT_H
#define CORE_SPEC_POINT_H

#include "base/err.h"
#include "base/json.h"
#include "core/spec/space.h"

/* What keeps an encoded point from being tried. */
enum point_fault {
    POINT_GOOD,
    POINT_MISSING,  /* the active parameter `index` has no value */
    POINT_INACTIVE, /* the parameter `index` has a value though it is not active */
    POINT_FORBIDDEN /* the expression `index` of space->forbids is true */
};

/* Whether the number v is within the bounds of parameter i and on its steps. */
bool point_value_is_legal(const struct space *space, size_t i, double v);

/* Looks at activity and forbidden regions; each value must be legal or NaN. */
enum point_fault
point_fault(const struct space *space, const double *x, size_t *index_out);

/* ERR_INVALID if `given` is a number other than the value of the computed parameter i
 * at x. It may be rounded, as in a table. */
enum err_code point_check_computed(const struct space *space,
                                   size_t i,
                                   const double *x,
                                   const json_t *given,
                                   struct err *err);

/* Encodes {"name": value, …}: exactly the active parameters, legal, not forbidden.
 * Computed ones may be left out. ERR_INVALID with a message that names the parameter;
 * x_out (space->len doubles) is then not meaningful. */
enum err_code point_from_json(const struct space *space,
                              const json_t *params,
                              double *x_out,
                              struct err *err);

/* Appends the text that a program gets for parameter i at internal value v: as typed in
 * the sweep file, or with space->python_spelling as Python's str(). Nothing for NaN. */
void point_print_value(const struct space *space,
                       size_t i,
                       double v,
                       struct strbuf *out);

#endif
