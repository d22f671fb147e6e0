/* SPDX-License-Identifier: Apache-2.0 */
/* target.h – a folder that is written item by item: each is a folder of its own, made
 * aside and put into its place when it is whole.
 *
 * An item that is there already is written again when its stamp differs, but never when
 * somebody has changed it there. All paths are relative; nothing outside the folder is
 * touched, whatever names there are and whatever links somebody put there. Blocking;
 * one thread, and one process a folder. */
#ifndef CLIENT_MLFLOW_TARGET_H
#define CLIENT_MLFLOW_TARGET_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/str.h"

struct target;

/* Makes `dir` if absent; else it must be empty or have been written for the same origin
 * (one line of text).
 *   ERR_EXISTS   it holds something else
 *   ERR_LOCKED   another process is writing it */
enum err_code
target_open(const char *dir, const char *origin, struct target **out, struct err *err);
/* Puts all of it on disk and says in the folder that it is whole. */
enum err_code target_finish(struct target *target, struct err *err);
/* Throws away an item that is open. NULL is fine. */
void target_close(struct target *target);
/* Absolute, without symlinks. Borrowed. */
const char *target_path(const struct target *target);

enum target_found {
    TARGET_OPEN,   /* the item is to be written */
    TARGET_SAME,   /* it is there, with this stamp */
    TARGET_CHANGED /* it is there, and somebody else has written or changed it */
};

/* Begins an item; no other may be open. `stamp` stands for its whole content. */
enum err_code target_begin(struct target *target,
                           const char *path,
                           const char *stamp,
                           enum target_found *out,
                           struct err *err);
/* Makes a file of the open item, and the folders to it; the caller closes it.
 * ERR_UNSUPPORTED: there can be no file of that name beside the others. */
enum err_code
target_create(struct target *target, const char *path, int *fd_out, struct err *err);
/* The same with its whole text. */
enum err_code
target_write(struct target *target, const char *path, struct str text, struct err *err);
/* Removes a file of the open item. */
enum err_code target_remove(struct target *target, const char *path, struct err *err);
/* An empty folder of the open item. */
enum err_code target_make(struct target *target, const char *path, struct err *err);
/* Puts the open item into its place. */
enum err_code target_end(struct target *target, struct err *err);

/* Writes or replaces one file that belongs to no item. Errors as target_create. */
enum err_code
target_put(struct target *target, const char *path, struct str text, struct err *err);
/* What target_begin would say of `file` and the folder `below` beside it, which lie
 * among items in `folder`; target_stamp follows when they were written. */
enum target_found target_compare(struct target *target,
                                 const char *folder,
                                 const char *file,
                                 const char *below,
                                 const char *stamp);
enum err_code target_stamp(struct target *target,
                           const char *folder,
                           const char *stamp,
                           struct err *err);
/* Moves what is at `from`, if something is, unless `to` is there. */
enum err_code
target_move(struct target *target, const char *from, const char *to, struct err *err);

#endif
