/* SPDX-License-Identifier: Apache-2.0 */
/* test_checkpoint.c – when the WAL is worth a checkpoint, and what one achieves. */
#include "tests/unit/store/records.h"

#include <string.h>

#include "base/mem.h"
#include "store/store_internal.h"

#define MIB ((size_t)1024 * 1024)

static struct store *begin(struct tmpdir *dir)
{
    struct err err = {};
    struct store *store = NULL;
    struct records *records = mem_alloc(sizeof *records);
    records_init(records);
    add_sweep(records, 1, 1, "digits");
    assert_ok(store_open(tmpdir_path(dir, "home"), &store, &err), &err);
    apply_from(store, records, 0);
    records_fini(records);
    mem_free(records);
    return store;
}

/* One batch that replaces the sweep's tag. */
static void write_bytes(struct store *store, size_t bytes)
{
    struct records *records = mem_alloc(sizeof *records);
    AUTO_FREE char *text = mem_alloc(bytes + 1);
    memset(text, 'x', bytes);
    records_init(records);
    add_note(records, (struct attempt_key){ .sweep = 1 }, 1, true, "text", text);
    apply_from(store, records, 0);
    records_fini(records);
    mem_free(records);
}

static void checkpoint(struct store *store)
{
    struct err err = {};
    assert_ok(store_checkpoint(store, &err), &err);
    assert_int_equal(store_checkpoint_due(store), STORE_DUE_NOT);
}

static void test_due_by_what_is_new(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    struct store *store = begin(&dir);
    assert_int_equal(store_checkpoint_due(store), STORE_DUE_NOT);
    for (int round = 0; round < 4; round++) { /* from the third on as long as before */
        write_bytes(store, 5 * MIB);
        assert_int_equal(store_checkpoint_due(store), STORE_DUE_IDLE);
        checkpoint(store);
    }
    write_bytes(store, 1); /* begins the WAL anew */
    assert_true(store->wal.pages < 100);
    size_t written = 0;
    while (store_checkpoint_due(store) != STORE_DUE_NOW) {
        write_bytes(store, MIB);
        written += MIB;
    }
    assert_in_range(written, 30 * MIB, 60 * MIB);
    checkpoint(store);
    store_close(store);
}

static void test_one_small_commit_in_a_thousand_waits(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    struct err err = {};
    struct store *store = begin(&dir);
    int commits = 0;
    assert_ok(db_exec(&store->db, "PRAGMA synchronous = OFF", &err), &err);
    while (store_checkpoint_due(store) != STORE_DUE_NOW) {
        write_bytes(store, 10000);
        commits++;
    }
    assert_in_range(commits, 990, 1000);
    checkpoint(store);
    store_close(store);
}

static void test_a_reader_does_not_fail_it(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    struct err err = {};
    struct db reader;
    int64_t runs = 0;
    struct store *store = begin(&dir);
    assert_ok(db_open(&reader, tmpdir_path(&dir, "home/store.db"), true, &err), &err);
    assert_ok(db_exec(&reader, "BEGIN", &err), &err);
    assert_ok(db_number(&reader, "SELECT count(*) FROM runs", &runs, &err), &err);
    for (int written = 0; written < 25; written++) { /* beyond where it is waited for */
        write_bytes(store, 4 * MIB);
    }
    checkpoint(store);
    write_bytes(store, 1);
    assert_true(store->wal.pages > 1000); /* the reader still needs it */
    assert_ok(db_exec(&reader, "COMMIT", &err), &err);
    checkpoint(store);
    write_bytes(store, 1);
    assert_true(store->wal.pages < 100);
    db_close(&reader);
    store_close(store);
}

static void test_one_that_is_cut_leaves_the_store_usable(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    struct store *store = begin(&dir);
    write_bytes(store, 5 * MIB);
    store_checkpoint_cut(store); /* just before it begins */
    struct err err = {};
    assert_ok(store_checkpoint(store, &err), &err);
    assert_int_equal(store_checkpoint_due(store), STORE_DUE_IDLE);
    store_checkpoint_cut(store); /* there is none: the next batch does not mind */
    write_bytes(store, 1);
    checkpoint(store);
    write_bytes(store, 1);
    assert_true(store->wal.pages < 100);
    store_close(store);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_due_by_what_is_new),
        TEST(test_one_small_commit_in_a_thousand_waits),
        TEST(test_a_reader_does_not_fail_it),
        TEST(test_one_that_is_cut_leaves_the_store_usable),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
