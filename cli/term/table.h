/* SPDX-License-Identifier: Apache-2.0 */
/* table.h – lays out JSON rows as a table that fits the terminal.
 *
 * Rows arrive in pages, so that a long table starts printing immediately. If a later
 * page changes the layout, the heading is printed again. */
#ifndef CLI_TERM_TABLE_H
#define CLI_TERM_TABLE_H

#include <stdbool.h>
#include <stddef.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "base/strbuf.h"
#include "base/vec.h"
#include "cli/term/print.h"

/* Wider cells are truncated, also when the output is not a terminal. */
#define TABLE_CELL_WIDTH_MAX 60
/* Spaces between columns. */
#define TABLE_GAP 2

/* A column as the caller declares it. */
struct table_column {
    const char *path;  /* "trials.finished"; "params.*" expands to all keys */
    const char *title; /* with "*": a prefix for each key */
    enum output_kind kind;
    enum {
        TABLE_PLAIN,
        TABLE_KEY, /* identifies the row; shown even if it is constant */
        TABLE_LONG /* free text, whose width adapts to the terminal */
    } role;
};

/* A column found in the rows. */
struct table_field {
    const struct table_column *column; /* its declaration */
    char *path;                        /* owned */
    char *title;                       /* owned, printable */
    size_t width;                      /* of the widest cell */
    size_t filled;                     /* rows with a value */
    json_t *first;                     /* the first value, owned */
    bool differs;                      /* some row has another value */
    bool numeric;                      /* all values are numbers */
    size_t shown;                      /* width assigned by table_layout */
};

/* How a table saves space. Columns without any value are always omitted. */
enum table_overflow {
    /* Constant columns move to a line above the table. Columns that do not fit are
     * omitted and listed below it. */
    TABLE_DROP_COLUMNS,
    /* All columns stay, and each line is truncated at the terminal's edge. */
    TABLE_CUT_LINES,
    /* For full-screen views: narrow columns, the last of them truncated. */
    TABLE_CUT_COLUMNS
};

struct table {
    const struct table_column *columns; /* borrowed */
    size_t columns_len;
    enum table_overflow overflow;
    const char *wanted;        /* the value of --columns, or NULL */
    size_t width;              /* of the terminal; 0: unlimited */
    const char *omitted_label; /* introduces the omitted columns; NULL: the default */
    bool more;                 /* more pages follow */
    /* private */
    VEC(struct table_field *) fields;
    VEC(struct table_field *) chosen; /* by `wanted` */
    size_t rows;
    char *heading; /* owned; as last printed */
    char *omitted; /* owned; titles of the columns that did not fit */
};

/* Finds and measures the columns of a page of rows. */
void table_learn(struct table *table, const json_t *rows);
/* Declares the column "head.name" although no row has had a value for it yet. */
void table_expect(struct table *table, const char *head, const char *name);
/* Resolves `wanted`. ERR_USAGE, with the nearest name, for an unknown column. */
enum err_code table_choose(struct table *table, struct err *err) MUST_USE;
/* Appends rows that table_learn has seen, after the heading if that has changed. */
void table_add(struct table *table, const json_t *rows, struct strbuf *out);
/* Appends the list of omitted columns. */
void table_end(const struct table *table, struct strbuf *out);
void table_fini(struct table *table);
#define AUTO_TABLE CLEANUP(table_fini)

/* All of the above, for a single page. */
enum err_code table_print(struct table *table,
                          const json_t *rows,
                          struct strbuf *out,
                          struct err *err) MUST_USE;

/* Returns the visible fields in order, with `shown` set; the caller frees the array.
 * Appends the titles of those that do not fit to `omitted`, separated by commas. */
struct table_field **
table_layout(const struct table *table, size_t *len_out, struct strbuf *omitted);
/* Whether the field is constant, and so is printed above the table instead of in it. */
bool table_folds(const struct table *table, const struct table_field *field);

#endif
