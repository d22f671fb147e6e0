/* SPDX-License-Identifier: Apache-2.0 */
/* display.h – how many columns of a terminal text takes, in any script. The text has no
 * characters that steer a terminal (printable.h). */
#ifndef CLI_TERM_DISPLAY_H
#define CLI_TERM_DISPLAY_H

#include <stdbool.h>
#include <stddef.h>

#include "base/str.h"
#include "base/strbuf.h"

size_t display_width(struct str text);
/* As many of its first characters as fit into so many columns. */
struct str display_head(struct str text, size_t columns);
/* Appends the text in exactly so many columns: cut with an ellipsis, or padded. right:
 * it stands at the right end. */
void display_pad(struct str text, size_t columns, bool right, struct strbuf *out);

#endif
