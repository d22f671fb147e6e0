/* SPDX-License-Identifier: Apache-2.0 */
/* join_token.h – a token that lets an agent on another machine join: the coordinator's
 * addresses, its public key, and a secret. Pure, except that join_token_make draws
 * random bytes. The secret is the seed of a CURVE key pair, of which the coordinator
 * stores only the public key (proto/invites.h). */
#ifndef PROTO_JOIN_TOKEN_H
#define PROTO_JOIN_TOKEN_H

#include "base/base.h"
#include "proto/keys.h"

#define JOIN_SECRET_BYTES 16
/* "HOST,HOST:PORT". */
#define JOIN_ADDRESSES_BYTES_MAX 200

struct join_token {
    uint8_t secret[JOIN_SECRET_BYTES];
    char coordinator_key[KEYS_TEXT_SIZE];
    char addresses[JOIN_ADDRESSES_BYTES_MAX + 1];
};

/* Draws a secret. ERR_TOOBIG: places are longer than fits. */
enum err_code join_token_make(const char *coordinator_key,
                              const char *addresses,
                              struct join_token *out,
                              struct err *err) MUST_USE;

/* The word; owned. */
char *join_token_print(const struct join_token *token) MUST_USE;

/* ERR_INVALID says whether it is cut, mistyped or something else. */
enum err_code
join_token_parse(struct str text, struct join_token *out, struct err *err) MUST_USE;

/* What a client connects with; without a name. For keys_wipe_agent. */
void join_token_keys(const struct join_token *token, struct keys_agent *out);

/* "tcp://HOST:PORT" of the i-th host, in the order in which to try; owned; NULL behind
 * the last. */
char *join_token_endpoint(const struct join_token *token, size_t i) MUST_USE;

#endif
