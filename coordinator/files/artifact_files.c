/* SPDX-License-Identifier: Apache-2.0 */
/* artifact_files.c – the folder of artifacts as a whole.
 * Owns nothing between calls. Knows the layout of package/blob.h and what lies
 * beside a file while it is not whole. Does not know who sends files. */
#include "coordinator/files/artifact_files.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/minmax.h"
#include "base/num.h"
#include "base/str.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "base/sys/read_at.h"
#include "store/claims.h"
#include "store/offloaded.h"
#include "store/reserve.h"
#include "store/shared_home.h"
#include "store/store.h"

/* Left free for the store: so much, or on a small disk one part in SPARE_PART. */
#define SPARE_BYTES ((uint64_t)1024 * 1024 * 1024)
#define SPARE_PART  20u

/* A run refers to a file before its sender is told that the file exists. With this
 * mutex, a collection either sees that reference or removes the file first. */
static pthread_mutex_t collecting = PTHREAD_MUTEX_INITIALIZER;
/* A file that is renamed during a count could be missed or counted twice. */
static pthread_rwlock_t counting = PTHREAD_RWLOCK_INITIALIZER;

char *artifact_files_dir(const char *home)
{
    return fsx_path_join(home, "artifacts");
}

/* Removes the file unless a run has or claims it. `path` NULL: it is offloaded. */
static void collect(struct artifact_collection *gc,
                    const struct blob_hash *hash,
                    const char *path,
                    uint64_t size)
{
    bool wanted = true;
    pthread_mutex_lock(&collecting);
    bool is_unused =
        store_hash_is_claimed(gc->reader, hash->hex, &wanted, NULL) == ERR_OK && !wanted
        && store_artifact_wanted(gc->reader, hash->hex, &wanted, NULL) == ERR_OK
        && !wanted;
    if (is_unused && !gc->dry_run && path == NULL) {
        offloaded_release(gc->home, hash->hex);
    } else if (is_unused && !gc->dry_run) {
        is_unused = home_remove_file(gc->home, path, NULL) == ERR_OK;
    }
    pthread_mutex_unlock(&collecting);
    gc->files += is_unused ? 1 : 0;
    gc->bytes += is_unused ? size : 0;
}

size_t blob_hashes_find(const struct blob_hashes *hashes, const struct blob_hash *hash)
{
    size_t at = 0;
    while (at < hashes->items.len && !blob_hash_eq(&hashes->items.ptr[at], hash)) {
        at++;
    }
    return at;
}

/* Returns the bytes that the entry counts for. `gc` may be NULL. */
static uint64_t tidy_entry(const char *folder,
                           const char *name,
                           struct artifact_collection *gc,
                           const struct blob_hashes *skip)
{
    struct blob_hash hash;
    struct stat status;
    AUTO_FREE char *path = fsx_path_join(folder, name);
    if (!blob_hash_parse(str_sub(str_from(name), 0, BLOB_HEX_LEN), &hash)
        || lstat(path, &status) != 0) {
        return 0;
    }
    /* After a crash, its run may have the final hash already. */
    bool awaits_hash = hash_is_provisional(name) && strlen(name) == BLOB_HEX_LEN;
    if (gc != NULL && !awaits_hash && (int64_t)status.st_mtime * 1000 < gc->before_ms) {
        collect(gc, &hash, path, (uint64_t)status.st_size);
    }
    bool counts = strlen(name) == BLOB_HEX_LEN
                  && blob_hashes_find(skip, &hash) == skip->items.len;
    return counts ? (uint64_t)status.st_size : 0;
}

static uint64_t tidy_folder(const char *path,
                            struct artifact_collection *gc,
                            const struct blob_hashes *skip)
{
    uint64_t bytes = 0;
    AUTO_DIR struct dir dir = dir_open(path);
    while (dir_next(&dir)) {
        bytes += tidy_entry(path, dir.name, gc, skip);
    }
    return bytes;
}

static void
collect_offloaded(void *ctx, const char *hex, const struct offloaded *offloaded)
{
    struct blob_hash hash;
    if (blob_hash_parse(str_from(hex), &hash)) {
        collect(ctx, &hash, NULL, offloaded->size);
    }
}

void artifact_files_release(const char *home, const struct blob_hash *hash)
{
    AUTO_FREE char *dir = artifact_files_dir(home);
    AUTO_FREE char *path = blob_path(dir, hash);
    AUTO_FD int lock = offloaded_lock(home);
    IGNORE_ERR(home_remove_file(home, path, NULL), "it only takes space");
    if (lock >= 0) {
        offloaded_release(home, hash->hex);
    }
}

bool artifact_files_have(const char *home, const struct blob_hash *hash)
{
    AUTO_FREE char *dir = artifact_files_dir(home);
    pthread_mutex_lock(&collecting);
    bool exists = blob_size(dir, hash, NULL, NULL) == ERR_OK
                  || offloaded_find(home, hash->hex, NULL);
    pthread_mutex_unlock(&collecting);
    return exists;
}

