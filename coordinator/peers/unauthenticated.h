/* SPDX-License-Identifier: Apache-2.0 */
/* unauthenticated.h – other users of this machine who try to use a coordinator without
 * a key.
 */
#ifndef COORDINATOR_PEERS_UNAUTHENTICATED_H
#define COORDINATOR_PEERS_UNAUTHENTICATED_H

#include <stdint.h>

struct coordinator;
struct transport;

/* Tells the peer, an agent or a client, why it is not listened to. The log hears of
 * each user once. uid as in transport.h. */
void unauthenticated_reject(struct coordinator *c,
                            struct transport *transport,
                            uint64_t peer,
                            uint32_t uid);

#endif
