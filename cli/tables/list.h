/* SPDX-License-Identifier: Apache-2.0 */
/* list.h – prints rows that come page by page, of any number. */
#ifndef CLI_TABLES_LIST_H
#define CLI_TABLES_LIST_H

#include "base/compiler.h"
#include "base/json.h"
#include "cli/io/opt.h"
#include "cli/io/output.h"
#include "cli/io/where_options.h"
#include "cli/term/table.h"

/* The options of verbs that print such lists. */
#define LIST_OPTIONS OPT_COLUMNS, OPT_QUIET
/* What -q does for them. */
#define LIST_QUIET "print all at once, not a page at a time"

struct list {
    /* The next rows, a new array, empty at the end; *more_out: others follow. */
    enum err_code (*next)(void *ctx,
                          json_t **rows_out,
                          bool *more_out,
                          struct err *err);
    void *ctx;
    const struct table_column *columns; /* borrowed */
    size_t columns_len;
    struct look *look; /* asked which names there are that no row had yet; NULL: none */
    bool trials;       /* rows are trials of `of` */
    const char *of;    /* … in this sweep; NULL: everywhere */
};

/* `next` for a search; ctx: struct pages. */
enum err_code
list_next_page(void *ctx, json_t **rows_out, bool *more_out, struct err *err) MUST_USE;

/* For people: a table. Gives the exit status; errors have been told. */
int list_print(const struct list *list, const struct opts *opts);

/* Format and place of a verb that lists. --columns chooses what people see; programs
 * get everything. */
enum err_code list_open(const struct opts *opts,
                        enum output_format *format_out,
                        struct look **look_out,
                        struct err *err) MUST_USE;

/* As list_print, for rows that are there. */
int list_print_rows(const struct opts *opts,
                    json_t *rows,
                    const struct table_column *columns,
                    size_t columns_len);

#endif
