/* SPDX-License-Identifier: Apache-2.0 */
/* transport_unix.h – transports between processes of one user on one machine: a Unix
 * socket on the loop itself. For many small frames to and fro, whose way through the
 * threads and keys of transport_zmq.h would cost more than what is done with them. See
 * transport.h for the contract; user_id is NULL. */
#ifndef PROTO_TRANSPORT_UNIX_H
#define PROTO_TRANSPORT_UNIX_H

#include "base/compiler.h"
#include "base/err.h"
#include "proto/transport.h"

struct uv_loop_s;

struct transport_near_config {
    struct uv_loop_s *loop;
    /* No file: it is free again when the server ends, however that comes. Up to 100
     * bytes. */
    const char *name;
    struct transport_callbacks cb;
    void *ctx;                /* for cb */
    size_t backlog_bytes_max; /* 0: TRANSPORT_BACKLOG_BYTES_MAX */
};

/* Hears processes of the same user and turns others away. ERR_EXISTS: the name is
 * taken. */
enum err_code transport_near_listen(const struct transport_near_config *config,
                                    struct transport **out,
                                    struct err *err) MUST_USE;

/* ERR_CLOSED: no process of this user listens there on this machine. When the server
 * goes, the client hears peer_down and stays without a peer. */
enum err_code transport_near_connect(const struct transport_near_config *config,
                                     struct transport **out,
                                     struct err *err) MUST_USE;

#endif
