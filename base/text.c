/* SPDX-License-Identifier: Apache-2.0 */
/* text.c – searches and comparisons in C strings and views. */
#include "base/base.h"

#include <strings.h>

#include "base/ascii.h"

uint32_t str_code_point(struct str one)
{
    unsigned char first = (unsigned char)one.ptr[0];
    uint32_t code = one.len == 1 ? first : first & (0x7FU >> one.len);
    for (size_t i = 1; i < one.len; i++) {
        code = code << 6 | ((unsigned char)one.ptr[i] & 0x3FU);
    }
    return code;
}

void strbuf_add_code_point(struct strbuf *buf, uint32_t code)
{
    static const unsigned char leads[] = { 0, 0xC0, 0xE0, 0xF0 };
    unsigned more = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
    strbuf_addc(buf, (char)(leads[more] | code >> 6 * more));
    while (more-- > 0) {
        strbuf_addc(buf, (char)(0x80U | (code >> 6 * more & 0x3FU)));
    }
}

bool str_contains(struct str text, const char *part)
{
    return str_find(text, str_from(part)) < text.len;
}

bool str_eq_nocase(struct str a, struct str b)
{
    return a.len == b.len && (a.len == 0 || strncasecmp(a.ptr, b.ptr, a.len) == 0);
}

bool str_eq_nocase_c(struct str a, const char *b)
{
    return str_eq_nocase(a, str_from(b));
}

bool str_is_one_of(struct str text, const char *const *words, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        if (str_eq_c(text, words[i])) {
            return true;
        }
    }
    return false;
}

bool str_list_has(struct str list, char sep, const char *word)
{
    struct str part;
    while (str_split_next(&list, sep, &part)) {
        if (str_eq_c(part, word)) {
            return true;
        }
    }
    return false;
}

bool text_is_one_of(const char *text, const char *const *words, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        if (strcmp(text, words[i]) == 0) {
            return true;
        }
    }
    return false;
}

bool text_has_head(const char *text, const char *head, char sep)
{
    size_t len = strlen(head);
    return strncmp(text, head, len) == 0 && text[len] == sep;
}

const char *text_base_name(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash != NULL ? slash + 1 : path;
}

int compare_texts(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

void url_escape(struct str text, bool path, struct strbuf *out)
{
    for (size_t i = 0; i < text.len; i++) {
        char c = text.ptr[i];
        if (ascii_is_alnum(c) || c == '-' || c == '_' || c == '.' || c == '~'
            || (path && c == '/')) {
            strbuf_addc(out, c);
        } else {
            strbuf_addf(out, "%%%02X", (unsigned)(unsigned char)c);
        }
    }
}
