/* SPDX-License-Identifier: Apache-2.0 */
/* copy.c – copies the database with SQLite's backup API, while its writer continues. */
#include "store/copy.h"

#include <sqlite3.h>

#include "base/sys/fsx.h"
#include "store/source.h"
#include "store/stmt.h"

/* The copy gets a new home id, so that agents drop their work. If a home with the same
 * id went back in time, they would keep reports that it never requests and skip those
 * that it lost. The copy may be on a file system without shared memory; no other
 * process uses it yet. */
static enum err_code renew_id(struct db *copy, struct err *err)
{
    DB_TRY(copy, db_exec(copy, "PRAGMA locking_mode = EXCLUSIVE", &copy->failure));
    stmt_do(stmt_use(copy, SQL_HOME_ID_RENEW));
    return db_end(copy, err);
}

/* A single step copies one consistent state; with several, each write would restart the
 * copy. */
enum err_code store_copy_pages(struct db *from, struct db *to, struct err *err)
{
    sqlite3_backup *backup = sqlite3_backup_init(to->raw, "main", from->raw, "main");
    int rc = backup != NULL ? sqlite3_backup_step(backup, -1) : SQLITE_ERROR;
    IGNORE_ERR(sqlite3_backup_finish(backup), "repeats the step's error");
    if (rc != SQLITE_DONE && db_error(to, rc, "write", err) == ERR_FULL) {
        return ERR_FULL;
    }
    return rc == SQLITE_DONE ? ERR_OK
                             : err_set(err, ERR_IO, "cannot copy '%s': %s", from->path,
                                       sqlite3_errstr(rc));
}

enum err_code store_copy(const char *home,
                         const char *path,
                         store_copy_fn before,
                         void *ctx,
                         struct err *err)
{
    struct db from = { .raw = NULL };
    struct db to = { .raw = NULL };
    struct source source = { .lock_path = NULL };
    enum err_code code = fsx_write_atomic(path, "", 0, 0600, err);
    code = code == ERR_OK ? source_open(home, &source, &from, err) : code;
    /* The pages are read in this transaction too; closing ends it. */
    code = code == ERR_OK ? db_exec(&from, "BEGIN", err) : code;
    if (code == ERR_OK && before != NULL && !before(ctx, &from)) {
        code = err_set(err, ERR_AGAIN, "'%s' changed while it was copied", home);
    }
    code = code == ERR_OK ? db_open(&to, path, false, err) : code;
    code = code == ERR_OK ? store_copy_pages(&from, &to, err) : code;
    code = code == ERR_OK ? renew_id(&to, err) : code;
    db_close(&from);
    db_close(&to);
    source_close(&source);
    return code;
}
