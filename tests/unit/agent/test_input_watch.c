/* SPDX-License-Identifier: Apache-2.0 */
/* test_input_watch.c – which changes to an input are detected, in small and in large
 * directories. */
#include "tests/lib/test.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/prepare/prepare.h"
#include "base/mem.h"
#include "base/sys/fsx.h"
#include "package/data_hash.h"

#define FILE_PATH "data/sub/file"

static void put(const char *path, const char *text)
{
    AUTO_FD int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    assert_int_equal(write(fd, text, 1), 1);
}

static void overwrite(void)
{
    put(FILE_PATH, "b");
}

static void overwrite_and_restore(void)
{
    put(FILE_PATH, "b");
    put(FILE_PATH, "a");
}

static void overwrite_and_backdate(void)
{
    struct stat was;
    assert_int_equal(stat(FILE_PATH, &was), 0);
    put(FILE_PATH, "b");
    const struct timespec times[] = { was.st_atim, was.st_mtim };
    assert_int_equal(utimensat(AT_FDCWD, FILE_PATH, times, 0), 0);
}

static void overwrite_and_restore_with_times(void)
{
    struct stat was;
    assert_int_equal(stat(FILE_PATH, &was), 0);
    overwrite_and_restore();
    const struct timespec times[] = { was.st_atim, was.st_mtim };
    assert_int_equal(utimensat(AT_FDCWD, FILE_PATH, times, 0), 0);
}

static void move_away_and_back(void)
{
    assert_int_equal(rename("data", "moved"), 0);
    assert_int_equal(rename("moved", "data"), 0);
}

static void replace(void)
{
    put("new", "b");
    assert_int_equal(rename("new", FILE_PATH), 0);
}

static void add(void)
{
    put("data/sub/added", "a");
}

static void remove_file(void)
{
    assert_int_equal(unlink(FILE_PATH), 0);
}

static void move_root(void)
{
    assert_int_equal(rename("data", "moved"), 0);
}

static void link_and_open(void)
{
    assert_int_equal(link(FILE_PATH, "link"), 0);
    assert_int_equal(close(open(FILE_PATH, O_RDWR | O_CLOEXEC)), 0);
}

static void overwrite_through_link(void)
{
    link_and_open();
    put("link", "b");
}

static struct input_watch *watch_new_data(size_t files)
{
    struct err err = {};
    struct data_version version;
    assert_ok(fsx_mkdirs("data/sub", 0700, &err), &err);
    put(FILE_PATH, "a");
    put("data/first", "a");
    for (size_t i = 0; i < files; i++) {
        AUTO_FREE char *path = mem_printf("data/%zu", i);
        assert_int_equal(link("data/first", path), 0);
    }
    assert_ok(data_hash("data", NULL, &version, &err), &err);
    struct input_watch_config config = { .path = "data", .hash = version.hash.hex };
    struct input_watch *watch = input_watch_create(&config);
    assert_ok(input_watch_verify(watch, &err), &err);
    return watch;
}

static bool holds_after(void (*change)(void), size_t files)
{
    AUTO_TMPDIR struct tmpdir dir;
    AUTO_FREE char *entry = NULL;
    tmpdir_init(&dir);
    assert_int_equal(chdir(tmpdir_path(&dir, ".")), 0);
    struct input_watch *watch = watch_new_data(files);
    assert_true(input_watch_check(watch, &entry));
    change();
    bool holds = input_watch_check(watch, &entry);
    assert_int_equal(input_watch_has_changed(watch), !holds);
    if (change == overwrite) {
        assert_string_equal(entry, "sub/file");
    }
    input_watch_destroy(watch);
    assert_int_equal(chdir("/"), 0);
    return holds;
}

static void test_changes_are_detected(void **)
{
    static void (*const changes[])(void) = { overwrite,
                                             overwrite_and_restore,
                                             overwrite_and_backdate,
                                             overwrite_and_restore_with_times,
                                             move_away_and_back,
                                             replace,
                                             add,
                                             remove_file,
                                             move_root,
                                             overwrite_through_link };
    for (size_t i = 0; i < ARRAY_LEN(changes); i++) {
        assert_false(holds_after(changes[i], 0));
        assert_false(holds_after(changes[i], INPUT_SMALL_ENTRIES_MAX));
    }
}

static void test_linking_and_opening_are_no_changes(void **)
{
    assert_true(holds_after(link_and_open, 0));
    assert_true(holds_after(link_and_open, INPUT_SMALL_ENTRIES_MAX));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_changes_are_detected),
        TEST(test_linking_and_opening_are_no_changes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
