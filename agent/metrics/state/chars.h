/* SPDX-License-Identifier: Apache-2.0 */
/* chars.h – character classes for names and numbers in a program's output. */
#ifndef AGENT_METRICS_STATE_CHARS_H
#define AGENT_METRICS_STATE_CHARS_H

#include <stdbool.h>
#include <stddef.h>

#include "base/compiler.h"
#include "base/str.h"

static inline bool metric_is_blank(char c)
{
    return c == ' ' || c == '\t';
}

static inline char metric_lower(char c)
{
    if (c >= 'A' && c <= 'Z') {
        return (char)(c - 'A' + 'a');
    }
    return c;
}

static inline bool metric_is_digit(char c)
{
    return c >= '0' && c <= '9';
}

/* Accepts all non-ASCII bytes; metric_word_char checks them once the name is complete.
 */
static inline bool metric_is_name_first(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_'
           || (unsigned char)c >= 0x80;
}

static inline bool metric_is_name_char(char c)
{
    return metric_is_name_first(c) || (c >= '0' && c <= '9') || c == '.' || c == '/'
           || c == '-' || c == '@';
}

/* The length of the first character if it is a letter, digit or '_' of any script; else
 * 0. */
size_t metric_word_char(struct str text);
/* Decodes the contents of a JSON string (mem_free); NULL: they are invalid. */
char *metric_json_name(struct str quoted) MUST_USE;

#endif
