/* SPDX-License-Identifier: Apache-2.0 */
/* dir.c – iterates over the entries of a directory. */
#define _GNU_SOURCE /* for d_type */
#include "base/sys/dir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

struct dir dir_open(const char *path)
{
    return dir_from_fd(open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC));
}

struct dir dir_from_fd(int fd)
{
    DIR *stream = fd >= 0 ? fdopendir(fd) : NULL;
    if (stream != NULL) {
        return (struct dir){ .stream = stream, .fd = fd };
    }
    struct dir failed = { .fd = -1, .error = errno };
    if (fd >= 0) {
        close(fd);
    }
    return failed;
}

bool dir_next(struct dir *dir)
{
    while (dir->stream != NULL) {
        errno = 0;
        /* Only this thread reads the stream. NOLINTNEXTLINE(concurrency-mt-unsafe) */
        const struct dirent *entry = readdir(dir->stream);
        if (entry == NULL) {
            dir->error = errno;
            return false;
        }
        dir->name = entry->d_name;
        dir->inode = entry->d_ino;
        dir->listed_type = entry->d_type;
        if (strcmp(dir->name, ".") != 0 && strcmp(dir->name, "..") != 0) {
            return true;
        }
    }
    return false;
}

unsigned dir_type(const struct dir *dir)
{
    struct stat status;
    if (dir->listed_type != DT_UNKNOWN) {
        return (unsigned)DTTOIF(dir->listed_type);
    }
    return fstatat(dir->fd, dir->name, &status, AT_SYMLINK_NOFOLLOW) == 0
               ? status.st_mode & S_IFMT
               : 0;
}

void dir_close(struct dir *dir)
{
    if (dir->stream != NULL) {
        closedir(dir->stream);
    }
    *dir = (struct dir){ .fd = -1 };
}

bool dir_has_entries(const char *path)
{
    AUTO_DIR struct dir dir = dir_open(path);
    return dir_next(&dir);
}
