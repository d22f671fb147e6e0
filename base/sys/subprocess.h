/* SPDX-License-Identifier: Apache-2.0 */
/* subprocess.h – runs a program on a libuv loop and streams its output. No shell. See
 * command.h for the blocking equivalent.
 *
 * A subprocess ends when the program exits, not when its output is closed: it may leave
 * something running that keeps the pipes open, as ssh does with a tunnel. */
#ifndef BASE_SYS_SUBPROCESS_H
#define BASE_SYS_SUBPROCESS_H

#include <stddef.h>
#include <stdint.h>

#include "base/str.h"

struct subprocess;
struct uv_loop_s;

struct subprocess_result {
    const char *start_error; /* NULL: the program ran */
    int status;              /* exit status */
    int signal;              /* that terminated it; 0: none */
    bool timed_out;
};

/* Strings are borrowed for subprocess_start. */
struct subprocess_config {
    struct uv_loop_s *loop;
    char **argv;     /* ends in NULL; argv[0] is looked up in PATH */
    char **env;      /* ends in NULL; NULL: ours */
    const char *cwd; /* NULL: ours */
    /* An environment variable to which the name of the stdout pipe ("pipe:[inode]") is
     * appended; NULL: none. */
    const char *stdout_variable;
    int64_t timeout_ms; /* then TERM, and KILL two seconds later; 0: none */
    bool has_stdin;     /* false: /dev/null */
    /* Runs in its own process group, which is killed when the program exits or closes
     * its stdout. Signals go to the whole group. */
    bool own_group;
    bool own_session; /* the terminal's signals do not reach it; implied by own_group */
    void (*on_stdout)(void *ctx, struct str bytes);
    void (*on_stderr)(void *ctx, struct str bytes); /* NULL: /dev/null */
    /* Called once, after all output and never from inside subprocess_start, also if the
     * start failed. The subprocess is freed afterwards. */
    void (*on_end)(void *ctx, const struct subprocess_result *result);
    void *ctx;
};

/* Always sets *out. Returns NULL, or why the program could not be started. */
const char *subprocess_start(const struct subprocess_config *config,
                             struct subprocess **out);
/* Writes up to four parts to its stdin; what does not fit into the pipe is queued. */
void subprocess_write(struct subprocess *self, const struct str *parts, size_t len);
/* Whether it has yet to read some of what was written to its stdin. */
bool subprocess_has_unread_input(const struct subprocess *self);
/* Closes its stdin; queued bytes are lost. */
void subprocess_close_input(struct subprocess *self);
/* Delivers the stdout that has arrived, without waiting for the loop. Not from inside a
 * callback. */
void subprocess_poll(struct subprocess *self);
int subprocess_pid(const struct subprocess *self);
/* Does nothing once the program has exited. */
void subprocess_kill(struct subprocess *self, int signal);
/* Kills it, and ends without waiting: a program that is stuck in a driver never exits.
 */
void subprocess_abandon(struct subprocess *self);

#endif
