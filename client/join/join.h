/* SPDX-License-Identifier: Apache-2.0 */
/* join.h – joins a coordinator with a token. The agent gets its own key and saves it in
 * its work-dir:
 *
 *   WORK_DIR/winnow.key   address and key, 0600, as in client/connection/access.c */
#ifndef CLIENT_JOIN_JOIN_H
#define CLIENT_JOIN_JOIN_H

#include "base/base.h"
#include "base/warn.h"
#include "proto/keys.h"

/* package/scan.c recognises a work-dir by this file name. */
#define JOINED_FILE "winnow.key"

struct join_config {
    const char *token;    /* as it was typed */
    const char *connect;  /* "tcp://HOST:PORT", replacing the token's; or NULL */
    const char *work_dir; /* wanted */
    int64_t try_ms;       /* how long to retry; 0: forever */
    warn_fn *warn;
};

struct joined {
    char *work_dir; /* locked; owned */
    int lock_fd;    /* for struct agent_config */
    char *endpoint; /* owned */
    struct keys_agent keys;
};

/* Locks a work-dir and uses its saved key if the token's coordinator accepts it; else
 * joins. Blocks, and reports through `warn` while it retries. ERR_INVALID: malformed
 * token; ERR_DENIED: the coordinator rejected it; ERR_TIMEOUT: no response. */
enum err_code
join_run(const struct join_config *config, struct joined *out, struct err *err);

/* Saves address and key again if the work-dir was cleaned. */
void joined_save(const struct joined *joined, warn_fn *warn);
void joined_fini(struct joined *joined);

#endif
