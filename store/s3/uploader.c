/* SPDX-License-Identifier: Apache-2.0 */
/* uploader.c – see mover.h. Knows the layout of HOME/artifacts and the order of steps
 * that loses nothing. Does not know runs: what has lost its last name is taken away by
 * the store, also while it is being sent.
 *
 *   sent ─▶ lock: still here? ─▶ link ─▶ unlink
 *                 └ no: to be removed there
 */
#include "store/s3/uploader.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/sys/clock.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "base/vec.h"
#include "project/package/blob.h"
#include "store/offloaded.h"
#include "store/s3/bucket.h"
#include "store/s3/home.h"

/* After a refused deletion, and how many more are tried before that pause. */
#define REFUSAL_PAUSE_MS ((int64_t)60 * MS_PER_S)
#define REFUSALS_MAX     16u

static const char digits[] = "0123456789abcdef";

static bool is_in(unsigned share, const char *hex)
{
    const char *at = strchr(digits, hex[0]);
    return at != NULL
           && (share == MOVER_SHARES
               || (unsigned)(at - digits) % MOVER_SHARES == share);
}

static bool is_ours(const struct mover *mover, const char *hex)
{
    return is_in(mover->share, hex);
}

static bool is_stopped(const struct mover *mover)
{
    return mover->stop != NULL && atomic_load(mover->stop);
}

/* Where the parts of a large file are noted (mem_free). */
static char *notes_path(const char *home, const char *hex)
{
    return mem_printf("%s/bucket/parts/%s", home, hex);
}

/* ---- which files wait ---- */

struct names {
    VEC(char *) items;
};

static void names_fini(struct names *names)
{
    for (size_t i = 0; i < names->items.len; i++) {
        mem_free(names->items.ptr[i]);
    }
    vec_fini(&names->items);
}
#define AUTO_NAMES CLEANUP(names_fini)

/* Entries that are named by a hash alone, so whole files. */
static void list_folder(const char *path, struct names *out)
{
    struct blob_hash hash;
    AUTO_DIR struct dir dir = dir_open(path);
    while (dir_next(&dir)) {
        if (blob_hash_parse(str_from(dir.name), &hash)) {
            vec_push(&out->items, mem_strdup(dir.name));
        }
    }
}

static char *folder_path(const char *home, unsigned i)
{
    return mem_printf("%s/artifacts/%c%c", home, digits[i / 16], digits[i % 16]);
}

