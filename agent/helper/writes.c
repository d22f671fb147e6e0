/* SPDX-License-Identifier: Apache-2.0 */
/* writes.c - the part of the preloaded library (see flush.c) that sees a program change
 * files. Before each such call, it
 *
 *   - replaces a working copy's link to the user's file by a file of its own;
 *   - saves the user's file if the trial is about to replace it all the same;
 *   - lists a file outside the copy in the trial's log (writes.h), if there is one;
 *   - and then saves its content below $WINNOW_KEEP, if that is set.
 *
 * In a trial with checkpoints, it also marks the files that are being written. In one
 * that runs in the user's directory, it logs which of its files the program reads back.
 *
 * It may run in a signal handler, after vfork or inside malloc, so it neither allocates
 * nor locks. Variables are read at each call: a forked trial sets its own. For 64 bits
 * only, where libc's functions have one version and its structures are the kernel's. */
#undef _FORTIFY_SOURCE
#include "agent/helper/writes.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/vfs.h>
#include <time.h>
#include <unistd.h>

#include "base/minmax.h"
#include "package/rules/entry_names.h"

#pragma weak dlsym /* before glibc 2.34, only in programs that link libdl */
extern FILE *libc_fopen(const char *, const char *) __asm__("_IO_fopen")
    __attribute__((weak));
extern int libc_fclose(FILE *) __asm__("_IO_fclose") __attribute__((weak));

/* Large data is often opened for update and only read, so it is copied only if that
 * takes seconds and a small part of the free space. */
#define UPDATE_ALWAYS_COPIED (64L << 20)
#define UPDATE_COPIED_MAX    (4L << 30)
#define FREE_SPACE_PARTS     10
#define COPIED_MODES         (0777 | WRITES_OPEN_MODE)
/* Path buffers take stack space only when they are needed. */
#define NOINLINE __attribute__((noinline))

/* ---- paths, in buffers of PATH_MAX ---- */

static int sys_open(int dir, const char *path, int flags, mode_t mode)
{
    return (int)syscall(SYS_openat, dir, path, flags, mode);
}

static bool sys_stat(int dir, const char *path, struct stat *status, int flags)
{
    return syscall(SYS_newfstatat, dir, path, status, flags) == 0;
}

static bool append(char *path, const char *text)
{
    size_t len = strlen(path);
    return memccpy(path + len, text, '\0', PATH_MAX - len) != NULL;
}

static bool join(char *path, const char *head, const char *tail)
{
    path[0] = '\0';
    return head != NULL && append(path, head) && append(path, tail);
}

static bool read_link(int dir, const char *path, char *target)
{
    ssize_t len = readlinkat(dir, path, target, PATH_MAX - 1);
    target[MAX_OF(len, 0)] = '\0';
    return len > 0;
}

/* `real` may be `path`. */
static bool resolve(int dir, const char *path, int flags, char *real)
{
    int fd = sys_open(dir, path, O_PATH | O_CLOEXEC | flags, 0);
    if (fd < 0) {
        return false;
    }
    char link[32];
    (void)snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    bool found = read_link(AT_FDCWD, link, real);
    close(fd);
    return found;
}

static bool resolve_missing(int dir, const char *path, char *real)
{
    const char *name = basename(path);
    if (!join(real, path, "")) {
        return false;
    }
    real[name - path] = '\0';
    return append(real, ".") && resolve(dir, real, 0, real)
           && (real[1] == '\0' || append(real, "/")) && append(real, name);
}

/* The rest of `real` after the directory that a variable names; NULL: it is outside. */
static const char *below(const char *real, const char *variable, char *buffer)
{
    const char *dir = getenv(variable);
    if (dir == NULL || !resolve(AT_FDCWD, dir, 0, buffer)) {
        return NULL;
    }
    size_t len = strlen(buffer);
    return strncmp(real, buffer, len) == 0 && real[len] == '/' ? real + len : NULL;
}

/* In the checkpoint directory, or among the trial's other files beside it. */
static bool follows_trial(const char *real, char *buffer)
{
    const char *dir = getenv("WINNOW_CHECKPOINT_DIR");
    if (dir == NULL || !resolve(AT_FDCWD, dir, 0, buffer)) {
        return false;
    }
    size_t len = strlen(buffer);
    return strncmp(real, buffer, len) == 0
           && (real[len] == '/'
               || strncmp(real + len, TRIAL_FILES_SUFFIX "/", sizeof TRIAL_FILES_SUFFIX)
                      == 0);
}

