/* SPDX-License-Identifier: Apache-2.0 */
/* test_unpack.c – every archive of tests/fixtures/archives does what `expected` says
 * beside it, and nothing outside its folder. make.py there says what each is. */
#include "tests/lib/test.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/sys/fsx.h"
#include "package/unpack.h"
#include "tests/unit/package/tree.h"

/* What the bombs are held to. */
static const struct package_limits limits = { .bytes_max = 1 << 20, .files_max = 1000 };

/* The folder's entries, joined by "; ". */
static void assert_unpacked(const char *name, const char *out, struct str expected)
{
    AUTO_FREE char *tree = tree_read(out);
    AUTO_STRBUF struct strbuf line = STRBUF_INIT((size_t)1 << 20);
    struct str rest = str_from(tree);
    struct str entry;
    while (str_split_next(&rest, '\n', &entry) && entry.len > 0) {
        strbuf_adds(&line, line.len > 0 ? "; " : "");
        strbuf_add_str(&line, entry);
    }
    if (!str_eq(expected, strbuf_str(&line))) {
        fail_msg("%s: got '%s', expected '%.*s'", name, strbuf_cstr(&line),
                 STR_ARG(expected));
    }
}

/* One line of `expected`: NAME CODE TEXT. */
static void try_archive(struct str line)
{
    struct str name;
    struct str code;
    IGNORE_ERR(str_split_next(&line, ' ', &name) && str_split_next(&line, ' ', &code),
               "three words");
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    struct err err = {};
    AUTO_FREE char *file = mem_printf("%s/%.*s", ARCHIVES, STR_ARG(name));
    tmpdir_write(&dir, "marker", "untouched");
    const char *out = tmpdir_path(&dir, "out");

    enum err_code got = package_unpack(file, out, &limits, &err);
    if (!str_eq_c(code, err_name(got))) {
        fail_msg("%.*s: %s '%s', expected %.*s", STR_ARG(name), err_name(got), err.msg,
                 STR_ARG(code));
    }
    if (got == ERR_OK) {
        assert_unpacked(file, out, line);
        assert_ok(fsx_remove_tree(out, &err), &err);
    } else if (str_find(str_from(err.msg), line) == strlen(err.msg) && line.len > 0) {
        fail_msg("%.*s: '%s' does not say '%.*s'", STR_ARG(name), err.msg,
                 STR_ARG(line));
    }
    /* Neither half a folder nor anything beside it. */
    AUTO_FREE char *left = tree_read(dir.path);
    assert_string_equal(left, "marker = untouched\n");
}

static void test_corpus(void **)
{
    struct err err = {};
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(100000);
    assert_ok(fsx_read_file(ARCHIVES "/expected", &text, &err), &err);
    struct str rest = strbuf_str(&text);
    struct str line;
    size_t tried = 0;
    while (str_split_next(&rest, '\n', &line) && line.len > 0) {
        try_archive(line);
        tried++;
    }
    assert_true(tried > 40);
}

static void test_exists(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    struct err err = {};
    const char *out = tmpdir_path(&dir, "out");
    assert_int_equal(mkdir(out, 0700), 0);
    assert_code(package_unpack(ARCHIVES "/plain.tar", out, NULL, &err), ERR_EXISTS);
    out = tmpdir_path(&dir, "none/out");
    assert_code(package_unpack(ARCHIVES "/plain.tar", out, NULL, &err), ERR_NOTFOUND);
    out = tmpdir_path(&dir, "new");
    assert_code(package_unpack(ARCHIVES "/none.tar", out, NULL, &err), ERR_NOTFOUND);
    assert_non_null(strstr(err.msg, "none.tar"));
}

/* Trials share the folder: none may change it, and the cache can still remove it. */
static int read_only(const char *folder)
{
    struct err err = {};
    AUTO_FREE char *out = fsx_path_join(folder, "out");
    AUTO_FREE char *run = fsx_path_join(out, "run");
    AUTO_FREE char *fresh = fsx_path_join(out, "a/new");
    if (package_unpack("plain.tar", out, NULL, &err) != ERR_OK) {
        return 1;
    }
    if (access(run, W_OK) == 0 || access(run, X_OK) != 0 || mkdir(fresh, 0700) == 0
        || unlink(run) == 0) {
        return 2;
    }
    if (fsx_remove_tree(out, &err) != ERR_OK || fsx_exists(out)) {
        return 3;
    }
    /* Folders that hold nothing but folders. */
    return package_unpack("folders.tar", out, NULL, &err) == ERR_OK
                   && fsx_remove_tree(out, &err) == ERR_OK && !fsx_exists(out)
               ? 0
               : 4;
}

static void test_read_only(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    /* That user may be unable to reach the checkout by its full path. */
    assert_int_equal(chdir(ARCHIVES), 0);
    assert_int_equal(as_nobody(dir.path, read_only), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(test_corpus), TEST(test_exists),
                                        TEST(test_read_only) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
