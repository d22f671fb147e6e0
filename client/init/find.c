/* SPDX-License-Identifier: Apache-2.0 */
/* find.c – one-off regular expression searches and bracket matching in short
 * strings. */
#include "client/init/init.h"

#include "base/ascii.h"

struct pattern *find_compile(const char *pattern)
{
    struct pattern *compiled = NULL;
    struct err err = {};
    enum err_code code = pattern_create(str_from(pattern), &compiled, &err);
    ASSERT(code == ERR_OK);
    return compiled;
}

void find_cleanup(struct pattern **pattern)
{
    pattern_destroy(*pattern);
}

bool find_next(struct pattern *pattern, struct str text, struct pattern_match *match)
{
    return pattern_match(pattern, text, match->end, match) == ERR_OK;
}

bool find_from(const char *pattern,
               struct str text,
               size_t from,
               struct pattern_match *out)
{
    struct pattern *compiled = find_compile(pattern);
    struct pattern_match match;
    bool found = pattern_match(compiled, text, from, &match) == ERR_OK;
    pattern_destroy(compiled);
    if (found) {
        *out = match;
    }
    return found;
}

bool find(const char *pattern, struct str text, struct pattern_match *out)
{
    return find_from(pattern, text, 0, out);
}

bool finds(const char *pattern, struct str text)
{
    struct pattern_match match;
    return find(pattern, text, &match);
}

bool contains_any(struct str text, const char *parts)
{
    struct str rest = str_from(parts);
    struct str part = {};
    while (str_split_next(&rest, '|', &part)) {
        if (str_find(text, part) < text.len) {
            return true;
        }
    }
    return false;
}

size_t find_word(struct str text, struct str word, size_t from)
{
    while (word.len > 0 && from < text.len) {
        size_t at = from + str_find(str_sub(text, from, SIZE_MAX), word);
        if (at < text.len && (at == 0 || !ascii_is_word(text.ptr[at - 1]))
            && !ascii_is_word(str_at(text, at + word.len))) {
            return at;
        }
        from = at + word.len;
    }
    return text.len;
}

void replace_char(char *text, char from, char to)
{
    for (char *at = strchr(text, from); at != NULL; at = strchr(at, from)) {
        *at = to;
    }
}

size_t find_closing(struct str text, size_t at)
{
    static const char opening[] = "[({<";
    static const char closing[] = "])}>";
    ASSERT(at < text.len && text.ptr[at] != '\0');
    const char *kind = strchr(opening, text.ptr[at]);
    ASSERT(kind != NULL);
    char open = *kind;
    char close = closing[kind - opening];
    char quote = 0;
    size_t depth = 0;
    for (size_t i = at; i < text.len; i++) {
        char c = text.ptr[i];
        if (quote != 0) {
            i += c == '\\' ? 1 : 0;
            if (c == quote) {
                quote = 0;
            }
        } else if ((c == '"' || c == '\'') && i > 0
                   && strchr(" ([{,=", text.ptr[i - 1])) {
            quote = c; /* not the apostrophe of a word */
        } else if (c == open) {
            depth++;
        } else if (c == close && --depth == 0) {
            return i;
        }
    }
    return text.len;
}

struct str find_line_at(struct str source, size_t at)
{
    size_t start = at;
    while (start > 0 && source.ptr[start - 1] != '\n') {
        start--;
    }
    struct str rest = str_sub(source, start, SIZE_MAX);
    return str_sub(rest, 0, str_chr(rest, '\n'));
}
