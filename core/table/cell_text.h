/* SPDX-License-Identifier: Apache-2.0 */
/* cell_text.h – protects CSV and TSV cells against formula injection.
 *
 * Text that a spreadsheet would run as a formula gets a leading apostrophe: `=A1` is
 * written as `'=A1`. So does text that already looks escaped, so that removing one
 * apostrophe always restores the original. Numbers are never escaped. */
#ifndef CORE_TABLE_CELL_TEXT_H
#define CORE_TABLE_CELL_TEXT_H

#include <stdbool.h>

#include "base/str.h"

/* Whether the text needs the mark. */
bool cell_text_needs_mark(struct str text);
/* The text of a cell without its mark, if it has one. */
struct str cell_text_unmark(struct str cell);

#endif
