/* SPDX-License-Identifier: Apache-2.0 */
/* display.h – the width of text in terminal columns. The text must not contain control
 * characters (base/printable.h). */
#ifndef BASE_DISPLAY_H
#define BASE_DISPLAY_H

#include "base/base.h"

size_t display_width(struct str text);
/* The longest prefix that fits into `columns`. */
struct str display_head(struct str text, size_t columns);

enum display_flags {
    DISPLAY_LEFT = 0,
    DISPLAY_RIGHT = 1u << 0, /* align right */
    DISPLAY_ASCII = 1u << 1  /* mark truncation with "~" instead of an ellipsis */
};
/* Appends the text, padded or truncated to exactly `columns`. */
void display_pad(struct str text, size_t columns, unsigned flags, struct strbuf *out);

/* The first code point; 0 if the text does not start with valid UTF-8. */
uint32_t display_code_point(struct str text);

#endif
