/* SPDX-License-Identifier: Apache-2.0 */
/* test_walk.c – order, pruning, links and errors of a directory walk. */
#include <errno.h>
#include <unistd.h>

#include "base/sys/fsx.h"
#include "base/sys/walk.h"
#include "tests/lib/test.h"

static void assert_walk(const char *root, const char *pruned, const char *expected)
{
    AUTO_STRBUF struct strbuf seen = STRBUF_INIT(1024);
    AUTO_WALK struct walk walk = walk_open(root);
    while (walk_next(&walk)) {
        strbuf_addf(&seen, "%zu:%s ", walk.depth, walk.relative);
        assert_true(fsx_exists(walk.path));
        if (strcmp(walk.name, pruned) == 0) {
            walk_prune(&walk);
        }
    }
    assert_string_equal(strbuf_cstr(&seen), expected);
    assert_int_equal(walk.error, 0);
}

static void test_tree(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    assert_code(fsx_mkdirs(tmpdir_path(&dir, "a/b"), 0700, NULL), ERR_OK);
    assert_int_equal(symlink(dir.path, tmpdir_path(&dir, "a/b/loop")), 0);
    assert_walk(dir.path, "", "0:a 1:a/b 2:a/b/loop ");
    assert_walk(dir.path, "b", "0:a 1:a/b ");
    assert_walk(tmpdir_path(&dir, "a//"), "", "0:b 1:b/loop ");
    assert_walk(tmpdir_path(&dir, "a/b/loop"), "a", "0:a ");
}

static void test_missing_root(void **)
{
    AUTO_WALK struct walk walk = walk_open("/no/such/directory");
    assert_false(walk_next(&walk));
    assert_int_equal(walk.error, ENOENT);
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(test_tree), TEST(test_missing_root) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
