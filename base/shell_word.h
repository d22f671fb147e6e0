/* SPDX-License-Identifier: Apache-2.0 */
/* shell_word.h – quotes the words of a command, so that it can be pasted into a
 * shell. */
#ifndef BASE_SHELL_WORD_H
#define BASE_SHELL_WORD_H

#include "base/strbuf.h"

/* Appends the word so that a POSIX shell reads it back. line_break: what stands for a
 * newline in it, which begins a line of the text around it. */
void shell_word_add(const char *word, const char *line_break, struct strbuf *out);

#endif
