/* SPDX-License-Identifier: Apache-2.0 */
/* shared_fs.c – syncfs and statx, with their fallbacks. */
#define _GNU_SOURCE
#include "base/sys/shared_fs.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/sys/fsx.h"
#include "base/sys/walk.h"

/* Some file systems cannot flush a directory. */
static int sync_error(int fd)
{
    return fd >= 0 && (fsync(fd) == 0 || errno == EINVAL) ? 0 : errno;
}

static int sync_each(int dir_fd)
{
    AUTO_FREE char *root = mem_printf("/proc/self/fd/%d/.", dir_fd);
    AUTO_WALK struct walk walk = walk_open(root);
    int error = sync_error(dir_fd);
    while (error == 0 && walk_next(&walk)) {
        if (S_ISREG(walk.status.st_mode) || S_ISDIR(walk.status.st_mode)) {
            AUTO_FD int fd = open(walk.path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
            error = sync_error(fd);
        }
    }
    return error != 0 ? error : walk.error;
}

/* A file keeps its write error until somebody has seen it there. */
int shared_fs_sync_tree(int dir_fd)
{
    errno = syncfs(dir_fd) == 0 ? 0 : sync_each(dir_fd);
    return errno == 0 ? 0 : -1;
}

/* The portable build's C library predates statx. */
#if !defined(SYS_statx) && defined(__x86_64__)
#define SYS_statx 332
#elif !defined(SYS_statx)
#define SYS_statx 291 /* of the generic table, as on aarch64 */
#endif
#define FORCE_SYNC  0x2000 /* AT_STATX_FORCE_SYNC */
#define BASIC_STATS 0x7ffU /* STATX_BASIC_STATS */

/* The device that this thread saw last; asking for its type costs a request too. */
static thread_local struct {
    dev_t device;
    bool is_nfs;
} last;

static bool is_on_nfs(int dir_fd, const char *path, dev_t device)
{
    if (device != last.device) {
        struct statfs fs;
        AUTO_FD int fd = openat(dir_fd, path, O_PATH | O_CLOEXEC);
        last.is_nfs = fstatfs(fd, &fs) != 0 || fs.f_type == NFS_SUPER_MAGIC;
        last.device = device;
    }
    return last.is_nfs;
}

int shared_fs_stat(int dir_fd, const char *path, struct stat *out, int flags)
{
    uint64_t unused[32]; /* a struct statx */
    int result = fstatat(dir_fd, path, out, flags);
    if (result != 0 || !S_ISREG(out->st_mode)
        || !is_on_nfs(dir_fd, path, out->st_dev)) {
        return result;
    }
    if (syscall(SYS_statx, dir_fd, path, flags | FORCE_SYNC, BASIC_STATS, unused)
        != 0) {
        /* Before Linux 4.11, only opening a file refreshes its attributes. */
        AUTO_FD int fd = openat(dir_fd, path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
        UNUSED(fd);
    }
    return fstatat(dir_fd, path, out, flags);
}
