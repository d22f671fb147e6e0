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
/* Replaces the file in `copy`, a copy of `from`. A directory on the path that is a link
 * is replaced by an overlay. */
enum err_code overlay_in_copy(const char *copy,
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
/* Nothing was done to it. A stamp that was never taken does not hold. */
bool stamp_holds(int at, const char *path, const struct stamp *stamp) MUST_USE;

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
    bool has_links, is_complete;
};

/* `original` is the real path of the project; NULL: there is nothing to link to. */
void ancestors_init(struct ancestors *ancestors, const char *top, const char *original);
/* Call after `end` is created or removed. Only the first call makes links. */
void ancestors_complete(struct ancestors *ancestors);
/* Whether no entry was added, replaced or removed since ancestors_complete. */
bool ancestors_is_unchanged(const struct ancestors *ancestors);
void ancestors_fini(struct ancestors *ancestors);

/* ---- work_copy.c: copies of a project, one for each running attempt.
 *
 * Copying and removing a small project costs several times as much as a short trial. So
 * a copy that an attempt left completely unchanged is reused for the next attempt; any
 * other is removed. Its ancestors are reused even then, unless they changed too.
 *
 * Everything runs on the loop's thread, except where noted. */

struct uv_loop_s;
/* Working copies of one directory. */
struct work_copies;
/* One of them; it belongs to one attempt at a time. */
struct work_copy;

/* `from` does not change while there are copies of it, `parent` is a folder of the
 * agent's own. `original` is the user's directory that `from` stands for; may be NULL
 * or missing. NULL and err when there is no place for copies. */
struct work_copies *work_copies_create(struct uv_loop_s *loop,
                                       const char *from,
                                       const char *original,
                                       const char *parent,
                                       struct err *err) MUST_USE;
/* Copies get `source` at this relative path, instead of a top-level entry of that name.
 * Before the first copy is taken, and parents first. */
void work_copies_add(struct work_copies *copies,
                     const char *path,
                     const char *source,
                     enum entry_placement placement);
/* If `dir` passes its group on to new files, so do the copies. */
void work_copies_inherit_group(const struct work_copies *copies, const char *dir);
/* Relative links that leave the directory keep their targets in copies. Before the
 * first copy is taken. */
void work_copies_keep_outer_links(struct work_copies *copies);
/* Call when the directory is no longer needed. Copies are removed as their attempts
 * release them. NULL allowed. */
void work_copies_close(struct work_copies *copies);

/* A copy for an attempt, which may have to be made first. */
struct work_copy *work_copy_take(struct work_copies *copies) MUST_USE;
/* Absolute; there once the copy is made. */
const char *work_copy_dir(const struct work_copy *copy);
/* The real path of the user's directory; NULL if it is not here, or `copy` is NULL. */
const char *work_copy_original(const struct work_copy *copy);
const struct ancestors *work_copy_ancestors(const struct work_copy *copy);
bool work_copy_is_made(const struct work_copy *copy);
/* Makes it; any thread. */
enum err_code work_copy_make(struct work_copy *copy, struct err *err) MUST_USE;
/* The agent has changed the copy in a way that it repeats for each attempt, so this
 * does not prevent its reuse. Any thread. */
void work_copy_accept(struct work_copy *copy);
/* After the attempt: true if it is quickly seen to have changed nothing. */
bool work_copy_is_plainly_unchanged(struct work_copy *copy);
/* After the attempt: whether it changed nothing. Any thread. */
bool work_copy_is_unchanged(struct work_copy *copy);
/* Whether the copy had this relative path before the attempt, and it is still the same.
 * Any thread. */
bool work_copy_has_original(const struct work_copy *copy, const char *path);
/* Nothing of the attempt runs any more. */
void work_copy_release(struct work_copy *copy);

#endif
