/* SPDX-License-Identifier: Apache-2.0 */
/* show.c – paths in messages.
 * Owns nothing. Knows: UTF-8's form. Does not know: what the message says. */
#include "package/show.h"

#include "base/assert.h"
#include "base/text.h"

#include <string.h>

#define CUT "…"

/* Bytes of the character that begins here; 0: none does, or it is a control character.
 */
static size_t char_len(const char *at)
{
    size_t len = str_utf8_len(str_from_n(at, strnlen(at, 4)));
    uint32_t c = len > 0 ? str_code_point(str_from_n(at, len)) : 0;
    return c < 0x20 || (c >= 0x7F && c < 0xA0) ? 0 : len;
}

struct shown show_path_in(const char *path, size_t bytes_max)
{
    ASSERT(bytes_max >= 16 && bytes_max < SHOW_SIZE);
    struct shown out = { "" };
    size_t len = 0;
    size_t path_len = strlen(path);
    if (path_len > bytes_max) {
        path += path_len - (bytes_max - (sizeof CUT - 1));
        while (((unsigned char)path[0] & 0xC0U) == 0x80) {
            path++; /* not in the middle of a character */
        }
        memcpy(out.text, CUT, sizeof CUT);
        len = sizeof CUT - 1;
    }
    while (path[0] != '\0' && len + 4 < SHOW_SIZE) { /* room for a character and NUL */
        size_t n = char_len(path);
        memcpy(out.text + len, n > 0 ? path : "?", n > 0 ? n : 1);
        len += n > 0 ? n : 1;
        path += n > 0 ? n : 1;
    }
    out.text[len] = '\0';
    return out;
}

struct shown show_path(const char *path)
{
    return show_path_in(path, SHOW_SIZE - 4);
}
