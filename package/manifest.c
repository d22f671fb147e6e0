/* SPDX-License-Identifier: Apache-2.0 */
/* manifest.c – lists projects with the hashes of their files, and compares the lists.
 * Owns: the lists. Knows: packages through libarchive, folders through scan.c. Does not
 * know: what differences mean, or how they are shown.
 *
 * Both kinds give their entries in the same order, so comparing is one walk along both.
 */
#include "package/manifest.h"

#include "base/mem.h"
#include "base/sys/fsx.h"
#include "package/ignore.h"
#include "package/libarchive.h"
#include "package/show.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define READ_BYTES ((size_t)128 * 1024)

void manifest_fini(struct manifest *manifest)
{
    for (size_t i = 0; i < manifest->entries.len; i++) {
        mem_free(manifest->entries.ptr[i].path);
        mem_free(manifest->entries.ptr[i].target);
    }
    vec_fini(&manifest->entries);
    left_out_fini(&manifest->left_out);
    mem_free(manifest->place);
    *manifest = (struct manifest){ .place = NULL };
}

/* ---- packages ---- */

/* Our packages are plain tars whose names are bytes. */
static enum err_code open_tar(const char *tar, struct archive **out, struct err *err)
{
    struct archive *archive = archive_read_new();
    if (archive == NULL) {
        return err_set(err, ERR_NOMEM, "out of memory");
    }
    if (archive_read_support_format_tar(archive) != ARCHIVE_OK
        || archive_read_open_filename(archive, tar, READ_BYTES) != ARCHIVE_OK) {
        archive_read_free(archive);
        return err_set(err, ERR_CORRUPT, "'%s' is not a project package",
                       show_path(tar).text);
    }
    *out = archive;
    return ERR_OK;
}

static enum err_code broken(struct archive *archive, const char *tar, struct err *err)
{
    const char *text = archive_error_string(archive);
    return err_set(err, ERR_CORRUPT, "package '%s': %s", show_path(tar).text,
                   show_path(text != NULL ? text : "unreadable").text);
}

/* Calls for each piece of the entry's content. */
typedef void (*piece_fn)(void *ctx, const void *bytes, size_t n);

static bool each_piece(struct archive *archive, piece_fn fn, void *ctx)
{
    const void *block = NULL;
    size_t n = 0;
    int64_t offset = 0;
    int got = archive_read_data_block(archive, &block, &n, &offset);
    for (; got == ARCHIVE_OK;
         got = archive_read_data_block(archive, &block, &n, &offset)) {
        fn(ctx, block, n);
    }
    return got == ARCHIVE_EOF;
}

static void add_to_sum(void *ctx, const void *bytes, size_t n)
{
    blob_sum_add(ctx, bytes, n);
}

static void add_to_buf(void *ctx, const void *bytes, size_t n)
{
    strbuf_add(ctx, bytes, n);
}

static bool describe(struct archive *archive,
                     struct archive_entry *from,
                     struct manifest_entry *out)
{
    out->kind = archive_entry_filetype(from) == AE_IFDIR   ? PACKAGE_FOLDER
                : archive_entry_filetype(from) == AE_IFLNK ? PACKAGE_LINK
                                                           : PACKAGE_FILE;
    out->target =
        out->kind == PACKAGE_LINK ? mem_strdup(archive_entry_symlink(from)) : NULL;
    if (out->kind != PACKAGE_FILE) {
        return true;
    }
    out->executable = (archive_entry_perm(from) & S_IXUSR) != 0;
    out->size = (uint64_t)archive_entry_size(from);
    struct blob_sum *sum = blob_sum_create();
    bool whole = each_piece(archive, add_to_sum, sum);
    blob_sum_end(sum, &out->hash);
    blob_sum_destroy(sum);
    return whole;
}

static struct left_out read_left_out(struct archive *archive)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(LEFT_OUT_BYTES_MAX);
    (void)each_piece(archive, add_to_buf, &text); /* the next header reports an error */
    return left_out_parse(strbuf_str(&text));
}

static enum err_code
list_entries(struct archive *archive, struct manifest *manifest, struct err *err)
{
    for (;;) {
        struct archive_entry *from = NULL;
        int got = archive_read_next_header(archive, &from);
        if (got == ARCHIVE_EOF) {
            return ERR_OK;
        }
        const char *path = got == ARCHIVE_OK ? archive_entry_pathname(from) : NULL;
        if (path == NULL || manifest->entries.len >= PACKAGE_FILES_MAX) {
            return broken(archive, manifest->place, err);
        }
        if (strcmp(path, LEFT_OUT_FILE) == 0 && manifest->left_out.directory == NULL) {
            manifest->left_out = read_left_out(archive);
        }
        if (text_has_head(path, PACKAGE_OWN_DIR, '/')) {
            continue;
        }
        size_t len = strlen(path);
        len -= len > 1 && path[len - 1] == '/' ? 1 : 0;
        struct manifest_entry entry = { .path = mem_strndup(path, len) };
        bool whole = describe(archive, from, &entry);
        vec_push(&manifest->entries, entry);
        if (!whole) {
            return broken(archive, manifest->place, err);
        }
    }
}

