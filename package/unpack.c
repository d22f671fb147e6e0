/* SPDX-License-Identifier: Apache-2.0 */
/* unpack.c – an archive as a new folder.
 * Owns: the hidden folder until it is renamed. Knows: libarchive's reader, the limits,
 * which entries are refused. Does not know: where the archive came from.
 *
 * Containment rests on one rule, not on looking at names alone: every folder on the way
 * to an entry is opened from the one above it, never through a link (unpack_at.c).
 * Links are only looked at when all of them are there, because one may lead out through
 * another. */
#include "package/unpack.h"

#include "base/mem.h"
#include "base/num.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "base/sys/shared_fs.h"
#include "base/vec.h"
#include "package/libarchive.h"
#include "package/link.h"
#include "package/scan.h"
#include "package/show.h"
#include "package/unpack_at.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <locale.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define READ_BYTES ((size_t)128 * 1024)

struct unpacker {
    struct archive *archive;
    int root;                     /* the hidden folder */
    struct package_limits limits; /* none is 0 */
    uint64_t bytes;
    uint64_t files;
    struct timespec times[2]; /* one time for all: `make` sees nothing to do */
    struct path_list links;   /* to be looked at in the end */
    struct path_list folders; /* to be closed to writers in the end */
    struct err *err;
};

/* ---- what is refused ---- */

static enum err_code refuse(struct unpacker *u, const char *path, const char *why)
{
    return err_set(u->err, ERR_INVALID, "'%s' %s", show_path(path).text, why);
}

static enum err_code add_bytes(struct unpacker *u, const char *path, uint64_t bytes)
{
    u->bytes = num_add_sat_u64(u->bytes, bytes);
    if (u->bytes > u->limits.bytes_max) {
        char max[NUM_TEXT_SIZE];
        num_format_size_about(u->limits.bytes_max, max);
        return err_set(u->err, ERR_TOOBIG, "more than %s, reached with '%s'", max,
                       show_path(path).text);
    }
    return ERR_OK;
}

static enum err_code add_files(struct unpacker *u, uint64_t files)
{
    u->files += files;
    if (u->files > u->limits.files_max) {
        return err_set(u->err, ERR_TOOBIG, "more than %" PRIu64 " files",
                       u->limits.files_max);
    }
    return ERR_OK;
}

/* libarchive's words, in which parts of the archive may be quoted. */
static enum err_code broken(struct unpacker *u, const char *path)
{
    const char *text = archive_error_string(u->archive);
    int errnum = archive_errno(u->archive);
    if (errnum == ENOMEM) {
        return err_set(u->err, ERR_NOMEM, "out of memory");
    }
    return err_set(u->err, ERR_CORRUPT, "%s%s%s",
                   path != NULL ? show_path(path).text : "", path != NULL ? ": " : "",
                   show_path(text != NULL ? text : "unreadable").text);
}

/* ---- one entry ---- */

/* Content from the archive into fd. Holes of sparse files stay holes, and count. */
static enum err_code
write_content(struct unpacker *u, const char *path, int fd, uint64_t declared)
{
    uint64_t end = 0;
    for (;;) {
        const void *block = NULL;
        size_t n = 0;
        int64_t offset = 0;
        int got = archive_read_data_block(u->archive, &block, &n, &offset);
        if (got == ARCHIVE_EOF) {
            break;
        }
        if (got != ARCHIVE_OK) {
            return broken(u, path);
        }
        uint64_t from = (uint64_t)offset;
        if (offset < 0 || from < end) {
            return refuse(u, path, "has overlapping parts");
        }
        enum err_code code = add_bytes(u, path, from - end + n);
        if (code == ERR_OK && lseek(fd, offset, SEEK_SET) < 0) {
            code =
                err_set_errno(u->err, errno, "cannot write '%s'", show_path(path).text);
        }
        if (code == ERR_OK) {
            code = fsx_write_all(fd, block, n, u->err);
        }
        if (code != ERR_OK) {
            return code;
        }
        end = from + n;
    }
    if (declared > end) { /* a hole at the end */
        enum err_code code = add_bytes(u, path, declared - end);
        if (code != ERR_OK || ftruncate(fd, (off_t)declared) == 0) {
            return code;
        }
        return err_set_errno(u->err, errno, "cannot write '%s'", show_path(path).text);
    }
    return ERR_OK;
}

static enum err_code make_file(struct unpacker *u,
                               const char *path,
                               const struct place *place,
                               struct archive_entry *entry)
{
    AUTO_FD int fd = openat(place->folder, place->name,
                            O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd < 0) {
        return errno == EEXIST ? refuse(u, path, "appears twice")
                               : err_set_errno(u->err, errno, "cannot create '%s'",
                                               show_path(path).text);
    }
    int64_t size = archive_entry_size_is_set(entry) ? archive_entry_size(entry) : 0;
    enum err_code code = write_content(u, path, fd, size > 0 ? (uint64_t)size : 0);
    mode_t mode = (archive_entry_perm(entry) & S_IXUSR) != 0 ? 0555 : 0444;
    if (code == ERR_OK && (fchmod(fd, mode) != 0 || futimens(fd, u->times) != 0)) {
        code = err_set_errno(u->err, errno, "cannot finish '%s'", show_path(path).text);
    }
    return code;
}

