/* SPDX-License-Identifier: Apache-2.0 */
/* output_guess.c – scans output backwards for a metric's name, or for winnow's
 * own remarks. */
#include "core/output_guess.h"

#include <ctype.h>

#include "base/ascii.h"

static bool is_word_char(char c)
{
    return isalnum((unsigned char)c) || (unsigned char)c >= 0x80;
}

/* Where the word begins in the line, in any case; line.len: it is not there. */
size_t output_word(struct str line, struct str word)
{
    for (size_t at = 0; at + word.len <= line.len; at++) {
        size_t i = 0;
        while (i < word.len
               && ascii_lower(line.ptr[at + i]) == ascii_lower(word.ptr[i])) {
            i++;
        }
        if (i == word.len && (at == 0 || !is_word_char(line.ptr[at - 1]))) {
            return at;
        }
    }
    return line.len;
}

/* "accuracy" of "val/accuracy". */
struct str output_last_word(const char *name)
{
    struct str word = str_from(name);
    while (word.len > 0 && !is_word_char(word.ptr[word.len - 1])) {
        word.len--;
    }
    size_t begin = word.len;
    while (begin > 0 && is_word_char(word.ptr[begin - 1])) {
        begin--;
    }
    return str_sub(word, begin, word.len);
}

/* The line before `from` that is not a line of winnow's; false: there is none. */
bool output_line_before(struct str output, size_t *from, struct str *line_out)
{
    size_t end = *from;
    while (end > 0 && (output.ptr[end - 1] == '\n' || output.ptr[end - 1] == '\r')) {
        end--;
    }
    size_t begin = end;
    while (begin > 0 && output.ptr[begin - 1] != '\n'
           && output.ptr[begin - 1] != '\r') {
        begin--;
    }
    *from = begin;
    *line_out = str_sub(output, begin, end - begin);
    return end > 0;
}

bool output_is_winnows(struct str line)
{
    return str_starts(line, STR_LIT("winnow: "));
}

char *output_remark(struct str output)
{
    size_t end = output.len;
    struct str line;
    while (output_line_before(output, &end, &line)) {
        if (output_is_winnows(line) && str_contains(line, " is not read")) {
            return mem_printf("%.*s",
                              STR_ARG(str_sub(line, strlen("winnow: "), line.len)));
        }
    }
    return NULL;
}
