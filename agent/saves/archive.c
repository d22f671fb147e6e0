/* SPDX-License-Identifier: Apache-2.0 */
/* archive.c – writes and reads the tar file. Its first member has the checkpoint
 * directory, and its last one "MODE SECONDS NANOSECONDS PATH" for each entry, children
 * first. Those lines end in NUL. */
#define _GNU_SOURCE /* memmem */
#include "agent/saves/archive.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "agent/helper/writes.h"
#include "agent/saves/engine/classify.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "package/package.h"
#include "package/tar.h"
#include "package/unpack_at.h"

#define ORIGIN_MEMBER    ".winnow-origin"
#define STATUS_MEMBER    ".winnow-status"
#define CHUNK_BYTES      ((size_t)256 * 1024)
#define STATUS_BYTES_MAX ((size_t)256 * 1024 * 1024)

#define MODES (0777 | WRITES_OPEN_MODE)

/* ---- packing ---- */

struct packer {
    struct save_archive *archive;
    int fd;
    uint64_t room;
    struct blob_sum *sum;
    struct strbuf status;
    struct err *err;
};

/* Does nothing after an error. */
static void put(struct packer *p, const void *bytes, size_t len)
{
    const atomic_bool *cancelled = p->archive->cancelled;
    if (p->err->code != ERR_OK) {
        return;
    }
    p->archive->size += len;
    if (cancelled != NULL && atomic_load(cancelled)) {
        (void)err_set(p->err, ERR_CLOSED, "the attempt is over");
    } else if (p->archive->size > p->room) {
        (void)err_set(p->err, ERR_FULL, "the agent has no space for a copy");
    } else if (fsx_write_all(p->fd, bytes, len, p->err) == ERR_OK) {
        blob_sum_add(p->sum, bytes, len);
    }
}

static void put_header(struct packer *p, struct scan_entry entry)
{
    AUTO_STRBUF struct strbuf header = STRBUF_INIT(SIZE_MAX / 2);
    tar_add_header(&header, &entry);
    put(p, header.ptr, header.len);
}

static void put_padding(struct packer *p, uint64_t size)
{
    static const char zeros[TAR_BLOCK];
    put(p, zeros, tar_padding(size));
}

static void put_text(struct packer *p, const char *name, struct str text)
{
    put_header(p, (struct scan_entry){ unconst(name), .kind = PACKAGE_FILE,
                                       .size = text.len });
    put(p, text.ptr, text.len);
    put_padding(p, text.len);
}

static void put_content(struct packer *p, const char *path, uint64_t size)
{
    AUTO_FREE char *chunk = mem_alloc(CHUNK_BYTES);
    AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    for (uint64_t left = size; left > 0 && p->err->code == ERR_OK;) {
        ssize_t n = read(fd, chunk, left < CHUNK_BYTES ? (size_t)left : CHUNK_BYTES);
        if (n <= 0) {
            (void)err_set(p->err, ERR_IO, "cannot read '%s'", path);
            return;
        }
        put(p, chunk, (size_t)n);
        left -= (uint64_t)n;
    }
    put_padding(p, size);
}

