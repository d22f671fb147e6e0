/* SPDX-License-Identifier: Apache-2.0 */
/* infer_space.h – a search space for runs that were logged without a sweep. Pure. */
#ifndef ANALYSIS_INFER_SPACE_H
#define ANALYSIS_INFER_SPACE_H

#include "base/base.h"
#include "core/spec/space.h"

/* ---- logged_column.c: the values that runs have logged under one name. MLflow stores
 * parameters as strings, so each is parsed: `1e-3` and `0.001` are one number, and
 * `True` and `true` one boolean. */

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

/* ---- infer_space.c: infers a search space from the parameters that runs have logged:
 * the type, range and scale of each, and which of them are no hyperparameters. */

/* Of more varying parameters, those that the most runs have are used. */
#define INFERRED_PARAMS_MAX 100

enum inferred {
    INFERRED_PARAM,
    INFERRED_NUMBERS_ONLY, /* a number; runs with another value count as lacking it */
    /* The others are left out of the space. */
    INFERRED_CONSTANT,
    INFERRED_IDENTIFIER, /* a path, an id, or too many choices */
    INFERRED_INDEX,      /* it counts the runs */
    INFERRED_REDUNDANT,  /* a printed object that only repeats other parameters */
    INFERRED_EXCESS,     /* beyond INFERRED_PARAMS_MAX */
    INFERRED_NR
};

struct inferred_space {
    struct space *space; /* owned; parameters in the order of the columns */
    /* Owned; space->len internal values for each row, NaN where a run lacks one. */
    double *x;
    enum inferred *verdicts; /* owned; one for each column */
};

/* Each column has cells only for runs with a value, in ascending order of their rows,
 * which are less than `rows`. Rows are in the order in which the runs were created. */
struct inferred_space
infer_space(const struct logged_column *columns, size_t len, size_t rows);
void inferred_space_fini(struct inferred_space *inferred);

#endif
