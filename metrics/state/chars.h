/* SPDX-License-Identifier: Apache-2.0 */
/* chars.h – characters, words and numbers in a program's output. */
#ifndef METRICS_STATE_CHARS_H
#define METRICS_STATE_CHARS_H

#include <stdbool.h>
#include <stddef.h>

#include "base/ascii.h"
#include "base/compiler.h"
#include "base/str.h"

/* Accepts all non-ASCII bytes; metric_word_char checks them once the name is complete.
 */
static inline bool metric_is_name_char(char c)
{
    return ascii_starts_name(c) || (c >= '0' && c <= '9') || c == '.' || c == '/'
           || c == '-' || c == '@';
}

/* The length of the first character if it is a letter, digit or '_' of any script; else
 * 0. */
size_t metric_word_char(struct str text);
/* Decodes the contents of a JSON string (mem_free); NULL: they are invalid. */
char *metric_json_name(struct str quoted) MUST_USE;
/* Parses a plain number, infinity or NaN. C prints the NaN of 0.0 / 0.0 as "-nan". */
bool metric_parse_value(struct str text, double *out) MUST_USE;

/* Finds the next word from *at on, skipping numbers and their units. False: none. */
bool next_word(struct str text, size_t *at, struct str *word_out);
/* The last word of the text, if only blanks follow it; else empty. */
struct str trailing_word(struct str text);
/* Whether one of its words is a phase, or counts epochs or batches. */
bool names_phase_or_step(struct str text);

#endif
