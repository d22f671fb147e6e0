/* SPDX-License-Identifier: Apache-2.0 */
/* test_filter_match.c – random conditions give the same result in memory and in SQL. */
#include "tests/unit/store/records.h"

#include <math.h>

#include "base/mem.h"
#include "base/rng.h"
#include "core/tracking/tracking.h"
#include "store/store_internal.h"
#include "store/track/search.h"

#define ROUNDS           4000
#define PICK(rng, array) ((array)[rng_below(rng, ARRAY_LEN(array))])

static const double numbers[] = { -1, 0, 0.001, 1, 10, INFINITY };
static const struct {
    enum value_kind kind;
    const char *text;
} params[] = {
    { VALUE_FLOAT, "1e-3" }, { VALUE_FLOAT, "0.001" }, { VALUE_STR, "1e-3" },
    { VALUE_INT, "10" },     { VALUE_FLOAT, "10.0" },  { VALUE_BOOL, "True" },
    { VALUE_BOOL, "true" },  { VALUE_NULL, "null" },   { VALUE_STR, "None" },
    { VALUE_LIST, "[1,2]" }, { VALUE_STR, "[1, 2]" },  { VALUE_STR, "nan" },
    { VALUE_STR, "" },       { VALUE_STR, "é" },       { VALUE_STR, "Aé" },
    { VALUE_STR, "É語a" },   { VALUE_STR, "a%" },      { VALUE_STR, "*" },
};

static char *draw_pattern(struct rng *rng)
{
    static const char *const parts[] = {
        "", "", "%", "%", "_", "_", "a", "é", "*", "["
    };
    struct strbuf pattern = STRBUF_INIT(100);
    for (int i = 0; i < 3; i++) {
        strbuf_adds(&pattern, PICK(rng, parts));
    }
    return strbuf_take(&pattern);
}

static struct filter_clause draw_clause(struct rng *rng)
{
    struct filter_clause clause = { .key.entity = FILTER_PARAM };
    clause.op = (enum filter_op)rng_below(rng, FILTER_OP_NR);
    clause.number = PICK(rng, numbers);
    if (clause.op == FILTER_LIKE || clause.op == FILTER_ILIKE) {
        clause.text = draw_pattern(rng);
    } else if (clause.op == FILTER_IN || clause.op == FILTER_NOT_IN) {
        for (uint64_t left = rng_below(rng, 4); left > 0; left--) {
            char *item = mem_strdup(PICK(rng, params).text);
            vec_push(&clause.list, item);
        }
    } else if (clause.op <= FILTER_LE && rng_below(rng, 2) == 0) {
        clause.text = mem_strdup(PICK(rng, params).text);
    }
    return clause;
}

static bool has_row(struct db *db, const struct sql *sql)
{
    AUTO_STMT struct stmt row = sql_open(sql, db);
    sql_bind(sql, &row);
    bool found = stmt_next(&row);
    assert_true(db_ok(db));
    return found;
}

static void check_text(struct db *db,
                       const struct filter_clause *clause,
                       enum value_kind kind,
                       const char *text)
{
    AUTO_SQL struct sql sql;
    sql_init(&sql);
    sql_add(&sql,
            "SELECT 1 FROM (SELECT *, text_number(value) AS as_number FROM (SELECT ");
    sql_add_i64(&sql, kind);
    sql_add(&sql, " AS kind, ");
    sql_add_text(&sql, text);
    sql_add(&sql, " AS value)) x WHERE ");
    if (clause->op == FILTER_IS_NULL || clause->op == FILTER_IS_NOT_NULL) {
        sql_add(&sql, "x.value");
        search_add_comparison(&sql, clause);
    } else {
        sql_add(&sql, "true");
        search_add_entry_clause(&sql, clause);
    }
    if (has_row(db, &sql) != filter_matches_text(clause, kind, text)) {
        fail_msg("'%s' and '%s': %s", text, clause->text != NULL ? clause->text : "",
                 strbuf_cstr(&sql.text));
    }
}

static void check_metric(struct db *db, struct filter_clause clause, double number)
{
    AUTO_SQL struct sql sql;
    clause.key.entity = FILTER_METRIC;
    sql_init(&sql);
    sql_add(&sql, "SELECT 1 FROM (SELECT ");
    sql_add_f64(&sql, number);
    sql_add(&sql, " AS value) x WHERE true");
    search_add_entry_clause(&sql, &clause);
    assert_int_equal(has_row(db, &sql), filter_matches_number(&clause, number));
}

static void memory_agrees_with_sql(void **)
{
    struct tmpdir dir;
    struct store *store = NULL;
    struct err err = {};
    struct rng rng = rng_stream(1, 0, STR_LIT("filter"), RNG_TEST);
    tmpdir_init(&dir);
    assert_ok(store_open(tmpdir_path(&dir, "home"), &store, &err), &err);
    for (int round = 0; round < ROUNDS; round++) {
        AUTO_FILTER struct filter filter = {};
        struct filter_clause clause = draw_clause(&rng);
        vec_push(&filter.clauses, clause);
        size_t at = rng_below(&rng, ARRAY_LEN(params));
        check_text(&store->db, &clause, params[at].kind, params[at].text);
        if (filter_is_numeric(&clause)) {
            check_metric(&store->db, clause, PICK(&rng, numbers));
            check_metric(&store->db, clause, (double)NAN);
        }
    }
    store_close(store);
    tmpdir_fini(&dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(memory_agrees_with_sql),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
