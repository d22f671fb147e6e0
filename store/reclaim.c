/* SPDX-License-Identifier: Apache-2.0 */
/* reclaim.c – deletes the logs and points of removed runs, and gives up the pages that
 * this frees.
 *
 * People remove sweeps when their disk is full, but a transaction needs as much space
 * as it deletes, and VACUUM as much as it keeps. So points go in small transactions,
 * which the next removal continues after a crash, and free pages become holes in the
 * file. */
#define _GNU_SOURCE /* fallocate */
#include "store/reclaim.h"

#include <fcntl.h>
#include <sqlite3.h>
#include <sys/stat.h>

#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "store/journal/journal.h"
#include "store/reserve.h"
#include "store/store_internal.h"

#define CHUNK_POINTS_MAX (1 << 18)
#define CHUNK_POINTS_MIN (1 << 12)
/* Fewer are soon used again. */
#define FREE_PAGES_MIN 256
/* VACUUM copies them in memory, while other writes wait. */
#define VACUUM_PAGES_MAX 65536

/* ---- logs and points ---- */

static void delete_logs(struct store *store)
{
    logs_forget(&store->logs);
    struct stmt *row = stmt_use(&store->db, SQL_REMOVED_RUNS);
    while (stmt_next(row)) {
        AUTO_FREE char *path = fsx_path_join(store->logs.dir, col_text(row, 1));
        if (run_id_is_valid(col_text(row, 1))) {
            IGNORE_ERR(fsx_remove_tree(path, NULL), "nothing names it any more");
        }
    }
}

static uint64_t next_removed_run(struct db *db)
{
    return stmt_u64(stmt_use(db, SQL_REMOVED_RUNS));
}

static enum err_code delete_chunk(struct store *store, int64_t points, struct err *err)
{
    struct db *db = &store->db;
    stmt_do(stmt_use(db, SQL_BEGIN));
    stmt_do(stmt_use(db, SQL_RELEASED_CLEAR)); /* a removal's list can be long */
    for (uint64_t run; points > 0 && (run = next_removed_run(db)) != 0;) {
        struct stmt *first = stmt_of(db, SQL_REMOVED_FIRST_POINTS, run);
        bind_i64(first, points);
        stmt_do(first);
        if (db_changes(db) > 0) {
            break;
        }
        stmt_do(stmt_of(db, SQL_REMOVED_POINTS, run));
        points -= db_changes(db) + 1;
        stmt_do(stmt_of(db, SQL_REMOVED_DONE, run));
    }
    return store_commit(store, err);
}

static enum err_code delete_points(struct store *store, struct err *err)
{
    int64_t chunk = CHUNK_POINTS_MAX;
    while (next_removed_run(&store->db) != 0) {
        enum err_code code = delete_chunk(store, chunk, err);
        IGNORE_ERR(store_checkpoint(store, NULL), "then the WAL grows");
        if (code == ERR_FULL && chunk > CHUNK_POINTS_MIN) {
            chunk /= 2;
        } else if (code != ERR_OK
                   && (code != ERR_FULL
                       || !reserve_release(store->home, RESERVE_FOR_REMOVAL))) {
            return code;
        }
    }
    return db_end(&store->db, err);
}

/* ---- a local home ---- */

/* Afterwards no reader has a snapshot in which the free pages are still in use. */
static enum err_code empty_wal(struct store *store, struct err *err)
{
    int rc = sqlite3_wal_checkpoint_v2(store->db.raw, NULL, SQLITE_CHECKPOINT_TRUNCATE,
                                       NULL, NULL);
    store->wal.size = 0;
    if (rc == SQLITE_BUSY) {
        return err_set(err, ERR_STATE, "another process is reading it");
    }
    return rc == SQLITE_OK ? ERR_OK : db_error(&store->db, rc, "checkpoint", err);
}

/* Borrows SQLite's descriptor, since closing another one would drop its locks. -1:
 * none. */
