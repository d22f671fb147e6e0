/* SPDX-License-Identifier: Apache-2.0 */
/* stmt.h – a database connection and its named statements, each prepared at its first
 * use and kept. Values are bound in the order of the question marks; the first failure
 * is remembered and reported by stmt_run or stmt_row, so binding needs no checks.
 *
 * The connection remembers its first failure as well. What is given no `err` does
 * nothing from then on: statements do not run, rows are over, pieces of answers stay
 * empty. So whoever answers or applies reads like the list of what it does, and asks
 * once, at its end:
 *
 *     struct stmt *row = stmt_of(db, SQL_TAGS_OF, run);
 *     while (stmt_next(row)) {
 *         …
 *     }
 *     return db_end(db, err);
 *
 * Who forgets to ask is found out: no transaction begins while there is a failure, and
 * none is committed. */
#ifndef STORE_STMT_H
#define STORE_STMT_H

#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "core/spec/spec_facts.h"

struct sqlite3;
struct sqlite3_stmt;

/* Events of coordinators, sweeps and agents: all but those of trials. The first term
 * is for inserts into the partial index: for IN, SQLite fills a temporary table each
 * time. Older stores have that index with the second term alone. */
#define SQL_EVENTS_RARE "kind NOT BETWEEN 5 AND 16 AND kind IN (1, 2, 3, 4, 17, 18, 28)"
/* Agents, pools and jobs. */
#define SQL_EVENTS_JOBS "kind NOT BETWEEN 5 AND 16 AND kind IN (4, 26, 27)"
/* The kind of an event that is no record, but refers to a change of the registry. */
#define EVENT_REGISTRY     0
#define SQL_EVENT_REGISTRY "0"
/* Whether a row of `artifacts` is the config file that a trial or its repeat received.
 * Such files often hold passwords. */
#define SQL_IS_TRIAL_CONFIG                                                            \
    "(path GLOB 'config/*' AND EXISTS (SELECT 1 FROM main.runs cr"                     \
    " CROSS JOIN main.runs ct ON ct.id = iif(cr.kind = 2, cr.id, cr.parent)"           \
    " CROSS JOIN main.sweeps cs ON cs.run = ct.parent"                                 \
    " CROSS JOIN main.sweep_revisions cv ON cv.sweep = cs.id"                          \
    " WHERE cr.id = artifacts.run AND instr(cv.text, 'config')))"

#define SQL_HAS_USERS                                                                  \
    "EXISTS (SELECT 1 FROM subjects WHERE id > 0 AND name NOT GLOB '@*')"
/* Whether a sweep or run with that owner is the caller's; as sweep_is_own. */
#define SQL_IS_OWN(owner) "(NOT " SQL_HAS_USERS " OR " owner " IS current_user())"

enum sql_id {
#define X(name, text) SQL_##name,
#include "store/sql.def"
#undef X
    SQL_NR
};

struct db;

struct stmt {
    struct sqlite3_stmt *raw; /* NULL until the first use */
    struct db *db;
    int rc; /* first failure since stmt_use, else 0 */
    int at; /* index of the last bound value */
};

struct db {
    struct sqlite3 *raw;
    char *path;         /* for messages */
    struct err failure; /* the first one, see db_end */
    int64_t steps_left; /* see db_limit */
    const char *user;   /* the result of current_user() in SQL; borrowed */
    /* Rewrites each statement before it is prepared; NULL: none. The result is owned.
     */
    char *(*translate)(const char *sql);
    struct stmt stmts[SQL_NR];
    char *facts_text; /* the sweep file that `facts` were read from; NULL: none yet */
    struct sweep_facts facts;
    int64_t recent_sweep; /* of the trial that was last found by its id */
};

/* sweep_facts_of, which remembers the last file: a query may ask for each trial. */
struct sweep_facts db_sweep_facts(struct db *db, const char *text);

/* For the whole process, before the first connection; later it changes nothing. */
void db_setup(void);
/* How long a statement waits for another process's lock. */
#define DB_BUSY_TIMEOUT_MS 5000
/* Opens the file; it must exist. `readonly` connections cannot write. */
enum err_code db_open(struct db *db, const char *path, bool readonly, struct err *err);
/* The same for writing, through the VFS of that name. */
enum err_code
db_open_vfs(struct db *db, const char *path, const char *vfs, struct err *err);
#define DB_VFS_NO_LOCKS no_locks_vfs()
const char *no_locks_vfs(void);
/* Opens the file read-only, without locks and without creating files beside it. Nobody
 * may write it meanwhile. */
