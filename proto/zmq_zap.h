/* SPDX-License-Identifier: Apache-2.0 */
/* zmq_zap.h – decides who may connect to a server (ZeroMQ's RFC 27, "ZAP"): holders of
 * keys that it knows, or, without keys, everybody, each under a number. Denies by
 * default. Holders of a token (proto/invites.c) are admitted as guests, to whom the
 * owner says whether they may join. Loop thread. */
#ifndef PROTO_ZMQ_ZAP_H
#define PROTO_ZMQ_ZAP_H

#include "base/compiler.h"
#include "base/err.h"

#include <stdint.h>

struct transport;
struct zmq_hub;
struct zmq_zap;

/* ZAP domain to set on the sockets that are to be guarded. */
#define ZMQ_ZAP_DOMAIN_NAME "winnow"

/* Status that a client gets when there is no room for its connection. */
#define ZMQ_ZAP_FULL      "500"
#define ZMQ_ZAP_FULL_CODE 500

/* No name of a key begins so. */
#define ZMQ_ZAP_GUEST '+'

/* The property of messages that holds their connection's public key, in Z85. */
#define ZMQ_ZAP_KEY_PROPERTY "Winnow-Key"

struct zmq_zap_config {
    struct zmq_hub *hub;
    /* Its `trouble` callback is told of refusals; outlives the handler. */
    const struct transport *t;
    const char *keys_dir; /* whose agents/ and invites/ are admitted; NULL: no
                             keys are used */
    /* Without keys: gives the number of a connection that is admitted now. libzmq
     * delivers nothing of it before. */
    uint64_t (*number)(void *ctx);
    void *ctx;
};

/* Starts answering libzmq's questions for the whole hub. Must be there before the
 * guarded socket binds. "User-Id" of messages is then the name of the key's holder, the
 * number in decimal, or ZMQ_ZAP_GUEST and the id of the guest's invite. At most one
 * handler a hub: ERR_EXISTS. */
enum err_code zmq_zap_create(const struct zmq_zap_config *config,
                             struct zmq_zap **zap_out,
                             struct err *err);
/* Stops at once (nobody is admitted any more); `closed` (not NULL) is called from the
 * loop when its memory is gone. */
void zmq_zap_close(struct zmq_zap *zap, void (*closed)(void *ctx), void *ctx);

#endif
