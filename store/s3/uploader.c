/* SPDX-License-Identifier: Apache-2.0 */
/* uploader.c – uploads the files in HOME/artifacts and deletes unused objects. The
 * store may delete a file while it is being sent, so after the upload its existence
 * is checked under a lock: if it exists, it is linked to the object and then
 * unlinked; otherwise the object is marked for deletion. */
#include "store/s3/s3.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/sys/clock.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "package/blob.h"
#include "store/offloaded.h"

/* After a refused deletion, and how many more are tried before that pause. */
#define REJECTION_PAUSE_MS ((int64_t)60 * MS_PER_S)
#define REJECTIONS_MAX     16u

static const char digits[] = "0123456789abcdef";

static bool is_in_shard(unsigned shard, const char *hex)
{
    const char *at = strchr(digits, hex[0]);
    return at != NULL
           && (shard == UPLOADER_SHARDS
               || (unsigned)(at - digits) % UPLOADER_SHARDS == shard);
}

static bool is_in_own_shard(const struct uploader *uploader, const char *hex)
{
    return is_in_shard(uploader->shard, hex);
}

static bool is_stopped(const struct uploader *uploader)
{
    return uploader->stop != NULL && atomic_load(uploader->stop);
}

/* The journal of a multipart upload (mem_free). */
static char *journal_path(const char *home, const char *hex)
{
    return mem_printf("%s/bucket/parts/%s", home, hex);
}

/* ---- pending files ---- */

struct names {
    VEC(char *) items;
};

static void names_fini(struct names *names)
{
    vec_destroy_all(&names->items, mem_free);
}
#define AUTO_NAMES CLEANUP(names_fini)

/* Lists complete files, whose names are just a hash. */
static void list_folder(const char *path, struct names *out)
{
    struct blob_hash hash;
    AUTO_DIR struct dir dir = dir_open(path);
    while (dir_next(&dir)) {
        if (blob_hash_parse(str_from(dir.name), &hash)
            && !hash_is_provisional(hash.hex)) {
            vec_push(&out->items, mem_strdup(dir.name));
        }
    }
}

static char *folder_path(const char *home, unsigned i)
{
    return mem_printf("%s/artifacts/%c%c", home, digits[i / 16], digits[i % 16]);
}

struct uploader_pending uploader_pending(const char *home, unsigned shard)
{
    struct uploader_pending waiting = {};
    for (unsigned i = 0; i < 256; i++) {
        AUTO_NAMES struct names names = { .items = {} };
        AUTO_FREE char *folder = folder_path(home, i);
        if (is_in_shard(shard, &digits[i / 16])) {
            list_folder(folder, &names);
        }
        for (size_t k = 0; k < names.items.len; k++) {
            struct stat status;
            AUTO_FREE char *path = fsx_path_join(folder, names.items.ptr[k]);
            if (lstat(path, &status) == 0) {
                waiting.files++;
                waiting.bytes += (uint64_t)status.st_size;
            }
        }
    }
    return waiting;
}

/* ---- one file ---- */

static enum err_code need_bucket(struct uploader *uploader, struct err *err)
{
    if (uploader->bucket != NULL) {
        return ERR_OK;
    }
    enum err_code code =
        bucket_of_home(uploader->home, uploader->stop, &uploader->bucket, err);
    if (code == ERR_OK) {
        bucket_on_stall(uploader->bucket, uploader->stalled, uploader->ctx);
    }
    return code;
}

/* A damaged file is not read again until it changes. */
static enum err_code upload(struct uploader *uploader,
                            const struct bucket_file *file,
                            struct timespec changed,
                            struct err *err)
{
    struct str hex = str_from(file->hash);
    const struct timespec *known = map_str_get(&uploader->damaged, hex);
    enum err_code code = ERR_CORRUPT;
    if (known == NULL || known->tv_sec != changed.tv_sec
        || known->tv_nsec != changed.tv_nsec) {
        code = bucket_put(uploader->bucket, file, err);
    }
    if (code != ERR_CORRUPT) {
        return code;
    }
    mem_free(map_str_set(&uploader->damaged, hex, mem_dup(&changed, sizeof changed)));
    return err_set(err, code,
                   "the file has been damaged: its bytes do not match its hash; winnow "
                   "doctor names its run");
}

