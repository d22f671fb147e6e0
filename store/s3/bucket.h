/* SPDX-License-Identifier: Apache-2.0 */
/* bucket.h – files of runs in a bucket of S3:
 *
 *   s3://BUCKET/PREFIX/HOME/abcd…    by the id of the home that put it there and the
 *                                    SHA-256 of its bytes
 *
 * Names of files stay in the store: equal files are there once, no name has to be made
 * fit for a key, and what arrives twice changes nothing. Each home has a folder of its
 * own, so that several may use one address and none removes what is another's.
 *
 * Blocking; a bucket is for one thread at a time. Errors are those of request.h. */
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

/* Nothing is asked yet. See bucket_link_open for `server` and `stop`. */
enum err_code bucket_open(const char *address,
                          const char *server,
                          const atomic_bool *stop,
                          struct bucket **out,
                          struct err *err) MUST_USE;
/* NULL is fine. */
void bucket_close(struct bucket *bucket);
/* See bucket_link_on_stall. */
void bucket_on_stall(struct bucket *bucket, bucket_stall_fn fn, void *ctx);

/* Says whose files lie beside it. */
#define BUCKET_ABOUT "about.txt"
/* ERR_NOTFOUND: the home has no folder there. */
enum err_code
bucket_find(struct bucket *bucket, const char *folder, struct err *err) MUST_USE;
/* Puts a small file into the home's folder, which says whose it is, and reads it: so
 * all that could be wrong is known before anybody relies on it. */
enum err_code bucket_try(struct bucket *bucket,
                         const char *folder,
                         const char *home,
                         struct err *err) MUST_USE;

/* A file here; `hash` is the SHA-256 of its bytes as 64 digits. */
struct bucket_file {
    const char *folder; /* that it has or gets there: a home's id */
    const char *hash;
    int fd;
    uint64_t size;
    /* Notes which parts of a large file are there, so that another try or process goes
     * on; removed at the end. */
    const char *notes;
};
/* Checks the file against its hash (ERR_CORRUPT) and uploads it. Each request has the
 * hash of its body, so that the server can check what arrives. */
enum err_code bucket_put(struct bucket *bucket,
                         const struct bucket_file *file,
                         struct err *err) MUST_USE;
/* Takes back what an unfinished bucket_put has left there and in `notes`. */
enum err_code
bucket_give_up(struct bucket *bucket, const char *notes, struct err *err) MUST_USE;

/* Appends `limit` bytes from `offset` on; all of them must be there. */
enum err_code bucket_read(struct bucket *bucket,
                          const struct bucket_file *file,
                          uint64_t offset,
                          size_t limit,
                          struct strbuf *out,
                          struct err *err) MUST_USE;
/* The server refused the request itself, so repeating it soon will not help. */
bool bucket_is_refusal(enum err_code code);
/* ERR_OK also when it is not there. */
enum err_code bucket_remove(struct bucket *bucket,
                            const char *folder,
                            const char *hash,
                            struct err *err) MUST_USE;

#endif
