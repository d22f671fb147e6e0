/* SPDX-License-Identifier: Apache-2.0 */
/* find.c – one-off regular expression searches and bracket matching in short
 * strings. */
#include "project/infer/find.h"

#include <string.h>

#include "base/assert.h"

bool find_from(const char *pattern,
               struct str text,
               size_t from,
               struct pattern_match *out)
{
    struct pattern *compiled = NULL;
    struct pattern_match match;
    struct err err = { 0 };
    enum err_code code = pattern_create(str_from(pattern), &compiled, &err);
    ASSERT(code == ERR_OK);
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