/* Records that the file is in the bucket, and removes the local copy. */
static enum err_code remove_local_copy(const struct uploader *uploader,
                                       const char *path,
                                       const char *hex,
                                       uint64_t size)
{
    struct offloaded offloaded = { .size = size };
    struct err err = {};
    AUTO_FD int lock = offloaded_lock(uploader->home);
    if (lock < 0) {
        return ERR_IO;
    }
    memcpy(offloaded.folder, uploader->folder, sizeof offloaded.folder);
    if (offloaded_find(uploader->home, hex,
                       NULL)) { /* a process ended between the steps */
        unlink(path);
        return ERR_OK;
    }
    if (access(path, F_OK) != 0) { /* no run has it any more */
        return offloaded_put_gone(uploader->home, hex, &offloaded, &err);
    }
    enum err_code code = offloaded_put(uploader->home, hex, &offloaded, &err);
    if (code == ERR_OK) {
        unlink(path);
    }
    return code;
}

static enum err_code move_file(struct uploader *uploader,
                               const char *folder,
                               const char *hex,
                               struct err *err)
{
    struct stat status;
    AUTO_FREE char *path = fsx_path_join(folder, hex);
    AUTO_FREE char *journal = journal_path(uploader->home, hex);
    AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0 || fstat(fd, &status) != 0) {
        if (errno == ENOENT) {
            return ERR_OK;
        }
        (void)err_set_errno(err, errno, "cannot open '%s'", path);
        return ERR_IO; /* ERR_DENIED would mean the server's refusal */
    }
    const struct bucket_file file = { .folder = uploader->folder,
                                      .hash = hex,
                                      .fd = fd,
                                      .size = (uint64_t)status.st_size,
                                      .journal = journal };
    bool there = offloaded_find(uploader->home, hex, NULL);
    enum err_code code = need_bucket(uploader, err);
    if (code == ERR_OK && !there) {
        code = upload(uploader, &file, status.st_ctim, err);
    }
    if (code == ERR_OK && remove_local_copy(uploader, path, hex, file.size) != ERR_OK) {
        code = err_set(err, ERR_STATE,
                       "cannot record in the home that a file was uploaded");
    }
    if (code == ERR_OK) {
        uploader->files++;
        uploader->bytes += file.size;
        if (uploader->moved != NULL) {
            uploader->moved(uploader->ctx, file.size);
        }
    }
    return code;
}

/* ---- unused objects ---- */

struct unused {
    const struct uploader *uploader;
    VEC(struct offloaded) places;
    struct names names;
};

static void
collect_unused(void *ctx, const char *hex, const struct offloaded *offloaded)
{
    struct unused *unused = ctx;
    if (is_in_own_shard(unused->uploader, hex)) {
        vec_push(&unused->places, *offloaded);
        vec_push(&unused->names.items, mem_strdup(hex));
    }
}

/* Records a rejection, which concerns one object; other errors are returned. */
static enum err_code
record_rejection(struct uploader *uploader, enum err_code code, const struct err *err)
{
    if (!bucket_is_rejection(code)) {
        return code;
    }
    uploader->rejection = *err;
    uploader->rejection.code = code;
    return ERR_OK;
}

/* Objects of other homes are never deleted. Neither is one that was uploaded again:
 * a process can exit before it has removed the older link. */
static enum err_code remove_object(struct uploader *uploader,
                                   const char *hex,
                                   const char *folder,
                                   struct err *err)
{
    enum err_code code = ERR_OK;
    if (strcmp(folder, uploader->folder) == 0
        && !offloaded_find(uploader->home, hex, NULL)) {
        code = need_bucket(uploader, err);
        code =
            code == ERR_OK ? bucket_remove(uploader->bucket, folder, hex, err) : code;
    }
    if (code == ERR_OK) {
        offloaded_removed(uploader->home, hex);
    }
    return code;
}

static enum err_code remove_unused(struct uploader *uploader, struct err *err)
{
    struct unused unused = { .uploader = uploader };
    enum err_code code = ERR_OK;
    size_t rejections = 0;
    offloaded_each_gone(uploader->home, collect_unused, &unused);
    for (size_t n = 0; n < unused.places.len && code == ERR_OK
                       && (!uploader->repeats || rejections < REJECTIONS_MAX);
         n++) {
        size_t i = (uploader->delete_from + n) % unused.places.len;
        code = remove_object(uploader, unused.names.items.ptr[i],
                             unused.places.ptr[i].folder, err);
        rejections += code != ERR_OK ? 1 : 0;
        code = record_rejection(uploader, code, err);
    }
    uploader->delete_from += rejections;
    vec_fini(&unused.places);
    names_fini(&unused.names);
    return code;
}

