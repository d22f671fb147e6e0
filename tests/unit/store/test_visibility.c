/* SPDX-License-Identifier: Apache-2.0 */
/* test_visibility.c – guards that every table and statement is subject to the views of
 * a restricted reader. tests/e2e/teams/test_hidden.py compares the responses. */
#include "tests/unit/store/records.h"

#include <string.h>

#include "base/mem.h"
#include "core/matrix_tags.h"
#include "core/optuna_tags.h"
#include "core/seed_tags.h"
#include "core/spec/population.h"
#include "core/spec/spec_continue.h"
#include "core/tracking/tracking.h"
#include "store/internal_sweep.h"
#include "store/query/query.h"
#include "store/visibility.h"

static const char *const listed_tables[] = {
#define TABLE(name, condition) #name,
#include "store/query/visible_tables.def"
#undef TABLE
};

static const struct {
    const char *name, *text;
} statements[] = {
#define X(name, text) { #name, (text) },
#include "store/sql.def"
#undef X
};

struct home {
    struct tmpdir dir;
    struct store *store;
    struct store_reader *plain, *restricted;
};

static int setup(void **state)
{
    struct home *home = mem_alloc(sizeof *home);
    AUTO_FREE struct records *records = mem_alloc(sizeof *records);
    struct err err = {};
    tmpdir_init(&home->dir);
    const char *path = tmpdir_path(&home->dir, "home");
    assert_ok(store_open(path, &home->store, &err), &err);
    records_init(records);
    add_sweep(records, 1, 1, "digits");
    apply_from(home->store, records, 0);
    records_fini(records);
    assert_ok(db_exec(&home->store->db, "CREATE TABLE later AS SELECT 1 AS id", &err),
              &err);
    assert_ok(store_reader_open_as(path, false, &home->plain, &err), &err);
    assert_ok(store_reader_open_as(path, true, &home->restricted, &err), &err);
    *state = home;
    return 0;
}

static int teardown(void **state)
{
    struct home *home = *state;
    store_reader_close(home->plain);
    store_reader_close(home->restricted);
    store_close(home->store);
    tmpdir_fini(&home->dir);
    mem_free(home);
    return 0;
}

static bool is_among(const char *name, const char *const *names, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        if (strcmp(names[i], name) == 0) {
            return true;
        }
    }
    return false;
}

static int64_t count_rows(struct store_reader *reader, const char *table)
{
    AUTO_FREE char *sql = mem_printf("SELECT count(*) FROM %s", table);
    struct err err = {};
    int64_t rows = -1;
    assert_ok(db_number(&reader->db, sql, &rows, &err), &err);
    return rows;
}

static void every_table_has_a_condition(void **state)
{
    struct home *home = *state;
    struct stmt *row = stmt_use(&home->plain->db, SQL_TABLE_NAMES);
    while (stmt_next(row)) {
        const char *table = col_text(row, 0);
        if (strcmp(table, "later") != 0
            && !is_among(table, listed_tables, ARRAY_LEN(listed_tables))) {
            fail_msg("add the table '%s' to store/query/visible_tables.def", table);
        }
    }
    for (size_t i = 0; i < ARRAY_LEN(listed_tables); i++) {
        count_rows(home->restricted, listed_tables[i]); /* its condition is valid */
    }
}

static void it_is_closed_by_default(void **state)
{
    static const char *const tables[] = { "later", "sweeps", "runs", "events",
                                          "experiments" };
    struct home *home = *state;
    for (size_t i = 0; i < ARRAY_LEN(tables); i++) {
        assert_int_equal(count_rows(home->plain, tables[i]), 1);
        assert_int_equal(count_rows(home->restricted, tables[i]), 0);
    }
    assert_int_not_equal(db_exec(&home->restricted->db, "DROP VIEW runs", NULL),
                         ERR_OK);
}

/* LOGGED_MODEL_VERSION matches a digest in hidden rows, and returns a visible model.
 * DELETIONS only invalidates caches. PIN_* run on the writer, PACKAGE_SWEEPS only
 * decides on access, and query_setup.c filters the values of CONFIG_OF_*. */
static void only_known_statements_bypass_the_views(void **)
{
    static const char *const known[] = {
        "TABLE_NAMES",         "EXPERIMENT_OF_RUN", "EXPERIMENT_OF_SWEEP",
        "EVENT_LAST",          "EVENT_TIME",        "EVENT_MARK",
        "SWEEP_STATES",        "DATASETS_OF",       "LOGGED_MODEL_VERSION",
        "DELETIONS",           "PIN_FILES",         "PIN_COPY",
        "PACKAGE_SWEEPS",      "CONFIG_OF_RUN",     "CONFIG_OF_FIRST_CHILD",
        "CONFIG_OF_LAST_CHILD"
    };
    for (size_t i = 0; i < ARRAY_LEN(statements); i++) {
        const char *text = statements[i].text;
        if ((strstr(text, "main.") != NULL || strstr(text, " v_") != NULL)
            && !is_among(statements[i].name, known, ARRAY_LEN(known))) {
            fail_msg("%s reads rows that its caller may not see", statements[i].name);
        }
    }
}

/* The steps of its plan that read or copy a whole table; -1: it does not compile. */
static int count_scans(struct store_reader *reader, const char *text)
{
    AUTO_FREE char *sql = mem_printf("EXPLAIN QUERY PLAN %s", text);
    AUTO_STMT struct stmt row = { .raw = NULL };
    int scans = 0;
    if (stmt_open(&row, &reader->db, sql, NULL) != ERR_OK) {
        return -1;
    }
    while (stmt_next(&row)) {
        const char *step = col_text(&row, 3);
        scans += strncmp(step, "SCAN", 4) == 0 || strncmp(step, "MATERIALIZE", 11) == 0
                         || strstr(step, "AUTOMATIC") != NULL
                     ? 1
                     : 0;
    }
    return scans;
}

static void the_views_add_no_scans(void **state)
{
    /* An index cannot find the runs whose parent is hidden. METRIC_BELOW scans the
     * experiments, which are few. */
    static const char *const known[] = { "RUNS_TOP", "SUBJECT_NAMES", "METRIC_BELOW" };
    struct home *home = *state;
    size_t compared = 0;
    size_t worse = 0;
    for (size_t i = 0; i < ARRAY_LEN(statements); i++) {
        const char *text = statements[i].text;
        bool reads =
            strncmp(text, "SELECT", 6) == 0
            || (strncmp(text, "WITH", 4) == 0 && strstr(text, "UPDATE ") == NULL);
        int plain = reads ? count_scans(home->plain, text) : -1;
        if (plain < 0) {
            continue; /* only the writer runs it */
        }
        int restricted = count_scans(home->restricted, text);
        if (restricted < 0
            || (restricted > plain
                && !is_among(statements[i].name, known, ARRAY_LEN(known)))) {
            print_error("%s: %d scans instead of %d\n", statements[i].name, restricted,
                        plain);
            worse++;
        }
        compared++;
    }
    assert_int_equal(worse, 0);
    assert_true(compared > 200);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_table_has_a_condition),
        cmocka_unit_test(it_is_closed_by_default),
        cmocka_unit_test(only_known_statements_bypass_the_views),
        cmocka_unit_test(the_views_add_no_scans),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
