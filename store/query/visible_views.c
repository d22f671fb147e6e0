/* SPDX-License-Identifier: Apache-2.0 */
/* visible_views.c – shadows the tables of a restricted reader, and translates the two
 * constructs that views cannot serve: index hints, and the test for a top-level run. */
#include "store/query/query.h"

static const struct table {
    const char *name, *condition;
} tables[] = {
#define TABLE(name, condition) { #name, (condition) },
#include "store/query/visible_tables.def"
#undef TABLE
};

/* NULL if it is not listed. */
static const char *condition_of(struct str table)
{
    for (size_t i = 0; i < ARRAY_LEN(tables); i++) {
        if (str_eq_c(table, tables[i].name)) {
            return tables[i].condition;
        }
    }
    return NULL;
}

/* SQLite merges such a subquery into its statement, so the plan stays the same. */
static void add_visible_rows(struct strbuf *out, struct str table, struct str hint)
{
    const char *condition = condition_of(table);
    strbuf_addf(out, "SELECT *%s FROM main.%.*s%.*s WHERE %s",
                str_eq_c(table, "runs")
                    ? ", iif(may_read_run(parent), parent, NULL) AS visible_parent"
                    : "",
                (int)table.len, table.ptr, (int)hint.len, hint.ptr,
                condition != NULL ? condition : "0");
}

/* The word of `text` that ends at the offset `end`. */
static struct str word_before(const char *text, size_t end)
{
    size_t start = end;
    while (start > 0 && text[start - 1] != ' ') {
        start--;
    }
    return str_from_n(text + start, end - start);
}

/* Replaces "TABLE [ALIAS]" at the end of `out` by a subquery that has the hint. */
static void move_hint(struct strbuf *out, struct str hint)
{
    AUTO_FREE char *text = mem_strdup(strbuf_cstr(out));
    struct str alias = word_before(text, out->len);
    struct str table = alias;
    if (condition_of(table) == NULL && alias.ptr > text) {
        table = word_before(text, (size_t)(alias.ptr - text) - 1);
    }
    strbuf_truncate(out, (size_t)(table.ptr - text));
    strbuf_addc(out, '(');
    add_visible_rows(out, table, hint);
    strbuf_addf(out, ") %.*s", (int)alias.len, alias.ptr);
}

/* The index hint at the start of `sql`, with its leading space; empty if none. */
static struct str hint_at(const char *sql)
{
    static const char by[] = " INDEXED BY ";
    static const char none[] = " NOT INDEXED";
    size_t len = 0;
    if (strncmp(sql, by, sizeof by - 1) == 0) {
        len = sizeof by - 1 + strcspn(sql + sizeof by - 1, " ),");
    } else if (strncmp(sql, none, sizeof none - 1) == 0) {
        len = sizeof none - 1;
    }
    return str_from_n(sql, len);
}

/* Statements contain no text of users, which is always bound. */
static char *translate(const char *sql)
{
    static const char top_level[] = "parent IS NULL";
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(SIZE_MAX / 2);
    while (*sql != '\0') {
        struct str hint = hint_at(sql);
        if (hint.len > 0) {
            move_hint(&out, hint);
            sql += hint.len;
            continue;
        }
        if (strncmp(sql, top_level, sizeof top_level - 1) == 0) {
            strbuf_adds(&out, "visible_"); /* a hidden parent counts as none */
        }
        size_t len = 1 + strcspn(sql + 1, " p");
        strbuf_add(&out, sql, len);
        sql += len;
    }
    return strbuf_take(&out);
}

void visible_views_create(struct db *db)
{
    AUTO_STRBUF struct strbuf sql = STRBUF_INIT(SIZE_MAX / 2);
    strbuf_adds(&sql, "PRAGMA query_only = 0;");
    struct stmt *row = stmt_use(db, SQL_TABLE_NAMES);
    while (stmt_next(row)) {
        strbuf_addf(&sql, "CREATE TEMP VIEW %s AS ", col_text(row, 0));
        add_visible_rows(&sql, str_from(col_text(row, 0)), STR_LIT(""));
        strbuf_addc(&sql, ';');
    }
    strbuf_adds(&sql, "PRAGMA query_only = 1;");
    DB_TRY(db, db_exec(db, strbuf_cstr(&sql), &db->failure));
    db->translate = translate;
}
