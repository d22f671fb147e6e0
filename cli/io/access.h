/* SPDX-License-Identifier: Apache-2.0 */
/* access.h – a coordinator's address and key in a folder that machines share, so that
 * agents and commands that start there need neither. */
#ifndef CLI_IO_ACCESS_H
#define CLI_IO_ACCESS_H

#include <stdbool.h>

#include "base/compiler.h"
#include "base/err.h"

struct keys_agent;

/* Writes ACCESS_FILE into `dir`, for its owner only: the endpoint, as other machines
 * reach it, and the bytes of the key file. Packages of projects leave `.winnow` out. */
#define ACCESS_FILE ".winnow/access"
enum err_code access_write(const char *dir,
                           const char *endpoint,
                           const char *key_path,
                           struct err *err) MUST_USE;
/* The absolute path of ACCESS_FILE in `dir`. Owned. */
char *access_file_in(const char *dir) MUST_USE;
/* The file of a key that all who find it there use; made when there is none. Owned. */
enum err_code access_key(const char *home, char **path_out, struct err *err) MUST_USE;
/* Where a coordinator that shares `dir` listens: at the port it had before, so that
 * agents find it again; else at any. Owned. */
char *access_listen(const char *dir) MUST_USE;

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
