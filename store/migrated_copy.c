/* SPDX-License-Identifier: Apache-2.0 */
/* migrated_copy.c – makes and caches migrated copies of older stores. */
#include "store/migrated_copy.h"

#include <inttypes.h>
#include <sys/stat.h>

#include "base/sys/cache.h"
#include "base/sys/cache_root.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "store/copy.h"
#include "store/journal/journal.h"
#include "store/source.h"
#include "store/store_internal.h"

#define CACHE_KIND "homes"
/* How long to wait for another command that is copying the same home. */
#define BUSY_WAIT_MS 30000
#define BUSY_POLL_MS 20

/* Leaves `to` open. It takes no locks, because a cache may be on a file system without
 * them, and no other process uses the file yet. */
static enum err_code
make_copy(struct db *from, const char *path, struct db *to, struct err *err)
{
    enum err_code code = db_open_vfs(to, path, DB_VFS_NO_LOCKS, err);
    if (code != ERR_OK) {
        return code;
    }
    DB_TRY(to, db_exec(to, "PRAGMA locking_mode = EXCLUSIVE", &to->failure));
    DB_TRY(to, store_copy_pages(from, to, &to->failure));
    DB_TRY(to, db_exec(to,
                       "PRAGMA journal_mode = MEMORY; PRAGMA temp_store = MEMORY;"
                       "PRAGMA foreign_keys = ON; PRAGMA trusted_schema = OFF;",
                       &to->failure));
    store_prepare_schema(to);
    return db_end(to, err);
}

/* Takes at most half of the free space: reading must not fill a disk that trials write
 * to, or that the user is about to clean. */
static bool make_file(struct db *from, const char *dir, const char *path, struct db *to)
{
    int64_t pages = 0;
    uint64_t free_bytes = 0;
    return db_number(from, "PRAGMA page_count", &pages, nullptr) == ERR_OK
           && fsx_free_bytes(dir, &free_bytes, nullptr) == ERR_OK
           && (uint64_t)pages * DB_PAGE_BYTES <= free_bytes / 2
           && fsx_write_atomic(path, "", 0, 0600, nullptr) == ERR_OK
           && make_copy(from, path, to, nullptr) == ERR_OK;
}

enum err_code
migrated_copy_open_temporary(struct db *from, struct db *out, struct err *err)
{
    struct work_dir dir = { .path = NULL };
    bool is_made = false;
    if (work_dir_create(&dir, nullptr) == ERR_OK) {
        AUTO_FREE char *path = fsx_path_join(dir.path, "store.db");
        is_made = make_file(from, dir.path, path, out);
    }
    work_dir_destroy(&dir); /* the open file stays usable */
    if (is_made) {
        return ERR_OK;
    }
    db_close(out);
    return make_copy(from, ":memory:", out, err);
}

/* Replaces the content of an entry that is CACHE_MINE. */
static bool fill_entry(struct cache_entry *entry, struct db *from, const char *path)
{
    struct db copy = { .raw = NULL };
    struct stat status;
    bool made = fsx_remove_tree(entry->dir, NULL) == ERR_OK
                && fsx_mkdirs(entry->dir, 0700, NULL) == ERR_OK
                && make_file(from, entry->dir, path, &copy);
    db_close(&copy);
    return made && stat(path, &status) == 0
           && cache_keep(entry, (uint64_t)status.st_size, NULL) == ERR_OK;
}

/* Waits until the entry has the file `path`, or is ours to fill. */
static bool await_entry(struct cache_entry *entry, const char *path)
{
    struct mono deadline = mono_add_ms(clock_mono(), BUSY_WAIT_MS);
    while (entry->state != CACHE_MINE
           && !(entry->state == CACHE_READY && fsx_exists(path))) {
        if (entry->state == CACHE_READY) {
            cache_spoil(entry);
        } else {
            clock_sleep_ms(BUSY_POLL_MS);
        }
        if (!mono_before(clock_mono(), deadline)
            || cache_retry(entry, NULL) != ERR_OK) {
            return false;
        }
    }
    return true;
}

static bool open_entry(const char *root, const char *home, struct cache_entry *out)
{
    AUTO_FREE char *real = NULL;
    if (root[0] != '/' || cache_root_check(root, NULL) != ERR_OK
        || fsx_real_path(home, &real, NULL) != ERR_OK) {
        return false;
    }
    AUTO_FREE char *name = mem_printf("%016" PRIx64, str_hash64(str_from(real)));
    return cache_open(root, CACHE_KIND, name, out, NULL) == ERR_OK;
}

void migrated_copy_discard(const char *home)
{
    AUTO_FREE char *root = cache_root_default(".");
    struct cache_entry entry = { .fd = -1 };
    if (open_entry(root, home, &entry) && entry.state == CACHE_READY) {
        cache_discard(nullptr, &entry);
    }
    cache_close(&entry);
}

/* The entry is released once the file is open, so a reader that stays open for hours
 * does not keep others from replacing it. */
static bool
open_cached(const char *home, uint64_t stamp, struct db *from, struct db *out)
{
    AUTO_FREE char *root = cache_root_default(".");
    struct cache_entry entry = { .fd = -1 };
    if (!open_entry(root, home, &entry)) {
        return false;
    }
    AUTO_FREE char *path = mem_printf("%s/%016" PRIx64, entry.dir, stamp);
    bool usable = await_entry(&entry, path);
    bool is_new = usable && entry.state == CACHE_MINE;
    usable = usable && (!is_new || fill_entry(&entry, from, path))
             && db_open_unshared(out, path, NULL) == ERR_OK;
    cache_close(&entry);
    if (is_new) {
        cache_trim(NULL, root, cache_root_limit(root));
    }
    return usable;
}

enum err_code migrated_copy_open(const char *home,
                                 struct source *source,
                                 struct db *out,
                                 struct err *err)
{
    struct db from = { .raw = NULL };
    enum err_code code = source_open(home, source, &from, err);
    if (code == ERR_OK) {
        source_watch_file(source, from.path);
    }
    if (code == ERR_OK && !open_cached(home, source->stamp, &from, out)) {
        db_close(out);
        code = migrated_copy_open_temporary(&from, out, err);
    }
    db_close(&from);
    return code == ERR_OK
               ? ERR_OK
               : err_wrap(err, "cannot make a readable copy of the older home '%s'",
                          home);
}
