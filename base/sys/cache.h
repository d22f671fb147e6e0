/* SPDX-License-Identifier: Apache-2.0 */
/* cache.h – folders that all agents of a machine share: ROOT/KIND/NAME, each made once
 * by whoever comes first, used by many, removed when room is needed and nobody uses it.
 *
 * Beside the folder lie NAME.log, the lock, which also holds what its maker printed,
 * and NAME.done, which says that the folder is whole, how large it is and, by its time,
 * when it was used last. The lock is held by the descriptor: a maker that passes it to
 * the programs it runs keeps others out until the last of them has ended, whatever
 * becomes of itself.
 *
 * On a shared file system flock may fail, or exclude only this host. There a maker also
 * holds the claim NAME.owner (base/sys/claim.h), and users keep NAME.done recent. */
#ifndef BASE_SYS_CACHE_H
#define BASE_SYS_CACHE_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/compiler.h"
#include "base/err.h"

struct uv_loop_s;

enum cache_state {
    CACHE_BUSY, /* somebody makes it; ask again later */
    CACHE_MINE, /* to be made, by us */
    CACHE_READY /* whole, and stays so while the entry is open */
};

struct cache_entry {
    enum cache_state state;
    char *dir; /* of the folder; it may not be there, or be half made, unless READY */
    char *log; /* paths of the files beside it */
    char *done;
    char *owner; /* the claim, while this entry holds it */
    bool shared; /* flock is not to be relied on */
    int fd;      /* of the log: O_APPEND; an earlier maker's text may be in it */
};

/* $XDG_CACHE_HOME/winnow, else ~/.cache/winnow, else `work_dir`/cache (mem_free). */
char *cache_root_default(const char *work_dir) MUST_USE;

/* Makes missing folders. */
enum err_code cache_open(const char *root,
                         const char *kind,
                         const char *name,
                         struct cache_entry *entry_out,
                         struct err *err);
/* Looks again at an entry that is BUSY; its state may change. */
enum err_code cache_retry(struct cache_entry *entry, struct err *err);
/* The folder of an entry that is MINE is whole and on disk: it becomes READY. */
enum err_code cache_keep(struct cache_entry *entry, uint64_t bytes, struct err *err);
/* The folder of an entry that is READY is not as it should be: nobody takes it any
 * more. The entry is BUSY until all have let go of it, and then to be made anew. */
void cache_spoil(struct cache_entry *entry);
/* The same without waiting: the directory is removed under those who still use it. */
void cache_discard(struct uv_loop_s *loop, struct cache_entry *entry);
/* Reads the log at offset; what was read, or -1. */
ssize_t
cache_log_read(const struct cache_entry *entry, uint64_t offset, void *buf, size_t n);
/* Lets go; what is not whole is for the next one to remove. Zeroed structs with fd -1
 * and NULL paths are allowed. */
void cache_close(struct cache_entry *entry);

/* Call both every CLAIM_REFRESH_MS: for a READY entry, and while any is MINE. */
void cache_refresh_use(const struct cache_entry *entry);
void cache_refresh_claims(const char *root);

/* Removes what was left half made, then folders that nobody uses, the least recently
 * used first, until those below ROOT have at most bytes_max. The bytes themselves go on
 * the thread pool, or immediately if `loop` is NULL. */
void cache_trim(struct uv_loop_s *loop, const char *root, uint64_t bytes_max);

#endif
