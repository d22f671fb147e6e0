/* SPDX-License-Identifier: Apache-2.0 */
/* network.c – for LD_PRELOAD: a network file system, and several machines that share
 * it.
 *
 *   WINNOW_TEST_NFS       a directory that statfs takes for NFS, and where flock fails
 *   WINNOW_TEST_MACHINES  a directory with the TMPDIR of each machine; stat sees only
 * ours WINNOW_TEST_FREEZE    a file; once it names a point of a commit to the journal,
 * the process removes it there and stops itself
 *
 * _GNU_SOURCE for RTLD_NEXT. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#define TYPE_NFS 0x6969

/* dlsym gives functions as void *, which ISO C does not convert. */
#define FIND_REAL(pointer, name) (*(void **)(&(pointer)) = dlsym(RTLD_NEXT, (name)))

static bool is_below(const char *path, const char *variable)
{
    const char *directory = getenv(variable); // NOLINT(concurrency-mt-unsafe)
    return directory != NULL && path != NULL
           && strncmp(path, directory, strlen(directory)) == 0;
}

static const char *path_of(int fd, char path[PATH_MAX])
{
    char link[64];
    (void)snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    ssize_t len = readlink(link, path, PATH_MAX - 1);
    path[len > 0 ? len : 0] = '\0';
    return path;
}

int statfs(const char *file, struct statfs *buf)
{
    int (*real)(const char *, struct statfs *) = NULL;
    FIND_REAL(real, "statfs");
    int status = real(file, buf);
    char *whole = status == 0 ? realpath(file, NULL) : NULL;
    if (is_below(whole, "WINNOW_TEST_NFS")) {
        buf->f_type = TYPE_NFS;
    }
    free(whole);
    return status;
}

int flock(int fd, int operation)
{
    int (*real)(int, int) = NULL;
    char path[PATH_MAX];
    FIND_REAL(real, "flock");
    if (is_below(path_of(fd, path), "WINNOW_TEST_NFS")) {
        errno = ENOSYS;
        return -1;
    }
    return real(fd, operation);
}

int stat(const char *restrict file, struct stat *restrict buf)
{
    if (is_below(file, "WINNOW_TEST_MACHINES") && !is_below(file, "TMPDIR")) {
        errno = ENOENT;
        return -1;
    }
    return fstatat(AT_FDCWD, file, buf, 0);
}

static void freeze_at(const char *point, int fd, const char *path_part)
{
    const char *trigger = getenv("WINNOW_TEST_FREEZE"); // NOLINT(concurrency-mt-unsafe)
    char path[PATH_MAX];
    char wanted[16] = "";
    if (trigger == NULL || strstr(path_of(fd, path), path_part) == NULL) {
        return;
    }
    int saved = errno;
    int file = open(trigger, O_RDONLY | O_CLOEXEC);
    if (file >= 0) {
        bool is_now =
            read(file, wanted, sizeof wanted - 1) > 0 && strcmp(wanted, point) == 0;
        close(file);
        if (is_now && unlink(trigger) == 0) {
            (void)raise(SIGSTOP);
        }
    }
    errno = saved;
}

ssize_t write(int fd, const void *buf, size_t n)
{
    ssize_t (*real)(int, const void *, size_t) = NULL;
    FIND_REAL(real, "write");
    freeze_at("before-write", fd, "/journal/segment-");
    return real(fd, buf, n);
}

int fsync(int fd)
{
    int (*real)(int) = NULL;
    FIND_REAL(real, "fsync");
    int status = real(fd);
    freeze_at("before-commit", fd, "/journal/segment-");
    freeze_at("after-commit", fd, "/journal/lease");
    return status;
}
