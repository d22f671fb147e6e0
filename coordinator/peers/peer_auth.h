/* SPDX-License-Identifier: Apache-2.0 */
/* peer_auth.h – gives connections of agents and commands their principal, and ends
 * their sessions when it is revoked. */
#ifndef COORDINATOR_PEERS_PEER_AUTH_H
#define COORDINATOR_PEERS_PEER_AUTH_H

#include <stdbool.h>

struct coordinator;
struct session;

/* Before each frame: sets or confirms session->who. False: the frame must be dropped,
 * and the peer was sent the reason. */
bool peer_auth_check(struct coordinator *c, struct session *session);

/* Ends the sessions whose user or Unix account was removed. `read_keys`: also reads the
 * files of their keys again. */
void peer_auth_recheck(struct coordinator *c, bool read_keys);

/* In a home with users, logs once if the agent's trials can bypass permissions. */
void peer_auth_warn_of_agent(const struct coordinator *c, struct session *session);

/* Stops watching for deleted keys. */
void peer_auth_close(struct coordinator *c);

#endif
