/* SPDX-License-Identifier: Apache-2.0 */
/* program.h – runs a program with --help, and finds its source. Blocking. */
#ifndef PROJECT_INFER_PROGRAM_H
#define PROJECT_INFER_PROGRAM_H

#include <stdbool.h>
#include <stddef.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/strbuf.h"

/* The user's command. The first `len` words start the program; the rest are its
 * arguments. */
struct program {
    char *const *words; /* ends in NULL */
    size_t len;
};

/* How many words of a command run its program: 3 of `python -u train.py --lr 1`, 1 of
 * `./train`. */
size_t program_len(char *const *words);

/* Runs the command (with `bare`, without its arguments) with `word` appended,
 * usually --help, without a terminal and for at most 30 seconds. Appends its cleaned
 * output (help_text.h). ERR_TIMEOUT: it did not exit; ERR_STATE: it failed, possibly
 * after printing its usage; ERR_NOTFOUND: there is no such program. */
enum err_code program_help(const struct program *program,
                           bool bare,
                           const char *word,
                           struct strbuf *out,
                           struct err *err) MUST_USE;

/* Whether the program is interpreted rather than compiled. */
bool program_is_script(const struct program *program);

/* Appends the program's source and its local imports, if they are found. */
void program_source(const struct program *program, struct strbuf *out);

#endif
