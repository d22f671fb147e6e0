/* SPDX-License-Identifier: Apache-2.0 */
/* command.h – runs another program for its output. No shell. Blocking; any thread. */
#ifndef BASE_SYS_COMMAND_H
#define BASE_SYS_COMMAND_H

#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/str.h"
#include "base/strbuf.h"

struct command {
    const char *const *argv; /* ends in NULL; argv[0] is looked for in PATH */
    /* Ends in NULL; NULL: ours. "NAME=value" sets, "NAME" removes; the rest is ours. */
    const char *const *environment;
    const char *const *inherited; /* in place of ours; may be NULL */
    int64_t timeout_ms;
    struct str input; /* for its standard input; secrets may stand here */
    /* No file that it writes itself grows much beyond; 0: as ours. */
    uint64_t file_bytes_max;
    /* In a session of its own: it has no terminal, and all that it started ends with
     * it. What it writes to standard error is output too. */
    bool alone;
    /* With `alone`: what it started continues, and all output goes to our stderr. */
    bool leaves_children;
    int *status_out; /* gets its exit status if it exits; may be NULL */
};

/* Runs it. Its output is appended to out, as much as
 * fits (out->toobig says that there was more); NULL: it is not wanted. Unless `alone`
 * it shares our terminal's signals: Ctrl-C reaches it too. ERR_NOTFOUND  there is no
 * such program ERR_TIMEOUT   it was ended: TERM, and KILL two seconds later ERR_STATE
 * its exit status was not 0; the message is a line it wrote to standard error: the
 * first that begins with fatal: or error:, else the last
 */
enum err_code
command_run(const struct command *command, struct strbuf *out, struct err *err);

/* The environment that a command with these members gets. The caller frees the array,
 * which borrows all strings. */
const char **command_environment(const char *const *inherited,
                                 const char *const *changes) MUST_USE;

#endif
