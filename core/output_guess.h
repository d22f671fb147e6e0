/* SPDX-License-Identifier: Apache-2.0 */
/* output_guess.h – suggests a `metrics` pattern when a metric appears in a program's
 * output but was not parsed. Pure. */
#ifndef CORE_OUTPUT_GUESS_H
#define CORE_OUTPUT_GUESS_H

#include <stdbool.h>
#include <stddef.h>

#include "base/str.h"
#include "base/strbuf.h"

/* Appends a source for `metrics` that reads the metric from the last line with a number
 * behind the last word of its name: "{pattern: '…'}". *line_out: that line. False:
 * there is none. */
bool output_guess(const char *metric,
                  struct str output,
                  struct str *line_out,
                  struct strbuf *source);

/* What to do about a metric that was not read (mem_free): winnow's own remark in the
 * output, or what output_guess finds. NULL: nothing; metric NULL: remarks only. */
char *output_advice(const char *metric, struct str output);

/* Where the word begins in the line, in any case; line.len: it is not there. */
size_t output_word(struct str line, struct str word);
/* "accuracy" of "val/accuracy". */
struct str output_last_word(const char *name);
/* The line before `from`, which moves to its beginning; false: there is none. */
bool output_line_before(struct str output, size_t *from, struct str *line_out);
/* It is a remark of winnow's own in the log. */
bool output_is_winnows(struct str line);

#endif