/* ---- before a change ---- */

static bool is_copied_for_update(const char *real, off_t size)
{
    struct statfs disk;
    return size <= UPDATE_ALWAYS_COPIED
           || (size <= UPDATE_COPIED_MAX && syscall(SYS_statfs, real, &disk) == 0
               && size <= (off_t)disk.f_bavail * disk.f_bsize / FREE_SPACE_PARTS);
}

static bool is_full(int error)
{
    return error == ENOSPC || error == EDQUOT || error == EFBIG;
}

/* By the time that the program exits, there may be space again. A short link needs
 * none. */
static NOINLINE void note_if_full(void)
{
    char note[PATH_MAX];
    int error = errno;
    if ((error == ENOSPC || error == EDQUOT)
        && join(note, getenv("WINNOW_TMP"), NO_SPACE_NOTE)) {
        syscall(SYS_symlinkat, ".", AT_FDCWD, note);
    }
    errno = error;
}

/* The program must not replace a file that could not be saved. */
static void exit_if_full(const char *path)
{
    if (is_full(errno)) {
        (void)dprintf(STDERR_FILENO, "winnow: no space to back up '%s'\n", path);
        _exit(1);
    }
}

/* Copies to a temporary name beside `to`, which `part` receives, because a part must
 * not pass for the whole. */
static bool
copy_beside(const char *from, const char *to, const struct stat *status, char *part)
{
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    if (snprintf(part, PATH_MAX, "%s.%d.%ld", to, getpid(), now.tv_nsec) >= PATH_MAX) {
        return false;
    }
    int out = sys_open(AT_FDCWD, part, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
                       status->st_mode & COPIED_MODES);
    if (out < 0) {
        exit_if_full(from);
        return false;
    }
    int in = sys_open(AT_FDCWD, from, O_RDONLY | O_CLOEXEC, 0);
    long sent = 0;
    do {
        sent = syscall(SYS_sendfile, out, in, NULL, status->st_size);
    } while (sent > 0 || (sent < 0 && errno == EINTR));
    fchmod(out, status->st_mode & COPIED_MODES);
    futimens(out, (struct timespec[]){ status->st_atim, status->st_mtim });
    close(in);
    if (close(out) != 0 || sent < 0) {
        syscall(SYS_unlinkat, AT_FDCWD, part, 0);
        exit_if_full(from);
        return false;
    }
    return true;
}

static void sys_rename(const char *from, const char *to)
{
    syscall(SYS_renameat, AT_FDCWD, from, AT_FDCWD, to);
}

/* The first version that is saved stays: a concurrent trial may have truncated the file
 * while this one read it. Returns whether this call saved it. */
static NOINLINE bool
keep(const char *real, const struct stat *status, enum writes_action action, char *kept)
{
    char part[PATH_MAX];
    if ((action == WRITES_UPDATE && !is_copied_for_update(real, status->st_size))
        || access(kept, F_OK) == 0) {
        return false;
    }
    for (char *at = strchr(kept + 1, '/'); at != NULL; at = strchr(at + 1, '/')) {
        *at = '\0';
        mkdir(kept, 0700);
        *at = '/';
    }
    bool loses_name = action == WRITES_UNLINK || action == WRITES_RENAME_TO;
    if (loses_name && link(real, kept) == 0) {
        return true;
    }
    if (!copy_beside(real, kept, status, part)) {
        return false;
    }
    if (link(part, kept) != 0 && access(kept, F_OK) != 0) {
        sys_rename(part, kept); /* the file system has no hard links */
    }
    syscall(SYS_unlinkat, AT_FDCWD, part, 0);
    return true;
}

/* ---- isolation; `status` is of the regular file that `path` leads to ---- */

static bool predates_sweep(const struct stat *status)
{
    long created_ms =
        0; /* not by strtol, which needs a newer glibc if built with one */
    for (const char *at = getenv(SWEEP_TIME_VARIABLE); at != NULL && *at != '\0';
         at++) {
        created_ms = created_ms * 10 + (*at - '0');
    }
    return status->st_mtim.tv_sec * 1000 + status->st_mtim.tv_nsec / 1000000
           < created_ms;
}

