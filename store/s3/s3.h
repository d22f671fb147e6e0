/* SPDX-License-Identifier: Apache-2.0 */
/* s3.h – keeps artifacts in an S3 bucket. */
#ifndef STORE_S3_S3_H
#define STORE_S3_S3_H

#include <stdatomic.h>

#include "base/base.h"
#include "base/map.h"
#include "base/times.h"
#include "base/warn.h"

/* ---- request.c: signed requests to an S3 server. Blocking; a connection is for one
 * thread at a time and stays open between requests. */

struct bucket_connection;

/* SHA-256 of the empty string. */
#define BUCKET_HASH_EMPTY                                                              \
    "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
#define BUCKET_ETAG_SIZE 128

struct bucket_request {
    const char *method; /* GET, PUT, POST, DELETE */
    const char *key;    /* URL-encoded; "": the bucket itself */
    const char *query;  /* sorted, each name with a `=`; NULL: none */
    /* The body: bytes of a file, or text; with the SHA-256 of it. */
    const char *hash; /* NULL: no body */
    int fd;           /* with `len` bytes from `offset` on … */
    uint64_t offset, len;
    struct str text; /* … unless this is there */
    /* GET: read `limit` bytes from offset `from`; 0: all. */
    uint64_t from;
    size_t limit;
    bool slow;               /* the server may work for minutes before it responds */
    struct strbuf *response; /* gets the body; may be NULL */
    /* From the response: */
    char etag[BUCKET_ETAG_SIZE]; /* with its quotes; "": it has none */
};

/* A connection to the bucket at `server`: "REGION", "REGION ENDPOINT", or "" for the
 * configured one. Sends no request. While *stop (may be NULL) is true, every request
 * fails with ERR_CLOSED. ERR_INVALID: libcurl is missing or too old. */
enum err_code bucket_connection_open(const char *bucket,
                                     const char *server,
                                     const atomic_bool *stop,
                                     struct bucket_connection **out,
                                     struct err *err);
/* NULL is fine. */
void bucket_connection_close(struct bucket_connection *connection);

/* Called on the requesting thread when a request has made no progress for some seconds,
 * before it is retried or given up. */
typedef void (*bucket_stall_fn)(void *ctx, const char *message);
void bucket_connection_on_stall(struct bucket_connection *connection,
                                bucket_stall_fn fn,
                                void *ctx);

/* Sends the request, and again after a transient error or with renewed credentials. The
 * message is for people and has the server's own code:
 *   ERR_CLOSED    no response, or an incomplete one
 *   ERR_TIMEOUT   the server has stalled
 *   ERR_AGAIN     the server is overloaded or has failed
 *   ERR_DENIED    the key, signature or clock was rejected
 *   ERR_NOTFOUND  no such object
 *   ERR_CORRUPT   the bytes are not what their hash says
 *   ERR_INVALID   anything else: no such bucket, another region, … */
enum err_code bucket_send(struct bucket_connection *connection,
                          struct bucket_request *request,
                          struct err *err);

/* The text of the first XML element of that name; empty if there is none. */
struct str bucket_element(struct str xml, const char *name);

/* ---- bucket.c: artifacts in an S3 bucket. An object's key is PREFIX/HOME/HASH: the id
 * of the home that uploaded it and the SHA-256 of its content. File names stay in
 * the store, so equal files are stored once and uploads are idempotent. As each home
 * has its own key prefix ("folder"), several can share an address. Blocking; one
 * thread at a time. Errors are those of request.c. */

struct bucket;

/* Sends no request. See bucket_connection_open for `server` and `stop`. */
enum err_code bucket_open(const char *address,
                          const char *server,
                          const atomic_bool *stop,
                          struct bucket **out,
                          struct err *err);
/* NULL is fine. */
void bucket_close(struct bucket *bucket);
/* See bucket_connection_on_stall. */
void bucket_on_stall(struct bucket *bucket, bucket_stall_fn fn, void *ctx);

/* An object that identifies the home. */
#define BUCKET_ABOUT "about.txt"
/* ERR_NOTFOUND: the home has no directory in the bucket. */
enum err_code bucket_find(struct bucket *bucket, const char *folder, struct err *err);
/* Writes BUCKET_ABOUT and reads it back, to find configuration errors early. */
enum err_code bucket_probe(struct bucket *bucket,
                           const char *folder,
                           const char *home,
                           struct err *err);

/* A local file; `hash` is the SHA-256 of its content as 64 digits. */
struct bucket_file {
    const char *folder; /* in the bucket: a home's id */
    const char *hash;
    int fd;
    uint64_t size;
    /* Path of a file that records the uploaded parts, so that a multipart upload can
     * resume; removed at the end. */
    const char *journal;
};
/* Checks the file against its hash (ERR_CORRUPT) and uploads it. Each request has the
 * hash of its body, so that the server can check what arrives. */
enum err_code
bucket_put(struct bucket *bucket, const struct bucket_file *file, struct err *err);
/* Aborts an unfinished bucket_put and removes its journal. */
enum err_code
bucket_abort_upload(struct bucket *bucket, const char *journal, struct err *err);

/* Appends `limit` bytes from `offset` on; all of them must be there. */
enum err_code bucket_read(struct bucket *bucket,
                          const struct bucket_file *file,
                          uint64_t offset,
                          size_t limit,
                          struct strbuf *out,
                          struct err *err);
/* Whether the server rejected the request itself, so that retrying soon will not
 * help. */
bool bucket_is_rejection(enum err_code code);
/* ERR_OK also when it is not there. */
enum err_code bucket_remove(struct bucket *bucket,
                            const char *folder,
                            const char *hash,
                            struct err *err);

/* ---- home.c: configures a home's bucket and reads files from it. Blocking. */

