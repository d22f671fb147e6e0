/* SPDX-License-Identifier: Apache-2.0 */
/* stmt.c – connections, named statements, and what SQLite's result codes mean to us.
 *
 * Owns the table of SQL text (sql.def) and the translation of result codes. Knows
 * SQLite. Does not know records, runs or files. A connection stays with one thread.
 */
#include "store/stmt.h"

#include <errno.h>
#include <fcntl.h>
#include <math.h>
#include <pthread.h>
#include <sqlite3.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/mem.h"
#include "base/num.h"
#include "base/strbuf.h"
#include "base/sys/fsx.h"
#include "core/matrix_tags.h"
#include "core/optuna_tags.h"
#include "core/seed_tags.h"
#include "core/spec/population.h"
#include "core/spec/spec_continue.h"
#include "core/tracking/tracking.h"
#include "core/vocabulary.h"
#include "store/internal_sweep.h"
#include "store/reserve.h"

static const char *const sql_texts[SQL_NR] = {
#define X(name, text) [SQL_##name] = (text),
#include "store/sql.def"
#undef X
};

/* ---- a full disk ---- */

/* SQLite reports EDQUOT, and ENOSPC of some calls, as plain I/O errors, and its errno
 * may be that of a later call. So the calls themselves set this; db_error clears it. */
static thread_local bool call_lacked_space;

static bool is_lack_of_space(int error)
{
    return error == ENOSPC || error == EDQUOT;
}

static int watched_open(const char *path, int flags, int mode)
{
    int fd = open(path, flags, mode);
    call_lacked_space |= fd < 0 && is_lack_of_space(errno);
    return fd;
}

static ssize_t watched_pwrite(int fd, const void *bytes, size_t len, off_t offset)
{
    ssize_t n = pwrite(fd, bytes, len, offset);
    call_lacked_space |= n < 0 && is_lack_of_space(errno);
    return n;
}

/* SQLite does not let fsync be replaced, but each file has its last errno. */
static int sync_errno(struct sqlite3 *raw)
{
    sqlite3_file *log = NULL;
    int error = 0;
    sqlite3_file_control(raw, NULL, SQLITE_FCNTL_JOURNAL_POINTER, (void *)&log);
    if (log != NULL && log->pMethods != NULL) {
        log->pMethods->xFileControl(log, SQLITE_FCNTL_LAST_ERRNO, &error);
    }
    if (error == 0) {
        sqlite3_file_control(raw, NULL, SQLITE_FCNTL_LAST_ERRNO, &error);
    }
    return error;
}

static bool is_disk_full(struct sqlite3 *raw, int rc)
{
    bool lacked_space = call_lacked_space;
    call_lacked_space = false;
    if (rc == SQLITE_IOERR_FSYNC) {
        return is_lack_of_space(sync_errno(raw));
    }
    bool is_io = (rc & 0xff) == SQLITE_IOERR || (rc & 0xff) == SQLITE_CANTOPEN;
    return (rc & 0xff) == SQLITE_FULL || (is_io && lacked_space);
}

/* ---- connections ---- */

static enum err_code code_of(struct sqlite3 *raw, int rc)
{
    if (is_disk_full(raw, rc)) {
        return ERR_FULL;
    }
    switch (rc & 0xff) {
    case SQLITE_BUSY:
    case SQLITE_LOCKED:
        return ERR_LOCKED;
    case SQLITE_CORRUPT:
    case SQLITE_NOTADB:
        return ERR_CORRUPT;
    case SQLITE_PERM:
    case SQLITE_READONLY:
    case SQLITE_AUTH:
        return ERR_DENIED;
    case SQLITE_NOMEM:
        return ERR_NOMEM;
    case SQLITE_TOOBIG:
        return ERR_TOOBIG;
    case SQLITE_IOERR:
    case SQLITE_CANTOPEN:
        return ERR_IO;
    case SQLITE_INTERRUPT:
        return ERR_TIMEOUT;
    default:
        return ERR_INTERNAL;
    }
}

