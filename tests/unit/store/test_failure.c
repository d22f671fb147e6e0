/* SPDX-License-Identifier: Apache-2.0 */
/* test_failure.c – the first failure of a connection: it is kept, nothing is done after
 * it, and who does not ask for it is found out. */
#include "tests/unit/store/records.h"

#include "store/query/query.h"
#include "store/store_internal.h"

struct home {
    struct tmpdir dir;
    struct store *store;
};

static void home_init(struct home *home)
{
    struct err err = {};
    tmpdir_init(&home->dir);
    assert_ok(store_open(tmpdir_path(&home->dir, "home"), &home->store, &err), &err);
}

static void home_fini(struct home *home)
{
    store_close(home->store);
    tmpdir_fini(&home->dir);
}

static void test_the_first_one_is_kept_until_it_is_asked_for(void **)
{
    struct home home;
    struct err err = {};
    home_init(&home);
    struct db *db = &home.store->db;
    assert_ok(db_end(db, &err), &err);
    db_fail(db, ERR_INVALID, "the %s one", "first");
    db_fail(db, ERR_CORRUPT, "another");
    DB_TRY(db, db_exec(db, "no SQL", &db->failure));
    assert_code(db_end(db, &db->failure), ERR_INVALID); /* keeps it */
    assert_code(db_end(db, &err), ERR_INVALID);
    assert_string_equal(err.msg, "the first one");
    assert_ok(db_end(db, &err), &err);
    DB_TRY(db, ERR_TOOBIG); /* says nothing itself */
    assert_code(db_end(db, &err), ERR_TOOBIG);
    assert_string_equal(err.msg, err_text(ERR_TOOBIG));
    home_fini(&home);
}

static void test_nothing_is_done_after_it(void **)
{
    struct home home;
    struct err err = {};
    home_init(&home);
    struct db *db = &home.store->db;
    assert_int_equal(stmt_i64(stmt_use(db, SQL_RUN_KEY_NEXT), -1), 1);
    db_fail(db, ERR_INVALID, "stop");
    assert_int_equal(names_key(home.store, "loss"), 0);
    assert_int_equal(stmt_i64(stmt_use(db, SQL_RUN_KEY_NEXT), -1), -1);
    assert_false(stmt_next(stmt_use(db, SQL_HOME_ID)));
    assert_code(db_end(db, &err), ERR_INVALID);
    int64_t names = -1;
    assert_ok(db_number(db, "SELECT count(*) FROM names", &names, &err), &err);
    assert_int_equal(names, 0);
    assert_true(names_key(home.store, "loss") > 0);
    assert_ok(db_end(db, &err), &err);
    home_fini(&home);
}

static void test_a_forgotten_one_stops_the_next_transaction(void **)
{
    struct home home;
    struct err err = {};
    struct store_reader *reader = NULL;
    struct records records;
    records_init(&records);
    add_session(&records);
    home_init(&home);
    assert_ok(store_reader_open(tmpdir_path(&home.dir, "home"), &reader, &err), &err);
    db_fail(&home.store->db, ERR_INVALID, "nobody asks");
    db_fail(&reader->db, ERR_INVALID, "nobody asks");
    expect_abort("db_ok", apply_from(home.store, &records, 0));
    expect_abort("db_ok", IGNORE_ERR(reader_begin(reader, &err), "never returns"));
    assert_code(db_end(&home.store->db, NULL), ERR_INVALID);
    assert_code(db_end(&reader->db, NULL), ERR_INVALID);
    apply_from(home.store, &records, 0);
    store_reader_close(reader);
    home_fini(&home);
    records_fini(&records);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_the_first_one_is_kept_until_it_is_asked_for),
        TEST(test_nothing_is_done_after_it),
        TEST(test_a_forgotten_one_stops_the_next_transaction),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
