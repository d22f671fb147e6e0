/* SPDX-License-Identifier: Apache-2.0 */
/* prompt.h – asks the user on the terminal. */
#ifndef CLI_IO_PROMPT_H
#define CLI_IO_PROMPT_H

#include "base/compiler.h"

/* Whether standard input and standard error are the terminal, and this process is in
 * the foreground. That also holds in a script that was started from a terminal. */
bool prompt_can_ask(void);
/* Whether it also leads its process group, as a command typed at a prompt does. */
bool prompt_is_typed(void);

/* Discards what was typed before the user could see the question. */
void prompt_discard_input(void);

/* Prints the question to standard error. Returns the trimmed answer, which is owned, or
 * NULL at the end of the input. */
char *prompt_ask(const char *question) MUST_USE;

#endif