enum err_code
manifest_read_package(const char *tar, struct manifest *out, struct err *err)
{
    struct manifest manifest = { .place = mem_strdup(tar), .is_package = true };
    struct archive *archive = NULL;
    enum err_code code = open_tar(tar, &archive, err);
    if (code == ERR_OK) {
        code = list_entries(archive, &manifest, err);
        archive_read_free(archive);
    }
    if (code != ERR_OK) {
        manifest_fini(&manifest);
        return code;
    }
    *out = manifest;
    return ERR_OK;
}

/* ---- folders ---- */

static enum err_code
hash_file(int root, const char *path, struct manifest_entry *out, struct err *err)
{
    AUTO_FD int fd = openat(root, path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0) {
        return err_set_errno(err, errno, "cannot read '%s'", show_path(path).text);
    }
    return blob_of_fd(fd, &out->hash, &out->size, err);
}

enum err_code manifest_read_folder(const char *folder,
                                   const struct package_filter *filter,
                                   struct manifest *out,
                                   struct err *err)
{
    struct scan scan;
    const struct package_limits limits = { .filter = filter };
    enum err_code code = scan_folder(folder, &limits, &scan, err);
    if (code != ERR_OK) {
        return code;
    }
    struct manifest manifest = { .place = mem_strdup(folder) };
    for (size_t i = 0; code == ERR_OK && i < scan.entries.len; i++) {
        const struct scan_entry *from = &scan.entries.ptr[i];
        struct manifest_entry entry = { .path = mem_strdup(from->path),
                                        .target = mem_strdup(from->target),
                                        .kind = from->kind,
                                        .executable = from->executable };
        if (from->kind == PACKAGE_FILE) {
            code = hash_file(scan.root, from->path, &entry, err);
        }
        vec_push(&manifest.entries, entry);
    }
    scan_fini(&scan);
    if (code != ERR_OK) {
        manifest_fini(&manifest);
        return code;
    }
    *out = manifest;
    return ERR_OK;
}

/* ---- differences ---- */

static bool same_entry(const struct manifest_entry *a, const struct manifest_entry *b)
{
    bool same_target = a->target == NULL || b->target == NULL
                           ? a->target == b->target
                           : strcmp(a->target, b->target) == 0;
    return a->kind == b->kind && a->executable == b->executable && same_target
           && blob_hash_eq(&a->hash, &b->hash);
}

void manifest_compare(const struct manifest *was,
                      const struct manifest *is,
                      struct manifest_changes *out)
{
    size_t a = 0;
    size_t b = 0;
    while (a < was->entries.len || b < is->entries.len) {
        struct manifest_change change = {
            a < was->entries.len ? &was->entries.ptr[a] : NULL,
            b < is->entries.len ? &is->entries.ptr[b] : NULL
        };
        if (change.was != NULL && change.is != NULL) {
            int order = scan_path_cmp(change.was->path, change.is->path);
            change.was = order > 0 ? NULL : change.was;
            change.is = order < 0 ? NULL : change.is;
        }
        a += change.was != NULL ? 1 : 0;
        b += change.is != NULL ? 1 : 0;
        /* Packages of earlier releases contain the output of jobs. */
        if (change.was == NULL
            || (change.is == NULL ? !ignore_is_job_output(change.was->path)
                                  : !same_entry(change.was, change.is))) {
            vec_push(&out->all, change);
        }
    }
}

/* ---- contents ---- */

static enum err_code read_from_package(const struct manifest *manifest,
                                       const struct manifest_entry *entry,
                                       struct strbuf *buf,
                                       struct err *err)
{
    struct archive *archive = NULL;
    struct archive_entry *from = NULL;
    enum err_code code = open_tar(manifest->place, &archive, err);
    if (code != ERR_OK) {
        return code;
    }
    code = err_set(err, ERR_CORRUPT, "package '%s' has changed",
                   show_path(manifest->place).text);
    while (archive_read_next_header(archive, &from) == ARCHIVE_OK) {
        const char *path = archive_entry_pathname(from);
        if (path != NULL && strcmp(path, entry->path) == 0) {
            code = each_piece(archive, add_to_buf, buf)
                       ? ERR_OK
                       : broken(archive, manifest->place, err);
            break;
        }
    }
    archive_read_free(archive);
    return code;
}

enum err_code manifest_read_file(const struct manifest *manifest,
                                 const struct manifest_entry *entry,
                                 struct strbuf *buf,
                                 struct err *err)
{
    if (entry->size > buf->max - buf->len) {
        return err_set(err, ERR_TOOBIG, "'%s' is too big", show_path(entry->path).text);
    }
    if (manifest->is_package) {
        return read_from_package(manifest, entry, buf, err);
    }
    AUTO_FREE char *path = fsx_path_join(manifest->place, entry->path);
    return fsx_read_file(path, buf, err);
}
