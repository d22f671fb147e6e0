/* SPDX-License-Identifier: Apache-2.0 */
/* join.h – an agent that joins with a token gets a key of its own, which it keeps in
 * its work-dir:
 *
 *   WORK_DIR/winnow.key   address and key, 0600, as in coordinator/client/access.h */
#ifndef AGENT_JOIN_JOIN_H
#define AGENT_JOIN_JOIN_H

#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/warn.h"
#include "proto/keys.h"

/* Named so that project/package/scan.c knows a work-dir by it. */
#define JOINED_FILE "winnow.key"

struct joining {
    const char *token;    /* as it was typed */
    const char *connect;  /* "tcp://HOST:PORT" in place of what it says; NULL: none */
    const char *work_dir; /* wanted */
    int64_t try_ms;       /* while nobody answers; 0: for ever */
    warn_fn *warn;
};

struct joined {
    char *work_dir; /* locked; owned */
    int lock_fd;    /* for struct agent_config */
    char *endpoint; /* owned */
    struct keys_agent keys;
};

/* Takes a work-dir, and the key in it if the token's coordinator knows it; else joins.
 * Blocks, and says on stderr what it waits for. ERR_INVALID: it is no token;
 * ERR_DENIED: the coordinator let it not in, and why; ERR_TIMEOUT: nobody answered. */
enum err_code joining_run(const struct joining *joining,
                          struct joined *out,
                          struct err *err) MUST_USE;

/* Writes address and key again if somebody has cleaned the work-dir. */
void joined_keep(const struct joined *joined, warn_fn *warn);
void joined_fini(struct joined *joined);

#endif