uint64_t artifact_files_tidy(const char *home,
                             struct artifact_collection *gc,
                             const struct blob_hashes *skip)
{
    AUTO_FREE char *path = artifact_files_dir(home);
    uint64_t bytes = 0;
    AUTO_FD int lock = gc != NULL ? offloaded_lock(home) : -1;
    if (lock >= 0) {
        offloaded_each(home, collect_offloaded, gc);
    }
    pthread_rwlock_rdlock(&counting);
    AUTO_DIR struct dir dir = dir_open(path);
    while (dir_next(&dir)) {
        if (strlen(dir.name) == 2 && dir.name[0] != '.') {
            AUTO_FREE char *folder = fsx_path_join(path, dir.name);
            bytes += tidy_folder(folder, gc, skip);
        }
    }
    pthread_rwlock_unlock(&counting);
    return bytes;
}

enum err_code artifact_files_rename(const char *dir,
                                    const char *path,
                                    const struct blob_hash *hash,
                                    struct err *err)
{
    pthread_rwlock_wrlock(&counting);
    enum err_code code = blob_keep_file(dir, path, hash, err);
    pthread_rwlock_unlock(&counting);
    return code;
}

void artifact_files_refuse(const char *dir,
                           const struct blob_hash *hash,
                           const char *why)
{
    AUTO_FREE char *file = blob_path(dir, hash);
    AUTO_FREE char *path = mem_printf("%s.refused", file);
    if (why == NULL) {
        unlink(path);
        return;
    }
    AUTO_FREE char *folder = mem_strndup(path, (size_t)(strrchr(path, '/') - path));
    IGNORE_ERR(fsx_mkdirs(folder, 0700, NULL), "the next step fails then");
    IGNORE_ERR(fsx_write_atomic(path, why, strlen(why), 0600, NULL),
               "then the file only seems to be late");
}

uint64_t artifact_files_room(const char *home)
{
    struct statvfs disk;
    if (statvfs(home, &disk) != 0 || reserve_is_in_use(home)) {
        return 0;
    }
    uint64_t total = (uint64_t)disk.f_blocks * disk.f_frsize;
    uint64_t free = (uint64_t)disk.f_bavail * disk.f_frsize;
    uint64_t spare = MIN_OF(total / SPARE_PART, SPARE_BYTES);
    return free > spare ? free - spare : 0;
}

enum err_code artifact_files_fit(const char *home, uint64_t bytes, struct err *err)
{
    return bytes < artifact_files_room(home)
               ? ERR_OK
               : err_set(err, ERR_FULL, NO_ARTIFACT_SPACE);
}

enum err_code artifact_files_fit_quota(const char *home,
                                       uint64_t quota,
                                       uint64_t bytes,
                                       struct err *err)
{
    const struct blob_hashes none = { .items = {} };
    char text[NUM_TEXT_SIZE];
    if (quota == 0 || artifact_files_tidy(home, NULL, &none) + bytes <= quota) {
        return ERR_OK;
    }
    (void)num_format_size_bytes(quota, text);
    return err_set(err, ERR_FULL,
                   "the quota of %s for artifacts is used up: delete runs, or raise "
                   "the coordinator's --artifact-quota",
                   text);
}

/* Appends up to `limit` bytes from offset on. */
static enum err_code read_at(
    const char *path, int64_t offset, size_t limit, struct strbuf *out, struct err *err)
{
    AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
    char *room = fd >= 0 ? strbuf_reserve(out, limit) : NULL;
    if (fd < 0 || room == NULL) {
        return fd >= 0 ? err_set(err, ERR_TOOBIG, "the requested range is too large")
               : errno == ENOENT ? err_set(
                     err, ERR_NOTFOUND,
                     "the file's content is missing or has not been uploaded yet")
                                 : err_set_errno(err, errno, "cannot open '%s'", path);
    }
    ssize_t n = read_some_at(fd, room, limit, (uint64_t)offset);
    if (n < 0) {
        return err_set_errno(err, errno, "cannot read '%s'", path);
    }
    strbuf_commit(out, (size_t)n);
    return ERR_OK;
}

enum err_code
artifact_piece_parse(const json_t *args, struct artifact_piece *out, struct err *err)
{
    const char *text = NULL;
    int64_t offset = 0;
    int64_t limit = ARTIFACT_READ_MAX;
    enum err_code code = json_get_str(args, "hash", "", &text, err);
    if (code == ERR_OK) {
        code = json_get_i64(args, "offset", "", &offset, err);
    }
    if (code == ERR_OK) {
        code = json_opt_i64(args, "limit", "", &limit, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    if (!blob_hash_parse(str_from(text), &out->hash) || offset < 0 || limit <= 0) {
        return err_set(err, ERR_INVALID, "expected a hash, an offset and a limit");
    }
    out->offset = (uint64_t)offset;
    out->limit = limit < (int64_t)ARTIFACT_READ_MAX ? (size_t)limit : ARTIFACT_READ_MAX;
    return ERR_OK;
}

enum err_code artifact_read(const char *home,
                            const struct artifact_piece *piece,
                            struct strbuf *out,
                            struct err *err)
{
    /* A name says what the bytes are, so packages of projects are given too. */
    AUTO_FREE char *artifacts = artifact_files_dir(home);
    AUTO_FREE char *packages = fsx_path_join(home, BLOB_FOLDER);
    bool is_package = blob_size(packages, &piece->hash, NULL, NULL) == ERR_OK;
    AUTO_FREE char *path = blob_path(is_package ? packages : artifacts, &piece->hash);
    return read_at(path, (int64_t)piece->offset, piece->limit, out, err);
}
