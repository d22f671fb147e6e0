/* SPDX-License-Identifier: Apache-2.0 */
/* column.h – decides the type and decimal mark of a table's column, and converts its
 * cells.
 *
 *     column_observe (each sampled cell) ──► column_decide ──► column_read (each cell)
 *
 * The decision never changes afterwards, so a cell has the same value wherever reading
 * begins. A cell that contradicts it is an error. */
#ifndef CORE_TABLE_COLUMN_H
#define CORE_TABLE_COLUMN_H

#include <stdbool.h>
#include <stddef.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/strbuf.h"
#include "core/table/number.h"
#include "core/table/options.h"

/* Counts of the sampled cells. */
struct column_sample {
    size_t numbers;
    size_t points;       /* numbers that can only be read with a decimal point */
    size_t commas;       /* numbers that can only be read with a decimal comma */
    size_t dotted;       /* numbers such as 1.234, which can be read with either */
    size_t dotted_zero;  /* those of them that end in 0 */
    size_t plain;        /* integers without a mark, except 0 */
    size_t with_comma;   /* numbers that contain a comma */
    size_t quoted_comma; /* those of them that are quoted */
    size_t codes;        /* numbers such as 007, which would lose digits */
    size_t booleans;
    size_t na_words; /* unquoted spellings of NA that pandas knows */
    size_t odd_na;   /* other spellings, such as nil, which may be ordinary words */
    size_t strings;
    size_t unpadded; /* cells that do not begin with a space */
    size_t first_string_row;
};

/* What a column needs to know about its table. */
struct column_context {
    const struct table_options *options;
    char delimiter;     /* '\0': it implies nothing about numbers */
    bool is_request;    /* follow MLflow; errors quote no values and name no options */
    bool padded;        /* the header has a space after each delimiter */
    bool quoted;        /* every name is quoted, so strings are too */
    bool points;        /* some column has decimal points */
    bool commas;        /* some column has decimal commas */
    bool known_commas;  /* ... and is declared to hold numbers */
    bool unused_commas; /* a column that is not read has decimal commas, or lists */
};

struct typed_column {
    const char *name;         /* borrowed */
    enum table_type declared; /* by the signature or an option */
    bool validated;           /* the caller rejects cells of another type itself */
    bool integers;            /* declared to have no fractions */
    bool unused;              /* nothing depends on it, so no cell is an error */
    struct column_sample sample;
    /* The decision. */
    enum table_type type;
    char decimal;     /* '\0': unknown, so only unambiguous numbers are accepted */
    bool thousands;   /* the other mark in 1,234 or 1.234 separates thousands */
    bool may_be_list; /* 3,17 is ambiguous */
    bool padded;      /* spaces around strings are not part of them */
};

enum table_cell_kind {
    TABLE_CELL_MISSING,
    TABLE_CELL_NUMBER,
    TABLE_CELL_BOOLEAN,
    TABLE_CELL_STRING
};

struct table_cell {
    struct str raw; /* as in the file, without quotes */
    bool quoted;
    enum table_cell_kind kind;
    /* A string's text. Otherwise JSON as Python writes it: a number, Infinity, true,
     * false, or NaN if it is missing. Points into `raw`, `number` or a literal. */
    struct str value;
    char number[NUMBER_TEXT_SIZE];
};

/* Counts a cell of the sample; `row` is from 1. */
void column_observe(struct typed_column *column,
                    const struct table_options *options,
                    const struct table_cell *cell,
                    size_t row);
/* Whether the sample has no value from which a needed type could be inferred. */
bool column_lacks_sample(const struct typed_column *column);
/* Decides all columns of a table, and completes the context. */
void column_decide(struct typed_column *columns,
                   size_t len,
                   struct column_context *context);
/* Appends a line if the decision is a guess that the user should see. */
void column_add_warning(const struct typed_column *column,
                        const struct column_context *context,
                        struct strbuf *out);
/* Appends a line for the first word such as NA that was read as missing in a column of
 * strings, unless column_add_warning has done so. */
void column_add_late_warning(struct typed_column *column,
                             const struct table_cell *cell,
                             struct strbuf *out);

/* Sets the cell's kind and value. ERR_INVALID names the column and the option that
 * settles the error, but not the row. */
enum err_code column_read(const struct typed_column *column,
                          const struct column_context *context,
                          struct table_cell *cell,
                          struct err *err) MUST_USE;
/* Appends the cell as one JSON value. */
void table_cell_add_json(const struct table_cell *cell, struct strbuf *out);

#endif
