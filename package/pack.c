/* SPDX-License-Identifier: Apache-2.0 */
/* pack.c – writes a folder as a tar and names it by its hash, in one pass.
 * Owns: the unfinished file among the blobs. Knows: what scan_folder lists. Does not
 * know: what is left out (ignore.c), or what a header looks like (tar.c).
 *
 * The folder is somebody's working copy: an editor saves, a program logs. Each file
 * must look the same before and after it was read, and still when all are written; else
 * all is done again, a few times. So a package never mixes two states of the files that
 * it has. */
#include "package/pack.h"

#include "base/bits.h"
#include "base/mem.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "package/reuse.h"
#include "package/scan.h"
#include "package/show.h"
#include "package/tar.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define CHUNK_BYTES ((size_t)128 * 1024)

enum {
    TRIES_MAX = 5,
    PAUSE_MS = 50 /* before the second try; doubled each time */
};

struct packer {
    struct scan scan;
    struct blob_sum *sum;
    uint64_t bytes; /* written */
    char *chunk;
    int out;
    struct err *err;
};

static enum err_code put(struct packer *p, const void *bytes, size_t n)
{
    blob_sum_add(p->sum, bytes, n);
    p->bytes += n;
    return fsx_write_all(p->out, bytes, n, p->err);
}

static enum err_code changed(struct packer *p, const struct scan_entry *entry)
{
    return err_set(p->err, ERR_AGAIN,
                   "'%s' changes while it is packed; try again, or name it in "
                   ".winnowignore",
                   show_path(entry->path).text);
}

/* Exactly as many bytes as the header says. */
static enum err_code
put_content(struct packer *p, const struct scan_entry *entry, int fd)
{
    for (uint64_t left = entry->size; left > 0;) {
        ssize_t n = read(fd, p->chunk, left < CHUNK_BYTES ? (size_t)left : CHUNK_BYTES);
        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n < 0) {
            return err_set_errno(p->err, errno, "cannot read '%s'",
                                 show_path(entry->path).text);
        }
        if (n == 0) {
            return changed(p, entry);
        }
        enum err_code code = put(p, p->chunk, (size_t)n);
        if (code != ERR_OK) {
            return code;
        }
        left -= (uint64_t)n;
    }
    memset(p->chunk, 0, TAR_BLOCK);
    return put(p, p->chunk, tar_padding(entry->size));
}

static bool is_same(const struct scan_entry *entry, int fd)
{
    struct stat now;
    return fstat(fd, &now) == 0 && scan_is_same(entry, &now);
}

static enum err_code put_file(struct packer *p, const struct scan_entry *entry)
{
    AUTO_FD int fd = openat(p->scan.root, entry->path,
                            O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    if (fd < 0 && errno != ENOENT && errno != ELOOP) {
        return err_set_errno(p->err, errno, "cannot read '%s'",
                             show_path(entry->path).text);
    }
    if (fd < 0 || !is_same(entry, fd)) {
        return changed(p, entry);
    }
    enum err_code code = put_content(p, entry, fd);
    return code == ERR_OK && !is_same(entry, fd) ? changed(p, entry) : code;
}

static enum err_code put_entry(struct packer *p, const struct scan_entry *entry)
{
    AUTO_STRBUF struct strbuf header = STRBUF_INIT(SIZE_MAX);
    tar_add_header(&header, entry);
    enum err_code code = put(p, header.ptr, header.len);
    return code == ERR_OK && entry->kind == PACKAGE_FILE ? put_file(p, entry) : code;
}

/* Whatever changed after its turn makes the package one of two times. */
static enum err_code look_again(struct packer *p)
{
    for (size_t i = 0; i < p->scan.entries.len; i++) {
        const struct scan_entry *entry = &p->scan.entries.ptr[i];
        struct stat now;
        if (entry->kind != PACKAGE_FOLDER
            && (fstatat(p->scan.root, entry->path, &now, AT_SYMLINK_NOFOLLOW) != 0
                || !scan_is_same(entry, &now))) {
            return changed(p, entry);
        }
    }
    return ERR_OK;
}

static enum err_code
put_text(struct packer *p, const char *path, const struct strbuf *text)
{
    AUTO_STRBUF struct strbuf bytes = STRBUF_INIT(SIZE_MAX);
    const struct scan_entry entry = { .path = unconst(path),
                                      .kind = PACKAGE_FILE,
                                      .size = text->len };
    tar_add_header(&bytes, &entry);
    strbuf_add_str(&bytes, strbuf_str(text));
    memset(p->chunk, 0, TAR_BLOCK);
    strbuf_add(&bytes, p->chunk, tar_padding(text->len));
    return put(p, bytes.ptr, bytes.len);
}

static enum err_code put_repository(struct packer *p, const char *dir)
{
    struct scan scan;
    enum err_code code = scan_folder(dir, NULL, &scan, p->err);
    if (code != ERR_OK) {
        return code;
    }
    for (size_t i = 0; code == ERR_OK && i < scan.entries.len; i++) {
        const struct scan_entry *entry = &scan.entries.ptr[i];
        AUTO_FREE char *from = fsx_path_join(dir, entry->path);
        AUTO_FREE char *to = mem_printf(PACKAGE_OWN_DIR "/.git/%s", entry->path);
        AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX);
        if (entry->kind == PACKAGE_FILE) {
            code = fsx_read_file(from, &text, p->err);
            code = code == ERR_OK ? put_text(p, to, &text) : code;
        }
    }
    scan_fini(&scan);
    return code;
}

