/* SPDX-License-Identifier: Apache-2.0 */
/* plain_text.h – converts text files to plain UTF-8. Notepad adds a byte-order mark;
 * PowerShell's `>` and "Unicode" files are UTF-16. */
#ifndef BASE_PLAIN_TEXT_H
#define BASE_PLAIN_TEXT_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/strbuf.h"

/* Takes away a byte-order mark; what it says to be UTF-16 becomes UTF-8. Everything
 * else stays as it is, also what is no UTF-8. Replaced bytes are wiped, since they may
 * be a secret. ERR_INVALID: broken UTF-16; ERR_TOOBIG: longer than text->max as UTF-8.
 */
enum err_code plain_text(struct strbuf *text);

/* Appends the same text as valid UTF-8 without NUL: what is no character becomes
 * U+FFFD, which equals no name and no value. */
void plain_text_add(struct str bytes, struct strbuf *out);

/* A text that comes in pieces; zeroed at its beginning. */
struct plain_pieces {
    int form;
    char held[4]; /* the beginning of a mark or character */
    size_t held_len;
};

/* The plain text of the next piece: the bytes themselves, or what was written to `buf`;
 * broken UTF-16 becomes U+FFFD, all else stays as it is. */
struct str plain_text_piece(struct plain_pieces *pieces,
                            struct str bytes,
                            struct strbuf *buf) MUST_USE;

#endif
