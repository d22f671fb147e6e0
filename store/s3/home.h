/* SPDX-License-Identifier: Apache-2.0 */
/* home.h – configures a home's bucket and reads files from it. Blocking. */
#ifndef STORE_S3_HOME_H
#define STORE_S3_HOME_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/strbuf.h"

struct bucket;

/* The bucket of a home, opened; see bucket_open. ERR_STATE: it has none. */
enum err_code bucket_of_home(const char *home,
                             const atomic_bool *stop,
                             struct bucket **out,
                             struct err *err) MUST_USE;

/* Sets the home's bucket to `address` on the configured server; home_id is its
 * folder there. An unchanged address is accepted without a request, so that a
 * coordinator can start during an outage. A new one is tested first, and a new
 * server must have the home's files. ERR_STATE: files of the home are in another
 * bucket. Other errors as in request.h. */
enum err_code bucket_choose(const char *home,
                            const char *home_id,
                            const char *address,
                            struct err *err) MUST_USE;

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
                           struct err *err) MUST_USE;

/* Checks files in a home's bucket until the time is up or the server fails. */
struct bucket_checker {
    struct bucket_source source;
    int64_t left_ms;
    struct err failure; /* why it stopped early; code ERR_OK: it did not */
};
/* ERR_NOTFOUND: the object is gone. ERR_CORRUPT: it has other bytes; of a large one
 * only the length is checked. Any other error: it was not checked. `checker` is a
 * struct bucket_checker. */
enum err_code bucket_check_file(void *checker, const char *hash) MUST_USE;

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
                           struct err *err) MUST_USE;

#endif
