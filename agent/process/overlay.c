/* SPDX-License-Identifier: Apache-2.0 */
/* overlay.c – puts a trial's config file among the files of its project. */
#include "agent/process/directories.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "package/rules/file_rules.h"

/* Links to files in one directory. With more, it holds data or logs, and they would
 * cost each trial seconds. Subdirectories and config files are linked regardless. */
#define FILE_LINKS_MAX 1000
/* Small files beside the config file are copied, since programs keep outputs there. */
#define COPIES_MAX     64
#define COPY_BYTES_MAX ((size_t)256 * 1024)
/* Older than any tick of the file system's clock, and too young for a cleaner. */
#define ACCESS_AGE_S 60

enum err_code overlay_write(const char *path, struct str bytes, struct err *err)
{
    unlink(path);
    AUTO_FD int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    if (fd < 0) {
        return err_set_errno(err, errno, "cannot write '%s'", path);
    }
    enum err_code code = fsx_write_all(fd, bytes.ptr, bytes.len, err);
    return code == ERR_OK ? ERR_OK : err_wrap(err, "'%s'", path);
}

static bool copy_if_small(const char *from, const char *to)
{
    AUTO_STRBUF struct strbuf bytes = STRBUF_INIT(COPY_BYTES_MAX + 1);
    struct stat status;
    struct err err = {};
    if (stat(from, &status) != 0 || !S_ISREG(status.st_mode)
        || (size_t)status.st_size > COPY_BYTES_MAX
        || fsx_read_file(from, &bytes, &err) != ERR_OK) {
        return false;
    }
    bool copied = overlay_write(to, strbuf_str(&bytes), &err) == ERR_OK
                  && chmod(to, (status.st_mode & 0777) | S_IWUSR) == 0;
    if (!copied) {
        unlink(to);
    }
    return copied;
}

/* Creates `dir` with the entries of `from`, except for one: up to `copies` as copies,
 * the others as links. */
static enum err_code link_entries(const char *dir,
                                  const char *from,
                                  struct str except,
                                  size_t copies,
                                  struct err *err)
{
    AUTO_DIR struct dir entries = dir_open(from);
    if (mkdir(dir, 0700) != 0) {
        return err_set_errno(err, errno, "cannot create directory '%s'", dir);
    }
    for (size_t seen = 0; dir_next(&entries); seen++) {
        AUTO_FREE char *target = fsx_path_join(from, entries.name);
        AUTO_FREE char *link = fsx_path_join(dir, entries.name);
        if (str_eq_c(except, entries.name)
            || (seen >= FILE_LINKS_MAX && file_role_of(target, false) != ROLE_CONFIG
                && !fsx_is_dir(target))) {
            continue;
        }
        if (copies > 0 && copy_if_small(target, link)) {
            copies--;
        } else if (symlink(target, link) != 0) {
            /* Some mounts have no links; most config files need none. */
            bool unsupported = errno == EPERM || errno == ENOSYS || errno == EOPNOTSUPP;
            return unsupported
                       ? ERR_OK
                       : err_set_errno(err, errno, "cannot create link '%s'", link);
        }
    }
    return ERR_OK;
}

enum err_code overlay_create(const char *dir,
                             const char *from,
                             const char *path,
                             struct str bytes,
                             struct err *err)
{
    struct str rest = str_from(path);
    struct str part;
    while (str_split_next(&rest, '/', &part)) {
        int done = (int)(part.ptr - path);
        AUTO_FREE char *made = mem_printf("%s/%.*s", dir, done, path);
        AUTO_FREE char *original = mem_printf("%s/%.*s", from, done, path);
        enum err_code code = link_entries(
            made, original, part, part.ptr[part.len] == '\0' ? COPIES_MAX : 0, err);
        if (code != ERR_OK) {
            return code;
        }
    }
    AUTO_FREE char *file = fsx_path_join(dir, path);
    return overlay_write(file, bytes, err);
}

/* ---- whether it was read ---- */

static bool same_access(const struct stat *a, const struct stat *b)
{
    return a->st_ino == b->st_ino && a->st_atim.tv_sec == b->st_atim.tv_sec
           && a->st_atim.tv_nsec == b->st_atim.tv_nsec;
}

/* With `relatime`, a read updates the access time if that is before the last change. */
static bool backdate_access(int fd, struct stat *status_out)
{
    struct timespec times[] = { { 0 }, { .tv_nsec = UTIME_OMIT } };
    IGNORE_ERR(clock_gettime(CLOCK_REALTIME, &times[0]), "the clock is there");
    times[0].tv_sec -= ACCESS_AGE_S;
    return futimens(fd, times) == 0 && fstat(fd, status_out) == 0;
}

void read_watch_begin(struct read_watch *watch, const char *path)
{
    AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
    struct stat before;
    struct stat after;
    char byte = 0;
    watch->works = fd >= 0 && backdate_access(fd, &before) && read(fd, &byte, 1) == 1
                   && fstat(fd, &after) == 0 && !same_access(&before, &after)
                   && backdate_access(fd, &watch->was);
}

bool read_watch_is_unread(const struct read_watch *watch, const char *path)
{
    struct stat now;
    return watch->works && stat(path, &now) == 0 && same_access(&watch->was, &now);
}
