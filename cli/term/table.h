/* SPDX-License-Identifier: Apache-2.0 */
/* table.h – tables for people, which end where the screen does.
 *
 * What every row has is left out and said in a line above; columns that do not fit are
 * named below. Rows come in pages, so that long tables begin at once: when a later page
 * shows that something differs after all, its columns are told again. */
#ifndef CLI_TERM_TABLE_H
#define CLI_TERM_TABLE_H

#include <stdbool.h>
#include <stddef.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "base/strbuf.h"
#include "base/vec.h"
#include "cli/io/output.h"

struct table_column {
    const char *path;  /* as in struct output_column */
    const char *title; /* with "*": put before each member's name */
    enum output_kind kind;
    enum {
        TABLE_PLAIN,
        TABLE_KEY, /* says what the row is: there even if it never changes */
        TABLE_LONG /* text that gives way when the screen is narrow */
    } role;
};

struct table_field; /* a column that rows have turned out to have */

struct table {
    const struct table_column *columns; /* borrowed */
    size_t columns_len;
    const char *wanted; /* --columns: these, in that order; NULL: what differs */
    size_t width;       /* of the screen; 0: there is none */
    const char
        *unshown_says; /* before the names of what had no room; NULL: --columns */
    bool more;         /* rows follow those that were given so far */
    /* private */
    VEC(struct table_field *) fields;
    VEC(struct table_field *) chosen; /* of `wanted` */
    size_t rows;
    char *heading; /* owned; as it was told last */
    char *unshown; /* owned; names of what did not fit */
};

/* Looks at further rows, which table_add then prints. */
void table_learn(struct table *table, const json_t *rows);
/* There may be a column of that path although no row had a value yet. */
void table_expect(struct table *table, const char *head, const char *name);
/* Finds the columns of `wanted`; ERR_USAGE with the nearest name. */
enum err_code table_choose(struct table *table, struct err *err) MUST_USE;
/* Appends the rows that were learnt last. */
void table_add(struct table *table, const json_t *rows, struct strbuf *out);
/* Appends what is to be said below. */
void table_end(const struct table *table, struct strbuf *out);
void table_fini(struct table *table);
#define AUTO_TABLE CLEANUP(table_fini)

/* All of it at once, for rows that are there. */
enum err_code table_print(struct table *table,
                          const json_t *rows,
                          struct strbuf *out,
                          struct err *err) MUST_USE;

#endif
