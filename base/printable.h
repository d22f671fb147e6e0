/* SPDX-License-Identifier: Apache-2.0 */
/* printable.h – makes untrusted text safe to print on a terminal.
 *
 * Hidden characters are those that control a terminal or reorder its text: C0, DEL, C1
 * (U+0080 to U+009F) and the bidirectional embeddings, overrides and isolates. */
#ifndef BASE_PRINTABLE_H
#define BASE_PRINTABLE_H

#include "base/str.h"
#include "base/strbuf.h"

/* Appends the text: a space for each hidden character but those in `kept` (ASCII, such
 * as "\n\t"), U+FFFD for each byte that is no UTF-8. */
void printable_add(struct str text, const char *kept, struct strbuf *out);

/* Appends JSON text with its hidden characters as \u escapes: the same value. */
void printable_add_json(struct str json, struct strbuf *out);

/* Appends lines that a program wrote for a terminal: colours stay and end with their
 * line, other escape sequences are left out. Of a line that was drawn several times,
 * with '\r' in between, the last is shown. */
void printable_add_lines(struct str lines, struct strbuf *out);
/* The same without colours. */
void printable_add_plain(struct str lines, struct strbuf *out);

#endif
