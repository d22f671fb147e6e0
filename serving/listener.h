/* SPDX-License-Identifier: Apache-2.0 */
/* listener.h – the endpoint that workers connect to: over the network, authenticated
 * by a token, or over a Unix socket for the same user on this machine. Runs on the
 * caller's loop. */
#ifndef SERVING_LISTENER_H
#define SERVING_LISTENER_H

#include "base/base.h"

struct listener;
struct uv_loop_s;

struct listener_config {
    struct uv_loop_s *loop;
    const char *listen;  /* as in struct dispatcher_config */
    const char *address; /* the same */
    const char *dir;     /* the same */
    /* One frame of a worker, borrowed for the call. A worker is a number above 0 that
     * is never used again. */
    void (*recv)(void *ctx, uint64_t worker, const uint8_t *data, size_t len);
    /* Its connection is gone. */
    void (*gone)(void *ctx, uint64_t worker);
    void *ctx;
};

enum err_code listener_open(const struct listener_config *config,
                            struct listener **out,
                            struct err *err);

/* Workers connect with this token, or with its public part (admission.c); borrowed. */
const char *listener_token(const struct listener *listener);

/* Takes data. It is dropped if the worker is disconnected or not reading. */
void listener_send(struct listener *listener,
                   uint64_t worker,
                   uint8_t *data,
                   size_t len);

/* Stops receiving. `closed` is called from the loop after the listener is freed. */
void listener_close(struct listener *listener, void (*closed)(void *), void *ctx);

#endif
