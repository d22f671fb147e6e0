/* SPDX-License-Identifier: Apache-2.0 */
/* link.h – does a symbolic link lead out of a folder? Blocking; any thread. */
#ifndef PACKAGE_LINK_H
#define PACKAGE_LINK_H

#include "base/base.h"

/* Follows the link at `path` within the open folder `root`, through further links, as
 * the kernel would. True when no step leaves the folder. What does not exist cannot
 * lead further, so a dangling link may be fine; a loop is not. */
bool link_stays(int root, const char *path);

/* Replaces a file that holds a link's target by that link, whose name lacks the last
 * `suffix_len` bytes. The file stays if the target is not in `top`, because a later
 * download could write through the link, or if something else has that name. That is an
 * error unless the target is absolute. */
enum err_code
link_restore(const char *top, const char *path, size_t suffix_len, struct err *err);
/* Removes `path` if link_restore has made it. */
void link_remove_restored(const char *path);

#endif
