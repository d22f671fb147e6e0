/* SPDX-License-Identifier: Apache-2.0 */
/* infer.h – drafts a sweep file from the command that runs a program. Blocking. */
#ifndef CLIENT_INIT_INFER_H
#define CLIENT_INIT_INFER_H

#include "base/err.h"
#include "base/strbuf.h"
#include "base/warn.h"

/* Runs `command` (NULL-terminated, not empty) with --help, appends a valid sweep file
 * to `text` and the names of its parameters, separated by commas, to `names`. `file` is
 * where the caller will write it ("-": standard output). `err` must not be NULL. */
enum err_code infer_sweep_file(char *const *command,
                               const char *file,
                               warn_fn *warn,
                               struct strbuf *text,
                               struct strbuf *names,
                               struct err *err) MUST_USE;

#endif
