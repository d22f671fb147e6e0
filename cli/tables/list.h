/* SPDX-License-Identifier: Apache-2.0 */
/* list.h – prints a paginated list of any length as a table. */
#ifndef CLI_TABLES_LIST_H
#define CLI_TABLES_LIST_H

#include "base/compiler.h"
#include "base/json.h"
#include "cli/io/opt.h"
#include "cli/io/output.h"
#include "cli/io/where_options.h"
#include "cli/term/table.h"

/* The options of commands that print lists. */
#define LIST_OPTIONS OPT_COLUMNS, OPT_QUIET
/* What -q does for them. */
#define LIST_QUIET "do not use a pager"

struct list {
    /* The next rows, a new array, empty at the end; *more_out: others follow. */
    enum err_code (*next)(void *ctx,
                          json_t **rows_out,
                          bool *more_out,
                          struct err *err);
    void *ctx;
    const struct table_column *columns; /* borrowed */
    size_t columns_len;
    struct look *look; /* to look up columns that no row has had yet; may be NULL */
    bool trials;       /* rows are trials of `of` */
    const char *of;    /* … in this sweep; NULL: everywhere */
};

/* `next` for a search; ctx: struct pages. */
enum err_code
list_next_page(void *ctx, json_t **rows_out, bool *more_out, struct err *err) MUST_USE;

/* Prints a table and any error, and returns the exit status. */
int list_print(const struct list *list, const struct opts *opts);

/* Reads the output format and opens the home. --columns is valid only for tables. */
enum err_code list_open(const struct opts *opts,
                        enum output_format *format_out,
                        struct look **look_out,
                        struct err *err) MUST_USE;

/* As list_print, for rows that are already in memory. */
int list_print_rows(const struct opts *opts,
                    json_t *rows,
                    const struct table_column *columns,
                    size_t columns_len);

#endif