static bool is_original(const char *rest, const struct stat *status, char *buffer)
{
    struct stat original;
    return join(buffer, getenv("WINNOW_ORIGINAL"), rest)
           && sys_stat(AT_FDCWD, buffer, &original, 0)
           && original.st_ino == status->st_ino && original.st_dev == status->st_dev;
}

/* A symbolic link that the program has made to another of its files is left alone. So
 * is an update of a file that it shares with a snapshot: it may have that open already.
 */
static bool needs_own_file(const char *real,
                           const struct stat *status,
                           bool truncates,
                           char *buffer)
{
    struct stat own;
    const char *rest = below(real, "WINNOW_COPY", buffer);
    if (!sys_stat(AT_FDCWD, real, &own, AT_SYMLINK_NOFOLLOW)) {
        return false;
    }
    bool is_users = rest != NULL && is_original(rest, status, buffer);
    if (S_ISLNK(own.st_mode) || own.st_nlink == 1) {
        return is_users;
    }
    return follows_trial(real, buffer)
               ? truncates || is_users || (rest != NULL && predates_sweep(status))
               : rest != NULL;
}

/* Truncating would have freed the file's pages for the new content. A snapshot must not
 * keep them: they are slow to replace, and push the training data out of the cache. */
static void release_pages(const char *real)
{
    int fd = sys_open(AT_FDCWD, real, O_RDONLY | O_CLOEXEC, 0);
    if (fd >= 0) {
        syscall(SYS_fadvise64, fd, 0L, 0L, POSIX_FADV_DONTNEED);
        close(fd);
    }
}

/* Returns whether the program now has a file of its own. Updates through a symbolic
 * link are meant to be shared, as those of a database are. */
static NOINLINE bool
separate_link(int dir, const char *path, struct stat status, enum writes_action action)
{
    char real[PATH_MAX];
    char buffer[PATH_MAX];
    bool truncates = action == WRITES_TRUNCATE;
    status.st_size = truncates ? 0 : status.st_size;
    bool is_link = (resolve(dir, path, 0, real)
                    && needs_own_file(real, &status, truncates, buffer))
                   || (truncates && resolve(dir, path, O_NOFOLLOW, real)
                       && needs_own_file(real, &status, truncates, buffer));
    if (is_link && truncates && follows_trial(real, buffer)) {
        status.st_mode |= WRITES_OPEN_MODE;
    }
    if (!is_link || !is_copied_for_update(real, status.st_size)
        || !copy_beside(real, real, &status, buffer)) {
        return false;
    }
    if (truncates) {
        release_pages(real);
    }
    sys_rename(buffer, real);
    return true;
}

static const char *users_project(void)
{
    const char *original = getenv("WINNOW_ORIGINAL");
    return original != nullptr ? original : getenv(IN_PLACE_VARIABLE);
}

/* Caches and environments replace their files all the time. */
static bool is_disposable(const char *real, char *buffer)
{
    const char *original = users_project();
    return path_kind_of(path_after_project(real, original != NULL ? original : "/"))
               >= NAME_HIDDEN
           || strncmp(real, "/sys/", 5) == 0
           || below(real, "XDG_CACHE_HOME", buffer) != NULL
           || below(real, "WINNOW_COPY", buffer) != NULL
           || below(real, "WINNOW_TMP", buffer) != NULL || follows_trial(real, buffer);
}

static NOINLINE void keep_users_file(int dir,
                                     const char *path,
                                     const struct stat *status,
                                     enum writes_action action)
{
    char real[PATH_MAX];
    char buffer[PATH_MAX];
    const char *sweep = getenv("WINNOW_SWEEP");
    if (sweep != NULL && resolve(dir, path, 0, real) && !is_disposable(real, buffer)
        && join(buffer, users_project(), REPLACED_DIR) && append(buffer, sweep)
        && append(buffer, real) && keep(real, status, action, buffer)
        && join(buffer, getenv("WINNOW_TMP"), REPLACED_NOTE)) {
        syscall(SYS_symlinkat, real, AT_FDCWD, buffer);
    }
}

static NOINLINE void note_shared_update(int dir, const char *path)
{
    char real[PATH_MAX];
    char note[PATH_MAX];
    if (resolve(dir, path, 0, real) && join(note, getenv("WINNOW_TMP"), UPDATED_NOTE)) {
        syscall(SYS_symlinkat, real, AT_FDCWD, note);
    }
}