/* The bucket of a home, opened; see bucket_open. ERR_STATE: it has none. */
enum err_code bucket_of_home(const char *home,
                             const atomic_bool *stop,
                             struct bucket **out,
                             struct err *err);

/* Sets the home's bucket to `address` on the configured server; home_id is its
 * folder there. An unchanged address is accepted without a request, so that a
 * coordinator can start during an outage. A new one is tested first, and a new
 * server must have the home's files. ERR_STATE: files of the home are in another
 * bucket. Other errors as in request.c. */
enum err_code bucket_choose(const char *home,
                            const char *home_id,
                            const char *address,
                            struct err *err);

/* Reads a home's offloaded files. */
struct bucket_source {
    const char *home;        /* borrowed */
    const atomic_bool *stop; /* see bucket_open */
    struct bucket *bucket;   /* opened when it is first needed; bucket_close */
};
struct bucket_range {
    const char *hash;
    uint64_t offset;
    size_t limit;
};
/* Appends up to `limit` bytes of a file from `offset` on, and none at its end.
 * ERR_NOTFOUND: it is not in the bucket. */
enum err_code bucket_fetch(struct bucket_source *source,
                           const struct bucket_range *range,
                           struct strbuf *out,
                           struct err *err);

/* Checks files in a home's bucket until the time is up or the server fails. */
struct bucket_checker {
    struct bucket_source source;
    int64_t left_ms;
    struct err failure; /* why it stopped early; code ERR_OK: it did not */
};
/* ERR_NOTFOUND: the object is gone. ERR_CORRUPT: it has other bytes; of a large one
 * only the length is checked. Any other error: it was not checked. `checker` is a
 * struct bucket_checker. */
enum err_code bucket_check_file(void *checker, const char *hash);

/* Unless a file was checked, sends one request to see whether the server can be read;
 * checker->failure says why not. */
void bucket_check_server(struct bucket_checker *checker, const char *home_id);

/* One of the two is called for each file. */
struct bucket_progress {
    void (*fetched)(void *ctx, uint64_t bytes);
    void (*failed)(void *ctx, const char *hash, const char *why);
    void *ctx;
};

/* Downloads all files, then removes the home's bucket setting. Can be repeated. The
 * home must be locked. ERR_CORRUPT: some objects are missing, damaged or unreadable;
 * the others were fetched, and the setting remains. If the server rejects deletions,
 * the objects remain and *rejection has the reason. `err` must not be NULL. */
enum err_code bucket_leave(const char *home,
                           const char *home_id,
                           const struct bucket_progress *progress,
                           struct err *rejection,
                           struct err *err);

/* ---- last_error.c: the last upload error, kept in HOME/bucket/trouble for `winnow
 * doctor` and `winnow offload`. Best effort. */

/* NULL clears it. */
void bucket_set_last_error(const char *home, const char *why);
/* mem_free; NULL: none. */
char *bucket_last_error(const char *home) MUST_USE;

/* ---- offload.c: uploads pending files to the bucket while no coordinator runs. */

struct offload_sums {
    uint64_t files, bytes;
};

/* The caller must hold the home's lock. `warn` gets warnings, from any thread, and
 * progress lines unless `quiet`. *out counts what was uploaded, also after an error. */
enum err_code offload_files(const char *home,
                            const char *home_id,
                            bool quiet,
                            warn_fn *warn,
                            struct offload_sums *out,
                            struct err *err);

/* The same for a command that has just released the home. Does nothing without a bucket
 * or pending files. Files that fail stay pending, with a warning. */
void offload_rest(const char *home, bool quiet, warn_fn *warn);

/* ---- uploader.c: moves files from HOME/artifacts into the home's bucket, and deletes
 * objects that no run uses. A local file is removed only after the server has
 * confirmed the upload and a link records it (store/offloaded.h), so the process may
 * exit at any moment. Several uploaders may run concurrently, each on its own shard
 * of the files. Blocking. */

/* Files are sharded by the first digit of their hash. */
#define UPLOADER_SHARDS 4

struct uploader {
    const char *home;
    const char *folder; /* in the bucket: the home's id */
    unsigned shard;     /* below UPLOADER_SHARDS */
    const atomic_bool *stop;
    /* After each file. May be NULL. */
    void (*moved)(void *ctx, uint64_t bytes);
    bucket_stall_fn stalled; /* may be NULL */
    void *ctx;
    bool repeats; /* more passes follow, which may continue refused deletions */
    /* of the last pass: */
    uint64_t files, bytes; /* that were moved */
    bool blocked;          /* its error keeps all files from being uploaded */
    /* private, see uploader_fini: */
    struct bucket *bucket;  /* opened when first needed */
    struct map_str damaged; /* hash → struct timespec: that file's ctime then */
    struct err rejection;   /* of the last deletion that was refused … */
    struct mono delete_at;  /* … none is tried before then … */
    size_t delete_from;     /* … and then the ones after it first */
};

/* Uploads the files that are there now, then deletes unused objects. An error that
 * concerns one file or a deletion is returned, but does not hold up the other files. */
enum err_code uploader_pass(struct uploader *uploader, struct err *err);
void uploader_fini(struct uploader *uploader);

/* For a home that leaves its bucket: deletes unused objects and unfinished uploads.
 * If the server rejects that, the result is ERR_OK and *rejection has the reason. */
enum err_code uploader_clear(const char *home,
                             const char *folder,
                             struct err *rejection,
                             struct err *err);

/* Number and size of the pending files of a shard, or of all with UPLOADER_SHARDS. */
struct uploader_pending {
    uint64_t files, bytes;
};
struct uploader_pending uploader_pending(const char *home, unsigned shard);

#endif
