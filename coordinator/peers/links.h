/* SPDX-License-Identifier: Apache-2.0 */
/* links.h – the server transports of a coordinator. */
#ifndef COORDINATOR_PEERS_LINKS_H
#define COORDINATOR_PEERS_LINKS_H

#include "base/compiler.h"
#include "base/err.h"

struct coordinator;
struct session;
struct coordinator_config;
struct store;

/* Listens on winnow.sock, on config->listen, and in a shared home on the control port.
 */
enum err_code links_open(struct coordinator *c,
                         const struct coordinator_config *config,
                         const struct store *store,
                         struct err *err);

/* Applies a new policy: ends revoked sessions, and listens for other accounts once the
 * home has users. */
void links_apply_policy(struct coordinator *c, bool had_users);

/* Closes all; coordinator.links_open counts those that are not gone yet. */
void links_close(struct coordinator *c);

/* As links_close for a coordinator that is freed at once. */
void links_abandon(struct coordinator *c);

/* Accepts agents with keys at that address too, and gives the endpoint, borrowed. With
 * `is_preference`, any port that all machines can reach will do. */
enum err_code links_add(struct coordinator *c,
                        const char *address,
                        bool is_preference,
                        const char **endpoint_out,
                        struct err *err);

/* Whether its connection is certain to close when its process exits. */
bool links_is_local(const struct coordinator *c, const struct session *session);

#endif