/* NOLINTNEXTLINE(misc-no-recursion): as deep as a path is long */
static void put_tree(struct packer *p, const char *parent)
{
    AUTO_FREE char *top = fsx_path_join(p->archive->snapshot, parent);
    AUTO_DIR struct dir dir = dir_open(top);
    while (p->err->code == ERR_OK && dir_next(&dir)) {
        AUTO_FREE char *name = fsx_path_join(parent, dir.name);
        AUTO_FREE char *path = fsx_path_join(top, dir.name);
        char target[PATH_BYTES_MAX + 1] = "";
        struct stat status;
        if (lstat(path, &status) != 0) {
            (void)err_set_errno(p->err, errno, "cannot read '%s'", path);
            return;
        }
        if (S_ISDIR(status.st_mode)) {
            put_header(p, (struct scan_entry){ name, .kind = PACKAGE_FOLDER });
            put_tree(p, name);
        } else if (readlink(path, target, sizeof target - 1) > 0) {
            put_header(p, (struct scan_entry){ name, target, .kind = PACKAGE_LINK });
        } else {
            uint64_t size = (uint64_t)status.st_size;
            put_header(p,
                       (struct scan_entry){ name, .kind = PACKAGE_FILE, .size = size });
            put_content(p, path, size);
        }
        strbuf_addf(&p->status, "%u %lld %ld %s%c", (unsigned)status.st_mode & MODES,
                    (long long)status.st_mtim.tv_sec, status.st_mtim.tv_nsec, name,
                    '\0');
    }
    if (dir.error != 0) {
        (void)err_set_errno(p->err, dir.error, "cannot read '%s'", top);
    }
}

enum err_code
save_archive_pack(struct save_archive *archive, uint64_t room, struct err *err)
{
    static const char end[2 * TAR_BLOCK];
    AUTO_FD int fd =
        open(archive->path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0) {
        return err_set_errno(err, errno, "cannot create '%s'", archive->path);
    }
    struct packer p = {
        archive, fd, room, blob_sum_create(), STRBUF_INIT(STATUS_BYTES_MAX), err
    };
    put_text(&p, ORIGIN_MEMBER, str_from(archive->checkpoint_dir));
    put_tree(&p, "");
    put_text(&p, STATUS_MEMBER, strbuf_str(&p.status));
    put(&p, end, sizeof end);
    blob_sum_end(p.sum, &archive->hash);
    blob_sum_destroy(p.sum);
    strbuf_fini(&p.status);
    if (err->code != ERR_OK) {
        unlink(archive->path);
    }
    return err->code;
}

/* ---- unpacking ---- */

struct unpacker {
    struct save_archive *archive;
    struct tar_reader tar;
    int root;
    struct strbuf origin, status;
};

/* Without `fd`, into `text`. Chunks overlap, so that no path is split between two. */
static enum err_code
read_member(struct unpacker *u, int fd, struct strbuf *text, struct err *err)
{
    AUTO_FREE char *window = mem_alloc(PATH_BYTES_MAX + CHUNK_BYTES);
    char *chunk = window + PATH_BYTES_MAX;
    bool looks = fd >= 0 && u->origin.len > 0
                 && !path_is_log(text_base_name(u->tar.path))
                 && !str_eq_c(strbuf_str(&u->origin), u->archive->checkpoint_dir);
    ssize_t n = 0;
    while ((n = tar_reader_read(&u->tar, chunk, CHUNK_BYTES)) > 0) {
        if (fd < 0) {
            strbuf_add(text, chunk, (size_t)n);
        } else if (fsx_write_all(fd, chunk, (size_t)n, err) != ERR_OK) {
            return err->code;
        }
        u->archive->has_stale_paths |=
            looks
            && memmem(window, PATH_BYTES_MAX + (size_t)n, u->origin.ptr, u->origin.len)
                   != NULL;
        memmove(window, window + n, PATH_BYTES_MAX);
    }
    return n == 0 ? ERR_OK : err_set(err, ERR_CORRUPT, "the archive ends early");
}

static enum err_code open_place(const struct unpacker *u,
                                const char *path,
                                char **clean,
                                struct place *out,
                                struct err *err)
{
    if (unpack_clean_path(path, clean) != NULL || **clean == '\0') {
        (void)err_set(err, ERR_CORRUPT, "the archive has an invalid name");
        return ERR_CORRUPT; /* spelled out for the static analyser */
    }
    return unpack_open_place(u->root, *clean, NULL, out, err);
}