enum err_code db_error(struct db *db, int rc, const char *doing, struct err *err)
{
    const char *text = db->raw == NULL ? sqlite3_errstr(rc) : sqlite3_errmsg(db->raw);
    enum err_code code = code_of(db->raw, rc);
    if (code == ERR_CORRUPT) {
        return err_set(
            err, code,
            "'%s' is damaged or not a winnow store: %s; move the home aside, "
            "then put a winnow backup in its place or start again",
            db->path, text);
    }
    return err_set(err, code, "cannot %s '%s': %s", doing, db->path,
                   code == ERR_FULL ? FULL_CAUSE : text);
}

void db_fail(struct db *db, enum err_code code, const char *fmt, ...)
{
    if (!db_ok(db)) {
        return;
    }
    char text[2 * ERR_MSG_SIZE]; /* err_set cuts it visibly */
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    IGNORE_ERR(err_set(&db->failure, code, "%s", text), "remembered");
}

void db_note(struct db *db, enum err_code code)
{
    if (code != ERR_OK) {
        db_fail(db, code, "%s", err_text(code)); /* unless the callee said more */
    }
}

enum err_code db_end(struct db *db, struct err *err)
{
    enum err_code code = db->failure.code;
    if (code != ERR_OK && err != &db->failure) {
        if (err != NULL) {
            *err = db->failure;
        }
        db->failure.code = ERR_OK;
    }
    return code;
}

/* SQLite would count the memory it uses, under a lock for which reading threads wait at
 * every allocation: a tenth of the time of a search. Nobody asks for that count. */
static void configure_sqlite(void)
{
    IGNORE_ERR(sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0), "SQLite is in use already");
    sqlite3_vfs *vfs = sqlite3_vfs_find("unix");
    vfs->xSetSystemCall(vfs, "open", (sqlite3_syscall_ptr)watched_open);
    vfs->xSetSystemCall(vfs, "pwrite", (sqlite3_syscall_ptr)watched_pwrite);
    vfs->xSetSystemCall(vfs, "pwrite64", (sqlite3_syscall_ptr)watched_pwrite);
}

void db_setup(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, configure_sqlite);
}

/* text_number(TEXT): the number that it is, else NULL. */
static void text_number(sqlite3_context *context, int len, sqlite3_value **values)
{
    double number = 0;
    ASSERT(len == 1);
    const char *text = (const char *)sqlite3_value_text(values[0]);
    if (text != NULL && num_parse_f64_ext(str_from(text), &number) == ERR_OK
        && !isnan(number)) {
        sqlite3_result_double(context, number);
    }
}

/* param_matches(KIND, VALUE, TEXT), for a row of `params`. */
static void sql_param_matches(sqlite3_context *context, int len, sqlite3_value **values)
{
    ASSERT(len == 3);
    enum value_kind kind = (enum value_kind)sqlite3_value_int(values[0]);
    const char *stored = (const char *)sqlite3_value_text(values[1]);
    const char *wanted = (const char *)sqlite3_value_text(values[2]);
    sqlite3_result_int(context, stored != NULL && wanted != NULL
                                    && param_matches(kind, stored, wanted));
}

/* current_user(): the caller as the owner of sweeps; NULL for the home's owner. */
static void current_user(sqlite3_context *context, int, sqlite3_value **)
{
    const struct db *db = sqlite3_user_data(context);
    sqlite3_result_text(context, db->user, -1, SQLITE_STATIC);
}

struct sweep_facts db_sweep_facts(struct db *db, const char *text)
{
    if (text == NULL) {
        return sweep_facts_of(NULL);
    }
    if (db->facts_text == NULL || strcmp(db->facts_text, text) != 0) {
        mem_free(db->facts_text);
        db->facts_text = mem_strdup(text);
        db->facts = sweep_facts_of(text);
    }
    return db->facts;
}

/* has_objective(TEXT) and has_keep_rule(TEXT), for a sweep file. */
static void has_objective(sqlite3_context *context, int len, sqlite3_value **values)
{
    ASSERT(len == 1);
    const char *text = (const char *)sqlite3_value_text(values[0]);
    sqlite3_result_int(context,
                       db_sweep_facts(sqlite3_user_data(context), text).has_objective);
}

