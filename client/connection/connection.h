/* SPDX-License-Identifier: Apache-2.0 */
/* connection.h – finds a home or a coordinator, holds sweeps and uploads files. */
#ifndef CLIENT_CONNECTION_CONNECTION_H
#define CLIENT_CONNECTION_CONNECTION_H

#include "base/base.h"
#include "base/json.h"
#include "client/connection/where.h"
#include "package/blob.h"

/* ---- access.c: the access file: a coordinator's address and key in a shared
 * directory, so that agents and commands started there need no options to connect. */

struct keys_agent;

/* Packages of projects leave `.winnow` out. */
#define ACCESS_FILE ".winnow/access"

/* A coordinator that shares a directory. Borrowed. */
struct access_share {
    const char *home;
    const char *dir;
    const char *key_path;
    bool is_command; /* it writes for a coordinator in another process */
};

/* The absolute path (owned) of the access file that belongs to this home alone. Jobs of
 * its pools read that one, so that several coordinators can share a directory. */
char *access_own_file(const struct access_share *share) MUST_USE;
/* Writes that file and ACCESS_FILE, for their owner only: the endpoint, as other
 * machines reach it, and the bytes of the key file. Unless `replace`, an ACCESS_FILE of
 * another coordinator that is running is left alone. */
enum err_code access_write(const struct access_share *share,
                           const char *endpoint,
                           bool replace,
                           struct err *err);
/* The path of the key that all users of the access file share; created if missing.
 * Owned. */
enum err_code access_key(const char *home, char **path_out, struct err *err);
/* Where the coordinator listens: at the port it had before, so that agents with a fixed
 * address find it again; else at ACCESS_LISTEN_ANY. Owned. */
#define ACCESS_LISTEN_ANY "tcp://*:*"
char *access_listen(const struct access_share *share) MUST_USE;

struct access {
    char *endpoint; /* owned */
    char *key_path; /* the file itself, which is a key file, too; owned */
};

/* Reads an access file, or writes one with an agent's own key. False: the file is
 * missing, invalid or another user's. */
bool access_read(const char *path, struct access *out);
enum err_code access_save(const char *path,
                          const char *endpoint,
                          const struct keys_agent *keys,
                          struct err *err);

/* Searches the working directory and its parents. False as for access_read. */
bool access_find(struct access *out);
void access_fini(struct access *access);

/* ---- access_watch.c: polls an access file (access.c) for a coordinator that has
 * moved. Polling, because file notifications do not report changes made by other hosts.
 */

struct access_watch;
struct uv_loop_s;

struct access_watch_config {
    struct uv_loop_s *loop;
    const char *path;              /* absolute; outlives the watch */
    const struct keys_agent *keys; /* the file counts only while it has these; copied */
    /* The file was read and names this endpoint, borrowed for the call. NULL: it has
     * other keys. */
    void (*read)(void *ctx, const char *endpoint);
    int64_t (*interval_ms)(void *ctx); /* between two reads, as of now */
    void *ctx;
};

struct access_watch *
access_watch_create(const struct access_watch_config *config) MUST_USE;
/* No callback follows; the loop must run on. NULL allowed. */
void access_watch_close(struct access_watch *watch);

/* ---- default_home.c: the home that commands use when none is given: `./.winnow`.
 *
 * For a working directory on a network file system, 0.1.0 put the home on the local
 * disk of the machine where the command ran. `winnow move-home` moves it from there. */

#define DEFAULT_HOME "./.winnow"

/* Always the same pointer, which tells it from an explicit `--home ./.winnow`. */
const char *default_home(void);
/* The home of 0.1.0 on this machine (owned). NULL: there is none, or `home` is not
 * default_home(), or has a store. */
char *default_home_old(const char *home) MUST_USE;

/* ---- held_sweeps.c: the sweeps that a command holds (struct ev_hold), for any of its
 * threads. They are also claimed in the home, see store/sweep_marks.h. */

struct held_sweeps;

struct held_sweeps *held_sweeps_create(const char *home) MUST_USE;
void held_sweeps_destroy(struct held_sweeps *held);

/* Whether no other command of this machine used the home when it was created. */
bool held_sweeps_is_alone(const struct held_sweeps *held);
/* Whether one claims this sweep now. */
bool held_sweeps_is_shared(const struct held_sweeps *held, const char *id);

/* Call once. Until then, its sweeps are left to the primary holder. */
void held_sweeps_name(struct held_sweeps *held, const char *holder);
/* Borrowed; NULL without a name, or without `held`. */
const char *held_sweeps_holder(struct held_sweeps *held);

void held_sweeps_add(struct held_sweeps *held, const char *id);
/* Sets ERR_STATE. */
enum err_code sweep_already_running(const char *sweep_id, struct err *err);

/* A new array of the ids, in the order in which they were added. */
json_t *held_sweeps_list(struct held_sweeps *held) MUST_USE;

/* ---- upload.c: sends a file to a coordinator or a home, see
 * coordinator/files/packages.h.
 */

/* A file to upload. */
struct upload_file {
    int fd; /* borrowed; read with its own offsets */
    struct blob_hash hash;
    uint64_t size;
};
/* Uploads the part that the coordinator lacks. After a lost connection, retries for a
 * while from the same offset. verb: PACKAGE_PUT_VERB or ARTIFACT_PUT_VERB. */
enum err_code upload_file(const struct where *where,
                          const char *verb,
                          const struct upload_file *file,
                          struct err *err);

/* The same for a package in the directory `dir`. */
enum err_code upload_blob(const struct where *where,
                          const char *dir,
                          const struct blob_hash *hash,
                          struct err *err);

#endif
