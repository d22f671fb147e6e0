/* SPDX-License-Identifier: Apache-2.0 */
/* words.c – splits a program's output into lines, words, numbers and table cells. */
#include "analysis/checks/checks.h"

#include "base/ascii.h"

bool words_next_line(struct str *rest, struct str *line_out)
{
    size_t len = 0;
    if (rest->len == 0) {
        return false;
    }
    while (len < rest->len && rest->ptr[len] != '\n' && rest->ptr[len] != '\r'
           && rest->ptr[len] != '\b') {
        len++;
    }
    bool crlf = str_at(*rest, len) == '\r' && str_at(*rest, len + 1) == '\n';
    *line_out = str_sub(*rest, 0, len);
    *rest = str_sub(*rest, len + (crlf ? 2 : 1), rest->len);
    return true;
}

bool words_is_word_byte(struct str text, size_t at)
{
    if ((unsigned char)str_at(text, at) < 0x80) {
        return ascii_is_alnum(str_at(text, at));
    }
    for (int back = 0; back < 3 && at > 0 && (text.ptr[at] & 0xC0) == 0x80; back++) {
        at--;
    }
    /* These start Latin-1 symbols, arrows and boxes, full-width punctuation and emoji.
     */
    unsigned char lead = (unsigned char)text.ptr[at];
    return lead != 0xC2 && lead != 0xE2 && lead != 0xEF && lead != 0xF0;
}

bool words_next(struct str text, size_t *at, struct str *word_out)
{
    while (*at < text.len && !words_is_word_byte(text, *at)) {
        (*at)++;
    }
    size_t begin = *at;
    while (words_is_word_byte(text, *at)) {
        (*at)++;
    }
    *word_out = str_sub(text, begin, *at - begin);
    return *at > begin;
}

bool words_has(const char *list, struct str word)
{
    struct str rest = str_from(list);
    struct str listed;
    while (str_split_next(&rest, ' ', &listed)) {
        if (str_eq_nocase(listed, word)) {
            return true;
        }
    }
    return false;
}

static size_t skip_digits(struct str text, size_t at)
{
    while (ascii_is_digit(str_at(text, at))) {
        at++;
    }
    return at;
}

size_t words_number_len(struct str text)
{
    size_t begin = str_at(text, 0) == '-' || str_at(text, 0) == '+' ? 1 : 0;
    size_t end = skip_digits(text, begin);
    if (str_at(text, end) == '.' && ascii_is_digit(str_at(text, end + 1))) {
        end = skip_digits(text, end + 1);
    }
    if (end == begin) {
        bool special = words_has("nan inf", str_sub(text, begin, 3))
                       && !ascii_is_word(str_at(text, begin + 3));
        return special ? begin + 3 : 0;
    }
    if (ascii_lower(str_at(text, end)) != 'e') {
        return end;
    }
    char sign = str_at(text, end + 1);
    size_t digits = end + (sign == '-' || sign == '+' ? 2 : 1);
    return ascii_is_digit(str_at(text, digits)) ? skip_digits(text, digits) : end;
}

size_t words_bar_len(struct str text, size_t at)
{
    struct str rest = str_sub(text, at, 3);
    if (str_at(rest, 0) == '|') {
        return 1;
    }
    return str_eq_c(rest, "│") || str_eq_c(rest, "┃") ? rest.len : 0;
}

bool words_has_bar(struct str line)
{
    size_t at = 0;
    while (at < line.len && words_bar_len(line, at) == 0) {
        at++;
    }
    return at < line.len;
}

static size_t separator_len(struct str line, size_t at, enum cell_separator by)
{
    size_t len = 0;
    if (by == CELLS_BY_BAR) {
        return words_bar_len(line, at);
    }
    if (by == CELLS_BY_COMMA) {
        return line.ptr[at] == ',' ? 1 : 0;
    }
    while (ascii_is_blank(str_at(line, at + len))) {
        len++;
    }
    return by == CELLS_BY_GAP && len == 1 && line.ptr[at] == ' ' ? 0 : len;
}

void words_split_cells(struct str line, enum cell_separator by, struct line_cells *out)
{
    line = str_trim(line);
    out->len = 0;
    size_t at = line.len > 0 ? separator_len(line, 0, by) : 0;
    while (at < line.len) {
        size_t begin = at;
        while (at < line.len && separator_len(line, at, by) == 0) {
            at++;
        }
        if (out->len == CELLS_MAX) {
            out->len = 0;
            return;
        }
        out->at[out->len++] = str_trim(str_sub(line, begin, at - begin));
        at += at < line.len ? separator_len(line, at, by) : 0;
    }
}