static void has_keep_rule(sqlite3_context *context, int len, sqlite3_value **values)
{
    ASSERT(len == 1);
    const char *text = (const char *)sqlite3_value_text(values[0]);
    sqlite3_result_int(context,
                       db_sweep_facts(sqlite3_user_data(context), text).has_keep_rule);
}

/* data_split(TEXT): the enum data_phase that a name such as "fold2_val" mentions. */
static void data_split(sqlite3_context *context, int len, sqlite3_value **values)
{
    ASSERT(len == 1);
    const char *name = (const char *)sqlite3_value_text(values[0]);
    sqlite3_result_int(context, (int)name_phase(str_from(name)));
}

static const struct {
    const char *name;
    int arguments;
    int flags;
    void (*call)(sqlite3_context *context, int len, sqlite3_value **values);
} functions[] = {
    { "text_number", 1, SQLITE_DETERMINISTIC, text_number },
    { "param_matches", 3, SQLITE_DETERMINISTIC, sql_param_matches },
    { "current_user", 0, 0, current_user },
    { "has_objective", 1, SQLITE_DETERMINISTIC, has_objective },
    { "data_split", 1, SQLITE_DETERMINISTIC, data_split },
    { "has_keep_rule", 1, SQLITE_DETERMINISTIC, has_keep_rule },
};

static enum err_code open_file(struct db *db,
                               const char *path,
                               const char *uri,
                               bool readonly,
                               const char *vfs,
                               struct err *err)
{
    db_setup();
    memset(db, 0, sizeof *db);
    db->path = mem_strdup(path);
    int flags = SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_EXRESCODE;
    flags |= readonly ? SQLITE_OPEN_READONLY : SQLITE_OPEN_READWRITE;
    flags |= uri != NULL ? SQLITE_OPEN_URI : 0;
    int rc = sqlite3_open_v2(uri != NULL ? uri : path, &db->raw, flags, vfs);
    if (rc != SQLITE_OK) {
        return db_error(db, rc, "open", err);
    }
    rc = sqlite3_busy_timeout(db->raw, DB_BUSY_TIMEOUT_MS);
    /* Restores the usual LIKE, with which filters in memory agree. */
    if (rc == SQLITE_OK && sqlite3_compileoption_used("ENABLE_ICU")) {
        rc =
            sqlite3_exec(db->raw, "PRAGMA case_sensitive_like = OFF", NULL, NULL, NULL);
    }
    for (size_t i = 0; i < ARRAY_LEN(functions) && rc == SQLITE_OK; i++) {
        rc = sqlite3_create_function_v2(
            db->raw, functions[i].name, functions[i].arguments,
            SQLITE_UTF8 | functions[i].flags, db, functions[i].call, NULL, NULL, NULL);
    }
    return rc == SQLITE_OK ? ERR_OK : db_error(db, rc, "open", err);
}

enum err_code db_open(struct db *db, const char *path, bool readonly, struct err *err)
{
    return open_file(db, path, NULL, readonly, NULL, err);
}

enum err_code
db_open_vfs(struct db *db, const char *path, const char *vfs, struct err *err)
{
    return open_file(db, path, NULL, false, vfs, err);
}

/* SQLite ignores the write-ahead log of an immutable file. If there is one, exclusive
 * mode keeps its index in private memory instead of a -shm file. */
enum err_code db_open_unshared(struct db *db, const char *path, struct err *err)
{
    AUTO_FREE char *wal = mem_printf("%s-wal", path);
    AUTO_STRBUF struct strbuf uri = STRBUF_INIT(SIZE_MAX / 2);
    strbuf_adds(&uri, "file:");
    for (const char *at = path; *at != '\0'; at++) {
        strbuf_addf(&uri, "%%%02x", (unsigned char)*at);
    }
    strbuf_adds(&uri, fsx_exists(wal) ? "" : "?immutable=1");
    enum err_code code =
        open_file(db, path, strbuf_cstr(&uri), true, DB_VFS_NO_LOCKS, err);
    return code == ERR_OK ? db_exec(db, "PRAGMA locking_mode = EXCLUSIVE", err) : code;
}