static NOINLINE bool is_shared_link(int dir, const char *path)
{
    char target[PATH_MAX];
    return read_link(dir, path, target) && strstr(target, SHARED_LINK_MARK) != NULL;
}

static void isolate(int dir, const char *path, int flags, enum writes_action action)
{
    struct stat status;
    bool opens = action == WRITES_TRUNCATE || action == WRITES_UPDATE;
    if ((flags & O_EXCL) || !sys_stat(dir, path, &status, AT_SYMLINK_NOFOLLOW)) {
        return;
    }
    bool is_link = S_ISLNK(status.st_mode) || status.st_nlink > 1;
    bool is_private = is_link && !(opens && is_shared_link(dir, path));
    if ((opens && is_link && !sys_stat(dir, path, &status, 0))
        || !S_ISREG(status.st_mode)
        || (opens && is_private && separate_link(dir, path, status, action))) {
        return;
    }
    if (is_private && action == WRITES_UPDATE && !(flags & O_APPEND)
        && predates_sweep(&status)) {
        note_shared_update(dir, path);
    }
    bool loses_content = action == WRITES_TRUNCATE || action == WRITES_UNLINK
                         || action == WRITES_RENAME_TO;
    if (loses_content && status.st_size > 0 && predates_sweep(&status)
        && getenv("WINNOW_KEEP") == NULL) {
        keep_users_file(dir, path, &status, action);
    }
}

/* ---- the log ---- */

static bool log_has(int log, const char *text)
{
    size_t size = (size_t)lseek(log, 0, SEEK_END);
    void *bytes = mmap(NULL, size, PROT_READ, MAP_PRIVATE, log, 0);
    if (bytes == MAP_FAILED) {
        return false;
    }
    bool found = memmem(bytes, size, text, strlen(text) + 1) != NULL;
    munmap(bytes, size);
    return found;
}

/* Such as a temporary file that a program without libc has created for this trial. */
static bool dates_from_sweep(const struct stat *status)
{
    return getenv(SWEEP_TIME_VARIABLE) != NULL && !predates_sweep(status)
           && status->st_mtim.tv_sec <= time(NULL) + 1;
}

/* `flags` are those of open. */
static NOINLINE void
record(int log, int dir, const char *path, int flags, enum writes_action action)
{
    char head[2 + PATH_MAX];
    char *real = head + 2;
    char buffer[PATH_MAX];
    struct stat status;
    bool exists = resolve(dir, path, flags & O_NOFOLLOW, real);
    bool changes = exists ? sys_stat(AT_FDCWD, real, &status, AT_SYMLINK_NOFOLLOW)
                                && S_ISREG(status.st_mode) && !(flags & O_EXCL)
                                && (!(flags & O_ACCMODE) || access(real, W_OK) == 0)
                          : (flags & O_CREAT) && resolve_missing(dir, path, real);
    if (!changes || below(real, "WINNOW_COPY", buffer) != NULL
        || below(real, "WINNOW_TMP", buffer) != NULL || follows_trial(real, buffer)) {
        return;
    }
    head[0] = (char)((flags & O_EXCL)               ? WRITES_TEMPORARY
                     : exists || (flags & O_APPEND) ? action
                                                    : WRITES_TRUNCATE);
    head[1] = WRITES_MISSING;
    if (exists && action != WRITES_TEMPORARY && !dates_from_sweep(&status)
        && !log_has(log, head + 1)) {
        head[1] = WRITES_EXISTED;
        if (join(buffer, getenv("WINNOW_KEEP"), real)) {
            keep(real, &status, action, buffer);
        }
    }
    buffer[0] = '\0';
    if (lseek(log, 0, SEEK_END) < WRITES_BYTES_MAX && !log_has(log, head)
        && (path[0] == '/' || (resolve(dir, ".", 0, buffer) && append(buffer, "/")))
        && append(buffer, path)) {
        struct iovec parts[] = { { head, strlen(head) + 1 },
                                 { buffer, strlen(buffer) + 1 } };
        syscall(SYS_writev, log, parts, 2L);
    }
}

static NOINLINE int open_log(int flags)
{
    char path[PATH_MAX];
    return join(path, getenv("WINNOW_TMP"), WRITES_SUFFIX)
               ? sys_open(AT_FDCWD, path, O_RDWR | O_APPEND | O_CLOEXEC | flags, 0600)
               : -1;
}