struct mover_waiting mover_waiting(const char *home, unsigned share)
{
    struct mover_waiting waiting = { 0 };
    for (unsigned i = 0; i < 256; i++) {
        AUTO_NAMES struct names names = { .items = { 0 } };
        AUTO_FREE char *folder = folder_path(home, i);
        if (is_in(share, &digits[i / 16])) {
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

static enum err_code need_bucket(struct mover *mover, struct err *err)
{
    if (mover->bucket != NULL) {
        return ERR_OK;
    }
    enum err_code code = bucket_of_home(mover->home, mover->stop, &mover->bucket, err);
    if (code == ERR_OK) {
        bucket_on_stall(mover->bucket, mover->stalled, mover->ctx);
    }
    return code;
}

/* A damaged file is not read again until it changes. */
static enum err_code upload(struct mover *mover,
                            const struct bucket_file *file,
                            struct timespec changed,
                            struct err *err)
{
    struct str hex = str_from(file->hash);
    const struct timespec *known = map_str_get(&mover->damaged, hex);
    enum err_code code = ERR_CORRUPT;
    if (known == NULL || known->tv_sec != changed.tv_sec
        || known->tv_nsec != changed.tv_nsec) {
        code = bucket_put(mover->bucket, file, err);
    }
    if (code != ERR_CORRUPT) {
        return code;
    }
    mem_free(map_str_set(&mover->damaged, hex, mem_dup(&changed, sizeof changed)));
    return err_set(err, code,
                   "the file has been damaged: its bytes do not match its hash; winnow "
                   "doctor names its run");
}

/* The bytes are there: they need not be here any more. */
static enum err_code
let_go(const struct mover *mover, const char *path, const char *hex, uint64_t size)
{
    struct offloaded offloaded = { .size = size };
    struct err err = { 0 };
    AUTO_FD int lock = offloaded_lock(mover->home);
    if (lock < 0) {
        return ERR_IO;
    }
    memcpy(offloaded.folder, mover->folder, sizeof offloaded.folder);
    if (offloaded_find(mover->home, hex,
                       NULL)) { /* a process ended between the steps */
        unlink(path);
        return ERR_OK;
    }
    if (access(path, F_OK) != 0) { /* no run has it any more */
        return offloaded_put_gone(mover->home, hex, &offloaded, &err);
    }
    enum err_code code = offloaded_put(mover->home, hex, &offloaded, &err);
    if (code == ERR_OK) {
        unlink(path);
    }
    return code;
}

static enum err_code
move_file(struct mover *mover, const char *folder, const char *hex, struct err *err)
{
    struct stat status;
    AUTO_FREE char *path = fsx_path_join(folder, hex);
    AUTO_FREE char *notes = notes_path(mover->home, hex);
    AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0 || fstat(fd, &status) != 0) {
        if (errno == ENOENT) {
            return ERR_OK;
        }
        err_set_errno(err, errno, "cannot open '%s'", path);
        return ERR_IO; /* ERR_DENIED would mean the server's refusal */
    }
    const struct bucket_file file = { .folder = mover->folder,
                                      .hash = hex,
                                      .fd = fd,
                                      .size = (uint64_t)status.st_size,
                                      .notes = notes };
    bool there = offloaded_find(mover->home, hex, NULL);
    enum err_code code = need_bucket(mover, err);
    if (code == ERR_OK && !there) {
        code = upload(mover, &file, status.st_ctim, err);
    }
    if (code == ERR_OK && let_go(mover, path, hex, file.size) != ERR_OK) {
        code = err_set(err, ERR_STATE,
                       "cannot record in the home that a file was uploaded");
    }
    if (code == ERR_OK) {
        mover->files++;
        mover->bytes += file.size;
        if (mover->moved != NULL) {
            mover->moved(mover->ctx, file.size);
        }
    }
    return code;
}

/* ---- what nobody has any more ---- */

struct gone {
    const struct mover *mover;
    VEC(struct offloaded) places;
    struct names names;
};

static void note_gone(void *ctx, const char *hex, const struct offloaded *offloaded)
{
    struct gone *gone = ctx;
    if (is_ours(gone->mover, hex)) {
        vec_push(&gone->places, *offloaded);
        vec_push(&gone->names.items, mem_strdup(hex));
    }
}

/* Notes a refusal, which concerns one object; other errors are passed on. */
static enum err_code
note_refusal(struct mover *mover, enum err_code code, const struct err *err)
{
    if (!bucket_is_refusal(code)) {
        return code;
    }
    mover->refusal = *err;
    mover->refusal.code = code;
    return ERR_OK;
}

/* What another home has put there may still be wanted by that one. And the same bytes
 * may have come again: a process can end before it has removed the older link. */
static enum err_code
remove_object(struct mover *mover, const char *hex, const char *folder, struct err *err)
{
    enum err_code code = ERR_OK;
    if (strcmp(folder, mover->folder) == 0 && !offloaded_find(mover->home, hex, NULL)) {
        code = need_bucket(mover, err);
        code = code == ERR_OK ? bucket_remove(mover->bucket, folder, hex, err) : code;
    }
    if (code == ERR_OK) {
        offloaded_removed(mover->home, hex);
    }
    return code;
}

static enum err_code remove_gone(struct mover *mover, struct err *err)
{
    struct gone gone = { .mover = mover };
    enum err_code code = ERR_OK;
    size_t refusals = 0;
    offloaded_each_gone(mover->home, note_gone, &gone);
    for (size_t n = 0; n < gone.places.len && code == ERR_OK
                       && (!mover->repeats || refusals < REFUSALS_MAX);
         n++) {
        size_t i = (mover->delete_from + n) % gone.places.len;
        code = remove_object(mover, gone.names.items.ptr[i], gone.places.ptr[i].folder,
                             err);
        refusals += code != ERR_OK ? 1 : 0;
        code = note_refusal(mover, code, err);
    }
    mover->delete_from += refusals;
    vec_fini(&gone.places);
    names_fini(&gone.names);
    return code;
}

/* Parts of files that were removed before all had been sent; `all`: of others, too. */
static enum err_code drop_parts(struct mover *mover, bool all, struct err *err)
{
    AUTO_NAMES struct names names = { .items = { 0 } };
    AUTO_FREE char *folder = mem_printf("%s/bucket/parts", mover->home);
    AUTO_FREE char *artifacts = fsx_path_join(mover->home, "artifacts");
    enum err_code code = ERR_OK;
    list_folder(folder, &names);
    for (size_t i = 0; i < names.items.len && code == ERR_OK; i++) {
        struct blob_hash hash;
        const char *hex = names.items.ptr[i];
        if (is_ours(mover, hex) && blob_hash_parse(str_from(hex), &hash)
            && (all || blob_size(artifacts, &hash, NULL, NULL) != ERR_OK)) {
            AUTO_FREE char *notes = notes_path(mover->home, hex);
            code = need_bucket(mover, err);
            code = code == ERR_OK ? bucket_give_up(mover->bucket, notes, err) : code;
            code = note_refusal(mover, code, err);
        }
    }
    return code;
}

enum err_code
mover_clear(const char *home, const char *folder, struct err *refusal, struct err *err)
{
    struct mover mover = { .home = home, .folder = folder, .share = MOVER_SHARES };
    struct err own = { 0 };
    enum err_code code = remove_gone(&mover, &own);
    code = code == ERR_OK ? drop_parts(&mover, true, &own) : code;
    *refusal = mover.refusal;
    mover_fini(&mover);
    return code == ERR_OK ? ERR_OK : err_set(err, code, "%s", own.msg);
}

/* ---- all of it ---- */

static bool concerns_one_file(enum err_code code)
{
    return code == ERR_CORRUPT || code == ERR_IO || code == ERR_TOOBIG;
}

/* *skipped gets the last error that concerned only one file. */
static enum err_code
upload_all(struct mover *mover, struct err *skipped, struct err *err)
{
    enum err_code code = ERR_OK;
    for (unsigned i = 0; i < 256 && code == ERR_OK; i++) {
        AUTO_NAMES struct names names = { .items = { 0 } };
        AUTO_FREE char *folder = folder_path(mover->home, i);
        if (is_ours(mover, &digits[i / 16])) {
            list_folder(folder, &names);
        }
        for (size_t k = 0; k < names.items.len && code == ERR_OK; k++) {
            code = is_stopped(mover)
                       ? err_set(err, ERR_CLOSED, "the upload was cancelled")
                       : move_file(mover, folder, names.items.ptr[k], err);
            if (concerns_one_file(code)) {
                err_set(skipped, code, "%.12s…: %s", names.items.ptr[k], err->msg);
                code = ERR_OK;
            }
        }
    }
    return code;
}

/* Gives a refusal again until the next try is due. */
static enum err_code delete_unused(struct mover *mover, struct err *err)
{
    enum err_code code = ERR_OK;
    if (!mono_before(clock_mono(), mover->delete_at)) {
        mover->refusal.code = ERR_OK;
        code = remove_gone(mover, err);
        code = code == ERR_OK ? drop_parts(mover, false, err) : code;
        if (mover->refusal.code != ERR_OK) {
            mover->delete_at = mono_add_ms(clock_mono(), REFUSAL_PAUSE_MS);
        }
    }
    if (code == ERR_OK && mover->refusal.code == ERR_OK) {
        return ERR_OK;
    }
    return err_set(err, code != ERR_OK ? code : ERR_DENIED,
                   "cannot delete unused objects (uploads continue): %s",
                   code != ERR_OK ? err->msg : mover->refusal.msg);
}

enum err_code mover_pass(struct mover *mover, struct err *err)
{
    struct err skipped = { 0 };
    struct err own = { 0 };
    AUTO_FREE char *parts = mem_printf("%s/bucket/parts", mover->home);
    mover->files = 0;
    mover->bytes = 0;
    enum err_code code = fsx_mkdirs(parts, 0700, &own);
    code = code == ERR_OK ? upload_all(mover, &skipped, &own) : code;
    mover->blocked = code != ERR_OK;
    code = code == ERR_OK ? delete_unused(mover, &own) : code;
    if (!mover->blocked && skipped.code != ERR_OK) {
        return err_set(err, skipped.code, "%s", skipped.msg);
    }
    return code == ERR_OK ? ERR_OK : err_set(err, code, "%s", own.msg);
}

void mover_fini(struct mover *mover)
{
    size_t pos = 0;
    void *changed = NULL;
    while (map_str_next(&mover->damaged, &pos, NULL, &changed)) {
        mem_free(changed);
    }
    map_str_fini(&mover->damaged);
    bucket_close(mover->bucket);
    mover->bucket = NULL;
}
