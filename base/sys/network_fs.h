/* SPDX-License-Identifier: Apache-2.0 */
/* network_fs.h – detects network file systems, where locks and shared memory are
 * unreliable. Thread-safe. */
#ifndef BASE_SYS_NETWORK_FS_H
#define BASE_SYS_NETWORK_FS_H

#include "base/compiler.h"

/* "NFS", "Lustre" and so on for where `path` lies, or would lie; NULL: none of them. */
const char *network_fs_of(const char *path) MUST_USE;

/* Earlier releases took it for a local disk, and made local homes there. */
bool network_fs_counted_as_local(const char *path);
/* Before Lustre 2.15, each rename takes a lock on the whole file system. */
bool network_fs_has_costly_renames(const char *path);

/* Makes this machine drop what it has cached of a directory's entries or of a file's
 * size. It sets the modification time. Best effort. */
void network_fs_refresh(const char *path);

#endif
