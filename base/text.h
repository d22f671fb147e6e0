/* SPDX-License-Identifier: Apache-2.0 */
/* text.h – searches and comparisons in C strings (text_*) and views (str_*). */
#ifndef BASE_TEXT_H
#define BASE_TEXT_H

#include "base/str.h"
#include "base/strbuf.h"

/* '\0' past the end. */
static inline char str_at(struct str text, size_t at)
{
    return (char)(at < text.len ? text.ptr[at] : '\0');
}

/* The code point of one UTF-8 character, which is all of `one`. */
uint32_t str_code_point(struct str one);
/* Appends it as UTF-8. */
void strbuf_add_code_point(struct strbuf *buf, uint32_t code);
bool str_contains(struct str text, const char *part);
bool str_eq_nocase(struct str a, struct str b);
bool str_eq_nocase_c(struct str a, const char *b);
bool str_is_one_of(struct str text, const char *const *words, size_t len);
/* Whether `word` is one of the parts that `sep` separates in `list`. */
bool str_list_has(struct str list, char sep, const char *word);

/* `otherwise` if the text is NULL. */
static inline const char *text_or(const char *text, const char *otherwise)
{
    return text != NULL ? text : otherwise;
}

bool text_is_one_of(const char *text, const char *const *words, size_t len);
/* Whether the text starts with `head` and then `sep`, as in NAME=value or dir/file. */
bool text_has_head(const char *text, const char *head, char sep);
/* The part of a path after its last slash, or all of it. */
const char *text_base_name(const char *path);
/* For qsort of an array of C strings. */
int compare_texts(const void *a, const void *b);

/* Appends the text percent-encoded (RFC 3986). `path`: slashes stay. */
void url_escape(struct str text, bool path, struct strbuf *out);

#endif
