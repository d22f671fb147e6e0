/* SPDX-License-Identifier: Apache-2.0 */
/* test_glob.c – which paths a pattern names, and where it need not look. */
#include "base/glob.h"

#include <string.h>

#include "tests/lib/test.h"

static bool matches(const char *pattern, const char *path)
{
    return glob_match(str_from(pattern), str_from(path));
}

static void one_part(void **)
{
    assert_true(matches("model.pt", "model.pt"));
    assert_false(matches("model.pt", "model.ptx"));
    assert_true(matches("*", "a"));
    assert_true(matches("*.pt", "a.b.pt"));
    assert_true(matches("a*b*c", "a-b-bc"));
    assert_false(matches("a*b*c", "a-b-cd"));
    assert_true(matches("e?.pt", "e1.pt"));
    assert_false(matches("e?.pt", "e12.pt"));
    assert_true(matches("[a-c]x", "bx"));
    assert_false(matches("[!a-c]x", "bx"));
    assert_true(matches("[]]", "]"));
    assert_true(matches("\\*", "*"));
    assert_false(matches("\\*", "a"));
    assert_false(matches("*", ""));
    assert_true(matches("größe-*.pt", "größe-模型.pt"));
    assert_true(matches("*.pt", "\xFF.pt"));
}

static void folders(void **)
{
    assert_true(matches("checkpoints/*.pt", "checkpoints/e1.pt"));
    assert_false(matches("checkpoints/*.pt", "checkpoints/old/e1.pt"));
    assert_false(matches("*.pt", "checkpoints/e1.pt"));
    assert_true(matches("**/*.pt", "e1.pt"));
    assert_true(matches("**/*.pt", "a/b/e1.pt"));
    assert_true(matches("a/**", "a/b/c"));
    assert_true(matches("a/**/z", "a/z"));
    assert_true(matches("a/**/b/**/z", "a/1/b/2/3/z"));
    assert_false(matches("a/**/b/**/z", "a/1/2/3/z"));
}

static void dots_are_hidden(void **)
{
    assert_false(matches("*", ".git"));
    assert_false(matches("**/*", ".git/config"));
    assert_false(matches("[.]x", ".x"));
    assert_true(matches(".env", ".env"));
    assert_true(matches("**/.env", "a/.env"));
}

static void tells_where_to_look(void **)
{
    struct str pattern = STR_LIT("out/*/best.pt");
    assert_true(glob_reaches(pattern, STR_LIT("")));
    assert_true(glob_reaches(pattern, STR_LIT("out")));
    assert_true(glob_reaches(pattern, STR_LIT("out/3")));
    assert_false(glob_reaches(pattern, STR_LIT("out/3/4")));
    assert_false(glob_reaches(pattern, STR_LIT("data")));
    assert_true(glob_reaches(STR_LIT("**/x"), STR_LIT("a/b/c")));
    assert_false(glob_reaches(STR_LIT("**/x"), STR_LIT("a/.git")));
}

static void check_refused(const char *pattern, const char *why)
{
    struct err err = {};
    assert_int_equal(glob_check(str_from(pattern), &err), ERR_INVALID);
    assert_non_null(strstr(err.msg, why));
}

static void refuses_what_leads_outside(void **)
{
    assert_int_equal(glob_check(STR_LIT("a/**/[x-z]*.pt"), NULL), ERR_OK);
    assert_int_equal(glob_check(STR_LIT("\\[a"), NULL), ERR_OK);
    check_refused("", "empty");
    check_refused("/etc/*", "relative");
    check_refused("a//b", "empty");
    check_refused("a/", "empty");
    check_refused("../x", "'..'");
    check_refused("a/./x", "'.'");
    check_refused("[a", "no ']'");
    check_refused("1/2/3/4/5/6/7/8/9/0/1/2/3/4/5/6/7/8/9/0/1/2/3/4/5/6/7/8/9/0/1/2/3",
                  "32");
}

static void many_stars_take_no_time(void **)
{
    char path[4001];
    memset(path, 'a', sizeof path - 1);
    path[sizeof path - 1] = '\0';
    assert_false(matches("*a*a*a*a*a*a*a*a*a*a*a*a*a*a*a*a*a*a*a*a*b", path));
    for (size_t i = 1; i < sizeof path - 1; i += 2) {
        path[i] = '/';
    }
    assert_false(matches("**/a/**/a/**/a/**/a/**/a/**/a/**/b", path));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(one_part),
        TEST(folders),
        TEST(dots_are_hidden),
        TEST(tells_where_to_look),
        TEST(refuses_what_leads_outside),
        TEST(many_stars_take_no_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