static int find_descriptor(const struct stat *database)
{
    AUTO_DIR struct dir descriptors = dir_open("/proc/self/fd");
    while (dir_next(&descriptors)) {
        struct stat file;
        uint64_t fd = 0;
        if (num_parse_u64(str_from(descriptors.name), &fd) == ERR_OK
            && fstat((int)fd, &file) == 0 && file.st_dev == database->st_dev
            && file.st_ino == database->st_ino
            && (fcntl((int)fd, F_GETFL) & O_ACCMODE) == O_RDWR) {
            return (int)fd;
        }
    }
    return -1;
}

static bool punch_free_pages(const char *path)
{
    struct stat status;
    int fd = stat(path, &status) == 0 ? find_descriptor(&status) : -1;
    uint32_t pages = fd >= 0 ? (uint32_t)(status.st_size / DB_PAGE_BYTES) : 0;
    AUTO_FREE bool *is_free = free_pages_read(fd, pages);
    bool works = fd >= 0;
    for (off_t page = 1, len = 0; works && page <= pages; page++) {
        len = is_free[page] ? len + 1 : 0;
        if (len > 0 && (page == pages || !is_free[page + 1])) {
            works = fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
                              (page - len) * DB_PAGE_BYTES, len * DB_PAGE_BYTES)
                    == 0;
        }
    }
    return works;
}

/* Copies of a file often fill its holes, so one that is mostly free is also shortened.
 */
static enum err_code
shrink_file(struct store *store, int64_t used, int64_t unused, struct err *err)
{
    if (empty_wal(store, err) != ERR_OK) {
        return err->code;
    }
    bool has_holes = punch_free_pages(store->db.path);
    if (has_holes && (used > unused || used > VACUUM_PAGES_MAX)) {
        return ERR_OK;
    }
    enum err_code code = db_exec(&store->db, "VACUUM", err);
    IGNORE_ERR(empty_wal(store, NULL), "a later checkpoint shortens the file");
    return has_holes ? ERR_OK : code;
}

/* ---- a shared home ---- */

/* A snapshot has no free pages. It begins with a commit, so one page is rewritten. */
static enum err_code start_snapshot(struct store *store, struct err *err)
{
    struct db *db = &store->db;
    AUTO_FREE char *touch =
        mem_printf("BEGIN; PRAGMA user_version = %lld", (long long)migrate_version());
    while (store->full && reserve_release(store->home, RESERVE_FOR_REMOVAL)) {
    }
    journal_writer_request_compaction(store->shared->writer);
    DB_TRY(db, db_exec(db, touch, &db->failure));
    return store_commit(store, err);
}

static enum err_code await_snapshot(struct store *store, int64_t used, struct err *err)
{
    char size[NUM_TEXT_SIZE];
    num_format_size_about((uint64_t)used * DB_PAGE_BYTES, size);
    journal_writer_await_compaction(store->shared->writer);
    enum err_code code = journal_writer_compaction_error(store->shared->writer, err);
    return code == ERR_FULL
               ? err_set(err, code,
                         "a shared home needs up to %s of free space to rewrite what "
                         "remains; remove more sweeps or other files",
                         size)
               : code;
}

enum err_code
reclaim_after(struct store *store, struct removal *removal, struct err *err)
{
    int64_t pages = 0;
    int64_t unused = 0;
    delete_logs(store);
    enum err_code code = delete_points(store, err);
    bool shrinks =
        code == ERR_OK && removal->reclaims
        && db_number(&store->db, "PRAGMA page_count", &pages, NULL) == ERR_OK
        && db_number(&store->db, "PRAGMA freelist_count", &unused, NULL) == ERR_OK
        && unused >= FREE_PAGES_MIN;
    if (shrinks && store->shared == NULL) {
        removal->code = shrink_file(store, pages - unused, unused, &removal->err);
    } else if (shrinks && (code = start_snapshot(store, err)) == ERR_OK) {
        removal->code = await_snapshot(store, pages - unused, &removal->err);
    }
    if (code == ERR_FULL && removal->reclaims) {
        removal->code = err_set(&removal->err, code, "%s", err->msg);
    }
    return code == ERR_FULL ? ERR_OK : code;
}
