/* SPDX-License-Identifier: Apache-2.0 */
/* table_text.h – prints a table of results, which is a response of the query `groups`.
 */
#ifndef CLI_TABLES_TABLE_TEXT_H
#define CLI_TABLES_TABLE_TEXT_H

#include "base/json.h"

/* `has_bold`: with the terminal's escape sequences. `width`: of the screen; 0: none. */
void table_text_plain(const json_t *table,
                      bool has_bold,
                      size_t width,
                      struct strbuf *out);
void table_text_markdown(const json_t *table, struct strbuf *out);
void table_text_latex(const json_t *table, struct strbuf *out);

struct look;
struct where;

/* final_table.c: appends the table of `ref` if it is short, and the command for it. */
void final_table_add(struct look *look,
                     const struct where *where,
                     const char *ref,
                     struct strbuf *out);

#endif
