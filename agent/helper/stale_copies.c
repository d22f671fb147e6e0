/* SPDX-License-Identifier: Apache-2.0 */
/* stale_copies.c – removes the working copies that a killed agent left. */
#include "agent/helper/stale_copies.h"

#include <dirent.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define OPEN_DIR  (O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
#define DEPTH_MAX 256

struct removal {
    const char *work_dir;
    dev_t device;
    bool only_links;
    int64_t before_ns; /* only links that are older; 0: all */
};

static int64_t ns_of(struct timespec time)
{
    return time.tv_sec * INT64_C(1000000000) + time.tv_nsec;
}

static bool links_outside(int at, const char *name, const char *dir)
{
    char target[PATH_MAX] = "";
    return readlinkat(at, name, target, sizeof target - 1) > 0 && target[0] == '/'
           && strncmp(target, dir, strlen(dir)) != 0;
}

/* Bounded by DEPTH_MAX. NOLINTNEXTLINE(misc-no-recursion) */
static void remove_at(const struct removal *how, int at, const char *name, int depth)
{
    struct stat status;
    if (fstatat(at, name, &status, AT_SYMLINK_NOFOLLOW) != 0) {
        return;
    }
    if (S_ISDIR(status.st_mode) && status.st_dev == how->device && depth < DEPTH_MAX) {
        int fd = openat(at, name, OPEN_DIR);
        DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;
        if (dir == NULL) {
            return;
        }
        if ((status.st_mode & S_IWUSR) == 0) {
            fchmod(fd, S_IRWXU);
        }
        for (const struct dirent *e = readdir(dir); e != NULL; e = readdir(dir)) {
            if (strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0) {
                remove_at(how, fd, e->d_name, depth + 1);
            }
        }
        closedir(dir);
    }
    bool is_old = how->before_ns == 0 || ns_of(status.st_ctim) < how->before_ns;
    if (!how->only_links || (is_old && links_outside(at, name, how->work_dir))) {
        unlinkat(at, name, S_ISDIR(status.st_mode) ? AT_REMOVEDIR : 0);
    }
}

/* Without its marker, the copy belongs to a later attempt. */
static void unlink_placed_copy(int at, const char *name)
{
    char dir[PATH_MAX] = "";
    struct stat marker;
    if (readlinkat(at, name, dir, sizeof dir - 1) <= 0 || dir[0] != '/'
        || lstat(dir, &marker) != 0) {
        return;
    }
    *strrchr(dir, '/') = '\0';
    int fd = open(dir, OPEN_DIR);
    if (fd >= 0) {
        const struct removal how = { dir, marker.st_dev, true, ns_of(marker.st_mtim) };
        remove_at(&how, fd, PLACED_COPY_NAME, 0);
        close(fd);
    }
}

static bool is_copy(const struct dirent *entry)
{
    return fnmatch(WORK_COPIES_PREFIX "*", entry->d_name, 0) == 0;
}

void stale_copies_remove(const char *work_dir,
                         bool (*is_abandoned)(const char *work_dir))
{
    char path[PATH_MAX];
    bool fits = snprintf(path, sizeof path, "%s/attempts", work_dir) < PATH_MAX;
    int fd = fits ? open(path, OPEN_DIR) : -1;
    if (fd < 0) {
        return;
    }
    struct stat status = {};
    struct dirent **entries = NULL;
    bool is_ours = fstat(fd, &status) == 0 && status.st_uid == geteuid();
    int len = is_ours ? scandir(path, &entries, NULL, NULL) : 0;
    struct removal how = { .work_dir = work_dir, .device = status.st_dev };
    bool has_copies = false;
    for (int i = 0; i < len; i++) {
        has_copies |= is_copy(entries[i]);
        how.only_links |=
            fnmatch("*" RECOVERY_MARKER_SUFFIX, entries[i]->d_name, 0) == 0;
    }
    bool are_stale = has_copies && is_abandoned(work_dir);
    for (int i = 0; i < len; i++) {
        if (are_stale && fnmatch(PLACED_COPY_PREFIX "*", entries[i]->d_name, 0) == 0) {
            unlink_placed_copy(fd, entries[i]->d_name);
        }
        if (are_stale && is_copy(entries[i])) {
            remove_at(&how, fd, entries[i]->d_name, 0);
        }
        free(entries[i]);
    }
    free(entries);
    close(fd);
}
