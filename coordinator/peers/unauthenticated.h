/* SPDX-License-Identifier: Apache-2.0 */
/* unauthenticated.h – rejects other users of this machine who connect without a key. */
#ifndef COORDINATOR_PEERS_UNAUTHENTICATED_H
#define COORDINATOR_PEERS_UNAUTHENTICATED_H

#include <stdint.h>

struct coordinator;
struct transport;

/* Sends an agent or client the reason for its rejection, and logs each user once. uid
 * as in transport.h. */
void unauthenticated_reject(struct coordinator *c,
                            struct transport *transport,
                            uint64_t peer,
                            uint32_t uid);

/* Notifies a peer that its key, user or account was removed. */
void unauthenticated_revoke(struct coordinator *c,
                            struct transport *transport,
                            uint64_t peer);

#endif
