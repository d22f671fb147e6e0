/* SPDX-License-Identifier: Apache-2.0 */
/* end_signals.h – signals that ask a command to end in order.
 *
 * A terminal sends INT for Ctrl-C and HUP when it closes. Batch systems warn of a limit
 * with USR1, USR2 or XCPU, and end a job with TERM, often twice: to each process and
 * through their own starter. So only INT and a later TERM insist. */
#ifndef CLI_END_SIGNALS_H
#define CLI_END_SIGNALS_H

#include <stdbool.h>

#include <uv.h>

#include "base/sys/clock.h"

enum end_level {
    END_LEVEL_NONE,
    END_LEVEL_DRAIN, /* begin nothing new */
    END_LEVEL_STOP,  /* end what runs, in order */
    END_LEVEL_NOW    /* leave at once */
};

/* From the loop; each level comes once at most, and lower ones not after it. */
typedef void (*end_signals_fn)(void *ctx, enum end_level level);

#define END_SIGNALS_NR 6u

/* Member of its owner. */
struct end_signals {
    uv_signal_t handles[END_SIGNALS_NR];
    bool drains; /* the first Ctrl-C only drains */
    end_signals_fn fn;
    void *ctx;
    enum end_level level;
    int signum; /* that raised the level last */
    bool asked; /* by INT or TERM, at `asked_at` last */
    struct mono asked_at;
};

/* Signals that the process was started to ignore, as nohup does with HUP, stay so; INT
 * and TERM are always heard. */
void end_signals_init(struct end_signals *self,
                      uv_loop_t *loop,
                      bool drains,
                      end_signals_fn fn,
                      void *ctx);

/* The handles are gone when the loop has run. */
void end_signals_close(struct end_signals *self);

/* The same for a process that only cleans up and exits from here on. Further signals,
 * except INT, are discarded, so that a duplicate TERM cannot kill it. */
void end_signals_close_for_exit(struct end_signals *self);

#endif