static enum err_code make_link(struct unpacker *u,
                               const char *path,
                               const struct place *place,
                               const char *target)
{
    if (target == NULL || target[0] == '\0' || target[0] == '/') {
        return refuse(u, path, "is a link that points outside the archive");
    }
    if (symlinkat(target, place->folder, place->name) != 0) {
        return errno == EEXIST ? refuse(u, path, "appears twice")
                               : err_set_errno(u->err, errno, "cannot link '%s'",
                                               show_path(path).text);
    }
    vec_push(&u->links.all, mem_strdup(path));
    return ERR_OK;
}

/* A further name of a file that is there already. */
static enum err_code make_hard_link(struct unpacker *u,
                                    const char *path,
                                    const struct place *place,
                                    const char *target)
{
    struct place from;
    struct stat st;
    AUTO_FREE char *clean = NULL;
    const char *problem = unpack_clean_path(target, &clean);
    if (problem != NULL || clean[0] == '\0'
        || unpack_open_place(u->root, clean, NULL, &from, NULL) != ERR_OK) {
        return refuse(u, path, "is a hard link to a file that is not in the archive");
    }
    bool done = fstatat(from.folder, from.name, &st, AT_SYMLINK_NOFOLLOW) == 0
                && S_ISREG(st.st_mode)
                && linkat(from.folder, from.name, place->folder, place->name, 0) == 0;
    unpack_place_close(&from);
    return done
               ? ERR_OK
               : refuse(u, path, "is a hard link to a file that is not in the archive");
}

static enum err_code
make_folder(struct unpacker *u, const char *path, const struct place *place)
{
    struct stat st;
    if (mkdirat(place->folder, place->name, 0700) == 0) {
        vec_push(&u->folders.all, mem_strdup(path));
        return ERR_OK;
    }
    int why = errno;
    if (why == EEXIST
        && fstatat(place->folder, place->name, &st, AT_SYMLINK_NOFOLLOW) == 0) {
        return S_ISDIR(st.st_mode) ? ERR_OK : refuse(u, path, "appears twice");
    }
    return err_set_errno(u->err, why, "cannot make folder '%s'", show_path(path).text);
}

static enum err_code make_entry(struct unpacker *u,
                                const char *path,
                                const struct place *place,
                                struct archive_entry *entry)
{
    const char *hard_link = archive_entry_hardlink(entry);
    if (hard_link != NULL) {
        return make_hard_link(u, path, place, hard_link);
    }
    switch (archive_entry_filetype(entry)) {
    case AE_IFREG:
        return make_file(u, path, place, entry);
    case AE_IFDIR:
        return make_folder(u, path, place);
    case AE_IFLNK:
        return make_link(u, path, place, archive_entry_symlink(entry));
    default:
        return refuse(u, path, "is not a regular file, directory or link");
    }
}

static enum err_code take_entry(struct unpacker *u, struct archive_entry *entry)
{
    const char *name = archive_entry_pathname(entry);
    AUTO_FREE char *path = NULL;
    const char *problem = name == NULL ? "has a name that cannot be read"
                                       : unpack_clean_path(name, &path);
    if (problem != NULL) {
        return refuse(u, name != NULL ? name : "?", problem);
    }
    if (path[0] == '\0') { /* "./", the folder itself */
        return archive_entry_filetype(entry) == AE_IFDIR
                   ? ERR_OK
                   : refuse(u, name, "is not a valid file name");
    }
    struct place place;
    size_t before = u->folders.all.len;
    enum err_code code = unpack_open_place(u->root, path, &u->folders, &place, u->err);
    if (code != ERR_OK) {
        return code;
    }
    code = add_files(u, u->folders.all.len - before + 1);
    if (code == ERR_OK) {
        code = make_entry(u, path, &place, entry);
    }
    unpack_place_close(&place);
    return code;
}

/* ---- the whole archive ---- */

static enum err_code take_all(struct unpacker *u)
{
    for (;;) {
        struct archive_entry *entry = NULL;
        int got = archive_read_next_header(u->archive, &entry);
        if (got == ARCHIVE_EOF) {
            return ERR_OK;
        }
        if (got != ARCHIVE_OK) { /* a warning is a name that could not be understood */
            return broken(u, NULL);
        }
        enum err_code code = take_entry(u, entry);
        if (code != ERR_OK) {
            return code;
        }
    }
}

static enum err_code check_links(struct unpacker *u)
{
    for (size_t i = 0; i < u->links.all.len; i++) {
        if (!link_stays(u->root, u->links.all.ptr[i])) {
            return refuse(u, u->links.all.ptr[i],
                          "is a link that points outside the archive");
        }
    }
    return ERR_OK;
}