/* Aborts the multipart uploads of deleted files; with `all`, of all files. */
static enum err_code drop_parts(struct uploader *uploader, bool all, struct err *err)
{
    AUTO_NAMES struct names names = { .items = {} };
    AUTO_FREE char *folder = mem_printf("%s/bucket/parts", uploader->home);
    AUTO_FREE char *artifacts = fsx_path_join(uploader->home, "artifacts");
    enum err_code code = ERR_OK;
    list_folder(folder, &names);
    for (size_t i = 0; i < names.items.len && code == ERR_OK; i++) {
        struct blob_hash hash;
        const char *hex = names.items.ptr[i];
        if (is_in_own_shard(uploader, hex) && blob_hash_parse(str_from(hex), &hash)
            && (all || blob_size(artifacts, &hash, NULL, NULL) != ERR_OK)) {
            AUTO_FREE char *journal = journal_path(uploader->home, hex);
            code = need_bucket(uploader, err);
            code = code == ERR_OK ? bucket_abort_upload(uploader->bucket, journal, err)
                                  : code;
            code = record_rejection(uploader, code, err);
        }
    }
    return code;
}

enum err_code uploader_clear(const char *home,
                             const char *folder,
                             struct err *rejection,
                             struct err *err)
{
    struct uploader uploader = { .home = home,
                                 .folder = folder,
                                 .shard = UPLOADER_SHARDS };
    struct err own = {};
    enum err_code code = remove_unused(&uploader, &own);
    code = code == ERR_OK ? drop_parts(&uploader, true, &own) : code;
    *rejection = uploader.rejection;
    uploader_fini(&uploader);
    return code == ERR_OK ? ERR_OK : err_set(err, code, "%s", own.msg);
}

/* ---- all of it ---- */

static bool concerns_one_file(enum err_code code)
{
    return code == ERR_CORRUPT || code == ERR_IO || code == ERR_TOOBIG;
}

/* *skipped gets the last error that concerned only one file. */
static enum err_code
upload_all(struct uploader *uploader, struct err *skipped, struct err *err)
{
    enum err_code code = ERR_OK;
    for (unsigned i = 0; i < 256 && code == ERR_OK; i++) {
        AUTO_NAMES struct names names = { .items = {} };
        AUTO_FREE char *folder = folder_path(uploader->home, i);
        if (is_in_own_shard(uploader, &digits[i / 16])) {
            list_folder(folder, &names);
        }
        for (size_t k = 0; k < names.items.len && code == ERR_OK; k++) {
            code = is_stopped(uploader)
                       ? err_set(err, ERR_CLOSED, "the upload was cancelled")
                       : move_file(uploader, folder, names.items.ptr[k], err);
            if (concerns_one_file(code)) {
                (void)err_set(skipped, code, "%.12s…: %s", names.items.ptr[k],
                              err->msg);
                code = ERR_OK;
            }
        }
    }
    return code;
}

/* Returns the last rejection until the next attempt is due. */
static enum err_code delete_unused(struct uploader *uploader, struct err *err)
{
    enum err_code code = ERR_OK;
    if (!mono_before(clock_mono(), uploader->delete_at)) {
        uploader->rejection.code = ERR_OK;
        code = remove_unused(uploader, err);
        code = code == ERR_OK ? drop_parts(uploader, false, err) : code;
        if (uploader->rejection.code != ERR_OK) {
            uploader->delete_at = mono_add_ms(clock_mono(), REJECTION_PAUSE_MS);
        }
    }
    if (code == ERR_OK && uploader->rejection.code == ERR_OK) {
        return ERR_OK;
    }
    return err_set(err, code != ERR_OK ? code : ERR_DENIED,
                   "cannot delete unused objects (uploads continue): %s",
                   code != ERR_OK ? err->msg : uploader->rejection.msg);
}

enum err_code uploader_pass(struct uploader *uploader, struct err *err)
{
    struct err skipped = {};
    struct err own = {};
    AUTO_FREE char *parts = mem_printf("%s/bucket/parts", uploader->home);
    uploader->files = 0;
    uploader->bytes = 0;
    enum err_code code = fsx_mkdirs(parts, 0700, &own);
    code = code == ERR_OK ? upload_all(uploader, &skipped, &own) : code;
    uploader->blocked = code != ERR_OK;
    code = code == ERR_OK ? delete_unused(uploader, &own) : code;
    if (!uploader->blocked && skipped.code != ERR_OK) {
        return err_set(err, skipped.code, "%s", skipped.msg);
    }
    return code == ERR_OK ? ERR_OK : err_set(err, code, "%s", own.msg);
}

void uploader_fini(struct uploader *uploader)
{
    map_str_destroy_all(&uploader->damaged, mem_free);
    bucket_close(uploader->bucket);
    uploader->bucket = NULL;
}
