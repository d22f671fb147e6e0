/* SPDX-License-Identifier: Apache-2.0 */
/* test_seal.c – changes of an unpacked folder are seen without reading its files. */
#include "tests/lib/test.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "package/seal.h"

static struct blob_hash seal_of(struct tmpdir *dir)
{
    struct blob_hash seal;
    struct err err = {};
    uint64_t bytes = 0;
    assert_ok(package_seal(tmpdir_path(dir, "tree"), &seal, &bytes, &err), &err);
    assert_true(bytes > 0);
    return seal;
}

static void test_every_change_breaks_it(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    assert_int_equal(mkdir(tmpdir_path(&dir, "tree"), 0755), 0);
    tmpdir_write(&dir, "tree/a", "one");
    tmpdir_write(&dir, "tree/b", "two");
    struct blob_hash before = seal_of(&dir);
    struct blob_hash after = seal_of(&dir);
    assert_true(blob_hash_eq(&before, &after));

    assert_int_equal(truncate(tmpdir_path(&dir, "tree/a"), 2), 0);
    after = seal_of(&dir);
    assert_false(blob_hash_eq(&before, &after));
    before = after;
    assert_int_equal(chmod(tmpdir_path(&dir, "tree/b"), 0755), 0);
    after = seal_of(&dir);
    assert_false(blob_hash_eq(&before, &after));
    before = after;
    assert_int_equal(unlink(tmpdir_path(&dir, "tree/b")), 0);
    after = seal_of(&dir);
    assert_false(blob_hash_eq(&before, &after));
}

/* An interpreter that may write there leaves its notes. */
static void test_what_is_never_packed_does_not_count(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    assert_int_equal(mkdir(tmpdir_path(&dir, "tree"), 0755), 0);
    tmpdir_write(&dir, "tree/a.py", "one");
    struct blob_hash before = seal_of(&dir);
    assert_int_equal(mkdir(tmpdir_path(&dir, "tree/__pycache__"), 0755), 0);
    tmpdir_write(&dir, "tree/__pycache__/a.pyc", "x");
    struct blob_hash after = seal_of(&dir);
    assert_true(blob_hash_eq(&before, &after));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_every_change_breaks_it),
        TEST(test_what_is_never_packed_does_not_count),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
