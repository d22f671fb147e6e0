/* SPDX-License-Identifier: Apache-2.0 */
/* test_cache_root.c – folders that agents of a machine share: made once, kept while
 * used. */
#define _DEFAULT_SOURCE /* chown */
#include "tests/lib/test.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

#include "base/mem.h"
#include "base/sys/cache.h"
#include "base/sys/cache_root.h"
#include "base/sys/fsx.h"

static struct cache_entry open_entry(struct tmpdir *dir, const char *name)
{
    struct cache_entry entry;
    struct err err = {};
    assert_ok(cache_open(tmpdir_path(dir, "cache"), "kind", name, &entry, &err), &err);
    return entry;
}

/* One that is whole and says that it has so many bytes. */
static struct cache_entry
make_entry(struct tmpdir *dir, const char *name, uint64_t bytes)
{
    struct cache_entry entry = open_entry(dir, name);
    struct err err = {};
    assert_int_equal(entry.state, CACHE_MINE);
    assert_ok(fsx_mkdirs(entry.dir, 0700, &err), &err);
    assert_ok(cache_keep(&entry, bytes, &err), &err);
    assert_int_equal(entry.state, CACHE_READY);
    return entry;
}

static void retry(struct cache_entry *entry, enum cache_state expected)
{
    struct err err = {};
    assert_ok(cache_retry(entry, &err), &err);
    assert_int_equal(entry->state, expected);
}

static void test_one_makes_it_for_all(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    struct cache_entry first = open_entry(&dir, "a");
    struct cache_entry second = open_entry(&dir, "a");
    assert_int_equal(first.state, CACHE_MINE);
    assert_int_equal(second.state, CACHE_BUSY);
    retry(&second, CACHE_BUSY);
    cache_close(&first); /* its maker died */
    retry(&second, CACHE_MINE);
    struct err err = {};
    assert_ok(fsx_mkdirs(second.dir, 0700, &err), &err);
    assert_ok(cache_keep(&second, 5, &err), &err);
    struct cache_entry third = open_entry(&dir, "a");
    assert_int_equal(third.state, CACHE_READY);
    cache_close(&second);
    cache_close(&third);
}

/* Those that use it go on, and nobody else begins to. */
static void test_a_spoilt_one_is_made_anew(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    struct cache_entry user = make_entry(&dir, "a", 5);
    struct cache_entry finder = open_entry(&dir, "a");
    cache_spoil(&finder);
    retry(&finder, CACHE_BUSY);
    cache_close(&user);
    retry(&finder, CACHE_MINE);
    cache_close(&finder);
}

static void test_room_is_made_where_nobody_is(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    uv_loop_t loop;
    tmpdir_init(&dir);
    uv_loop_init(&loop);
    struct cache_entry used = make_entry(&dir, "used", 100);
    struct cache_entry old = make_entry(&dir, "old", 100);
    struct cache_entry young = make_entry(&dir, "young", 100);
    struct timespec past[2] = { { .tv_sec = 1000 }, { .tv_sec = 1000 } };
    assert_int_equal(utimensat(AT_FDCWD, used.done, past, 0), 0);
    assert_int_equal(utimensat(AT_FDCWD, old.done, past, 0), 0);
    cache_close(&old);
    cache_close(&young);
    struct cache_usage usage;
    cache_root_usage(tmpdir_path(&dir, "cache"), &usage);
    assert_int_equal(usage.entries, 3);
    assert_int_equal(usage.bytes, 300);
    cache_trim(&loop, tmpdir_path(&dir, "cache"), 200);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_true(fsx_exists(tmpdir_path(&dir, "cache/kind/used")));
    assert_false(fsx_exists(tmpdir_path(&dir, "cache/kind/old")));
    assert_true(fsx_exists(tmpdir_path(&dir, "cache/kind/young")));
    cache_close(&used);
    uv_loop_close(&loop);
}

static void test_users_have_one_each(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    struct err err = {};
    AUTO_FREE char *root = mem_strdup(tmpdir_path(&dir, "a/b/cache"));
    AUTO_FREE char *chosen = NULL;
    assert_ok(cache_root_choose(root, "/", &chosen, &err), &err);
    assert_string_equal(chosen, root);
    assert_false(fsx_exists(tmpdir_path(&dir, "a"))); /* nothing is made yet */
    assert_ok(fsx_mkdirs(root, 0777, &err), &err);
    if (chown(root, 12345, (gid_t)-1) != 0) {
        print_message("skipped: only root can change the owner\n");
        skip();
    }
    AUTO_FREE char *none = NULL;
    assert_code(cache_root_choose(root, "/", &none, &err), ERR_DENIED);
    assert_non_null(strstr(err.msg, "belongs to another user (uid 12345, not "));

    /* One that nobody asked for is replaced. */
    assert_int_equal(setenv("XDG_CACHE_HOME", tmpdir_path(&dir, "a/b"), 1), 0);
    assert_ok(fsx_mkdirs(tmpdir_path(&dir, "a/b/winnow"), 0777, &err), &err);
    assert_int_equal(chown(tmpdir_path(&dir, "a/b/winnow"), 12345, (gid_t)-1), 0);
    assert_ok(cache_root_choose(NULL, "/srv", &none, &err), &err);
    assert_string_equal(none, "/srv/cache");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_one_makes_it_for_all),
        TEST(test_a_spoilt_one_is_made_anew),
        TEST(test_room_is_made_where_nobody_is),
        TEST(test_users_have_one_each),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
