/* SPDX-License-Identifier: Apache-2.0 */
/* peers.h – the coordinator's connections to agents and clients. */
#ifndef COORDINATOR_PEERS_PEERS_H
#define COORDINATOR_PEERS_PEERS_H

#include "base/base.h"
#include "core/access/access.h"
#include "core/message.h"
#include "store/claims.h"

struct key_role;

/* ---- agent_claims.c: which agents must upload every file that they name; see
 * store/claims.h. */

struct coordinator;
struct event;
struct upload_answer;

/* False if the peer's hashes are trusted. `ctx` is the coordinator. */
bool agent_claims_sender(void *ctx, uint64_t peer, char out[CLAIM_SENDER_LEN + 1]);

/* Steps the engine with a report, whose hashes become claims unless they are trusted.
 */
void agent_claims_report(struct coordinator *c, struct event *event);

/* Responds to an upload; to a complete one, after confirming its sender's claims. */
void agent_claims_respond(void *ctx, uint64_t peer, const struct upload_answer *answer);

/* ---- agent_rights.c: what a connection may do as an agent, and for its trials. */

struct session;

/* The key was obtained by joining, or its file is unreadable, or it is the key of pools
 * in a home with users. Without users, commands rely on that key too. */
bool key_is_agents_only(const struct coordinator *c, const char *key_name);

/* The agent of one of the owner's commands, in a home with users. Its trials can change
 * the home, so it runs only the sweeps of the home's owner. */
bool agent_is_owners_only(const struct coordinator *c, const struct session *session);

/* Checks that the session may work as an agent, and sets the hello's `confined` and
 * `owner`. The latter points into `role` or the session. */
enum err_code agent_rights_admit(const struct coordinator *c,
                                 struct session *session,
                                 struct msg_hello *hello,
                                 struct key_role *role,
                                 struct err *err);

/* Whether it may download the package or input with this hash. */
bool agent_rights_may_fetch(const struct coordinator *c,
                            const struct session *session,
                            const char *hash);

/* The principal of a request that an agent forwards for this attempt. */
enum err_code agent_rights_trial(const struct coordinator *c,
                                 const struct session *session,
                                 struct attempt_key key,
                                 struct principal *out,
                                 struct err *err);

/* ---- control.c: how commands reach the coordinator of a home without --connect.
 *
 * On the coordinator's machine they use a Unix socket. The coordinator of a shared home
 * also listens on a separate TCP port, regardless of --listen. It writes the address
 * and a key to the home, readable only by the home's owner; both are valid as long as
 * it holds the lease. */

#define CONTROL_SOCKET "winnow.sock"

/* Creates the keys in the holder's directory; *keys_dir_out is owned. */
enum err_code
control_make_keys(const char *holder_dir, char **keys_dir_out, struct err *err);
/* Publishes the address at which the port was bound. */
enum err_code
control_publish(const char *holder_dir, const char *endpoint, struct err *err);

/* Other accounts cannot enter the home, so once it has users its coordinator also
 * listens on an abstract socket. This is the endpoint's prefix; the home's path
 * follows.
 */
#define CONTROL_USERS_SCHEME "local://"
/* The name of that socket (owned), and the home's owner. NULL: there is no such home.
 */
char *control_users_socket(const char *home, uint32_t *owner_out) MUST_USE;

/* The abstract socket that the owner's commands prefer to the CONTROL_SOCKET in that
 * directory, because it needs no threads. Owned; NULL: there is no such directory. */
char *control_local_socket(const char *directory) MUST_USE;

struct control_address {
    char *socket_name; /* see control_local_socket; owned, NULL on other machines */
    char *endpoint;    /* owned */
    char *key_file;    /* owned; NULL for a Unix socket */
    bool expired;      /* the coordinator has stopped renewing its lease */
};

/* ERR_CLOSED: no coordinator runs in the home. */
enum err_code
control_find(const char *home, struct control_address *out, struct err *err);
void control_address_fini(struct control_address *address);

/* ---- join_requests.c: handles peers that authenticate with a join token, whose only
 * permitted request is `join`. */

struct transport;

/* Handles a frame from a peer with a token. Clients ping first, then send `join
 * {public, name?, time_ms?}`, which returns `{name}` and admits the public key under
 * that name (invites_admit in proto/invites.c). Any other request is rejected. Logs
 * each outcome. invite: the id of the token's invite. */
void join_requests_handle(struct coordinator *c,
                          struct transport *transport,
                          uint64_t peer,
                          const uint8_t *data,
                          size_t len,
                          const char *invite);

/* Forgets those that wait; for a coordinator that is freed. */
void join_requests_drop(struct coordinator *c);

/* ---- peer_auth.c: gives connections of agents and commands their principal, and ends
 * their sessions when it is revoked. */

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
