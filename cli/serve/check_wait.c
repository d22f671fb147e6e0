/* SPDX-License-Identifier: Apache-2.0 */
/* check_wait.c – follows the sweep of an evaluation and watches for stalls and signals.
 */
#include "cli/serve/internal.h"

#include <signal.h>
#include <stdatomic.h>

#include "cli/cli.h"
#include "cli/io/output.h"

static atomic_int deferred_signal;

static void on_signal(int signum)
{
    deferred_signal = signum;
}

void check_wait_defer_signals(void)
{
    static const int signals[] = { SIGINT, SIGTERM, SIGHUP };
    const struct sigaction defer = { .sa_handler = on_signal,
                                     .sa_flags = (int)(SA_RESETHAND | SA_RESTART) };
    for (size_t i = 0; i < ARRAY_LEN(signals); i++) {
        struct sigaction before;
        if (sigaction(signals[i], NULL, &before) == 0 && before.sa_handler == SIG_DFL) {
            IGNORE_ERR(sigaction(signals[i], &defer, NULL), "it ends the process then");
        }
    }
}

bool check_wait_is_interrupted(void)
{
    return deferred_signal != 0;
}

void check_wait_raise_signal(void)
{
    if (deferred_signal != 0) {
        IGNORE_ERR(raise(deferred_signal), "the exit status is an error too");
    }
}

static enum err_code can_continue(void *ctx, const char *sweep, struct err *err)
{
    struct check_waiter *waiter = ctx;
    if (deferred_signal != 0) {
        return err_set(err, ERR_STATE, "interrupted");
    }
    stall_probe(&waiter->stall, &waiter->where, sweep);
    if (waiter->stall.kind == STALL_NO_SLOT) {
        return err_set(err, ERR_STATE, "%s", stall_text(STALL_NO_SLOT));
    }
    if (waiter->stall.kind == STALL_NO_AGENT && !waiter->has_warned) {
        waiter->has_warned = true;
        output_say("waiting, because %s", stall_text(STALL_NO_AGENT));
    }
    return ERR_OK;
}

enum err_code check_wait(void *ctx, const char *sweep, struct err *err)
{
    struct check_waiter *waiter = ctx;
    const struct follow_limits limits = { .outage_ms = WORKERS_OUTAGE_MS,
                                          .check = can_continue,
                                          .ctx = waiter,
                                          .hides_best = true };
    waiter->stall = (struct stall){ .kind = STALL_NONE };
    return follow_sweep_within(&waiter->where, sweep, 1, waiter->quiet, &limits, err);
}
