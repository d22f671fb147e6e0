/* SPDX-License-Identifier: Apache-2.0 */
/* transport_unix.h – a transport between one user's processes on one machine, over
 * a Unix socket on the loop. For many small frames it is cheaper than the threads and
 * encryption of transport_zmq.h. See transport.h for the contract; user_id is NULL. */
#ifndef PROTO_TRANSPORT_UNIX_H
#define PROTO_TRANSPORT_UNIX_H

#include <stdio.h>

#include "base/base.h"
#include "proto/transport.h"

struct uv_loop_s;

struct transport_unix_config {
    struct uv_loop_s *loop;
    /* In the abstract namespace, so it is released however the server exits. Up to 100
     * bytes. */
    const char *name;
    struct transport_callbacks cb;
    void *ctx;                /* for cb */
    size_t backlog_bytes_max; /* 0: TRANSPORT_BACKLOG_BYTES_MAX */
    /* Client: the user who must run the server; NULL: this process's user. */
    const uint32_t *server_uid;
};

/* Accepts only processes of the same user, unless cb.peer_identified is set.
 * ERR_EXISTS: the name is taken. */
enum err_code transport_unix_listen(const struct transport_unix_config *config,
                                    struct transport **out,
                                    struct err *err);

/* ERR_CLOSED: no process of that user listens under that name. When the server exits,
 * the client gets peer_down and does not reconnect. */
enum err_code transport_unix_connect(const struct transport_unix_config *config,
                                     struct transport **out,
                                     struct err *err);

#endif
