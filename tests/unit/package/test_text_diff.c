/* SPDX-License-Identifier: Apache-2.0 */
/* test_text_diff.c – hunks without the names of files, and texts that do not end. */
#include "tests/lib/test.h"

#include "base/mem.h"
#include "package/text_diff.h"

static void
check(const char *dir, const char *was, const char *is, const char *expected)
{
    struct err err = {};
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(1 << 16);
    assert_ok(text_diff(dir, str_from(was), str_from(is), &out, &err), &err);
    assert_string_equal(strbuf_cstr(&out), expected);
}

static void test_hunks(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    check(dir.path, "", "", "");
    check(dir.path, "a\nb\n", "a\nb\n", "");
    check(dir.path, "", "a\n", "@@ -0,0 +1 @@\n+a\n");
    check(dir.path, "1\n2\n3\n4\n5\n6\n", "1\n2\n3\nx\n4\n5\n6\n",
          "@@ -1,6 +1,7 @@\n 1\n 2\n 3\n+x\n 4\n 5\n 6\n");
    check(dir.path, "a", "a\n", "@@ -1 +1 @@\n-a\n\\ No newline at end of file\n+a\n");
}

static void test_too_big(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    struct err err = {};
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(16);
    assert_int_equal(text_diff(dir.path, STR_LIT("a long line that goes"),
                               STR_LIT("another one that comes"), &out, &err),
                     ERR_TOOBIG);
    assert_int_equal(out.len, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(test_hunks), TEST(test_too_big) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