static NOINLINE void record_read(int log, int fd, off_t size)
{
    char head[PATH_MAX + 32] = { WRITES_READ_BACK, WRITES_EXISTED };
    char link[32];
    (void)snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    if (!read_link(AT_FDCWD, link, head + 2)) {
        return;
    }
    bool is_known = log_has(log, head + 2);
    head[0] = is_known ? WRITES_READ_BACK : WRITES_READ;
    if (is_known ? !log_has(log, head) : lseek(log, 0, SEEK_END) < READS_BYTES_MAX) {
        size_t len = strlen(head) + 1;
        len += (size_t)snprintf(head + len, 24, "%lld", (long long)size) + 1;
        syscall(SYS_write, log, head, len);
    }
}

/* Most files that a program reads are older than the sweep, and cost only the stat. */
static void after_read(int fd)
{
    struct stat status;
    int log = getenv(IN_PLACE_VARIABLE) != nullptr
                      && sys_stat(fd, "", &status, AT_EMPTY_PATH)
                      && S_ISREG(status.st_mode) && !predates_sweep(&status)
                  ? open_log(O_CREAT)
                  : -1;
    if (log >= 0) {
        record_read(log, fd, status.st_size);
        close(log);
    }
}

static void before(int dir, const char *path, int flags, enum writes_action action)
{
    int error = errno;
    if (path != NULL
        && (users_project() != nullptr || getenv("WINNOW_CHECKPOINT_DIR") != NULL)) {
        isolate(dir, path, flags, action);
    }
    int log = path != NULL ? open_log(getenv(IN_PLACE_VARIABLE) ? O_CREAT : 0) : -1;
    if (log >= 0) {
        record(log, dir, path, flags, action);
        close(log);
    }
    errno = error;
}

/* ---- files that are being written ---- */

/* By descriptor. A child that closes the ones that it has inherited finishes no file.
 */
static pid_t writers[4096];

static bool has_writer_entry(int fd)
{
    return fd >= 0 && (size_t)fd < sizeof writers / sizeof *writers;
}

static bool set_mode(int dir, const char *path, mode_t mode)
{
    return syscall(SYS_fchmodat, dir, path, mode) == 0;
}

static bool may_begin_save(int flags)
{
    return (flags & O_ACCMODE) != O_RDONLY && (!(flags & O_APPEND) || (flags & O_TRUNC))
           && getenv("WINNOW_CHECKPOINT_DIR") != nullptr;
}

/* The program may be ended inside the call that empties or creates a file, so the mark
 * comes first. Returns it if it has set it, or if the new file must get it. */
static NOINLINE mode_t mark_early(int dir, const char *path, int flags)
{
    char real[PATH_MAX];
    char buffer[PATH_MAX];
    struct stat status;
    int error = errno;
    bool marks =
        sys_stat(dir, path, &status, 0)
            ? (flags & (O_TRUNC | O_EXCL)) == O_TRUNC && S_ISREG(status.st_mode)
                  && status.st_nlink == 1 && !(status.st_mode & WRITES_OPEN_MODE)
                  && resolve(dir, path, 0, real) && follows_trial(real, buffer)
                  && set_mode(dir, path, status.st_mode | WRITES_OPEN_MODE)
            : errno == ENOENT && (flags & O_CREAT) && resolve_missing(dir, path, real)
                  && follows_trial(real, buffer);
    errno = error;
    return marks ? WRITES_OPEN_MODE : 0;
}

static mode_t before_open(int dir, const char *path, int flags)
{
    if ((flags & O_ACCMODE) != O_RDONLY) {
        before(dir, path, flags, (flags & O_TRUNC) ? WRITES_TRUNCATE : WRITES_UPDATE);
    }
    return path != nullptr && may_begin_save(flags) ? mark_early(dir, path, flags) : 0;
}

/* A file whose closing would not be seen loses its mark now. */
static NOINLINE void mark_open(int fd)
{
    char real[PATH_MAX];
    char buffer[PATH_MAX];
    struct stat status;
    (void)snprintf(buffer, sizeof buffer, "/proc/self/fd/%d", fd);
    if (!sys_stat(fd, "", &status, AT_EMPTY_PATH) || !S_ISREG(status.st_mode)
        || status.st_size > 0
        || (status.st_nlink != 1 && !(status.st_mode & WRITES_OPEN_MODE))
        || !read_link(AT_FDCWD, buffer, real) || !follows_trial(real, buffer)) {
        return;
    }
    if (!has_writer_entry(fd)) {
        fchmod(fd, status.st_mode & ~WRITES_OPEN_MODE);
    } else if (fchmod(fd, status.st_mode | WRITES_OPEN_MODE) == 0) {
        writers[fd] = getpid();
    }
}

