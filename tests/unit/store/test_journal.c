/* SPDX-License-Identifier: Apache-2.0 */
/* test_journal.c – the journal of a shared home: its file format, leases, takeovers and
 * compaction. */
#include "tests/unit/store/records.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/limits.h"
#include "base/mem.h"
#include "base/rng.h"
#include "base/sys/fsx.h"
#include "store/journal/journal.h"
#include "store/shared_home.h"
#include "store/store_internal.h"

/* More than a writer remembers, so that pages share its slots. */
#define PAGES 1100u

static void expect(enum err_code code, enum err_code expected)
{
    assert_code(code, expected);
}

static uint64_t file_size(const char *path)
{
    struct stat status;
    assert_int_equal(stat(path, &status), 0);
    return (uint64_t)status.st_size;
}

static void change_page(struct rng *rng, uint8_t *page)
{
    uint64_t kind = rng_below(rng, 10);
    if (kind == 0) {
        memset(page, 0, DB_PAGE_BYTES);
    }
    size_t stride = kind == 1 ? 1 : kind == 2 ? 16 : 1 + rng_below(rng, DB_PAGE_BYTES);
    for (size_t at = rng_below(rng, stride); kind != 0 && at < DB_PAGE_BYTES;
         at += stride) {
        page[at] = (uint8_t)rng_u32(rng);
    }
}

static void assert_applies(struct tmpdir *dir,
                           const char *path,
                           uint64_t bytes,
                           const uint8_t *pages,
                           uint32_t count)
{
    struct err err = {};
    size_t size = (size_t)count * DB_PAGE_BYTES;
    AUTO_FREE uint8_t *found = mem_alloc(size + 1);
    AUTO_FD int fd = open(tmpdir_path(dir, "db"), O_RDWR | O_CREAT | O_TRUNC, 0600);
    expect(page_file_apply(path, bytes, fd, &err), ERR_OK);
    assert_int_equal(pread(fd, found, size + 1, 0), size);
    assert_true(memcmp(found, pages, size) == 0);
}

static void test_every_commit_of_random_pages_can_be_restored(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    AUTO_FREE char *path = fsx_path_join(dir.path, "segment");
    AUTO_FREE uint8_t *pages = mem_alloc_array(PAGES, DB_PAGE_BYTES);
    struct rng rng = rng_stream(1, 0, STR_LIT("pages"), RNG_TEST);
    struct page_writer *writer = NULL;
    struct err err = {};
    expect(page_writer_create(path, (struct journal_position){ { 3, 4 }, 5 }, &writer,
                              &err),
           ERR_OK);
    for (uint32_t count = 50; count <= PAGES; count += 150) {
        uint64_t bytes = 0;
        for (uint64_t n = count > 500 && count < 700 ? 2000 : rng_below(&rng, 300) + 1;
             n > 0; n--) {
            uint32_t index = (uint32_t)rng_below(&rng, count);
            uint8_t *page = pages + (size_t)index * DB_PAGE_BYTES;
            change_page(&rng, page);
            expect(page_writer_add(writer, index + 1, page, count, &err), ERR_OK);
        }
        expect(page_writer_sync(writer, &bytes, &err), ERR_OK);
        assert_applies(&dir, path, bytes, pages, count);
    }
    page_writer_close(writer);
    struct journal_position previous;
    expect(page_file_previous(path, &previous, &err), ERR_OK);
    assert_true(
        journal_position_eq(previous, (struct journal_position){ { 3, 4 }, 5 }));
    AUTO_FD int db = open(tmpdir_path(&dir, "db"), O_RDONLY);
    AUTO_FREE char *snapshot = fsx_path_join(dir.path, "snapshot");
    expect(page_file_snapshot(db, snapshot, &err), ERR_OK);
    assert_applies(&dir, snapshot, PAGE_FILE_WHOLE, pages, PAGES);
}

