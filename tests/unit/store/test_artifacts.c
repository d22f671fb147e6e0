/* SPDX-License-Identifier: Apache-2.0 */
/* test_artifacts.c – files of runs: listing by run, sweep and folder; bytes go with
 * their last name, and not before. */
#include "tests/unit/store/records.h"

#include <string.h>

#include "base/mem.h"
#include "base/sys/fsx.h"
#include "store/offloaded.h"
#include "store/store_internal.h"

static const struct attempt_key FIRST = { 1, 0, 1 };
static const struct attempt_key SECOND = { 1, 1, 1 };

struct home {
    struct tmpdir dir;
    struct store *store;
    struct store_reader *reader;
    struct records records;
};

static void home_init(struct home *home)
{
    struct err err = {};
    tmpdir_init(&home->dir);
    records_init(&home->records);
    assert_ok(store_open(tmpdir_path(&home->dir, "home"), &home->store, &err), &err);
    add_session(&home->records);
    add_sweep(&home->records, 1, 1, "digits");
    add_trial(&home->records, (struct attempt_key){ 1, 0, 0 }, 2, 1);
    add_trial(&home->records, (struct attempt_key){ 1, 1, 0 }, 3, 2);
    apply_from(home->store, &home->records, 0);
    assert_ok(store_reader_open(tmpdir_path(&home->dir, "home"), &home->reader, &err),
              &err);
}

static void home_fini(struct home *home)
{
    store_reader_close(home->reader);
    store_close(home->store);
    records_fini(&home->records);
    tmpdir_fini(&home->dir);
}

/* The hash of a file that does not matter. */
static const char *hash(char digit)
{
    static char text[65];
    memset(text, digit, 64);
    return text;
}

static void
leave(struct home *home, struct attempt_key key, const char *path, char bytes)
{
    size_t from = home->records.len;
    add_file(&home->records, key, 2 + key.trial, path, hash(bytes));
    apply_from(home->store, &home->records, from);
}

/* Where those bytes lie, made as if they had arrived. */
static char *arrive(struct home *home, char bytes)
{
    struct artifact_hash key;
    assert_true(artifact_hash_parse(hash(bytes), &key));
    char *path = artifact_file(tmpdir_path(&home->dir, "home"), &key);
    AUTO_FREE char *dir = mem_strndup(path, (size_t)(strrchr(path, '/') - path));
    assert_int_equal(fsx_mkdirs(dir, 0700, NULL), ERR_OK);
    assert_int_equal(fsx_write_atomic(path, "x", 1, 0600, NULL), ERR_OK);
    return path;
}

/* "path state, …" of what the look-up gives. */
static void
assert_listed(const struct home *home, const char *args, const char *expected)
{
    AUTO_JSON json_t *asked = NULL;
    AUTO_JSON json_t *found = NULL;
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(4096);
    struct err err = {};
    assert_ok(json_parse(args, strlen(args), &asked, &err), &err);
    assert_ok(store_query(home->reader, "artifacts", asked, &found, &err), &err);
    for (size_t i = 0; i < json_array_size(found); i++) {
        const json_t *file = json_array_get(found, i);
        const char *state = json_string_value(json_object_get(file, "state"));
        strbuf_addf(&text, "%s%s %s", i > 0 ? ", " : "",
                    json_string_value(json_object_get(file, "path")),
                    state != NULL ? state : "folder");
    }
    assert_string_equal(strbuf_cstr(&text), expected);
}

static void test_lists_runs_and_sweeps(void **)
{
    struct home home;
    home_init(&home);
    leave(&home, SECOND, "model.pt", '2');
    leave(&home, FIRST, "model.pt", '1');
    leave(&home, FIRST, "logs/a.txt", '3');
    mem_free(arrive(&home, '1'));
    assert_listed(&home, "{\"run\": \"digits/0\"}", "logs/a.txt coming, model.pt here");
    assert_listed(&home, "{\"run\": \"digits\"}",
                  "logs/a.txt coming, model.pt here, model.pt coming");
    assert_listed(&home, "{\"run\": \"digits/1\", \"path\": \"none\"}", "");
    home_fini(&home);
}