/* `mark` is the result of before_open. */
static int after_open(int fd, int dir, const char *path, int flags, mode_t mark)
{
    int error = errno;
    struct stat status;
    if (fd >= 0 && (flags & O_ACCMODE) == O_RDONLY) {
        after_read(fd);
    } else if (fd >= 0 && may_begin_save(flags)) {
        mark_open(fd);
        error = 0; /* unmark must not see an older one */
    } else if (mark != 0 && !(flags & O_EXCL) && sys_stat(dir, path, &status, 0)) {
        set_mode(dir, path, status.st_mode & ~mark);
    }
    errno = error;
    return fd;
}

static bool is_marked(int fd)
{
    return has_writer_entry(fd) && writers[fd] != 0 && writers[fd] == getpid();
}

/* A program also closes the file after a write has failed. */
static void unmark(int fd)
{
    struct stat status;
    writers[fd] = 0;
    note_if_full();
    if (!is_full(errno) && sys_stat(fd, "", &status, AT_EMPTY_PATH)
        && S_ISREG(status.st_mode) && (status.st_mode & WRITES_OPEN_MODE)) {
        fchmod(fd, status.st_mode & ~WRITES_OPEN_MODE);
    }
}

/* ---- the functions that programs call, with libc's parameter names ---- */

/* Another preloaded library may wrap them too. NULL: the system is called directly. */
static struct {
    typeof(open) *open;
    typeof(openat) *openat;
    typeof(fopen) *fopen;
    typeof(close) *close;
    typeof(fclose) *fclose;
    typeof(rename) *rename;
    typeof(renameat) *renameat;
    typeof(unlink) *unlink;
    typeof(unlinkat) *unlinkat;
} next;

__attribute__((constructor)) static void find_next(void)
{
    if (dlsym != NULL) {
        next.open = dlsym(RTLD_NEXT, "open64");
        next.openat = dlsym(RTLD_NEXT, "openat64");
        next.fopen = dlsym(RTLD_NEXT, "fopen64");
        next.close = dlsym(RTLD_NEXT, "close");
        next.fclose = dlsym(RTLD_NEXT, "fclose");
        next.rename = dlsym(RTLD_NEXT, "rename");
        next.renameat = dlsym(RTLD_NEXT, "renameat");
        next.unlink = dlsym(RTLD_NEXT, "unlink");
        next.unlinkat = dlsym(RTLD_NEXT, "unlinkat");
    }
}

int open(const char *file, int oflag, ...)
{
    va_list rest;
    va_start(rest, oflag);
    mode_t mode = (oflag & (O_CREAT | O_TMPFILE)) ? va_arg(rest, mode_t) : 0;
    va_end(rest);
    mode_t mark = before_open(AT_FDCWD, file, oflag);
    return after_open(next.open ? next.open(file, oflag, mode | mark)
                                : sys_open(AT_FDCWD, file, oflag, mode | mark),
                      AT_FDCWD, file, oflag, mark);
}

int openat(int fd, const char *file, int oflag, ...)
{
    va_list rest;
    va_start(rest, oflag);
    mode_t mode = (oflag & (O_CREAT | O_TMPFILE)) ? va_arg(rest, mode_t) : 0;
    va_end(rest);
    mode_t mark = before_open(fd, file, oflag);
    return after_open(next.openat ? next.openat(fd, file, oflag, mode | mark)
                                  : sys_open(fd, file, oflag, mode | mark),
                      fd, file, oflag, mark);
}

int creat(const char *file, mode_t mode)
{
    return open(file, O_WRONLY | O_CREAT | O_TRUNC, mode);
}

