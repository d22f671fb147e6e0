/* SPDX-License-Identifier: Apache-2.0 */
/* offloaded.h – which files of runs have their bytes in a bucket instead of
 * HOME/artifacts.
 *
 *   HOME/bucket/address         where: s3://BUCKET/PREFIX, and in a second line the
 *                               server's region and, unless it is Amazon's, its address
 *   HOME/bucket/away/ab/abcd…   a file there, by the SHA-256 of its bytes: a link that
 *                               leads nowhere and says FOLDER/SIZE
 *   HOME/bucket/gone/abcd…      the same for one that no run has any more, until it is
 *                               removed there
 *
 * A link takes no block of the disk, and appears and moves at once. Who takes a file
 * from HOME/artifacts because it is away, or moves a link, holds the lock, so that a
 * file which is removed and comes again meanwhile is not taken for the one before.
 * Blocking; any thread. */
#ifndef STORE_OFFLOADED_H
#define STORE_OFFLOADED_H

#include <stdbool.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"

#define OFFLOADED_HEX_LEN 64

/* Where the bytes are. */
struct offloaded {
    char folder[33]; /* in the bucket, below its prefix: id of the home that put it */
    uint64_t size;
};

/* HOME/bucket (mem_free). */
char *offloaded_dir(const char *home) MUST_USE;
/* The address; owned; NULL: the home has no bucket. */
char *offloaded_address(const char *home) MUST_USE;
/* The second line; owned; "" when there is none. */
char *offloaded_server(const char *home) MUST_USE;
/* Remembers both; makes the folders. */
enum err_code offloaded_set_address(const char *home,
                                    const char *address,
                                    const char *server,
                                    struct err *err) MUST_USE;

/* hex: 64 digits. out may be NULL. */
bool offloaded_find(const char *home, const char *hex, struct offloaded *out);
/* Waits for the lock; close gives it back. -1: the home has no bucket. */
int offloaded_lock(const char *home) MUST_USE;

/* ---- with the lock ---- */

/* Notes, durably, that the bytes are there. */
enum err_code offloaded_put(const char *home,
                            const char *hex,
                            const struct offloaded *offloaded,
                            struct err *err) MUST_USE;
/* No run has the file any more: if it is away, it is to be removed there. */
void offloaded_release(const char *home, const char *hex);
/* Forgets it, as its bytes are here again, or gone there. */
void offloaded_drop(const char *home, const char *hex);

/* ---- lists ---- */

/* Calls for all that are away; fn may release or drop them. */
typedef void (*offloaded_fn)(void *ctx,
                             const char *hex,
                             const struct offloaded *offloaded);
void offloaded_each(const char *home, offloaded_fn fn, void *ctx);
/* The same for those that are to be removed; offloaded_removed says that one is. */
void offloaded_each_gone(const char *home, offloaded_fn fn, void *ctx);
void offloaded_removed(const char *home, const char *hex);
/* Leaves a link there for a file that nobody wants although it has arrived. */
enum err_code offloaded_put_gone(const char *home,
                                 const char *hex,
                                 const struct offloaded *offloaded,
                                 struct err *err) MUST_USE;

#endif
