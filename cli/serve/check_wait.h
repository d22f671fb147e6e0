/* SPDX-License-Identifier: Apache-2.0 */
/* check_wait.h – waits for an evaluation of `models check`, unless it cannot start or
 * the command is interrupted. */
#ifndef CLI_SERVE_CHECK_WAIT_H
#define CLI_SERVE_CHECK_WAIT_H

#include <stdbool.h>

#include "base/compiler.h"
#include "base/err.h"
#include "client/connection/where.h"
#include "serving/deploy/stall.h"

/* The caller sets the first two fields. */
struct check_waiter {
    struct where where;
    bool quiet;
    bool has_warned;
    struct stall stall;
};

/* `ctx` is a check_waiter. */
enum err_code check_wait(void *ctx, const char *sweep, struct err *err) MUST_USE;
/* From here on, the first INT, TERM or HUP fails check_wait, so that the caller can
 * stop its sweeps. */
void check_wait_defer_signals(void);
/* Ends the process with the deferred signal, if there was one. */
void check_wait_raise_signal(void);
/* Whether a signal was deferred. */
bool check_wait_is_interrupted(void);

#endif
