/* SPDX-License-Identifier: Apache-2.0 */
/* control.h – how commands reach the coordinator of a home without --connect.
 *
 * On the coordinator's machine they use a Unix socket. The coordinator of a shared home
 * also listens on a separate TCP port, regardless of --listen. It writes the address
 * and a key to the home, readable only by the home's owner; both are valid as long as
 * it holds the lease. */
#ifndef COORDINATOR_PEERS_CONTROL_H
#define COORDINATOR_PEERS_CONTROL_H

#include <stdbool.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"

#define CONTROL_SOCKET "winnow.sock"

/* Creates the keys in the holder's directory; *keys_dir_out is owned. */
enum err_code control_make_keys(const char *holder_dir,
                                char **keys_dir_out,
                                struct err *err) MUST_USE;
/* Publishes the address at which the port was bound. */
enum err_code
control_publish(const char *holder_dir, const char *endpoint, struct err *err) MUST_USE;

/* Other accounts cannot enter the home, so once it has users its coordinator also
 * listens on an abstract socket. This is the endpoint's prefix; the home's path
 * follows.
 */
#define CONTROL_USERS_SCHEME "local://"
/* The name of that socket (owned), and the home's owner. NULL: there is no such home.
 */
char *control_users_socket(const char *home, uint32_t *owner_out) MUST_USE;

struct control_address {
    char *endpoint; /* owned */
    char *key_file; /* owned; NULL for a Unix socket */
    bool expired;   /* the coordinator has stopped renewing its lease */
};

/* ERR_CLOSED: no coordinator runs in the home. */
enum err_code
control_find(const char *home, struct control_address *out, struct err *err) MUST_USE;
void control_address_fini(struct control_address *address);

#endif
