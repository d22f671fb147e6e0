/* SPDX-License-Identifier: Apache-2.0 */
/* test_ignore.c – .winnowignore leaves out what .gitignore would. */
#include "tests/lib/test.h"

#include <string.h>

#include "base/mem.h"
#include "package/ignore.h"

struct probe {
    const char *lines;
    const char *path; /* ends in '/': a folder */
    bool out;
};

static const struct probe probes[] = {
    { "", "a", false },
    { "", ".git/", true },
    { "", "sub/__pycache__/", true },
    { "!.winnow", ".winnow/", true }, /* not even when asked for */
    { "", "slurm-12.out", true },
    { "", "logs/slurm-12_3.out", true },
    { "", "slurm-notes.out", false },
    { "", "job.sh.o12", true },
    { "", "job.sh.e12.3", true },
    { "", "12.server.OU", true },
    { "", "map.e00", false },
    { "", "main.o", false },
    { "!slurm-12.out", "slurm-12.out", false },
    { "*.ckpt", "a.ckpt", true },
    { "*.ckpt", "deep/er/a.ckpt", true },
    { "*.ckpt", "a.ckpt.txt", false },
    { "/data", "data/", true },
    { "/data", "sub/data", false },
    { "data", "sub/data", true },
    { "runs/old", "runs/old", true },
    { "runs/old", "x/runs/old", false },
    { "cache/", "cache/", true },
    { "cache/", "cache", false },
    { "cache/", "x/cache/", true },
    { "**/tmp/x", "tmp/x", true },
    { "**/tmp/x", "a/b/tmp/x", true },
    { "logs/**", "logs/", false },
    { "logs/**", "logs/a", true },
    { "logs/**", "logs/a/b", true },
    { "a/**/b", "a/b", true },
    { "a/**/b", "a/x/y/b", true },
    { "a/**/b", "a/x/y/c", false },
    { "a/**/b/**/c", "a/b/x/b/y/c", true },
    { "*.log\n!keep.log", "keep.log", false },
    { "*.log\n!keep.log", "other.log", true },
    { "!keep.log\n*.log", "keep.log", true },
    { "run?", "run1", true },
    { "run?", "run", false },
    { "run[0-9]", "run7", true },
    { "run[0-9]", "runs", false },
    { "run[!0-9]", "runs", true },
    { "run[]x]", "run]", true },
    { "run[a-]", "run-", true },
    { "/a*b", "a/b", false }, /* a star stops at a slash */
    { "x*", "x", true },
    { "# note", "# note", false },
    { "\\# note", "# note", true },
    { "\\!x", "!x", true },
    { "a\\*b", "a*b", true },
    { "a\\*b", "axb", false },
    { "x  \r", "x", true }, /* written on Windows */
    { "x\\ ", "x ", true },
    { "*\n!*.py", "a.py", false },
    { "*\n!*.py", "a.txt", true },
    { "/", "a", false },
};

static bool ask(const struct probe *probe)
{
    struct err err = {};
    struct ignore *ignore = NULL;
    AUTO_FREE char *path = mem_strdup(probe->path);
    size_t len = strlen(path);
    bool is_folder = path[len - 1] == '/';
    path[is_folder ? len - 1 : len] = '\0';
    assert_ok(ignore_parse(str_from(probe->lines), &ignore, &err), &err);
    bool out = ignore_matches(ignore, path, is_folder);
    ignore_destroy(ignore);
    return out;
}

static void test_probes(void **)
{
    for (size_t i = 0; i < ARRAY_LEN(probes); i++) {
        if (ask(&probes[i]) != probes[i].out) {
            fail_msg("'%s' and '%s': expected %s", probes[i].lines, probes[i].path,
                     probes[i].out ? "left out" : "kept");
        }
    }
}

static void test_bad(void **)
{
    static const char *const bad[] = { "a\n[b", "a\nx\\", "a\n[[:alpha:]]",
                                       "a\n[a/b]" };
    for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
        struct err err = {};
        struct ignore *ignore = NULL;
        assert_code(ignore_parse(str_from(bad[i]), &ignore, &err), ERR_INVALID);
        assert_memory_equal(err.msg, "line 2: ", 8);
    }
}

/* A pattern made to go back and forth takes no noticeable time. */
static void test_slow(void **)
{
    char pattern[2001];
    char path[2001];
    for (size_t i = 0; i < 2000; i += 4) {
        memcpy(pattern + i, i % 8 == 0 ? "*a*a" : "/**/", 4);
    }
    memset(path, 'a', 2000);
    for (size_t i = 5; i < 2000; i += 6) {
        path[i] = '/';
    }
    pattern[2000] = '\0';
    path[2000] = '\0';
    assert_false(ask(&(struct probe){ pattern, path, false }));
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(test_probes), TEST(test_bad),
                                        TEST(test_slow) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