static void test_any_changed_or_missing_byte_is_noticed(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    AUTO_FREE char *path = fsx_path_join(dir.path, "snapshot");
    AUTO_FD int db = open(tmpdir_write(&dir, "db", "a page of a database"), O_RDWR);
    struct err err = {};
    assert_int_equal(ftruncate(db, (off_t)2 * DB_PAGE_BYTES), 0);
    expect(page_file_snapshot(db, path, &err), ERR_OK);
    AUTO_FD int file = open(path, O_RDWR);
    for (off_t at = (off_t)file_size(path) - 1; at >= 0; at--) {
        uint8_t byte = 0;
        assert_int_equal(pread(file, &byte, 1, at), 1);
        assert_int_equal(pwrite(file, &(uint8_t){ byte ^ 4u }, 1, at), 1);
        expect(page_file_apply(path, PAGE_FILE_WHOLE, db, &err), ERR_CORRUPT);
        assert_int_equal(pwrite(file, &byte, 1, at), 1);
    }
    expect(page_file_apply(path, PAGE_FILE_WHOLE, db, &err), ERR_OK);
    for (off_t size = (off_t)file_size(path) - 1; size >= 0; size--) {
        assert_int_equal(ftruncate(file, size), 0);
        expect(page_file_apply(path, PAGE_FILE_WHOLE, db, &err), ERR_CORRUPT);
    }
}

/* ---- shared homes ---- */

struct fixture {
    struct tmpdir dir;
    char *home, *journal;
};

static int make_home(void **state)
{
    struct fixture *f = mem_alloc(sizeof *f);
    struct err err = {};
    tmpdir_init(&f->dir);
    /* No threads yet. NOLINTNEXTLINE(concurrency-mt-unsafe) */
    setenv("TMPDIR", f->dir.path, 1);
    f->home = fsx_path_join(f->dir.path, "home");
    f->journal = fsx_path_join(f->home, HOME_JOURNAL);
    expect(home_make_shared(f->home, NULL, &err), ERR_OK);
    *state = f;
    return 0;
}

static int remove_home(void **state)
{
    struct fixture *f = *state;
    unsetenv("TMPDIR"); /* NOLINT(concurrency-mt-unsafe): no threads any more */
    tmpdir_fini(&f->dir);
    mem_free(f->home);
    mem_free(f->journal);
    mem_free(f);
    return 0;
}

static struct store *open_store(const struct fixture *f)
{
    struct store *store = NULL;
    struct err err = {};
    expect(store_open(f->home, &store, &err), ERR_OK);
    return store;
}

/* Commits a sweep with that key and so many trials. */
static enum err_code
commit_sweep(struct store *store, uint32_t key, uint32_t trials, struct err *err)
{
    AUTO_FREE struct records *records = mem_alloc(sizeof *records);
    records_init(records);
    add_sweep(records, key, (uint64_t)key * 10000, "s");
    for (uint32_t i = 0; i < trials; i++) {
        add_trial(records, (struct attempt_key){ key, i, 0 },
                  (uint64_t)key * 10000 + 1 + i, i);
    }
    enum err_code code = store_apply(store, records->items, records->len, err);
    records_fini(records);
    return code;
}

/* The number of sweeps, in a store that passes its audit. */
static size_t audited_sweeps(const struct fixture *f)
{
    AUTO_STRBUF struct strbuf findings = STRBUF_INIT(4096);
    AUTO_JSON json_t *sweeps = NULL;
    struct store_reader *reader = NULL;
    struct err err = {};
    expect(store_reader_open(f->home, &reader, &err), ERR_OK);
    expect(store_audit(reader, &findings, &err), ERR_OK);
    assert_string_equal(strbuf_cstr(&findings), "");
    expect(store_query(reader, "ls", NULL, &sweeps, &err), ERR_OK);
    store_reader_close(reader);
    return json_array_size(sweeps);
}

