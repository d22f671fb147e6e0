/* SPDX-License-Identifier: Apache-2.0 */
/* overlay.h – a view of a directory in which one file has other contents. Nothing is
 * ever written through a link, so the original is safe. `path` is relative and has no
 * "." or "..". Blocking; any thread. */
#ifndef AGENT_PROCESS_OVERLAY_H
#define AGENT_PROCESS_OVERLAY_H

#include <stdbool.h>
#include <sys/stat.h>

#include "base/err.h"
#include "base/str.h"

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

#endif
