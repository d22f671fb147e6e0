/* SPDX-License-Identifier: Apache-2.0 */
/* shell_arguments.h – lets appended arguments reach a program behind `bash -c TEXT`.
 *
 * The shell takes them as $0, $1 and so on, which the text has to pass on. Pure. */
#ifndef CORE_SPEC_SHELL_ARGUMENTS_H
#define CORE_SPEC_SHELL_ARGUMENTS_H

#include "base/base.h"

/* What a command needs before arguments are appended to it. Zeroed: nothing. */
struct shell_forward {
    char *text; /* owned; it replaces the word `at`, and has "$@". NULL: none */
    size_t at;
    bool needs_name; /* a word must be appended first, which becomes $0 */
};

#define SHELL_FORWARD_NAME "sh"

/* ERR_INVALID, with *out zeroed: the text does not show which program gets them. */
enum err_code shell_forward_find(const char *const *words,
                                 size_t len,
                                 struct shell_forward *out,
                                 struct err *err);

#endif