/* Takes the right to write from all folders, and brings all to the disk. */
static enum err_code seal(struct unpacker *u)
{
    bool done = true;
    for (size_t i = 0; done && i < u->folders.all.len; i++) {
        done = fchmodat(u->root, u->folders.all.ptr[i], 0555, 0) == 0;
    }
    done = done && fchmod(u->root, 0555) == 0 && shared_fs_sync_tree(u->root) == 0;
    return done ? ERR_OK : err_set_errno(u->err, errno, "cannot finish the folder");
}

static enum err_code open_archive(struct unpacker *u, int fd)
{
    struct archive *a = u->archive;
    /* Of the two readers of zip the one that goes by the directory at the end, as
     * others do. Debian's library needs no helper programs for these filters. */
    if (archive_read_support_format_tar(a) != ARCHIVE_OK
        || archive_read_support_format_zip_seekable(a) != ARCHIVE_OK
        || archive_read_support_filter_gzip(a) != ARCHIVE_OK
        || archive_read_support_filter_bzip2(a) != ARCHIVE_OK
        || archive_read_support_filter_xz(a) != ARCHIVE_OK
        || archive_read_support_filter_zstd(a) != ARCHIVE_OK
        || archive_read_open_fd(a, fd, READ_BYTES) != ARCHIVE_OK) {
        return broken(u, NULL);
    }
    return ERR_OK;
}

/* From the open archive into the open, empty root. */
static enum err_code unpack_into(struct unpacker *u, int fd)
{
    u->archive = archive_read_new();
    if (u->archive == NULL) {
        return err_set(u->err, ERR_NOMEM, "out of memory");
    }
    enum err_code code = open_archive(u, fd);
    if (code == ERR_OK) {
        code = take_all(u);
    }
    if (code == ERR_OK) {
        code = check_links(u);
    }
    if (code == ERR_OK) {
        code = seal(u);
    }
    archive_read_free(u->archive);
    path_list_fini(&u->links);
    path_list_fini(&u->folders);
    return code;
}

/* libarchive turns names declared as UTF-8 into those of the thread's locale; in the C
 * locale it would refuse all but ASCII. */
static enum err_code
unpack_in_utf8(const char *archive, int root, struct unpacker *u, struct err *err)
{
    AUTO_FD int fd = open(archive, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0) {
        return err_set_errno(err, errno, "cannot open");
    }
    u->root = root;
    locale_t utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
    locale_t before = utf8 != (locale_t)0 ? uselocale(utf8) : (locale_t)0;
    enum err_code code = unpack_into(u, fd);
    if (utf8 != (locale_t)0) {
        uselocale(before);
        freelocale(utf8);
    }
    return code;
}

/* DIR/.unpack-<random> beside DIR/NAME. */
static char *hidden_path(const char *folder)
{
    const char *slash = strrchr(folder, '/');
    uint64_t nonce = 0;
    clock_entropy(&nonce, sizeof nonce);
    return mem_printf("%.*s.unpack-%016" PRIx64,
                      slash != NULL ? (int)(slash + 1 - folder) : 0, folder, nonce);
}

static enum err_code give_name(const char *hidden, const char *folder, struct err *err)
{
    if (rename(hidden, folder) == 0) {
        return fsx_sync_parent(folder, err);
    }
    return errno == EEXIST || errno == ENOTEMPTY || errno == ENOTDIR
               ? err_set(err, ERR_EXISTS, "'%s' exists already", folder)
               : err_set_errno(err, errno, "cannot rename to '%s'", folder);
}

enum err_code package_unpack(const char *archive,
                             const char *folder,
                             const struct package_limits *limits,
                             struct err *err)
{
    struct stat st;
    if (lstat(folder, &st) == 0) {
        return err_set(err, ERR_EXISTS, "'%s' exists already", folder);
    }
    AUTO_FREE char *hidden = hidden_path(folder);
    if (mkdir(hidden, 0700) != 0) {
        return err_set_errno(err, errno, "cannot make folder '%s'", hidden);
    }
    struct err cause = {};
    struct unpacker u = { .limits = package_limits_filled(limits), .err = &cause };
    u.times[0].tv_sec = (time_t)(clock_wall().ms / 1000);
    u.times[1] = u.times[0];
    AUTO_FD int root = open(hidden, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    enum err_code code = root < 0
                             ? err_set_errno(&cause, errno, "cannot open '%s'", hidden)
                             : unpack_in_utf8(archive, root, &u, &cause);
    if (code != ERR_OK) {
        (void)err_set(err, code, "unpacking '%s': %s", show_path(archive).text,
                      cause.msg);
    } else {
        code = give_name(hidden, folder, err);
    }
    if (code != ERR_OK) {
        IGNORE_ERR(fsx_remove_tree(hidden, NULL), "the first error is the one to tell");
    }
    return code;
}
