/* SPDX-License-Identifier: Apache-2.0 */
/* cell_text.h – text in the cells of CSV and TSV files that a spreadsheet would take
 * for a formula, and run.
 *
 * Such text gets an apostrophe in front, with which spreadsheets mark text: `=A1` is
 * written as `'=A1`. So does text that begins like marked text, so that taking one
 * apostrophe away always gives back what was written. Numbers are never marked. */
#ifndef CORE_TABLE_CELL_TEXT_H
#define CORE_TABLE_CELL_TEXT_H

#include <stdbool.h>

#include "base/str.h"

/* Whether the text needs the mark. */
bool cell_text_needs_mark(struct str text);
/* The text of a cell without its mark, if it has one. */
struct str cell_text_unmark(struct str cell);

#endif