/* As a process that has seen the lease expire, and that exits again. */
static void take_over(const struct fixture *f)
{
    struct lease_state seen;
    struct lease *lease = NULL;
    struct err err = {};
    enum err_code code = ERR_AGAIN;
    while (code == ERR_AGAIN) {
        expect(lease_read(f->journal, &seen, &err), ERR_OK);
        code = lease_take(f->journal, &seen, 7, HOME_LEASE_MS, &lease, &err);
    }
    expect(code, ERR_OK);
    expect(holder_remove_earlier(f->journal, &seen, &err), ERR_OK);
    lease_release(lease);
}

static void test_one_of_two_contenders_gets_the_lease(void **state)
{
    const struct fixture *f = *state;
    struct lease_state seen;
    struct lease *first = NULL;
    struct lease *second = NULL;
    struct err err = {};
    expect(lease_read(f->journal, &seen, &err), ERR_OK);
    expect(lease_take(f->journal, &seen, 1, 300, &first, &err), ERR_OK);
    expect(lease_take(f->journal, &seen, 2, 300, &second, &err), ERR_AGAIN);
    /* A commit invalidates what a contender has seen. */
    expect(lease_read(f->journal, &seen, &err), ERR_OK);
    expect(lease_commit(first, (struct journal_position){ { 1, 1 }, 40 }, &err),
           ERR_OK);
    expect(lease_take(f->journal, &seen, 2, 300, &second, &err), ERR_AGAIN);
    expect(lease_await_expiry(f->journal, &seen, &err), ERR_AGAIN);
    assert_int_equal(seen.end.bytes, 40);
    lease_release(first);
}

static void test_a_replaced_writer_changes_nothing(void **state)
{
    const struct fixture *f = *state;
    struct err err = {};
    AUTO_FREE char *file = fsx_path_join(f->home, "artifact");
    struct store *old = open_store(f);
    struct store *other = NULL;
    expect(store_open(f->home, &other, &err), ERR_LOCKED);
    expect(commit_sweep(old, 1, 10, &err), ERR_OK);
    expect(fsx_write_atomic(file, "", 0, 0600, &err), ERR_OK);
    expect(home_remove_file(f->home, file, &err), ERR_OK);
    assert_false(fsx_exists(file));

    take_over(f);
    expect(fsx_write_atomic(file, "", 0, 0600, &err), ERR_OK);
    expect(home_remove_file(f->home, file, &err), ERR_LOCKED);
    assert_true(fsx_exists(file));
    other = open_store(f);
    assert_string_equal(store_home_id(other), store_home_id(old));
    expect(commit_sweep(old, 2, 10, &err), ERR_LOCKED);
    assert_non_null(strstr(err.msg, "took over"));
    expect(store_check_held(old, &err), ERR_LOCKED);
    store_close(old);
    assert_int_equal(audited_sweeps(f), 1);
    expect(commit_sweep(other, 2, 3, &err), ERR_OK);
    store_close(other);
    assert_int_equal(audited_sweeps(f), 2);
}

static void test_a_commit_without_changes_checks_the_lease(void **state)
{
    const struct fixture *f = *state;
    struct err err = {};
    struct store *store = open_store(f);
    struct record *mark = &(struct record){ .kind = REC_MARK };
    expect(store_apply(store, &mark, 1, &err), ERR_OK);
    take_over(f);
    expect(store_apply(store, &mark, 1, &err), ERR_LOCKED);
    store_close(store);
}

static void count_segment(void *ctx, const char *, const char *name)
{
    *(size_t *)ctx += strncmp(name, "segment", 7) == 0 ? 1 : 0;
}

static void test_compaction_keeps_the_journal_short(void **state)
{
    const struct fixture *f = *state;
    const uint32_t rounds = 2 * JOURNAL_SEGMENTS_MAX + 3;
    struct err err = {};
    size_t segments = 0;
    for (uint32_t key = 1; key <= rounds; key++) {
        struct store *store = open_store(f);
        expect(commit_sweep(store, key, 20, &err), ERR_OK);
        store_close(store);
    }
    expect(directory_each(f->journal, count_segment, &segments, &err), ERR_OK);
    assert_in_range(segments, 1, JOURNAL_SEGMENTS_MAX + 1);
    assert_int_equal(audited_sweeps(f), rounds);
}

