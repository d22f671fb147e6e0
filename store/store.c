/* SPDX-License-Identifier: Apache-2.0 */
/* store.c – opening a home for writing, and closing it.
 *
 * Owns the home's lock and the writer's connection with its pragmas (measured: WAL,
 * FULL, checkpoints elsewhere). Knows what a home consists of. Does not know records.
 */
#include "store/store.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/ascii.h"
#include "base/glob.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "store/access/access.h"
#include "store/home_files.h"
#include "store/home_place.h"
#include "store/journal/journal.h"
#include "store/migrated_copy.h"
#include "store/reserve.h"
#include "store/shared_home.h"
#include "store/source.h"
#include "store/store_internal.h"
#include "store/sweep_marks.h"

static const char writer_pragmas[] = "PRAGMA journal_mode = WAL;"
                                     "PRAGMA synchronous = FULL;"
                                     "PRAGMA wal_autocheckpoint = 0;"
                                     "PRAGMA journal_size_limit = 67108864;"
                                     "PRAGMA cache_size = -65536;"
                                     "PRAGMA temp_store = MEMORY;"
                                     "PRAGMA foreign_keys = ON;"
                                     "PRAGMA trusted_schema = OFF;"
                                     "PRAGMA secure_delete = OFF;";

void uuid_from_hex(const char *hex, uint8_t bytes[16])
{
    for (size_t i = 0; i < 16; i++) {
        bytes[i] =
            (uint8_t)(ascii_nibble(hex[2 * i]) << 4 | ascii_nibble(hex[2 * i + 1]));
    }
}

bool col_uuid(struct stmt *row, int column, char hex[33])
{
    size_t len = 0;
    const uint8_t *bytes = col_blob(row, column, &len);
    bool good = bytes != NULL && len == 16;
    if (good) {
        ascii_hex_print(bytes, 16, hex);
    }
    return good;
}

/* SQLite gives -wal and -shm the mode of the main file, so that is made first. An
 * existing file must not be opened: closing it would drop the locks of all SQLite
 * connections of this process, and another process would then delete their WAL. */
static enum err_code make_file(const char *path, struct err *err)
{
    struct stat status;
    AUTO_FD int fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd >= 0) {
        return ERR_OK;
    }
    /* SQLite would follow a link, and open a read-only file without an error. */
    int error = errno != EEXIST || lstat(path, &status) != 0 ? errno
                : S_ISLNK(status.st_mode)                    ? ELOOP
                : access(path, R_OK | W_OK) != 0             ? errno
                                                             : 0;
    return error == 0 ? ERR_OK : err_set_errno(err, error, "cannot open '%s'", path);
}

/* For SQL_SWEEP_REVISIONS, SQL_EVENTS_OF_TRIAL and SQL_EVENTS_OF_JOBS. What happens to
 * trials is not in them, so they cost trials nothing. */
static const char events_index[] =
    "CREATE INDEX IF NOT EXISTS events_seldom ON events (kind) WHERE " SQL_EVENTS_RARE
    "; CREATE INDEX IF NOT EXISTS events_jobs ON events (kind) WHERE " SQL_EVENTS_JOBS
    "; CREATE INDEX IF NOT EXISTS events_sweeps ON events (run) WHERE kind = 2";

static enum err_code open_local(struct store *store, struct err *err)
{
    AUTO_FREE char *lock = fsx_path_join(store->home, "lock");
    AUTO_FREE char *path = fsx_path_join(store->home, "store.db");
    enum err_code code = fsx_lock(lock, &store->lock_fd, NULL, err);
    code = code == ERR_OK ? make_file(path, err) : code;
    return code == ERR_OK ? db_open(&store->db, path, false, err) : code;
}

static enum err_code open_shared(struct store *store, struct err *err)
{
    enum err_code code = shared_store_open(store->home, &store->shared, err);
    if (code != ERR_OK) {
        return code;
    }
    store->logs.sync = true;
    return db_open_vfs(&store->db, store->shared->db_path,
                       wal_capture_vfs(store->shared->capture), err);
}

void store_prepare_schema(struct db *db)
{
    DB_TRY(db, migrate_up(db, &db->failure));
    if (db_ok(db)) {
        IGNORE_ERR(db_exec(db, events_index, NULL), "then `explain` reads more");
        removal_open(db);
    }
}

static warn_fn *change_notice;

void store_report_changes(warn_fn *warn)
{
    change_notice = warn;
}

