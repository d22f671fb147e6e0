/* SPDX-License-Identifier: Apache-2.0 */
/* test_file_rules.c – the roles of files, and their places in a working copy. */
#include "tests/lib/test.h"

#include "base/base.h"
#include "package/rules/file_rules.h"

#define FILE_IN(place, ...)                                                            \
    {                                                                                  \
        .parent = (place), __VA_ARGS__                                                 \
    }
#define DIR_IN(place, ...)                                                             \
    {                                                                                  \
        .parent = (place), .is_directory = true, __VA_ARGS__                           \
    }

static void test_placements(void **)
{
    static const struct copy_purpose purposes[] = {
        { .is_frozen = false },
        { .is_frozen = true },
        { .is_frozen = true, .is_on_network = true },
        { .is_for_config = true, .copies_large = true },
        { .is_for_container = true },
    };
    static const char letters[] = {
        [AS_COPY] = 'c',    [AS_ENTRIES] = 'e',   [AS_MIRROR] = 'm',
        [AS_DATASET] = 'd', [AS_HARD_LINK] = 'h', [AS_LINK] = 'l'
    };
    static const struct {
        const char *expected; /* for each purpose */
        struct entry_facts facts;
    } rows[] = {
        { "ccccc", FILE_IN(AS_ENTRIES, .size = SIZE_SMALL) },
        { "lhhcc", FILE_IN(AS_ENTRIES, .size = SIZE_LARGE) },
        { "ccccc", FILE_IN(AS_ENTRIES, .size = SIZE_LARGE, .is_written = true) },
        { "lllcc", FILE_IN(AS_ENTRIES, .size = SIZE_LARGE, .is_database = true) },
        { "lhhll", FILE_IN(AS_MIRROR, .size = SIZE_LARGE) },
        { "hhhhh", FILE_IN(AS_DATASET, .size = SIZE_SMALL) },
        { "ccccc", FILE_IN(AS_DATASET, .is_written = true) },
        { "lllll", FILE_IN(AS_COPY, .is_unique = true) },
        { "ccccc", DIR_IN(AS_ENTRIES, .size = SIZE_SMALL) },
        { "mmmcc", DIR_IN(AS_ENTRIES, .size = SIZE_LARGE) },
        { "mddcc", DIR_IN(AS_ENTRIES, .size = SIZE_LARGE, .is_surplus = true) },
        { "ldlcc", DIR_IN(AS_ENTRIES, .size = SIZE_DATASET) },
        { "ldllc", DIR_IN(AS_ENTRIES, .size = SIZE_DATASET, .is_ignored = true) },
        { "dddcc", DIR_IN(AS_ENTRIES, .size = SIZE_DATASET, .is_nested = true) },
        { "dddcc", DIR_IN(AS_ENTRIES, .size = SIZE_DATASET, .is_written = true) },
        { "mddcc", DIR_IN(AS_ENTRIES, .size = SIZE_MANY, .is_written = true) },
        { "lllcc", DIR_IN(AS_ENTRIES, .size = SIZE_MANY, .is_tool_output = true) },
        { "lllcc", DIR_IN(AS_ENTRIES, .size = SIZE_HUGE, .is_written = true) },
        { "ddddd", DIR_IN(AS_DATASET, .size = SIZE_SMALL) },
        { "eeeee", DIR_IN(AS_ENTRIES, .size = SIZE_HUGE, .leads_to_code = true) },
        { "lllll", DIR_IN(AS_ENTRIES, .is_environment = true) },
        { "lllll", DIR_IN(AS_ENTRIES, .is_growing = true) },
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        char found[ARRAY_LEN(purposes) + 1] = "";
        for (size_t k = 0; k < ARRAY_LEN(purposes); k++) {
            found[k] = letters[place_entry(&rows[i].facts, &purposes[k])];
        }
        if (strcmp(found, rows[i].expected) != 0) {
            fail_msg("row %zu: %s instead of %s", i, found, rows[i].expected);
        }
    }
}

static void test_roles(void **)
{
    assert_int_equal(file_role_of("models/resnet.py", false), ROLE_CODE);
    assert_int_equal(file_role_of("build/train", true), ROLE_CODE);
    assert_int_equal(file_role_of("a.out", true), ROLE_CODE);
    assert_int_equal(file_role_of("nohup.out", false), ROLE_LOG);
    assert_int_equal(file_role_of("conf/model.yaml", false), ROLE_CONFIG);
    assert_int_equal(file_role_of("out/best.pt", false), ROLE_MODEL);
    assert_int_equal(file_role_of("data/train.pt", false), ROLE_OTHER);
    assert_int_equal(file_role_of("README", false), ROLE_OTHER);
}

static void test_names(void **)
{
    static const struct {
        const char *path, *project;
        enum name_kind kind;
    } paths[] = {
        { "/users/a/p/out/model.pt", "/users/a/p", NAME_ORDINARY },
        { "/users/a/.work/p/model.pt", "/users/a/.work/p", NAME_ORDINARY },
        { "/users/a/.work/q/model.pt", "/users/a/.work/p", NAME_ORDINARY },
        { "/users/a/.works/model.pt", "/users/a/.work", NAME_HIDDEN },
        { "/users/a/.cache/hub/x", "/users/a/p", NAME_CACHE },
        { "/users/a/p/.hydra/config.yaml", "/users/a/p", NAME_HIDDEN },
        { "/users/a/p/.cache", "/users/a/p", NAME_HIDDEN }, /* a file */
        { "/users/a/p/wandb", "/users/a/p", NAME_ORDINARY },
        { "/users/a/p/wandb/run/x", "/users/a/p", NAME_SHARED },
        { "/users/a/p/study.db-wal", "/users/a/p", NAME_SHARED },
        { "/users/a/p/x.db/model.pt", "/users/a/p", NAME_ORDINARY },
        { "/users/a/p/lightning_logs/a.ckpt", "/users/a/p", NAME_OUTPUT },
        { "/tmp/torchinductor_a/b/c.so", "/", NAME_CACHE },
        { "/tmp/ray/session_2026-01-02_03-04-05_6_7/x", "/p", NAME_SHARED },
    };
    for (size_t i = 0; i < ARRAY_LEN(paths); i++) {
        if (path_kind_of(path_after_project(paths[i].path, paths[i].project))
            != paths[i].kind) {
            fail_msg("%s", paths[i].path);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_placements),
        cmocka_unit_test(test_roles),
        cmocka_unit_test(test_names),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
