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

#define AWAY_HEX_LEN 64

/* Where the bytes are. */
struct away {
    char folder[33]; /* in the bucket, below its prefix: id of the home that put it */
    uint64_t size;
};

/* HOME/bucket (mem_free). */
char *away_dir(const char *home) MUST_USE;
/* The address; owned; NULL: the home has no bucket. */
char *away_address(const char *home) MUST_USE;
/* The second line; owned; "" when there is none. */
char *away_server(const char *home) MUST_USE;
/* Remembers both; makes the folders. */
enum err_code away_set_address(const char *home,
                               const char *address,
                               const char *server,
                               struct err *err) MUST_USE;

/* hex: 64 digits. out may be NULL. */
bool away_find(const char *home, const char *hex, struct away *out);
/* Waits for the lock; close gives it back. -1: the home has no bucket. */
int away_lock(const char *home) MUST_USE;

/* ---- with the lock ---- */

/* Notes, durably, that the bytes are there. */
enum err_code away_put(const char *home,
                       const char *hex,
                       const struct away *away,
                       struct err *err) MUST_USE;
/* No run has the file any more: if it is away, it is to be removed there. */
void away_release(const char *home, const char *hex);
/* Forgets it, as its bytes are here again, or gone there. */
void away_drop(const char *home, const char *hex);

/* ---- lists ---- */

/* Calls for all that are away; fn may release or drop them. */
typedef void (*away_fn)(void *ctx, const char *hex, const struct away *away);
void away_each(const char *home, away_fn fn, void *ctx);
/* The same for those that are to be removed; away_removed says that one is. */
void away_each_gone(const char *home, away_fn fn, void *ctx);
void away_removed(const char *home, const char *hex);
/* Leaves a link there for a file that nobody wants although it has arrived. */
enum err_code away_put_gone(const char *home,
                            const char *hex,
                            const struct away *away,
                            struct err *err) MUST_USE;

#endif
