/* SPDX-License-Identifier: Apache-2.0 */
/* offloaded.h – records which artifacts are stored in a bucket instead of
 * HOME/artifacts.
 *
 *   HOME/bucket/address         s3://BUCKET/PREFIX; a second line has the server's
 *                               region and, unless it is Amazon's, its address
 *   HOME/bucket/away/ab/abcd…   an offloaded file, named by its SHA-256: a dangling
 *                               symbolic link whose target is FOLDER/SIZE
 *   HOME/bucket/gone/abcd…      the same for a file that no run refers to, until it is
 *                               deleted from the bucket
 *
 * A link uses no disk block, and is created and renamed atomically. Hold the lock to
 * move a link or to delete an offloaded file from HOME/artifacts, so that a file that
 * was removed and uploaded again in the meantime is not mistaken for the earlier one.
 * Blocking; any thread. */
#ifndef STORE_OFFLOADED_H
#define STORE_OFFLOADED_H

#include "base/base.h"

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
/* The second line of HOME/bucket/address (the server); owned; "" if absent. */
char *offloaded_server(const char *home) MUST_USE;
/* Stores both, and creates the directories. */
enum err_code offloaded_set_address(const char *home,
                                    const char *address,
                                    const char *server,
                                    struct err *err);

/* hex: 64 digits. out may be NULL. */
bool offloaded_find(const char *home, const char *hex, struct offloaded *out);
/* Waits for the lock; close gives it back. -1: the home has no bucket. */
int offloaded_lock(const char *home) MUST_USE;

/* ---- with the lock ---- */

/* Notes, durably, that the bytes are there. */
enum err_code offloaded_put(const char *home,
                            const char *hex,
                            const struct offloaded *offloaded,
                            struct err *err);
/* No run refers to the file any more: if it is offloaded, schedules its deletion. */
void offloaded_release(const char *home, const char *hex);
/* Forgets it, as its bytes are here again, or gone there. */
void offloaded_drop(const char *home, const char *hex);

/* ---- lists ---- */

/* Calls fn for each offloaded file; fn may release or drop it. */
typedef void (*offloaded_fn)(void *ctx,
                             const char *hex,
                             const struct offloaded *offloaded);
void offloaded_each(const char *home, offloaded_fn fn, void *ctx);
/* The same for files scheduled for deletion; offloaded_removed confirms a deletion. */
void offloaded_each_gone(const char *home, offloaded_fn fn, void *ctx);
void offloaded_removed(const char *home, const char *hex);
/* Schedules the deletion of a file that was uploaded but is no longer needed. */
enum err_code offloaded_put_gone(const char *home,
                                 const char *hex,
                                 const struct offloaded *offloaded,
                                 struct err *err);

#endif
