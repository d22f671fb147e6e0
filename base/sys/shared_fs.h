/* SPDX-License-Identifier: Apache-2.0 */
/* shared_fs.h – calls for file systems that other users and machines write too. Both
 * return 0, or -1 with errno. Blocking. */
#ifndef BASE_SYS_SHARED_FS_H
#define BASE_SYS_SHARED_FS_H

#include <sys/stat.h>

/* Flushes the tree below an open directory. Unlike syncfs, it fails only for that
 * tree's own files. */
int shared_fs_sync_tree(int dir_fd);

/* As fstatat, but never from an NFS client's cache, which may be a minute old. */
int shared_fs_stat(int dir_fd, const char *path, struct stat *out, int flags);

#endif
