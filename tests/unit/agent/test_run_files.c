/* SPDX-License-Identifier: Apache-2.0 */
/* test_run_files.c – files that a program reads back, by run and folder. */
#include "tests/lib/test.h"

#include <string.h>

#include "agent/run_files.h"
#include "base/mem.h"

static void put(struct run_files *files, const char *run, const char *path, uint64_t n)
{
    struct run_file file = { .size = n };
    memset(file.hash.hex, 'a' + (int)(n % 6), BLOB_HEX_LEN);
    run_files_put(files, run, path, &file);
}

static void
assert_list(const struct run_files *files, const char *folder, const char *want)
{
    AUTO_JSON json_t *list = run_files_list(files, "r", folder);
    AUTO_FREE char *text = json_dump_line(list);
    assert_string_equal(text, want);
}

static void folders_are_listed_level_by_level(void **)
{
    struct run_files *files = run_files_create();
    put(files, "r", "b", 2);
    put(files, "r", "a/x", 3);
    put(files, "r", "a/y/z", 4);
    put(files, "r", "a-b", 5);
    put(files, "rr", "c", 6);
    assert_list(files, "",
                "{\"files\":[{\"path\":\"a\",\"is_dir\":true},"
                "{\"path\":\"a-b\",\"is_dir\":false,\"file_size\":5},"
                "{\"path\":\"b\",\"is_dir\":false,\"file_size\":2}]}");
    assert_list(files, "a",
                "{\"files\":[{\"path\":\"a/x\",\"is_dir\":false,\"file_size\":3},"
                "{\"path\":\"a/y\",\"is_dir\":true}]}");
    assert_list(files, "b", "{}");
    assert_list(NULL, "", "{}");
    run_files_destroy(files);
}

static void the_last_file_of_a_name_counts(void **)
{
    struct run_files *files = run_files_create();
    put(files, "r", "a", 1);
    put(files, "r", "a", 2);
    assert_int_equal(run_files_find(files, "r", "a")->size, 2);
    assert_null(run_files_find(files, "q", "a"));
    assert_null(run_files_find(NULL, "r", "a"));
    run_files_destroy(files);
}

static void folders_go_with_what_is_below(void **)
{
    struct run_files *files = run_files_create();
    put(files, "r", "a/x", 1);
    put(files, "r", "a/y/z", 1);
    put(files, "r", "ab", 1);
    run_files_drop(files, "r", "a");
    assert_null(run_files_find(files, "r", "a/x"));
    assert_null(run_files_find(files, "r", "a/y/z"));
    assert_non_null(run_files_find(files, "r", "ab"));
    run_files_drop(files, "r", "");
    assert_list(files, "", "{}");
    run_files_destroy(files);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(folders_are_listed_level_by_level),
        TEST(the_last_file_of_a_name_counts),
        TEST(folders_go_with_what_is_below),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
