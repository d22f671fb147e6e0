/* SPDX-License-Identifier: Apache-2.0 */
/* network_fs.h – whether other hosts write a file system, too, so that locks and shared
 * memory cannot be relied on. Any thread. */
#ifndef BASE_SYS_NETWORK_FS_H
#define BASE_SYS_NETWORK_FS_H

#include "base/compiler.h"

/* "NFS", "Lustre" and so on for where `path` lies, or would lie; NULL: none of them. */
const char *network_fs_of(const char *path) MUST_USE;

/* Makes this machine drop what it has cached of a directory's entries or of a file's
 * size. It sets the modification time. Best effort. */
void network_fs_refresh(const char *path);

#endif