enum err_code db_open_unshared(struct db *db, const char *path, struct err *err);
/* Zeroed and half-opened connections are fine. */
void db_close(struct db *db);

/* Runs one or more statements without results. */
enum err_code db_exec(struct db *db, const char *sql, struct err *err);
/* The number a statement of one row and column yields. */
enum err_code
db_number(struct db *db, const char *sql, int64_t *value_out, struct err *err);
/* Translates a SQLite result code of the connection's last call. */
enum err_code db_error(struct db *db, int rc, const char *doing, struct err *err);

/* From now on statements may take so many steps of SQLite's machine together (a step is
 * some 10 ns), then they end with ERR_TIMEOUT. 0: no limit. */
void db_limit(struct db *db, int64_t steps);

/* ---- the first failure ---- */

static inline bool db_ok(const struct db *db)
{
    return db->failure.code == ERR_OK;
}
/* A failure of the caller's own, unless there is one already. */
void db_fail(struct db *db, enum err_code code, const char *fmt, ...) PRINTF_LIKE(3, 4);
/* Calls something that gives a code and takes &db->failure as its `err`; but not after
 * a failure. */
#define DB_TRY(db, call) (db_ok(db) ? db_note((db), (call)) : (void)0)
/* The same when it was called already. */
void db_note(struct db *db, enum err_code code);
/* Gives the first failure and forgets it; &db->failure keeps it. */
enum err_code db_end(struct db *db, struct err *err);

/* ---- statements ---- */

/* A statement of the caller's own, from text without anything of users in it; ready for
 * binding. */
enum err_code
stmt_open(struct stmt *stmt, struct db *db, const char *sql, struct err *err);
/* Ready for binding again. */
void stmt_again(struct stmt *stmt);
/* Zeroed ones are fine. */
void stmt_close(struct stmt *stmt);
#define AUTO_STMT CLEANUP(stmt_close)

/* The statement, ready for binding. */
struct stmt *stmt_use(struct db *db, enum sql_id id);
/* … with its first value, the key of what it is about. */
struct stmt *stmt_of(struct db *db, enum sql_id id, uint64_t key);
void bind_i64(struct stmt *stmt, int64_t value);
/* The 64 bits as they are. */
void bind_u64(struct stmt *stmt, uint64_t value);
void bind_f64(struct stmt *stmt, double value); /* NaN becomes NULL */
void bind_null(struct stmt *stmt);
/* Borrowed until the statement has run; NULL becomes NULL. */
void bind_text(struct stmt *stmt, const char *text);
void bind_blob(struct stmt *stmt, const void *bytes, size_t len);

/* Runs a statement that gives no rows. */
void stmt_do(struct stmt *stmt);
/* Whether there is another row; if not, the statement is reset. Whoever wants one row
 * only ends it with stmt_end. */
bool stmt_next(struct stmt *stmt);
/* The first column of the only row, `none` without one. */
int64_t stmt_i64(struct stmt *stmt, int64_t none);
uint64_t stmt_u64(struct stmt *stmt); /* 0 without one */

/* Runs a statement without rows, whatever failed before. */
enum err_code stmt_run(struct stmt *stmt, struct err *err);
/* Next row, or *row_out false at the end, when the statement is reset. */
enum err_code stmt_row(struct stmt *stmt, bool *row_out, struct err *err);
/* Rows that the last insert, update or delete changed. */
int db_changes(const struct db *db);
/* Ends every statement that is not at its last row. */
void db_reset(struct db *db);
/* Ends a statement before its last row. */
void stmt_end(struct stmt *stmt);

bool col_is_text(struct stmt *stmt, int column);
bool col_is_null(struct stmt *stmt, int column);
int64_t col_i64(struct stmt *stmt, int column);
uint64_t col_u64(struct stmt *stmt, int column);
uint32_t col_u32(struct stmt *stmt, int column);
double col_f64(struct stmt *stmt, int column); /* NULL gives NaN */
/* Borrowed until the next row; NULL for NULL. */
const char *col_text(struct stmt *stmt, int column);
const void *col_blob(struct stmt *stmt, int column, size_t *len_out);

#endif
