/* SPDX-License-Identifier: Apache-2.0 */
/* directories.h – the working directories of attempts, and changes in them. */
#ifndef AGENT_PROCESS_DIRECTORIES_H
#define AGENT_PROCESS_DIRECTORIES_H

#include <sys/stat.h>
#include <time.h>

#include "base/base.h"

/* ---- overlay.c: a view of a directory in which one file has other contents. Nothing
 * is ever written through a link, so the original is safe. `path` is relative and has
 * no
 * "." or "..". Blocking; any thread. */

/* Creates `dir` with the file at `path`. Everything else in the directories on that
 * path is a link into `from`, so that paths relative to the file keep working. Small
 * files beside it are copies. */
enum err_code overlay_create(const char *dir,
                             const char *from,
                             const char *path,
                             struct str bytes,
                             struct err *err);
/* Writes a new file in place of whatever has that name. */
enum err_code overlay_write(const char *path, struct str bytes, struct err *err);

/* Detects by its access time whether a file has been read. Zeroed: not watching. */
struct read_watch {
    bool works; /* the file system records reads */
    struct stat was;
};
void read_watch_begin(struct read_watch *watch, const char *path);
/* True only if that is certain. */
bool read_watch_is_unread(const struct read_watch *watch, const char *path);

/* ---- stamp.c: detects whether a file or directory has changed since it was stamped.
 *
 * Any change to a file updates its ctime, and adding or removing an entry updates the
 * times of its directory. But file system clocks tick every 10 ms or even every 2 s,
 * and a program may write within the tick of the stamp. So a file is backdated before
 * it is stamped, and any later write gives it another time.
 *
 * Blocking; any thread. */

struct stamp {
    struct stat was;
};

/* Paths are taken as openat(2) does, links are not followed. False: it cannot be
 * stamped. */
bool stamp_take(int at, const char *path, struct stamp *stamp_out) MUST_USE;
/* The same with the modification time of its original. */
bool stamp_take_dated(int at,
                      const char *path,
                      struct timespec modified,
                      struct stamp *stamp_out) MUST_USE;
/* Nothing was done to it. A stamp that was never taken does not hold. */
bool stamp_holds(int at, const char *path, const struct stamp *stamp) MUST_USE;
/* Some file systems, such as mounted buckets, keep a directory's times when an entry is
 * added. Stamps of their directories mean nothing. This tries it with a file. */
bool stamps_show_new_entries(const char *dir);
int64_t timespec_ns(struct timespec time);
bool timespec_is_same(struct timespec a, struct timespec b);
bool timespec_is_before(struct timespec a, struct timespec b);
/* Whether both describe the same version of a file. */
bool stat_is_same(const struct stat *a, const struct stat *b);

#endif
