/* SPDX-License-Identifier: Apache-2.0 */
/* output_guess.h – finds a metric's name and winnow's remarks in a trial's log. Pure.
 */
#ifndef CORE_OUTPUT_GUESS_H
#define CORE_OUTPUT_GUESS_H

#include "base/base.h"

/* winnow's last remark on something that was not read (mem_free); NULL: none. */
char *output_remark(struct str output);

/* Where the word begins in the line, in any case; line.len: it is not there. */
size_t output_word(struct str line, struct str word);
/* "accuracy" of "val/accuracy". */
struct str output_last_word(const char *name);
/* The line before `from`, which moves to its beginning; false: there is none. */
bool output_line_before(struct str output, size_t *from, struct str *line_out);
/* It is a remark of winnow's own in the log. */
bool output_is_winnows(struct str line);

#endif