static void test_lists_a_folder(void **)
{
    struct home home;
    home_init(&home);
    static const char *const paths[] = { "a",     "a-b/1", "b/1", "b/2/3",
                                         "b/2/4", "b0",    "c" };
    for (size_t i = 0; i < ARRAY_LEN(paths); i++) {
        leave(&home, FIRST, paths[i], '1');
    }
    leave(&home, SECOND, "b/9", '1');
    assert_listed(&home, "{\"run\": \"digits/0\", \"level\": true}",
                  "a coming, a-b folder, b folder, b0 coming, c coming");
    assert_listed(&home, "{\"run\": \"digits/0\", \"path\": \"b\", \"level\": true}",
                  "b/1 coming, b/2 folder");
    assert_listed(&home, "{\"run\": \"digits/0\", \"path\": \"b\"}",
                  "b/1 coming, b/2/3 coming, b/2/4 coming");
    assert_listed(&home, "{\"run\": \"digits/0\", \"path\": \"c\"}", "c coming");
    home_fini(&home);
}

static void test_bytes_go_with_their_last_name(void **)
{
    struct home home;
    home_init(&home);
    leave(&home, FIRST, "model.pt", '1');
    leave(&home, SECOND, "model.pt", '1');
    AUTO_FREE char *path = arrive(&home, '1');
    leave(&home, FIRST, "model.pt", '2'); /* written again */
    assert_true(fsx_exists(path));
    leave(&home, SECOND, "model.pt", '1'); /* said twice */
    assert_true(fsx_exists(path));
    leave(&home, SECOND, "model.pt", '3');
    assert_false(fsx_exists(path));
    home_fini(&home);
}

static void count_gone(void *ctx, const char *hex, const struct offloaded *offloaded)
{
    size_t *count = ctx;
    assert_int_equal(strlen(hex), OFFLOADED_HEX_LEN);
    assert_int_equal(offloaded->size, 7);
    (*count)++;
}

/* Of files in a bucket only the note moves: whoever moves files removes them there. */
static void test_what_is_away_is_noted(void **)
{
    struct home home;
    struct err err = {};
    struct offloaded offloaded = { .folder = "0123456789abcdef0123456789abcdef",
                                   .size = 7 };
    size_t count = 0;
    home_init(&home);
    AUTO_FREE char *dir = mem_strdup(tmpdir_path(&home.dir, "home"));
    assert_int_equal(offloaded_lock(dir), -1);
    leave(&home, FIRST, "model.pt", '1');
    leave(&home, SECOND, "model.pt", '1');
    assert_ok(offloaded_set_address(dir, "s3://lab/x", "", &err), &err);
    assert_ok(offloaded_put(dir, hash('1'), &offloaded, &err), &err);
    assert_listed(&home, "{\"run\": \"digits\"}", "model.pt here, model.pt here");
    leave(&home, FIRST, "model.pt", '2');
    offloaded_each_gone(dir, count_gone, &count);
    assert_int_equal(count, 0);
    leave(&home, SECOND, "model.pt", '2');
    offloaded_each_gone(dir, count_gone, &count);
    assert_int_equal(count, 1);
    assert_false(offloaded_find(dir, hash('1'), NULL));
    /* The same bytes come again before they were removed. */
    assert_ok(offloaded_put(dir, hash('1'), &offloaded, &err), &err);
    offloaded_each_gone(dir, count_gone, &count);
    assert_int_equal(count, 1);
    home_fini(&home);
}

static void drop(struct home *home, const char *path, uint32_t keep)
{
    size_t from = home->records.len;
    add_dropped(&home->records, (struct attempt_key){ 1, 0, 0 }, 2, path, keep);
    apply_from(home->store, &home->records, from);
}

