/* SPDX-License-Identifier: Apache-2.0 */
/* anchor.h – ties a process to a directory that it has opened, such as its home.
 *
 * Once that directory is deleted, moved or replaced, fsx_mkdirs creates neither it nor
 * a directory above or below it. Any thread. */
#ifndef BASE_SYS_ANCHOR_H
#define BASE_SYS_ANCHOR_H

#include "base/base.h"

struct anchor;

/* The directory is recognised by the inodes of its entries `held` and `other` (may be
 * NULL). Only `held` is opened, so that its inode number is not reused. `noun` names
 * the directory in messages, and is borrowed. */
struct anchor *anchor_create(const char *noun,
                             const char *dir,
                             const char *held,
                             const char *other) MUST_USE;
/* Accepts NULL. */
void anchor_destroy(struct anchor *anchor);

/* ERR_STATE: the directory was deleted, moved or replaced. A file system that fails
 * for a moment is no error. Accepts NULL. */
enum err_code anchor_check(const struct anchor *anchor, struct err *err);
/* The same for each anchor of the process whose directory is at, above or below `path`.
 * The path must be a real one, unless its parent exists. */
enum err_code anchor_check_path(const char *path, struct err *err);

#endif
