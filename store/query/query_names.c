/* SPDX-License-Identifier: Apache-2.0 */
/* query_names.c – the `names` query: the names of the params, metrics and tags of a set
 * of runs, so that a table can print its header first.
 *
 * The complete list requires reading all data of the runs. Two variants are fast:
 * `some` reads an even sample of the runs, and `among` checks only the words of a given
 * string. */

#include "store/query/query.h"

#include "base/minmax.h"

#define SOME_MAX 1000

/* Trials of a sweep, evenly from the first to the last; other runs as they are. */
static void add_some(struct store_reader *reader,
                     struct sql *sql,
                     const struct ref *ref,
                     int64_t some)
{
    int64_t last = stmt_i64(stmt_of(&reader->db, SQL_TRIAL_LAST, ref->run), 0);
    some = MIN_OF(last + 1, some);
    sql_add(sql, " WHERE x.run IN (0");
    for (int64_t i = 0; i < some; i++) {
        struct stmt *run = stmt_of(&reader->db, SQL_REF_NUMBER, ref->run);
        bind_i64(run, some > 1 ? i * last / (some - 1) : last);
        sql_add(sql, ", ");
        sql_add_i64(sql, (int64_t)stmt_u64(run));
    }
    sql_add(sql, ")");
}

/* Runs whose names are asked for: all, the children of one, or one. */
static void add_runs(struct sql *sql, const struct ref *ref, bool with_parent)
{
    if (ref->run == 0) {
        return;
    }
    sql_add(sql, " WHERE x.run IN (SELECT id FROM runs WHERE ");
    sql_add(sql, ref->kind == RUN_SWEEP ? "parent = " : "id = ");
    sql_add_i64(sql, (int64_t)ref->run);
    sql_add(sql, ")");
    if (with_parent) { /* trials have the tags of their sweep */
        sql_add(sql, " OR x.run = ");
        sql_add_i64(sql, (int64_t)(ref->kind == RUN_SWEEP ? ref->run : ref->parent));
    }
}

static void put_names(struct store_reader *reader,
                      const char *table,
                      const struct ref *ref,
                      int64_t some,
                      json_t *result)
{
    bool tags = table[0] == 't';
    AUTO_SQL struct sql sql;
    json_t *names = put_array(result, table[0] == 'l' ? "metrics" : table);
    sql_init(&sql);
    sql_add(&sql, "SELECT n.name FROM names n WHERE n.id IN (SELECT x.key FROM ");
    sql_add(&sql, table);
    sql_add(&sql, " x");
    if (some > 0 && ref->kind == RUN_SWEEP && !tags) {
        add_some(reader, &sql, ref, some);
    } else {
        add_runs(&sql, ref, tags);
    }
    sql_add(&sql, ") ORDER BY n.id");
    AUTO_STMT struct stmt row = sql_open(&sql, &reader->db);
    sql_bind(&sql, &row);
    while (stmt_next(&row)) {
        json_t *name = json_string(col_text(&row, 0));
        if (name != NULL) { /* no tool could show one that is no UTF-8 */
            json_push(names, name);
        }
    }
}

/* Whether a name stands in the text between commas, maybe behind "params." or
 * "metrics.". Names may hold commas themselves. */
static bool is_among(const char *name, const char *text)
{
    static const char ends[] = ", ";
    size_t len = strlen(name);
    const char *at = len > 0 ? strstr(text, name) : NULL;
    while (at != NULL) {
        bool begins = at == text || strchr(", .", at[-1]) != NULL;
        if (begins && (at[len] == '\0' || strchr(ends, at[len]) != NULL)) {
            return true;
        }
        at = strstr(at + 1, name);
    }
    return false;
}

/* Among the runs, or all runs when `run` is 0; stops at the first that has it. */
static bool has_param(struct store_reader *reader, int64_t key, uint64_t run)
{
    struct stmt *row =
        stmt_use(&reader->db, run != 0 ? SQL_PARAM_BELOW : SQL_PARAM_ANYWHERE);
    bind_i64(row, key);
    if (run != 0) {
        bind_u64(row, run);
    }
    return stmt_i64(row, 0) != 0;
}

static bool has_metric(struct store_reader *reader, int64_t key, uint64_t run)
{
    struct stmt *row = stmt_use(&reader->db, SQL_METRIC_BELOW);
    bind_i64(row, key);
    bind_u64(row, run);
    return stmt_i64(row, 0) != 0;
}

static json_t *
names_among(struct store_reader *reader, const struct ref *ref, const char *text)
{
    json_t *result = json_object();
    json_t *params = put_array(result, "params");
    json_t *metrics = put_array(result, "metrics");
    struct stmt *row = stmt_use(&reader->db, SQL_NAMES_WITHIN);
    bind_text(row, text);
    while (stmt_next(row)) {
        const char *name = col_text(row, 1);
        int64_t key = col_i64(row, 0);
        if (!is_among(name, text)) {
            continue;
        }
        if (has_param(reader, key, ref->run)) {
            json_push(params, json_string(name));
        }
        if (has_metric(reader, key, ref->run)) {
            json_push(metrics, json_string(name));
        }
    }
    return result;
}

json_t *query_names(struct store_reader *reader, struct json_reader *args)
{
    const char *text = NULL;
    const char *among = NULL;
    int64_t some = 0;
    json_read_opt_str(args, "of", &text);
    json_read_opt_str(args, "among", &among);
    json_read_opt_i64(args, "some", &some);
    if (some < 0 || some > SOME_MAX) {
        json_reader_fail(args, ERR_USAGE, "'some' must be 1 to %d", SOME_MAX);
    }
    AUTO_REF struct ref ref = ref_find(reader, text);
    if (among != NULL) {
        return names_among(reader, &ref, among);
    }
    json_t *result = json_object();
    put_names(reader, "params", &ref, some, result);
    put_names(reader, "latest", &ref, some, result);
    put_names(reader, "tags", &ref, some, result);
    return result;
}
