/* SPDX-License-Identifier: Apache-2.0 */
/* shell_word.c – POSIX shell quoting. */
#include "base/shell_word.h"

#include <string.h>

void shell_word_add(const char *word, const char *line_break, struct strbuf *out)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                "0123456789_-./:=,+@%^";
    if (word[0] != '\0' && word[strspn(word, plain)] == '\0') {
        strbuf_adds(out, word);
        return;
    }
    strbuf_addc(out, '\'');
    for (const char *at = word; *at != '\0'; at++) {
        if (*at == '\'') {
            strbuf_adds(out, "'\\''");
        } else if (*at == '\n') {
            strbuf_adds(out, line_break);
        } else {
            strbuf_addc(out, *at);
        }
    }
    strbuf_addc(out, '\'');
}
