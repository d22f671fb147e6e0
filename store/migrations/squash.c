/* SPDX-License-Identifier: Apache-2.0 */
/* squash.c – a build tool: `squash OUTPUT MIGRATION…` applies the migrations, and
 * writes the SQL that creates their schema directly. A new store uses that, because
 * SQLite parses the whole schema again after each ALTER TABLE. */
#include <sqlite3.h>
#include <stdio.h>

#define MIGRATION_BYTES_MAX (256 * 1024)

static const char schema_sql[] =
    "SELECT sql || ';' FROM sqlite_schema WHERE sql IS NOT NULL ORDER BY rowid";

/* Indexes name this function, but no row is passed to it here. */
static void unused_function(sqlite3_context *context, int len, sqlite3_value **args)
{
    (void)len;
    (void)args;
    sqlite3_result_error(context, "text_number is not available", -1);
}

static bool apply(sqlite3 *db, const char *path)
{
    static char sql[MIGRATION_BYTES_MAX];
    FILE *file = fopen(path, "r");
    if (file == NULL) {
        return false;
    }
    size_t len = fread(sql, 1, sizeof sql - 1, file);
    sql[len] = '\0';
    bool is_whole = feof(file) != 0;
    return fclose(file) == 0 && is_whole
           && sqlite3_exec(db, sql, NULL, NULL, NULL) == SQLITE_OK;
}

static int print_row(void *file, int len, char **values, char **names)
{
    (void)len;
    (void)names;
    return fprintf(file, "%s\n", values[0]) < 0;
}

static bool write_sql(sqlite3 *db, const char *path)
{
    FILE *file = fopen(path, "w");
    if (file == NULL) {
        return false;
    }
    bool ok = sqlite3_exec(db, schema_sql, print_row, file, NULL) == SQLITE_OK;
    return fclose(file) == 0 && ok;
}

int main(int argc, char **argv)
{
    sqlite3 *db = NULL;
    bool ok = argc > 2 && sqlite3_open(":memory:", &db) == SQLITE_OK
              && sqlite3_create_function(db, "text_number", 1,
                                         SQLITE_UTF8 | SQLITE_DETERMINISTIC, NULL,
                                         unused_function, NULL, NULL)
                     == SQLITE_OK;
    for (int i = 2; i < argc && ok; i++) {
        ok = apply(db, argv[i]);
    }
    ok = ok && write_sql(db, argv[1]);
    if (!ok) {
        (void)fprintf(stderr, "cannot squash the migrations: %s\n", sqlite3_errmsg(db));
    }
    sqlite3_close(db);
    return ok ? 0 : 1;
}
