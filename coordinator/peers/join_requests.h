/* SPDX-License-Identifier: Apache-2.0 */
/* join_requests.h – holders of a token, who may ask for one thing: to join. */
#ifndef COORDINATOR_PEERS_JOIN_REQUESTS_H
#define COORDINATOR_PEERS_JOIN_REQUESTS_H

#include <stddef.h>
#include <stdint.h>

struct coordinator;
struct transport;

/* Answers a guest's frame. Clients ping first; then
 *   join   {public, name?, time_ms?} → {name}: the key that it made is admitted from
 * now on, under that name; see invites_admit in proto/invites.h Anything else is
 * refused. Says in the log who joined, and who was not let in and why. invite: id of
 * its token's invite. */
void join_requests_handle(struct coordinator *c,
                          struct transport *transport,
                          uint64_t peer,
                          const uint8_t *data,
                          size_t len,
                          const char *invite);

/* Forgets those that wait; for a coordinator that is freed. */
void join_requests_drop(struct coordinator *c);

#endif