void db_close(struct db *db)
{
    for (size_t i = 0; i < SQL_NR; i++) {
        IGNORE_ERR(sqlite3_finalize(db->stmts[i].raw), "repeats the statement's error");
        db->stmts[i].raw = NULL;
    }
    if (db->raw != NULL) {
        int rc = sqlite3_close(db->raw);
        ASSERT(rc == SQLITE_OK);
        db->raw = NULL;
    }
    mem_free(mem_take(&db->facts_text));
    mem_free(db->path);
    db->path = NULL;
}

enum err_code db_exec(struct db *db, const char *sql, struct err *err)
{
    int rc = sqlite3_exec(db->raw, sql, NULL, NULL, NULL);
    return rc == SQLITE_OK ? ERR_OK : db_error(db, rc, "use", err);
}

enum err_code
db_number(struct db *db, const char *sql, int64_t *value_out, struct err *err)
{
    sqlite3_stmt *raw = NULL;
    int rc = sqlite3_prepare_v2(db->raw, sql, -1, &raw, NULL);
    if (rc == SQLITE_OK) {
        rc = sqlite3_step(raw);
    }
    enum err_code code = ERR_OK;
    if (rc == SQLITE_ROW) {
        *value_out = sqlite3_column_int64(raw, 0);
    } else {
        code = db_error(db, rc, "read", err);
    }
    IGNORE_ERR(sqlite3_finalize(raw), "repeats the statement's error");
    return code;
}

/* Steps between two looks at the limit. */
#define STEPS_CHECKED 1000

static int on_steps(void *ctx)
{
    struct db *db = ctx;
    db->steps_left -= STEPS_CHECKED;
    return db->steps_left <= 0 ? 1 : 0;
}

void db_limit(struct db *db, int64_t steps)
{
    db->steps_left = steps;
    sqlite3_progress_handler(db->raw, steps == 0 ? 0 : STEPS_CHECKED, on_steps, db);
}

static int prepare(struct stmt *stmt, const char *sql, unsigned flags)
{
    const struct db *db = stmt->db;
    AUTO_FREE char *translated = db->translate != NULL ? db->translate(sql) : NULL;
    return sqlite3_prepare_v3(db->raw, translated != NULL ? translated : sql, -1, flags,
                              &stmt->raw, NULL);
}

enum err_code
stmt_open(struct stmt *stmt, struct db *db, const char *sql, struct err *err)
{
    *stmt = (struct stmt){ .db = db };
    int rc = prepare(stmt, sql, 0);
    return rc == SQLITE_OK ? ERR_OK : db_error(db, rc, "read", err);
}

void stmt_again(struct stmt *stmt)
{
    stmt_end(stmt);
    stmt->at = 0;
    stmt->rc = SQLITE_OK;
}

void stmt_close(struct stmt *stmt)
{
    IGNORE_ERR(sqlite3_finalize(stmt->raw), "repeats the statement's error");
    stmt->raw = NULL;
}

struct stmt *stmt_use(struct db *db, enum sql_id id)
{
    struct stmt *stmt = &db->stmts[id];
    stmt->at = 0;
    stmt->rc = SQLITE_OK;
    if (stmt->raw == NULL) {
        stmt->db = db;
        stmt->rc = prepare(stmt, sql_texts[id], SQLITE_PREPARE_PERSISTENT);
    }
    return stmt;
}

struct stmt *stmt_of(struct db *db, enum sql_id id, uint64_t key)
{
    struct stmt *stmt = stmt_use(db, id);
    bind_u64(stmt, key);
    return stmt;
}

static void note(struct stmt *stmt, int rc)
{
    if (rc != SQLITE_OK && stmt->rc == SQLITE_OK) {
        stmt->rc = rc;
    }
}

void bind_i64(struct stmt *stmt, int64_t value)
{
    note(stmt, sqlite3_bind_int64(stmt->raw, ++stmt->at, value));
}

void bind_u64(struct stmt *stmt, uint64_t value)
{
    bind_i64(stmt, (int64_t)value);
}

