/* SPDX-License-Identifier: Apache-2.0 */
/* join_requests.h – handles peers that authenticate with a join token, whose only
 * permitted request is `join`. */
#ifndef COORDINATOR_PEERS_JOIN_REQUESTS_H
#define COORDINATOR_PEERS_JOIN_REQUESTS_H

#include <stddef.h>
#include <stdint.h>

struct coordinator;
struct transport;

/* Handles a frame from a peer with a token. Clients ping first, then send `join
 * {public, name?, time_ms?}`, which returns `{name}` and admits the public key under
 * that name (invites_admit in proto/invites.h). Any other request is rejected. Logs
 * each outcome. invite: the id of the token's invite. */
void join_requests_handle(struct coordinator *c,
                          struct transport *transport,
                          uint64_t peer,
                          const uint8_t *data,
                          size_t len,
                          const char *invite);

/* Forgets those that wait; for a coordinator that is freed. */
void join_requests_drop(struct coordinator *c);

#endif
