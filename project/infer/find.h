/* SPDX-License-Identifier: Apache-2.0 */
/* find.h – one-off regular expression searches and bracket matching in short
 * strings. */
#ifndef PROJECT_INFER_FIND_H
#define PROJECT_INFER_FIND_H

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

/* Replaces each `from` with `to`. */
void replace_char(char *text, char from, char to);

/* The bracket that closes the one at `at` ([, (, { or <), or text.len. Brackets within
 * quotes do not count. */
size_t find_closing(struct str text, size_t at);

#endif
