/* SPDX-License-Identifier: Apache-2.0 */
/* csv_cell.h – one cell as CSV and TSV files have it. */
#ifndef CORE_TABLE_CSV_CELL_H
#define CORE_TABLE_CSV_CELL_H

#include "base/str.h"
#include "base/strbuf.h"

/* Appends the text, in quotes where `sep` or what it holds asks for them. Programs that
 * read tabs know no quotes: a blank stands there for what would end cell or line. */
void csv_cell_add(struct str text, char sep, struct strbuf *out);
/* The same for files that people open: no text is a formula (cell_text.h). */
void csv_cell_add_marked(struct str text, char sep, struct strbuf *out);

#endif
