/* SPDX-License-Identifier: Apache-2.0 */
/* logged_column.h – the values that runs have logged under one name. MLflow stores
 * parameters as strings, so each is parsed: `1e-3` and `0.001` are one number, and
 * `True` and `true` one boolean. */
#ifndef ANALYSIS_LOGGED_COLUMN_H
#define ANALYSIS_LOGGED_COLUMN_H

#include <stdint.h>

#include "base/map.h"
#include "base/vec.h"
#include "core/value.h"

/* The typed value of a logged string, which it borrows. Numbers that are not finite,
 * have leading zeros or do not fit a double stay strings. */
struct value logged_value(const char *text);
/* The same for a value with that name. Versions stay strings, since 3.10 is not 3.1. */
struct value logged_value_of(const char *name, const char *text);

/* Whether the name is one of the words, or ends in one after a separator. */
bool logged_name_ends_in(const char *name, const char *const *words, size_t len);

struct logged_cell {
    uint32_t row;
    uint32_t label; /* index + 1 in `labels`; 0: a number, or no value */
    double number;  /* NaN: none */
};

/* Zeroed is empty. */
struct logged_column {
    char *name; /* owned */
    VEC(struct logged_cell) cells;
    VEC(char *) labels; /* the distinct values that are not numbers, as value_print */
    struct map_str by_label;
};

/* Appends a cell; VALUE_NONE gives one without a value. */
void logged_column_add(struct logged_column *column, size_t row, struct value value);
void logged_column_fini(struct logged_column *column);

#endif
