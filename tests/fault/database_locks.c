/* SPDX-License-Identifier: Apache-2.0 */
/* database_locks.c – for LD_PRELOAD: aborts a process that closes a file which SQLite
 * has open in it, because that drops SQLite's locks. Write-ahead logs have none.
 *
 * The file WINNOW_LOCKS_LOG gets "open PATH" for each file that SQLite opens, and
 * "closed PATH" before an abort.
 *
 * _GNU_SOURCE for dladdr and open64. */
#define _GNU_SOURCE
#undef _FILE_OFFSET_BITS
#undef _FORTIFY_SOURCE
#include <dlfcn.h>
#include <execinfo.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#define FILES_MAX  1024
#define FRAMES_MAX 5

/* SQLite's files, by descriptor. */
static struct {
    _Atomic pid_t opener; /* 0: none. A forked child has no locks. */
    dev_t device;
    ino_t inode;
    char path[256];
} files[FILES_MAX];

static void log_event(const char *event, const char *path)
{
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): the environment does not change */
    const char *log = getenv("WINNOW_LOCKS_LOG");
    if (log != NULL) {
        int fd = openat(AT_FDCWD, log, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
        dprintf(fd, "%s %s\n", event, path);
        syscall(SYS_close, fd);
    }
}

/* SQLite calls `open` through a function of winnow, so the next frames count too. */
static bool is_called_by_sqlite(void)
{
    void *frames[FRAMES_MAX];
    bool found = false;
    for (int i = backtrace(frames, FRAMES_MAX); i-- > 0 && !found;) {
        Dl_info info;
        found = dladdr(frames[i], &info) != 0
                && strstr(info.dli_fname, "libsqlite3") != NULL;
    }
    return found;
}

static int open_for(const char *path, int flags, va_list args)
{
    bool has_mode = (flags & O_CREAT) != 0 || (flags & O_TMPFILE) == O_TMPFILE;
    int fd = openat(AT_FDCWD, path, flags, has_mode ? va_arg(args, mode_t) : 0);
    struct stat status;
    if (fd >= 0 && fd < FILES_MAX && fstat(fd, &status) == 0 && S_ISREG(status.st_mode)
        && strstr(path, ".db-wal") == NULL && is_called_by_sqlite()) {
        files[fd].device = status.st_dev;
        files[fd].inode = status.st_ino;
        (void)snprintf(files[fd].path, sizeof files[fd].path, "%s", path);
        files[fd].opener = getpid();
        log_event("open", path);
    }
    return fd;
}

/* NOLINTBEGIN(readability-inconsistent-declaration-parameter-name): those of libc */
int open(const char *path, int flags, ...)
{
    va_list args;
    va_start(args, flags);
    int fd = open_for(path, flags, args);
    va_end(args);
    return fd;
}

int open64(const char *path, int flags, ...) __attribute__((alias("open")));
/* NOLINTEND(readability-inconsistent-declaration-parameter-name) */

int close(int fd)
{
    struct stat status;
    pid_t self = getpid();
    if (fd >= 0 && fd < FILES_MAX && files[fd].opener == self) {
        files[fd].opener = 0;
    } else if (fd >= 0 && fstat(fd, &status) == 0) {
        for (size_t i = 0; i < FILES_MAX; i++) {
            if (files[i].opener == self && files[i].device == status.st_dev
                && files[i].inode == status.st_ino) {
                log_event("closed", files[i].path);
                abort();
            }
        }
    }
    return (int)syscall(SYS_close, fd);
}