/* What is in PACKAGE_OWN_DIR. */
static enum err_code put_own(struct packer *p, const struct package_filter *filter)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX);
    if (p->scan.left_out.entries.len > 0 || p->scan.left_out.is_frozen) {
        left_out_print(&p->scan.left_out, &text);
        return put_text(p, LEFT_OUT_FILE, &text);
    }
    if (filter == NULL || !filter->is_sent) {
        return ERR_OK;
    }
    file_status_print(&p->scan, &text);
    enum err_code code = put_text(p, FILE_STATUS_FILE, &text);
    return code == ERR_OK && filter->repository != NULL
               ? put_repository(p, filter->repository)
               : code;
}

static enum err_code put_index(struct packer *p, const struct package_filter *filter)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX);
    if (filter == NULL || !filter->is_sent
        || p->scan.content_bytes < PACKAGE_INDEX_FROM_BYTES) {
        return ERR_OK;
    }
    package_index_print(&p->scan, &text);
    return put_text(p, PACKAGE_INDEX_FILE, &text);
}

static void
count_private(const struct scan *scan, const char *folder, struct package_info *info)
{
    for (size_t i = 0; i < scan->entries.len; i++) {
        const struct scan_entry *entry = &scan->entries.ptr[i];
        if (entry->kind == PACKAGE_FILE && file_is_private(folder, entry->path)
            && info->private_files++ == 0) {
            info->first_private = show_path(entry->path);
        }
    }
}

static enum err_code put_all(struct packer *p, const struct package_filter *filter)
{
    enum err_code code = put_index(p, filter);
    for (size_t i = 0; code == ERR_OK && i < p->scan.entries.len; i++) {
        code = put_entry(p, &p->scan.entries.ptr[i]);
    }
    code = code == ERR_OK ? look_again(p) : code;
    code = code == ERR_OK ? put_own(p, filter) : code;
    if (code != ERR_OK) {
        return code;
    }
    memset(p->chunk, 0, 2 * TAR_BLOCK); /* the end of a tar */
    return put(p, p->chunk, 2 * TAR_BLOCK);
}

/* Lists and writes once. */
static enum err_code write_once(const char *folder,
                                const struct package_limits *limits,
                                const char *path,
                                struct package_info *info,
                                struct err *err)
{
    struct packer p = { .err = err };
    enum err_code code = scan_folder(folder, limits, &p.scan, err);
    if (code != ERR_OK) {
        return code;
    }
    p.sum = blob_sum_create();
    p.chunk = mem_alloc(CHUNK_BYTES);
    p.out = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
    code = p.out < 0 ? err_set_errno(err, errno, "cannot create '%s'", path)
                     : put_all(&p, limits != NULL ? limits->filter : NULL);
    if (code == ERR_OK) {
        *info = (struct package_info){ .bytes = p.bytes,
                                       .content_bytes = p.scan.content_bytes,
                                       .files = p.scan.entries.len };
        blob_sum_end(p.sum, &info->hash);
        count_private(&p.scan, folder, info);
    }
    fsx_fd_cleanup(&p.out);
    mem_free(p.chunk);
    blob_sum_destroy(p.sum);
    scan_fini(&p.scan);
    return code;
}

enum err_code package_measure(const char *folder,
                              const struct package_limits *limits,
                              struct package_info *info_out,
                              struct err *err)
{
    struct scan scan;
    enum err_code code = scan_folder(folder, limits, &scan, err);
    if (code == ERR_OK) {
        *info_out = (struct package_info){ .content_bytes = scan.content_bytes,
                                           .files = scan.entries.len };
        scan_fini(&scan);
    }
    return code;
}

enum err_code package_pack(const char *folder,
                           const struct package_limits *limits,
                           const char *blob_dir,
                           struct package_info *info_out,
                           struct err *err)
{
    struct package_info info = {};
    uint64_t nonce = 0;
    clock_entropy(&nonce, sizeof nonce);
    AUTO_FREE char *path = mem_printf("%s/pack.%016" PRIx64 ".tmp", blob_dir, nonce);
    enum err_code code = fsx_mkdirs(blob_dir, 0700, err);
    if (code != ERR_OK) {
        return code;
    }
    code = write_once(folder, limits, path, &info, err);
    for (int tries = 1; code == ERR_AGAIN && tries < TRIES_MAX; tries++) {
        clock_sleep_ms((int64_t)PAUSE_MS << (tries - 1));
        code = write_once(folder, limits, path, &info, err);
    }
    if (code == ERR_OK && blob_size(blob_dir, &info.hash, NULL, NULL) != ERR_OK) {
        code = blob_keep_file(blob_dir, path, &info.hash, err);
    }
    /* It has its name now, was there already, or is half a package. */
    unlink(path);
    if (code == ERR_OK) {
        blob_touch(blob_dir, &info.hash);
        *info_out = info;
    }
    return code;
}
