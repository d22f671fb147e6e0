/* SPDX-License-Identifier: Apache-2.0 */
/* child.h – a subprocess with line-based input and output, whose standard error
 * goes to ours. Starting one makes this process ignore SIGPIPE. */
#ifndef SERVING_WORKER_CHILD_H
#define SERVING_WORKER_CHILD_H

#include <stddef.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/str.h"

struct child;
struct subprocess;
struct uv_loop_s;

struct child_config {
    struct uv_loop_s *loop;
    const char *folder; /* in which it starts */
    char **argv;        /* ends in NULL; argv[0] is looked for in PATH */
    /* Without its newline; borrowed. May call the functions below. */
    void (*line)(void *ctx, struct str line);
    /* The process and its group have exited. why: "exit status 3: " and its last error
     * line, or the reason given to child_end. Called once; the child is freed
     * afterwards. */
    void (*ended)(void *ctx, const char *why);
    void *ctx;
};

/* argv and directory are borrowed for the call. */
enum err_code child_start(const struct child_config *config,
                          struct child **out,
                          struct err *err) MUST_USE;
/* Sends the parts, one after the other. */
void child_write(struct child *child, const struct str *parts, size_t len);
/* Output that no newline has followed yet; borrowed. */
struct str child_partial_line(const struct child *child);
/* Valid until `ended` returns. */
struct subprocess *child_process(const struct child *child);
/* Kills it; no more lines are delivered. `why` is passed to `ended`. */
void child_end(struct child *child, const char *why);

#endif
