/* SPDX-License-Identifier: Apache-2.0 */
/* directories.h – the working directories of attempts, and changes in them. */
#ifndef AGENT_PROCESS_DIRECTORIES_H
#define AGENT_PROCESS_DIRECTORIES_H

#include <sys/stat.h>
#include <time.h>

#include "base/base.h"
#include "package/package.h"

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
                             struct err *err) MUST_USE;
/* Writes a new file in place of whatever has that name. */
enum err_code
overlay_write(const char *path, struct str bytes, struct err *err) MUST_USE;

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
/* Whether both describe the same version of a file. */
bool stat_is_same(const struct stat *a, const struct stat *b);

/* ---- ancestors.c: the directories above a working copy. They repeat the project's
 * path, and their other entries are links to the originals, so `../data` leads where it
 * does from the project. Blocking; any thread. */

struct ancestor {
    char *dir;
    struct stamp stamp;
};

struct ancestors {
    char *top;                   /* stands for "/" */
    char *end;                   /* the place of the copy */
    VEC(struct ancestor) levels; /* from the parent of `end` up to `top` */
    bool has_links;
    struct git_snapshot
        git; /* for a repository among them; borrowed for ancestors_make */
};

/* `original` is the real path of the project; NULL: there is nothing to link to. */
void ancestors_init(struct ancestors *ancestors, const char *top, const char *original);
/* Creates the directories, or undoes what an attempt did to them. */
enum err_code ancestors_make(const struct ancestors *ancestors,
                             struct err *err) MUST_USE;
/* Call once `end` exists. */
void ancestors_stamp(struct ancestors *ancestors);
/* Whether no entry was added, replaced or removed since ancestors_stamp. */
bool ancestors_is_unchanged(const struct ancestors *ancestors);
void ancestors_fini(struct ancestors *ancestors);
/* Makes `path` a real, writable directory, in place of any other kind of entry. */
enum err_code
directory_restore(const char *path, mode_t mode, struct err *err) MUST_USE;

/* ---- work_copy.c: copies of a project, one for each running attempt.
 *
 * Copying and removing a small project costs several times as much as a short trial. So
 * the next attempt reuses a copy, after the changes of the last one are undone.
 *
 * Everything runs on the loop's thread, except where noted. */

struct copy_source;
struct uv_loop_s;
/* Working copies of one directory. */
struct work_copies;
/* One of them; it belongs to one attempt at a time. */
struct work_copy;

/* `parent` is a directory of the agent's own. `original` is the user's directory that
 * the copies stand for; may be NULL or missing. NULL and err when there is no place. */
struct work_copies *work_copies_create(struct uv_loop_s *loop,
                                       const char *original,
                                       const char *parent,
                                       struct err *err) MUST_USE;
/* A further reference if they are copies of that directory, or else NULL. Sweeps that
 * share copies link its datasets only once. NULL allowed. */
struct work_copies *work_copies_share(struct work_copies *copies,
                                      const char *original) MUST_USE;
/* If `dir` passes its group on to new files, so do the copies. */
void work_copies_inherit_group(const struct work_copies *copies, const char *dir);
/* Removes the copies that have been idle for a while. NULL allowed. */
void work_copies_trim(struct work_copies *copies);
/* Call when the directory is no longer needed. Copies are removed as their attempts
 * release them. NULL allowed. */
void work_copies_close(struct work_copies *copies);

/* A copy for an attempt, which may have to be made first. Attempts with the same
 * `source_id` pass the same source to work_copy_make. */
struct work_copy *work_copy_take(struct work_copies *copies,
                                 uint64_t source_id) MUST_USE;
/* Absolute; there once the copy is made. */
const char *work_copy_dir(const struct work_copy *copy);
/* The real path of the user's directory; NULL if it is not here, or `copy` is NULL. */
const char *work_copy_original(const struct work_copy *copy);
const struct ancestors *work_copy_ancestors(const struct work_copy *copy);
bool work_copy_is_made(const struct work_copy *copy);
/* Makes it; any thread. */
enum err_code work_copy_make(struct work_copy *copy,
                             const struct copy_source *source,
                             struct err *err) MUST_USE;
/* Replaces the file at this absolute path, which then counts as unchanged. So it must
 * be done for each attempt. Any thread. */
enum err_code work_copy_replace(struct work_copy *copy,
                                const char *path,
                                struct str bytes,
                                struct err *err) MUST_USE;
/* After the attempt: true if it is quickly seen to have changed nothing. */
bool work_copy_is_plainly_unchanged(struct work_copy *copy);
/* After the attempt: whether it changed nothing. Any thread. */
bool work_copy_is_unchanged(struct work_copy *copy);
/* After the attempt: the relative paths of the files and links that it added or
 * changed, without caches and environments. Valid until the copy is released. Any
 * thread. */
char *const *work_copy_written(struct work_copy *copy, size_t *len_out);
/* See copy_plan.too_large. */
const char *work_copy_too_large(const struct work_copy *copy);
/* Nothing of the attempt runs any more. With `needs_space`, the copy is not kept. */
void work_copy_release(struct work_copy *copy, bool needs_space);

#endif
