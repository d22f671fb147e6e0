/* SPDX-License-Identifier: Apache-2.0 */
/* table_text.h – prints a table of results, which is a response of the query `groups`.
 */
#ifndef CORE_TABLE_TABLE_TEXT_H
#define CORE_TABLE_TABLE_TEXT_H

#include "base/json.h"

/* `has_bold`: with the terminal's escape sequences. `width`: of the screen; 0: none. */
void table_text_plain(const json_t *table,
                      bool has_bold,
                      size_t width,
                      struct strbuf *out);
void table_text_markdown(const json_t *table, struct strbuf *out);
void table_text_latex(const json_t *table, struct strbuf *out);

/* As CSV or TSV: a line for each cell, with the exact statistics of the shown metrics.
 */
void table_text_cells(const json_t *table, char sep, struct strbuf *out);

#endif
