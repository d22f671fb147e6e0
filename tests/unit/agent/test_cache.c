/* SPDX-License-Identifier: Apache-2.0 */
/* test_cache.c – folders that are made once and shared, and what removes them. */
#include "tests/lib/test.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

#include "base/mem.h"
#include "base/sys/cache.h"
#include "base/sys/fsx.h"

static void open_as(const char *root,
                    const char *name,
                    enum cache_state state,
                    struct cache_entry *entry)
{
    struct err err = {};
    assert_ok(cache_open(root, "things", name, entry, &err), &err);
    assert_int_equal(entry->state, state);
}

static void make(const char *root, const char *name, uint64_t bytes)
{
    struct cache_entry entry;
    struct err err = {};
    open_as(root, name, CACHE_MINE, &entry);
    assert_ok(fsx_mkdirs(entry.dir, 0700, &err), &err);
    assert_ok(cache_keep(&entry, bytes, &err), &err);
    assert_int_equal(entry.state, CACHE_READY);
    cache_close(&entry);
}

static void made_once_and_shared(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    struct cache_entry maker;
    struct cache_entry other;
    struct cache_entry third;
    struct err err = {};
    char buf[10];
    tmpdir_init(&dir);
    open_as(dir.path, "a", CACHE_MINE, &maker);
    open_as(dir.path, "a", CACHE_BUSY, &other);
    assert_int_equal(write(maker.fd, "log", 3), 3);
    assert_int_equal(cache_log_read(&other, 1, buf, sizeof buf), 2);
    assert_ok(cache_retry(&other, &err), &err);
    assert_int_equal(other.state, CACHE_BUSY);
    assert_ok(cache_keep(&maker, 1, &err), &err);
    assert_ok(cache_retry(&other, &err), &err);
    assert_int_equal(other.state, CACHE_READY);
    open_as(dir.path, "a", CACHE_READY, &third);
    cache_close(&maker);
    cache_close(&other);
    cache_close(&third);
}

static void an_unfinished_one_is_made_again(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    struct cache_entry maker;
    struct cache_entry other;
    struct err err = {};
    tmpdir_init(&dir);
    open_as(dir.path, "a", CACHE_MINE, &maker);
    assert_ok(fsx_mkdirs(maker.dir, 0700, &err), &err);
    /* What the maker started keeps the lock when the maker is gone. */
    int program = fcntl(maker.fd, F_DUPFD_CLOEXEC, 0);
    cache_close(&maker);
    open_as(dir.path, "a", CACHE_BUSY, &other);
    close(program);
    assert_ok(cache_retry(&other, &err), &err);
    assert_int_equal(other.state, CACHE_MINE);
    cache_close(&other);
}

static bool is_there(const char *root, const char *name)
{
    AUTO_FREE char *path = mem_printf("%s/things/%s", root, name);
    return fsx_exists(path);
}

static void set_age(const char *root, const char *name, int64_t age_s)
{
    AUTO_FREE char *path = mem_printf("%s/things/%s.done", root, name);
    const struct timespec times[2] = { { .tv_sec = 1000000 - age_s },
                                       { .tv_sec = 1000000 - age_s } };
    assert_int_equal(utimensat(AT_FDCWD, path, times, 0), 0);
}

static void the_oldest_go_first(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    struct cache_entry used;
    struct cache_entry half;
    struct err err = {};
    uv_loop_t loop;
    tmpdir_init(&dir);
    assert_int_equal(uv_loop_init(&loop), 0);
    make(dir.path, "oldest", 100);
    make(dir.path, "old", 100);
    make(dir.path, "new", 100);
    open_as(dir.path, "half", CACHE_MINE, &half);
    assert_ok(fsx_mkdirs(half.dir, 0700, &err), &err);
    cache_close(&half);
    open_as(dir.path, "oldest", CACHE_READY, &used);
    set_age(dir.path, "oldest", 30);
    set_age(dir.path, "old", 20);
    set_age(dir.path, "new", 10);
    cache_trim(&loop, dir.path, 200);
    assert_int_equal(uv_run(&loop, UV_RUN_DEFAULT), 0);
    assert_true(is_there(dir.path, "oldest")); /* in use */
    assert_false(is_there(dir.path, "old"));
    assert_false(is_there(dir.path, "old.log"));
    assert_true(is_there(dir.path, "new"));
    assert_false(is_there(dir.path, "half"));
    cache_close(&used);
    make(dir.path, "old", 100);
    assert_int_equal(uv_loop_close(&loop), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(made_once_and_shared),
        TEST(an_unfinished_one_is_made_again),
        TEST(the_oldest_go_first),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