static void test_drops_what_is_not_kept(void **)
{
    struct home home;
    home_init(&home);
    leave(&home, FIRST, "c/1", '1');
    leave(&home, FIRST, "c/2", '2');
    leave(&home, FIRST, "c/3", '3');
    leave(&home, FIRST, "c/d/4", '4');
    leave(&home, SECOND, "c/1", '5');
    AUTO_FREE char *path = arrive(&home, '1');
    drop(&home, "c/*", 2); /* of the same time: by name */
    assert_listed(&home, "{\"run\": \"digits\"}",
                  "c/2 coming, c/3 coming, c/d/4 coming, c/1 coming");
    assert_false(fsx_exists(path));
    drop(&home, "**/*", 0);
    drop(&home, "**/*", 0); /* nothing is left */
    assert_listed(&home, "{\"run\": \"digits\"}", "c/1 coming");
    home_fini(&home);
}

static void test_a_late_word_of_an_older_attempt_changes_nothing(void **)
{
    struct home home;
    home_init(&home);
    leave(&home, (struct attempt_key){ 1, 0, 2 }, "model.pt", '2');
    AUTO_FREE char *path = arrive(&home, '2');
    leave(&home, FIRST, "model.pt", '1');
    assert_true(fsx_exists(path));
    assert_listed(&home, "{\"run\": \"digits/0\"}", "model.pt here");
    home_fini(&home);
}

static void test_says_who_is_wanted(void **)
{
    struct home home;
    bool wanted = false;
    home_init(&home);
    leave(&home, FIRST, "model.pt", '1');
    assert_code(store_artifact_wanted(home.reader, hash('1'), &wanted, NULL), ERR_OK);
    assert_true(wanted);
    assert_code(store_artifact_wanted(home.reader, hash('2'), &wanted, NULL), ERR_OK);
    assert_false(wanted);
    assert_code(store_artifact_wanted(home.reader, "../x", &wanted, NULL), ERR_INVALID);
    home_fini(&home);
}

static void test_the_last_save_that_arrived_stays(void **)
{
    static const char run[] = "{\"run\": \"digits/0\", \"path\": \"winnow-resume\"}";
    struct home home;
    home_init(&home);
    leave(&home, FIRST, "winnow-resume/1", '1');
    mem_free(arrive(&home, '1'));
    leave(&home, FIRST, "winnow-resume/2", '2');
    leave(&home, FIRST, "winnow-resume/3", '3');
    assert_listed(&home, run, "winnow-resume/1 here, winnow-resume/3 coming");
    mem_free(arrive(&home, '3'));
    leave(&home, FIRST, "model.pt", '5');
    leave(&home, FIRST, "winnow-resume/4", '4');
    assert_listed(&home, run, "winnow-resume/3 here, winnow-resume/4 coming");
    assert_listed(&home, "{\"run\": \"digits/0\", \"path\": \"model.pt\"}",
                  "model.pt coming");
    home_fini(&home);
}

static void report_model(struct home *home, char bytes, uint64_t receipt)
{
    size_t from = home->records.len;
    add_file(&home->records, FIRST, 2, "model.pt", hash(bytes))->receipt = receipt;
    apply_from(home->store, &home->records, from);
}

static void test_a_repeated_report_changes_nothing(void **)
{
    struct home home;
    const char *run = "{\"run\": \"digits/0\"}";
    home_init(&home);
    report_model(&home, '1', 7);
    report_model(&home, '2', UINT64_MAX);
    mem_free(arrive(&home, '2'));
    report_model(&home, '1', 7);
    assert_listed(&home, run, "model.pt here");
    size_t from = home.records.len;
    add_dropped(&home.records, (struct attempt_key){ 1, 0, 0 }, 2, "model.pt", 0);
    apply_from(home.store, &home.records, from);
    report_model(&home, '2', UINT64_MAX);
    assert_listed(&home, run, "");
    home_fini(&home);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_lists_runs_and_sweeps),
        TEST(test_lists_a_folder),
        TEST(test_bytes_go_with_their_last_name),
        TEST(test_what_is_away_is_noted),
        TEST(test_drops_what_is_not_kept),
        TEST(test_a_late_word_of_an_older_attempt_changes_nothing),
        TEST(test_says_who_is_wanted),
        TEST(test_the_last_save_that_arrived_stays),
        TEST(test_a_repeated_report_changes_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
