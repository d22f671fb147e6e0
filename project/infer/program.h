/* SPDX-License-Identifier: Apache-2.0 */
/* program.h – asks a program for its help, and finds its source. Blocking. */
#ifndef PROJECT_INFER_PROGRAM_H
#define PROJECT_INFER_PROGRAM_H

#include <stdbool.h>
#include <stddef.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/strbuf.h"

/* A command as the user typed it; its first `len` words run the program, what follows
 * is for the program itself. */
struct program {
    char *const *words; /* ends in NULL */
    size_t len;
};

/* How many words of a command run its program: 3 of `python -u train.py --lr 1`, 1 of
 * `./train`. */
size_t program_len(char *const *words);

/* Runs the command, or with `bare` only its program, with a further word, --help as a
 * rule, without a terminal and for at most 30 seconds, and appends what it prints,
 * cleaned (help_text.h). ERR_TIMEOUT: it did something else; ERR_STATE: it failed,
 * which those that print their usage then do too; ERR_NOTFOUND: there is no such
 * program. */
enum err_code program_help(const struct program *program,
                           bool bare,
                           const char *word,
                           struct strbuf *out,
                           struct err *err) MUST_USE;

/* Whether its source is what runs, and not just what it was made of. */
bool program_is_script(const struct program *program);

/* Appends the program's source and what it imports from beside it, if they are there.
 */
void program_source(const struct program *program, struct strbuf *out);

#endif
