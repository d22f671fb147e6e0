/* SPDX-License-Identifier: Apache-2.0 */
/* find.h – one-off regular expression searches and bracket matching in short
 * strings. */
#ifndef CLIENT_INIT_FIND_H
#define CLIENT_INIT_FIND_H

#include <stdbool.h>
#include <stddef.h>

#include "base/pattern.h"
#include "base/str.h"

/* Searches from byte `from`. The pattern must be a valid literal. Without a match,
 * returns false and leaves *out unchanged. */
bool find_from(const char *pattern,
               struct str text,
               size_t from,
               struct pattern_match *out);
bool find(const char *pattern, struct str text, struct pattern_match *out);
/* Whether the pattern matches. */
bool finds(const char *pattern, struct str text);

/* For a pattern that is applied to many lines: compiling costs far more than a search.
 */
struct pattern *find_compile(const char *pattern) MUST_USE;
void find_cleanup(struct pattern **pattern);
#define AUTO_COMPILED CLEANUP(find_cleanup)
/* Moves *match to the next match; start with a zeroed one. */
bool find_next(struct pattern *pattern, struct str text, struct pattern_match *match);

/* Whether the text contains one of the strings that `|` separates in `parts`. */
bool contains_any(struct str text, const char *parts);
/* The first occurrence of a whole identifier from byte `from` on, or text.len. */
size_t find_word(struct str text, struct str word, size_t from);

/* Replaces each `from` with `to`. */
void replace_char(char *text, char from, char to);

/* The bracket that closes the one at `at` ([, (, { or <), or text.len. Brackets within
 * quotes do not count. */
size_t find_closing(struct str text, size_t at);

#endif
