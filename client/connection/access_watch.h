/* SPDX-License-Identifier: Apache-2.0 */
/* access_watch.h – polls an access file (access.h) for a coordinator that has moved.
 * Polling, because file notifications do not report changes made by other hosts. */
#ifndef CLIENT_CONNECTION_ACCESS_WATCH_H
#define CLIENT_CONNECTION_ACCESS_WATCH_H

#include <stdint.h>

#include "base/compiler.h"

struct access_watch;
struct keys_agent;
struct uv_loop_s;

struct access_watch_config {
    struct uv_loop_s *loop;
    const char *path;              /* absolute; outlives the watch */
    const struct keys_agent *keys; /* the file counts only while it has these; copied */
    /* The file was read and names this endpoint, borrowed for the call. NULL: it has
     * other keys. */
    void (*read)(void *ctx, const char *endpoint);
    int64_t (*interval_ms)(void *ctx); /* between two reads, as of now */
    void *ctx;
};

struct access_watch *
access_watch_create(const struct access_watch_config *config) MUST_USE;
/* No callback follows; the loop must run on. NULL allowed. */
void access_watch_close(struct access_watch *watch);

#endif