void store_warn_of_artifacts(const char *home)
{
    AUTO_FREE char *path = fsx_path_join(home, "artifacts");
    AUTO_DIR struct dir dir = dir_open(path);
    if (change_notice != NULL && dir_next(&dir)) {
        change_notice(
            "warning: store.db was missing or empty, although '%s' exists: restore the "
            "home from a backup; winnow gc would delete those files",
            path);
    }
}

static enum err_code prepare_db(struct store *store, struct err *err)
{
    struct db *db = &store->db;
    int64_t version = 0;
    DB_TRY(db, db_exec(db, writer_pragmas, &db->failure));
    if (store->shared != NULL) { /* a page of zeros takes no space in the journal */
        DB_TRY(db, db_exec(db, "PRAGMA secure_delete = ON", &db->failure));
    }
    DB_TRY(db, point_table_open(db, &store->points, &db->failure));
    DB_TRY(db, db_number(db, "PRAGMA user_version", &version, &db->failure));
    store_prepare_schema(db);
    bool is_migrated = db_ok(db) && version > 0 && version < migrate_version();
    if (is_migrated) {
        migrated_copy_discard(store->home);
    }
    if (is_migrated && change_notice != NULL) {
        change_notice("migrated the home '%s' from store schema %lld to %lld; older "
                      "versions of winnow can no longer open it",
                      store->home, (long long)version, (long long)migrate_version());
    }
    if (db_ok(db) && version == 0) {
        store_warn_of_artifacts(store->home);
    }
    home_adopt(store->home, db, change_notice);
    if (db_ok(db)) {
        store_policy(store);
    }
    if (db_ok(db)) {
        wal_room_open(&store->wal, db->raw, db->path);
    }
    enum err_code code = db_end(db, err);
    return store->shared != NULL
               ? wal_capture_conclude(store->shared->capture, code, -1, err)
               : code;
}

static enum err_code read_home_id(struct store *store, struct err *err)
{
    struct stmt *row = stmt_use(&store->db, SQL_HOME_ID);
    const char *text = stmt_next(row) ? col_text(row, 0) : NULL;
    if (text != NULL && run_id_is_valid(text)) {
        memcpy(store->home_id, text, sizeof store->home_id);
    } else {
        db_fail(&store->db, ERR_CORRUPT, "'%s' has no home id", store->db.path);
    }
    stmt_end(row);
    return db_end(&store->db, err);
}

/* `git clean -fd` deletes what is not ignored. A home that holds anything else, such as
 * a project or a .gitignore, is left as it is: git must still see the user's files. */
static void hide_from_git(const char *home)
{
    AUTO_DIR struct dir dir = dir_open(home);
    while (dir_next(&dir)) {
        if (!glob_match_any(HOME_NAMES, dir.name)) {
            return;
        }
    }
    AUTO_FREE char *path = fsx_path_join(home, ".gitignore");
    if (dir.error == 0) {
        IGNORE_ERR(fsx_write_atomic(path, "*\n", 2, 0600, NULL),
                   "the home works without");
    }
}

static enum err_code open_home(struct store *store, struct err *err)
{
    enum err_code code = fsx_mkdirs(store->home, 0700, err);
    if (code == ERR_OK) {
        code = home_check_owner(store->home, err);
    }
    if (code == ERR_OK) {
        code = home_prepare(store->home, err);
    }
    if (code == ERR_OK) {
        code = home_is_shared(store->home) ? open_shared(store, err)
                                           : open_local(store, err);
    }
    if (code == ERR_OK) {
        store->anchor = home_anchor(store->home);
        store->marks = sweep_marks_open(text_or(store_local_dir(store), store->home));
        sweep_mark_interrupted(store->marks, SWEEP_MARKS_ALL, true);
        code = prepare_db(store, err);
    }
    return code == ERR_OK ? read_home_id(store, err) : code;
}

/* An older home is not migrated for a dry run, which gets a temporary copy instead. */
static enum err_code open_for_dry_run(struct store *store, struct err *err)
{
    struct db from = { .raw = NULL };
    struct db *db = &store->db;
    struct source source;
    bool old = false;
    if (source_open(store->home, &source, &from, NULL) == ERR_OK
        && migrate_check(&from, &old, NULL) == ERR_OK && old) {
        DB_TRY(db, migrated_copy_open_temporary(&from, db, &db->failure));
        DB_TRY(db, point_table_open(db, &store->points, &db->failure));
        DB_TRY(db, read_home_id(store, &db->failure));
    }
    db_close(&from);
    source_close(&source);
    if (old && db_ok(db)) {
        store_policy(store);
    }
    return old ? db_end(db, err) : open_home(store, err);
}