FILE *fopen(const char *filename, const char *modes)
{
    int flags = O_WRONLY | O_CREAT | (modes[0] == 'w' ? O_TRUNC : O_APPEND)
                | (strchr(modes, 'x') ? O_EXCL : 0);
    mode_t mark = 0;
    if (modes[0] != 'r') {
        mark = before_open(AT_FDCWD, filename, flags);
    } else if (strchr(modes, '+') != NULL) {
        before_open(AT_FDCWD, filename, O_RDWR);
    }
    if (mark != 0 && !(flags & O_EXCL)) { /* fopen takes no mode for a new file */
        int created =
            sys_open(AT_FDCWD, filename, O_WRONLY | O_CREAT | O_EXCL, 0666 | mark);
        syscall(SYS_close, created);
    }
    FILE *stream = (next.fopen ? next.fopen : libc_fopen)(filename, modes);
    if (modes[0] == 'w') {
        after_open(stream != nullptr ? fileno(stream) : -1, AT_FDCWD, filename, flags,
                   mark);
    } else if (modes[0] == 'r' && stream != nullptr) {
        after_open(fileno(stream), AT_FDCWD, filename, O_RDONLY, 0);
    }
    return stream;
}

int close(int fd)
{
    if (is_marked(fd)) {
        unmark(fd);
    }
    return next.close ? next.close(fd) : (int)syscall(SYS_close, fd);
}

int fclose(FILE *stream)
{
    int error = errno;
    int fd = fileno(stream);
    errno = error;
    int flushed = is_marked(fd) ? fflush(stream) : 0;
    if (is_marked(fd) && flushed == 0) {
        unmark(fd);
    } else if (flushed != 0) {
        note_if_full();
    }
    return (next.fclose ? next.fclose : libc_fclose)(stream) | flushed;
}

/* Its later removal must not look like that of a user's file. */
static int make_temporary(char *path, int suffix_len, int flags)
{
    int fd = mkostemps(path, suffix_len, flags);
    if (fd >= 0) {
        before(AT_FDCWD, path, 0, WRITES_TEMPORARY);
    }
    return after_open(fd, AT_FDCWD, path, O_RDWR, 0);
}

int mkstemp(char *template)
{
    return make_temporary(template, 0, 0);
}

int mkstemps(char *template, int suffixlen)
{
    return make_temporary(template, suffixlen, 0);
}

int mkostemp(char *template, int flags)
{
    return make_temporary(template, 0, flags);
}

int mkstemp64(char *) __attribute__((alias("mkstemp")));
int mkstemps64(char *, int) __attribute__((alias("mkstemps")));
int mkostemp64(char *, int) __attribute__((alias("mkostemp")));
int open64(const char *, int, ...) __attribute__((alias("open")));
int openat64(int, const char *, int, ...) __attribute__((alias("openat")));
int creat64(const char *, mode_t) __attribute__((alias("creat")));
FILE *fopen64(const char *, const char *) __attribute__((alias("fopen")));

static void before_rename(int from_dir, const char *from, int to_dir, const char *to)
{
    before(from_dir, from, O_NOFOLLOW, WRITES_RENAME_FROM);
    before(to_dir, to, O_NOFOLLOW | O_CREAT, WRITES_RENAME_TO);
}

int rename(const char *old, const char *new)
{
    before_rename(AT_FDCWD, old, AT_FDCWD, new);
    return next.rename ? next.rename(old, new)
                       : (int)syscall(SYS_renameat, AT_FDCWD, old, AT_FDCWD, new);
}

int renameat(int oldfd, const char *old, int newfd, const char *new)
{
    before_rename(oldfd, old, newfd, new);
    return next.renameat ? next.renameat(oldfd, old, newfd, new)
                         : (int)syscall(SYS_renameat, oldfd, old, newfd, new);
}

int renameat2(int oldfd, const char *old, int newfd, const char *new, unsigned flags)
{
    if (flags == 0) {
        return renameat(oldfd, old, newfd, new);
    }
    before_rename(oldfd, old, newfd, new);
    return (int)syscall(SYS_renameat2, oldfd, old, newfd, new, flags);
}

int unlink(const char *name)
{
    before(AT_FDCWD, name, O_NOFOLLOW, WRITES_UNLINK);
    return next.unlink ? next.unlink(name)
                       : (int)syscall(SYS_unlinkat, AT_FDCWD, name, 0);
}

int unlinkat(int fd, const char *name, int flag)
{
    before(fd, name, O_NOFOLLOW, WRITES_UNLINK);
    return next.unlinkat ? next.unlinkat(fd, name, flag)
                         : (int)syscall(SYS_unlinkat, fd, name, flag);
}

int remove(const char *filename)
{
    int result = unlink(filename);
    return result != 0 && errno == EISDIR ? rmdir(filename) : result;
}