void bind_f64(struct stmt *stmt, double value)
{
    note(stmt, sqlite3_bind_double(stmt->raw, ++stmt->at, value));
}

void bind_null(struct stmt *stmt)
{
    note(stmt, sqlite3_bind_null(stmt->raw, ++stmt->at));
}

void bind_text(struct stmt *stmt, const char *text)
{
    note(stmt, sqlite3_bind_text(stmt->raw, ++stmt->at, text, -1, SQLITE_STATIC));
}

void bind_blob(struct stmt *stmt, const void *bytes, size_t len)
{
    const void *from = len == 0 ? "" : bytes;
    note(stmt, sqlite3_bind_blob64(stmt->raw, ++stmt->at, from, len, SQLITE_STATIC));
}

enum err_code stmt_row(struct stmt *stmt, bool *row_out, struct err *err)
{
    int rc = stmt->rc;
    if (rc == SQLITE_OK) {
        rc = sqlite3_step(stmt->raw);
    }
    if (rc == SQLITE_ROW) {
        *row_out = true;
        return ERR_OK;
    }
    enum err_code code = ERR_OK;
    if (rc != SQLITE_DONE) {
        code = db_error(stmt->db, rc, "use", err);
    }
    IGNORE_ERR(sqlite3_reset(stmt->raw), "repeats the step's error");
    *row_out = false;
    return code;
}

enum err_code stmt_run(struct stmt *stmt, struct err *err)
{
    bool row = false;
    enum err_code code = stmt_row(stmt, &row, err);
    ASSERT(!row);
    return code;
}

bool stmt_next(struct stmt *stmt)
{
    bool row = false;
    if (db_ok(stmt->db)) {
        db_note(stmt->db, stmt_row(stmt, &row, &stmt->db->failure));
    } else {
        stmt_end(stmt);
    }
    return row;
}

void stmt_do(struct stmt *stmt)
{
    bool row = stmt_next(stmt);
    ASSERT(!row);
}

int64_t stmt_i64(struct stmt *stmt, int64_t none)
{
    if (!stmt_next(stmt)) {
        return none;
    }
    int64_t value = col_i64(stmt, 0);
    stmt_end(stmt);
    return value;
}

uint64_t stmt_u64(struct stmt *stmt)
{
    return (uint64_t)stmt_i64(stmt, 0);
}

int db_changes(const struct db *db)
{
    return sqlite3_changes(db->raw);
}

void db_reset(struct db *db)
{
    for (size_t i = 0; i < SQL_NR; i++) {
        if (db->stmts[i].raw != NULL) {
            stmt_end(&db->stmts[i]);
        }
    }
}

void stmt_end(struct stmt *stmt)
{
    IGNORE_ERR(sqlite3_reset(stmt->raw), "repeats the step's error");
}

bool col_is_text(struct stmt *stmt, int column)
{
    return sqlite3_column_type(stmt->raw, column) == SQLITE_TEXT;
}

bool col_is_null(struct stmt *stmt, int column)
{
    return sqlite3_column_type(stmt->raw, column) == SQLITE_NULL;
}

int64_t col_i64(struct stmt *stmt, int column)
{
    return sqlite3_column_int64(stmt->raw, column);
}

uint64_t col_u64(struct stmt *stmt, int column)
{
    return (uint64_t)sqlite3_column_int64(stmt->raw, column);
}

uint32_t col_u32(struct stmt *stmt, int column)
{
    return (uint32_t)sqlite3_column_int64(stmt->raw, column);
}

double col_f64(struct stmt *stmt, int column)
{
    bool is_null = sqlite3_column_type(stmt->raw, column) == SQLITE_NULL;
    return is_null ? (double)NAN : sqlite3_column_double(stmt->raw, column);
}

const char *col_text(struct stmt *stmt, int column)
{
    return (const char *)sqlite3_column_text(stmt->raw, column);
}

const void *col_blob(struct stmt *stmt, int column, size_t *len_out)
{
    const void *bytes = sqlite3_column_blob(stmt->raw, column);
    *len_out = (size_t)sqlite3_column_bytes(stmt->raw, column);
    return bytes;
}