/* With a small cache SQLite writes pages before the commit, and rewrites some of them.
 */
static void test_large_transactions_and_checkpoints(void **state)
{
    const struct fixture *f = *state;
    struct err err = {};
    struct store *store = open_store(f);
    expect(db_exec(&store->db, "PRAGMA cache_size = 10", &err), ERR_OK);
    for (uint32_t key = 1; key <= 4; key++) {
        expect(commit_sweep(store, key, 3000, &err), ERR_OK);
        expect(commit_sweep(store, key, 3000, &err), ERR_INTERNAL); /* a duplicate */
        expect(key % 2 == 0 ? store_checkpoint(store, &err) : ERR_OK, ERR_OK);
    }
    store_close(store);
    assert_int_equal(audited_sweeps(f), 4);
}

static void test_a_replica_knows_that_it_is_outdated(void **state)
{
    const struct fixture *f = *state;
    struct err err = {};
    struct store_reader *reader = NULL;
    store_close(open_store(f));
    expect(store_reader_open(f->home, &reader, &err), ERR_OK);
    assert_false(store_reader_is_outdated(reader));
    assert_false(store_reader_is_held(reader));
    struct store *store = open_store(f);
    assert_true(store_reader_is_outdated(reader));
    store_reader_close(reader);
    expect(store_reader_open(f->home, &reader, &err), ERR_OK);
    expect(commit_sweep(store, 1, 1, &err), ERR_OK);
    assert_false(store_reader_is_outdated(reader)); /* it reads the working copy */
    assert_true(store_reader_is_held(reader));
    store_reader_close(reader);
    store_close(store);
}

static void test_a_short_segment_is_an_error(void **state)
{
    const struct fixture *f = *state;
    struct err err = {};
    struct lease_state lease;
    struct store *store = open_store(f);
    expect(commit_sweep(store, 1, 1, &err), ERR_OK);
    store_close(store);
    expect(lease_read(f->journal, &lease, &err), ERR_OK);
    AUTO_FREE char *segment = segment_path(f->journal, lease.end.segment);
    assert_int_equal(truncate(segment, (off_t)lease.end.bytes - 1), 0);
    expect(store_open(f->home, &store, &err), ERR_CORRUPT);
    assert_non_null(strstr(err.msg, "ends early"));
}

static void test_a_taken_name_does_not_block_working_copies(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    struct work_dir work = { .path = NULL };
    struct err err = {};
    tmpdir_init(&dir);
    AUTO_FREE char *taken = mem_printf("%s/winnow-%ld", dir.path, (long)geteuid());
    AUTO_FREE char *next = mem_printf("%s.1/", taken);
    assert_int_equal(symlink(".", taken), 0);
    /* There is one thread. NOLINTNEXTLINE(concurrency-mt-unsafe) */
    assert_int_equal(setenv("TMPDIR", dir.path, 1), 0);
    expect(work_dir_create(&work, &err), ERR_OK);
    assert_true(str_starts(str_from(work.path), str_from(next)));
    work_dir_destroy(&work);
}

#define HOME_TEST(fn) cmocka_unit_test_setup_teardown(fn, make_home, remove_home)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_every_commit_of_random_pages_can_be_restored),
        TEST(test_any_changed_or_missing_byte_is_noticed),
        HOME_TEST(test_one_of_two_contenders_gets_the_lease),
        HOME_TEST(test_a_replaced_writer_changes_nothing),
        HOME_TEST(test_a_commit_without_changes_checks_the_lease),
        HOME_TEST(test_compaction_keeps_the_journal_short),
        HOME_TEST(test_large_transactions_and_checkpoints),
        HOME_TEST(test_a_replica_knows_that_it_is_outdated),
        HOME_TEST(test_a_short_segment_is_an_error),
        TEST(test_a_taken_name_does_not_block_working_copies), /* last: sets TMPDIR */
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
