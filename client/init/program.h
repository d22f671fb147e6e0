/* SPDX-License-Identifier: Apache-2.0 */
/* program.h – runs a program with --help, and finds its source. Blocking. */
#ifndef CLIENT_INIT_PROGRAM_H
#define CLIENT_INIT_PROGRAM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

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

struct help_request {
    const char *word; /* appended to the command, usually --help */
    bool bare;        /* omit the user's arguments */
    bool narrow;      /* on a wide terminal, tyro prints groups side by side */
    int64_t timeout_ms;
};

/* Runs the command without a terminal, and appends its cleaned output (help_text.h).
 * ERR_TIMEOUT: it did not exit; ERR_STATE: it failed, possibly after printing its
 * usage; ERR_NOTFOUND: there is no such program. */
enum err_code program_help(const struct program *program,
                           const struct help_request *request,
                           struct strbuf *out,
                           struct err *err) MUST_USE;

/* Whether the program is interpreted rather than compiled. */
bool program_is_script(const struct program *program);
/* Also true for a shell script that only wraps a Python script. */
bool program_is_python(const struct program *program);
/* Whether it is a local script whose source cannot be read. */
bool program_is_unreadable(const struct program *program);

/* Appends the program's source, if it is found. For Python, appends the statements
 * (python.h) of the script and of all local modules that it imports. */
void program_source(const struct program *program, struct strbuf *out);
/* Appends another local module, such as "src.models.net", and its imports. */
void program_add_module(const struct program *program,
                        struct str name,
                        struct strbuf *out);

#endif
