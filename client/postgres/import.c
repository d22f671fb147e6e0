/* SPDX-License-Identifier: Apache-2.0 */
/* import.c – copies the tables of a PostgreSQL database to a temporary SQLite database.
 */
#include "client/postgres/internal.h"

/* Both databases quote identifiers in this way. */
#define QUOTED(name) "'\"' || replace(" name ", '\"', '\"\"') || '\"'"

/* clang-format off */
static const char columns_sql[] =
    "SELECT c.relname, a.attname, " QUOTED("c.relname") ", " QUOTED("a.attname") ", t.typname"
    " FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid"
    " JOIN pg_type t ON t.oid = a.atttypid"
    " WHERE c.relkind IN ('r', 'p') AND NOT c.relispartition AND pg_table_is_visible(c.oid)"
    " AND c.relnamespace <> 'pg_catalog'::regnamespace AND a.attnum > 0 AND NOT a.attisdropped"
    " ORDER BY c.relname, a.attnum";
/* clang-format on */

struct source_column {
    char *table; /* both quoted */
    char *name;
    enum column_type type;
    bool is_boolean;
    enum postgres_column_use use;
};

static void column_fini(struct source_column *column)
{
    mem_free(column->table);
    mem_free(column->name);
}

static struct source_column read_column(struct pg *pg, postgres_column_fn *use)
{
    const char *type = pg_text(pg, 4);
    struct source_column column = { .table = mem_strdup(pg_text(pg, 2)),
                                    .name = mem_strdup(pg_text(pg, 3)),
                                    .type = COLUMN_TEXT,
                                    .is_boolean = strcmp(type, "bool") == 0,
                                    .use = use(pg_text(pg, 0), pg_text(pg, 1)) };
    if (str_list_has(STR_LIT("bool int2 int4 int8"), ' ', type)) {
        column.type = COLUMN_INTEGER;
    } else if (str_list_has(STR_LIT("float4 float8"), ' ', type)) {
        column.type = COLUMN_REAL;
    }
    return column;
}

static void create_table(struct db *db,
                         const struct source_column *columns,
                         size_t len,
                         struct stmt *insert_out)
{
    static const char *const types[] = {
        [COLUMN_TEXT] = "TEXT", [COLUMN_INTEGER] = "INTEGER", [COLUMN_REAL] = "REAL"
    };
    AUTO_STRBUF struct strbuf create = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_STRBUF struct strbuf insert = STRBUF_INIT(SIZE_MAX / 2);
    strbuf_addf(&create, "CREATE TABLE %s (", columns->table);
    strbuf_addf(&insert, "INSERT INTO %s VALUES (", columns->table);
    for (size_t i = 0; i < len; i++) {
        char end = i + 1 < len ? ',' : ')';
        strbuf_addf(&create, "%s %s%c", columns[i].name, types[columns[i].type], end);
        strbuf_addf(&insert, "?%c", end);
    }
    DB_TRY(db, db_exec(db, strbuf_cstr(&create), &db->failure));
    DB_TRY(db, stmt_open(insert_out, db, strbuf_cstr(&insert), &db->failure));
}

/* SQLite's own conversion is exact for integers, but not for floats. */
static void
bind_value(struct stmt *insert, const struct source_column *column, const char *text)
{
    double real = 0;
    if (text != NULL && column->is_boolean) {
        bind_i64(insert, text[0] == 't');
    } else if (text != NULL && column->type == COLUMN_REAL
               && num_parse_f64_ext(str_from(text), &real) == ERR_OK) {
        bind_f64(insert, real);
    } else {
        bind_text(insert, text);
    }
}

static void copy_table(struct pg *pg,
                       struct db *db,
                       const struct source_column *columns,
                       size_t len)
{
    AUTO_STMT struct stmt insert = { .raw = NULL };
    AUTO_STRBUF struct strbuf select = STRBUF_INIT(SIZE_MAX / 2);
    for (size_t i = 0; i < len; i++) {
        strbuf_addf(&select, "%s %s", i > 0 ? "," : "SELECT",
                    columns[i].use == POSTGRES_SKIP ? "NULL" : columns[i].name);
    }
    strbuf_addf(&select, " FROM %s", columns->table);
    create_table(db, columns, len, &insert);
    pg_query(pg, strbuf_cstr(&select), NULL);
    while (db_ok(db) && pg_next(pg)) {
        stmt_again(&insert);
        for (size_t i = 0; i < len; i++) {
            bind_value(&insert, &columns[i], pg_text(pg, (int)i));
        }
        stmt_do(&insert);
    }
}

static void copy_tables(struct pg *pg,
                        struct db *db,
                        const struct source_column *columns,
                        size_t len)
{
    size_t first = 0;
    for (size_t end = 1; end <= len && db_ok(db); end++) {
        if (end == len || strcmp(columns[end].table, columns[first].table) != 0) {
            copy_table(pg, db, &columns[first], end - first);
            first = end;
        }
    }
    for (size_t i = 0; i < len; i++) {
        if (columns[i].use == POSTGRES_COPY_AND_INDEX) {
            AUTO_FREE char *sql = mem_printf("CREATE INDEX winnow_%zu ON %s (%s)", i,
                                             columns[i].table, columns[i].name);
            DB_TRY(db, db_exec(db, sql, &db->failure));
        }
    }
}

enum err_code postgres_import(const char *url,
                              postgres_column_fn *use,
                              struct db *out,
                              struct err *err)
{
    /* For an empty name, SQLite uses a private file that it unlinks immediately. */
    enum err_code code = db_open(out, "", false, err);
    if (code != ERR_OK) {
        return code;
    }
    VEC(struct source_column) columns = {};
    struct pg *pg = pg_open(url, false);
    pg_run(pg, "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET LOCAL "
               "extra_float_digits = 3");
    pg_query(pg, columns_sql, NULL);
    while (pg_next(pg)) {
        struct source_column column = read_column(pg, use);
        if (column.use == POSTGRES_SKIP_TABLE) {
            column_fini(&column);
        } else {
            vec_push(&columns, column);
        }
    }
    DB_TRY(out, db_exec(out, "BEGIN", &out->failure));
    copy_tables(pg, out, columns.ptr, columns.len);
    DB_TRY(out, db_exec(out, "COMMIT", &out->failure));
    pg_run(pg, "COMMIT");
    vec_fini_all(&columns, column_fini);
    code = pg_close(pg, err);
    return db_ok(out) ? code : db_end(out, err);
}