static enum err_code make_entry(struct unpacker *u, struct err *err)
{
    AUTO_FREE char *clean = NULL;
    CLEANUP(unpack_place_close) struct place place = { .folder = -1 };
    if (open_place(u, u->tar.path, &clean, &place, err) != ERR_OK) {
        return err->code;
    }
    AUTO_FD int fd = S_ISREG(u->tar.mode)
                         ? openat(place.folder, place.name,
                                  O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)
                         : -1;
    if (fd >= 0) {
        return read_member(u, fd, NULL, err);
    }
    bool is_made =
        u->tar.link != NULL
            ? symlinkat(u->tar.link, place.folder, place.name) == 0
            : S_ISDIR(u->tar.mode) && mkdirat(place.folder, place.name, 0777) == 0;
    return is_made ? ERR_OK : err_set_errno(err, errno, "cannot create '%s'", clean);
}

static void apply_status(const struct unpacker *u, const char *line)
{
    char *rest = NULL;
    mode_t mode = (mode_t)strtoul(line, &rest, 10) & MODES;
    struct timespec times[] = { { .tv_nsec = UTIME_OMIT },
                                { .tv_sec = strtoll(rest, &rest, 10) } };
    times[1].tv_nsec = strtol(rest, &rest, 10);
    AUTO_FREE char *clean = NULL;
    CLEANUP(unpack_place_close) struct place place = { .folder = -1 };
    struct err err = {};
    struct stat status;
    if (*rest == ' ' && open_place(u, rest + 1, &clean, &place, &err) == ERR_OK
        && fstatat(place.folder, place.name, &status, AT_SYMLINK_NOFOLLOW) == 0) {
        IGNORE_ERR(S_ISREG(status.st_mode)
                       && fchmodat(place.folder, place.name, mode, 0) != 0,
                   "it is readable");
        IGNORE_ERR(utimensat(place.folder, place.name, times, AT_SYMLINK_NOFOLLOW),
                   "then it looks new");
    }
}

static enum err_code read_members(struct unpacker *u, struct err *err)
{
    enum err_code code = ERR_OK;
    bool is_whole = false;
    while (code == ERR_OK && tar_reader_next(&u->tar)) {
        struct strbuf *text = strcmp(u->tar.path, ORIGIN_MEMBER) == 0   ? &u->origin
                              : strcmp(u->tar.path, STATUS_MEMBER) == 0 ? &u->status
                                                                        : NULL;
        code = text != NULL ? read_member(u, -1, text, err) : make_entry(u, err);
        is_whole = text == &u->status;
    }
    const char *lines = strbuf_cstr(&u->status);
    for (size_t at = 0; at < u->status.len; at += strlen(lines + at) + 1) {
        apply_status(u, lines + at);
    }
    return code == ERR_OK && (u->tar.error != NULL || !is_whole) ? err_set(
               err, ERR_CORRUPT, "%s", text_or(u->tar.error, "the archive ends early"))
                                                                 : code;
}

enum err_code save_archive_unpack(struct save_archive *archive, struct err *err)
{
    AUTO_FREE char *part = mem_printf("%s.part", archive->snapshot);
    if (fsx_remove_tree(part, err) != ERR_OK || fsx_mkdirs(part, 0777, err) != ERR_OK) {
        return err->code;
    }
    AUTO_FD int fd = open(archive->path, O_RDONLY | O_CLOEXEC);
    AUTO_FD int root = open(part, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct unpacker u = { archive, tar_reader_open(fd), root,
                          STRBUF_INIT(PATH_BYTES_MAX), STRBUF_INIT(STATUS_BYTES_MAX) };
    enum err_code code = read_members(&u, err);
    tar_reader_close(&u.tar);
    strbuf_fini(&u.origin);
    strbuf_fini(&u.status);
    if (code == ERR_OK && rename(part, archive->snapshot) != 0) {
        code = err_set_errno(err, errno, "cannot create '%s'", archive->snapshot);
    }
    IGNORE_ERR(code != ERR_OK && fsx_remove_tree(part, NULL), "it only takes space");
    return code;
}
