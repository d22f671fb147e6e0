/* SPDX-License-Identifier: Apache-2.0 */
/* point_table.c – points in memory as a table that SQL reads.
 *
 * A thousand points inserted by one statement cost a third of what a thousand
 * statements cost: nothing is bound, begun or ended a row, and the cursor stays where
 * it is. Owns nothing: rows are borrowed while the statement runs. Knows SQLite's
 * virtual tables. Does not know where the points go. */
#include "store/store_internal.h"

#include <sqlite3.h>

#include "base/mem.h"

enum column {
    COLUMN_KEY,
    COLUMN_STEP,
    COLUMN_ATTEMPT,
    COLUMN_SEQ,
    COLUMN_TIME_MS,
    COLUMN_VALUE /* NULL: not a number */
};
static const char declaration[] =
    "CREATE TABLE points (key, step, attempt, seq, time_ms, value)";

struct table {
    sqlite3_vtab base;
    const struct point_source *source;
};

struct cursor {
    sqlite3_vtab_cursor base;
    const struct point_source *source;
    size_t at;
};

static struct cursor *cursor_of(sqlite3_vtab_cursor *base)
{
    return container_of(base, struct cursor, base);
}

static int on_connect(struct sqlite3 *raw,
                      void *source,
                      int,
                      const char *const *,
                      sqlite3_vtab **out,
                      char **)
{
    int rc = sqlite3_declare_vtab(raw, declaration);
    if (rc == SQLITE_OK) {
        struct table *table = mem_alloc(sizeof *table);
        table->source = source;
        *out = &table->base;
    }
    return rc;
}

static int on_disconnect(sqlite3_vtab *base)
{
    mem_free(container_of(base, struct table, base));
    return SQLITE_OK;
}

/* There is one way to read it: from the first to the last. */
static int on_plan(sqlite3_vtab *, sqlite3_index_info *)
{
    return SQLITE_OK;
}

static int on_open(sqlite3_vtab *base, sqlite3_vtab_cursor **out)
{
    struct cursor *cursor = mem_alloc(sizeof *cursor);
    cursor->source = container_of(base, struct table, base)->source;
    *out = &cursor->base;
    return SQLITE_OK;
}

static int on_close(sqlite3_vtab_cursor *base)
{
    mem_free(cursor_of(base));
    return SQLITE_OK;
}

static int on_first(sqlite3_vtab_cursor *base, int, const char *, int, sqlite3_value **)
{
    cursor_of(base)->at = 0;
    return SQLITE_OK;
}

static int on_next(sqlite3_vtab_cursor *base)
{
    cursor_of(base)->at++;
    return SQLITE_OK;
}

static int is_behind_last(sqlite3_vtab_cursor *base)
{
    const struct cursor *cursor = cursor_of(base);
    return cursor->at >= cursor->source->len;
}

static int on_column(sqlite3_vtab_cursor *base, sqlite3_context *out, int column)
{
    const struct cursor *cursor = cursor_of(base);
    const struct point_row *row = &cursor->source->rows[cursor->at];
    switch ((enum column)column) {
    case COLUMN_KEY:
        sqlite3_result_int64(out, cursor->source->keys[row->key]);
        break;
    case COLUMN_STEP:
        sqlite3_result_int64(out, row->step);
        break;
    case COLUMN_ATTEMPT:
        sqlite3_result_int64(out, row->attempt);
        break;
    case COLUMN_SEQ:
        sqlite3_result_int64(out, (int64_t)row->seq);
        break;
    case COLUMN_TIME_MS:
        sqlite3_result_int64(out, row->time_ms);
        break;
    case COLUMN_VALUE:
        sqlite3_result_double(out, row->value);
        break;
    }
    return SQLITE_OK;
}

static int on_rowid(sqlite3_vtab_cursor *base, sqlite3_int64 *out)
{
    *out = (sqlite3_int64)cursor_of(base)->at;
    return SQLITE_OK;
}

/* Without xCreate it exists in each connection it is given to, and in no schema. */
static const sqlite3_module point_module = {
    .xConnect = on_connect,
    .xBestIndex = on_plan,
    .xDisconnect = on_disconnect,
    .xOpen = on_open,
    .xClose = on_close,
    .xFilter = on_first,
    .xNext = on_next,
    .xEof = is_behind_last,
    .xColumn = on_column,
    .xRowid = on_rowid,
};

enum err_code
point_table_open(struct db *db, struct point_source *source, struct err *err)
{
    int rc = sqlite3_create_module(db->raw, "points", &point_module, source);
    return rc == SQLITE_OK ? ERR_OK : db_error(db, rc, "use", err);
}

size_t points_insert(struct store *store, uint64_t run, struct point_source source)
{
    store->points = source;
    stmt_do(stmt_of(&store->db, SQL_POINTS_INSERT, run));
    store->points = (struct point_source){};
    return db_ok(&store->db) ? (size_t)db_changes(&store->db) : 0;
}
