/* SPDX-License-Identifier: Apache-2.0 */
/* link.h – does a symbolic link lead out of a folder? Blocking; any thread. */
#ifndef PACKAGE_LINK_H
#define PACKAGE_LINK_H

#include <stdbool.h>

/* Follows the link at `path` within the open folder `root`, through further links, as
 * the kernel would. True when no step leaves the folder. What does not exist cannot
 * lead further, so a dangling link may be fine; a loop is not. */
bool link_stays(int root, const char *path);

#endif
