/* SPDX-License-Identifier: Apache-2.0 */
/* connection.h – a worker's connection to the dispatcher (serving/listener.h): over the
 * local Unix socket, or else over each address of the token in turn. */
#ifndef SERVING_WORKER_CONNECTION_H
#define SERVING_WORKER_CONNECTION_H

#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "proto/join_token.h"

struct connection;
struct uv_loop_s;

struct connection_config {
    struct uv_loop_s *loop;
    const struct join_token *token; /* listener_token; borrowed for the call */
    /* Connected; again after each loss. */
    void (*up)(void *ctx);
    void (*down)(void *ctx);
    /* One frame, borrowed for the call. */
    void (*recv)(void *ctx, const uint8_t *data, size_t len);
    /* For people: why there is no connection. It is still tried. */
    void (*error)(void *ctx, const struct err *err);
    void *ctx;
};

/* ERR_INVALID: the token names no address. */
enum err_code connection_open(const struct connection_config *config,
                              struct connection **out,
                              struct err *err) MUST_USE;

/* Takes data. ERR_NOTFOUND: not connected; else as transport_send. */
enum err_code
connection_send(struct connection *connection, uint8_t *data, size_t len) MUST_USE;

/* Stops all callbacks. Pending frames are still sent while the loop runs. */
void connection_close(struct connection *connection);

#endif
