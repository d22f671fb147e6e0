/* SPDX-License-Identifier: Apache-2.0 */
/* network_fs.h – detects network file systems, where locks and shared memory are
 * unreliable. Thread-safe. */
#ifndef BASE_SYS_NETWORK_FS_H
#define BASE_SYS_NETWORK_FS_H

#include "base/compiler.h"

/* "NFS", "Lustre" and so on for where `path` lies, or would lie; NULL: none of them. */
const char *network_fs_of(const char *path) MUST_USE;

/* Makes this machine drop what it has cached of a directory's entries or of a file's
 * size. It sets the modification time. Best effort. */
void network_fs_refresh(const char *path);

#endif