enum err_code store_open(const char *home, struct store **store_out, struct err *err)
{
    return store_open_for(home, false, store_out, err);
}

static enum err_code
open_once(const char *home, bool dry_run, struct store **store_out, struct err *err)
{
    struct store *store = mem_alloc(sizeof *store);
    db_setup();
    store->lock_fd = -1;
    store->marks = -1;
    store->wal.fd = -1;
    store->home = mem_strdup(home);
    map_str_init(&store->names);
    map_u64_init(&store->sweeps);
    logs_init(&store->logs, &store->db, home);
    batch_init(&store->batch);
    enum err_code code = dry_run ? open_for_dry_run(store, err) : open_home(store, err);
    if (code != ERR_OK) {
        store_close(store);
        return owner_explain(home, HOME_NAMES, code, err);
    }
    if (!dry_run) {
        hide_from_git(home);
        artifacts_recover(store);
        store_check_space(store);
    }
    *store_out = store;
    return ERR_OK;
}

enum err_code store_open_for(const char *home,
                             bool dry_run,
                             struct store **store_out,
                             struct err *err)
{
    struct err why = {};
    enum err_code code = open_once(home, dry_run, store_out, &why);
    while (code == ERR_FULL && reserve_release(home, RESERVE_FOR_WRITES)) {
        code = open_once(home, dry_run, store_out, &why);
    }
    return store_conclude(code, &why, err);
}

void store_close(struct store *store)
{
    if (store == NULL) {
        return;
    }
    /* SQLite empties the WAL only if no reader is open and the database has not moved.
     * A copy of store.db would lack those commits, and a restored one would get them.
     */
    bool has_moved = anchor_check(store->anchor, NULL) != ERR_OK;
    if (has_moved || (store->anchor != NULL && store->shared == NULL)) {
        IGNORE_ERR(db_exec(&store->db,
                           "PRAGMA busy_timeout = 200; PRAGMA wal_checkpoint(TRUNCATE)",
                           NULL),
                   "the WAL stays valid");
    }
    if (has_moved) {
        store->full = false; /* the path no longer leads to its reserve */
    }
    anchor_destroy(store->anchor);
    db_close(&store->db);
    wal_room_close(&store->wal);
    logs_fini(&store->logs);
    shared_store_close(store->shared);
    if (store->full) {
        reserve_refill(store->home);
    }
    dir_close(&store->log_clean.dir);
    batch_fini(&store->batch);
    vec_fini(&store->released);
    sweeps_forget(store);
    policy_unref(store->policy);
    map_str_fini(&store->names);
    fsx_fd_cleanup(&store->lock_fd);
    fsx_fd_cleanup(&store->marks);
    mem_free(store->home);
    mem_free(store);
}

enum err_code store_check_held(const struct store *store, struct err *err)
{
    enum err_code code = anchor_check(store->anchor, err);
    if (code != ERR_OK || store->shared == NULL) {
        return code;
    }
    code = lease_check(store->shared->lease, err);
    return code == ERR_OK ? work_dir_touch(&store->shared->work, err) : code;
}

const char *store_local_dir(const struct store *store)
{
    return store->shared != NULL ? store->shared->work.path : NULL;
}

const char *store_holder_dir(const struct store *store)
{
    return store->shared != NULL ? store->shared->holder_dir : NULL;
}

int store_marks(const struct store *store)
{
    return store->marks;
}

void store_clean_logs(struct store *store, int64_t age_ms)
{
    store->log_clean.age_ms = age_ms;
}

void store_limit_logs(struct store *store, uint64_t bytes)
{
    store->logs.limit = bytes == 0 ? LOG_BYTES_MAX : MAX_OF(LOG_BYTES_MAX_LEAST, bytes);
}

const char *store_home_id(const struct store *store)
{
    return store->home_id;
}

enum err_code
store_next_run_key(struct store *store, uint64_t *key_out, struct err *err)
{
    *key_out = stmt_u64(stmt_use(&store->db, SQL_RUN_KEY_NEXT));
    return db_end(&store->db, err);
}

enum err_code store_next_sweep(struct store *store, uint32_t *key_out, struct err *err)
{
    *key_out = (uint32_t)stmt_u64(stmt_use(&store->db, SQL_SWEEP_NEXT));
    return db_end(&store->db, err);
}
