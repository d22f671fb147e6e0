/* SPDX-License-Identifier: Apache-2.0 */
/* access.h – the access file: a coordinator's address and key in a shared directory, so
 * that agents and commands started there need no options to connect. */
#ifndef CLIENT_CONNECTION_ACCESS_H
#define CLIENT_CONNECTION_ACCESS_H

#include <stdbool.h>

#include "base/compiler.h"
#include "base/err.h"

struct keys_agent;

/* Packages of projects leave `.winnow` out. */
#define ACCESS_FILE ".winnow/access"

/* A coordinator that shares a directory. Borrowed. */
struct access_share {
    const char *home;
    const char *dir;
    const char *key_path;
};

/* The absolute path (owned) of the access file that belongs to this home alone. Jobs of
 * its pools read that one, so that several coordinators can share a directory. */
char *access_own_file(const struct access_share *share) MUST_USE;
/* Writes that file and ACCESS_FILE, for their owner only: the endpoint, as other
 * machines reach it, and the bytes of the key file. Unless `replace`, an ACCESS_FILE of
 * another coordinator that is running is left alone. Call while holding the home. */
enum err_code access_write(const struct access_share *share,
                           const char *endpoint,
                           bool replace,
                           struct err *err) MUST_USE;
/* The path of the key that all users of the access file share; created if missing.
 * Owned. */
enum err_code access_key(const char *home, char **path_out, struct err *err) MUST_USE;
/* Where the coordinator listens: at the port it had before, so that agents with a fixed
 * address find it again; else at ACCESS_LISTEN_ANY. Owned. */
#define ACCESS_LISTEN_ANY "tcp://*:*"
char *access_listen(const struct access_share *share) MUST_USE;
/* The host (owned) of a coordinator of an earlier release that shared `dir`; NULL: none
 * did, or a current one has since. */
char *access_old_host(const char *dir) MUST_USE;

struct access {
    char *endpoint; /* owned */
    char *key_path; /* the file itself, which is a key file, too; owned */
};

/* Reads such a file, and writes one with an agent's own key. False: there is none that
 * is ours. */
bool access_read(const char *path, struct access *out);
enum err_code access_save(const char *path,
                          const char *endpoint,
                          const struct keys_agent *keys,
                          struct err *err) MUST_USE;

/* Looks in the working directory and above it. False: there is none that is ours. */
bool access_find(struct access *out);
void access_fini(struct access *access);

#endif
