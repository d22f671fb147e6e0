/* SPDX-License-Identifier: Apache-2.0 */
/* csv_cell.h – writes one cell of a CSV or TSV file. */
#ifndef CORE_TABLE_CSV_CELL_H
#define CORE_TABLE_CSV_CELL_H

#include "base/str.h"
#include "base/strbuf.h"

/* Appends the text, quoted if necessary. TSV has no quoting, so tabs and line breaks
 * become spaces there. */
void csv_cell_add(struct str text, char sep, struct strbuf *out);
/* The same, with formulas escaped for spreadsheets (cell_text.h). */
void csv_cell_add_marked(struct str text, char sep, struct strbuf *out);

#endif
