/* SPDX-License-Identifier: Apache-2.0 */
/* bucket.h – artifacts in an S3 bucket. An object's key is PREFIX/HOME/HASH: the id
 * of the home that uploaded it and the SHA-256 of its content. File names stay in
 * the store, so equal files are stored once and uploads are idempotent. As each home
 * has its own key prefix ("folder"), several can share an address. Blocking; one
 * thread at a time. Errors are those of request.h. */
#ifndef STORE_S3_BUCKET_H
#define STORE_S3_BUCKET_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/strbuf.h"
#include "store/s3/request.h"

struct bucket;

/* Sends no request. See bucket_connection_open for `server` and `stop`. */
enum err_code bucket_open(const char *address,
                          const char *server,
                          const atomic_bool *stop,
                          struct bucket **out,
                          struct err *err) MUST_USE;
/* NULL is fine. */
void bucket_close(struct bucket *bucket);
/* See bucket_connection_on_stall. */
void bucket_on_stall(struct bucket *bucket, bucket_stall_fn fn, void *ctx);

/* An object that identifies the home. */
#define BUCKET_ABOUT "about.txt"
/* ERR_NOTFOUND: the home has no folder there. */
enum err_code
bucket_find(struct bucket *bucket, const char *folder, struct err *err) MUST_USE;
/* Writes BUCKET_ABOUT and reads it back, to find configuration errors early. */
enum err_code bucket_probe(struct bucket *bucket,
                           const char *folder,
                           const char *home,
                           struct err *err) MUST_USE;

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
enum err_code bucket_put(struct bucket *bucket,
                         const struct bucket_file *file,
                         struct err *err) MUST_USE;
/* Aborts an unfinished bucket_put and removes its journal. */
enum err_code bucket_abort_upload(struct bucket *bucket,
                                  const char *journal,
                                  struct err *err) MUST_USE;

/* Appends `limit` bytes from `offset` on; all of them must be there. */
enum err_code bucket_read(struct bucket *bucket,
                          const struct bucket_file *file,
                          uint64_t offset,
                          size_t limit,
                          struct strbuf *out,
                          struct err *err) MUST_USE;
/* Whether the server rejected the request itself, so that retrying soon will not
 * help. */
bool bucket_is_rejection(enum err_code code);
/* ERR_OK also when it is not there. */
enum err_code bucket_remove(struct bucket *bucket,
                            const char *folder,
                            const char *hash,
                            struct err *err) MUST_USE;

#endif
