/* SPDX-License-Identifier: Apache-2.0 */
/* test_target.c – items take their place whole, are renewed, and never at the cost of
 * what others keep there. */
#include "tests/lib/test.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/sys/fsx.h"
#include "client/mlflow/target.h"

struct lab {
    struct tmpdir dir;
    const char *path;
    struct target *target;
    struct err err;
};

static void lab_open(struct lab *lab)
{
    assert_ok(target_open(lab->path, "home 1", &lab->target, &lab->err), &lab->err);
}

static void lab_init(struct lab *lab)
{
    *lab = (struct lab){ .target = NULL };
    tmpdir_init(&lab->dir);
    lab->path = tmpdir_path(&lab->dir, "out");
    lab_open(lab);
}

static void lab_fini(struct lab *lab)
{
    target_close(lab->target);
    tmpdir_fini(&lab->dir);
}

static enum target_found begin(struct lab *lab, const char *path, const char *stamp)
{
    enum target_found found = TARGET_SAME;
    assert_ok(target_begin(lab->target, path, stamp, &found, &lab->err), &lab->err);
    return found;
}

/* An item with one file, a/b. */
static void write_item(struct lab *lab, const char *path, const char *text)
{
    assert_int_equal(begin(lab, path, text), TARGET_OPEN);
    assert_ok(target_write(lab->target, "a/b", str_from(text), &lab->err), &lab->err);
    assert_ok(target_end(lab->target, &lab->err), &lab->err);
}

static void check_file(struct lab *lab, const char *name, const char *text)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(1000);
    AUTO_FREE char *path = fsx_path_join(lab->path, name);
    assert_ok(fsx_read_file(path, &out, &lab->err), &lab->err);
    assert_string_equal(strbuf_cstr(&out), text);
}

static bool is_there(struct lab *lab, const char *name)
{
    AUTO_FREE char *path = fsx_path_join(lab->path, name);
    return fsx_exists(path);
}

static void test_whole(void **)
{
    CLEANUP(lab_fini) struct lab lab;
    lab_init(&lab);
    assert_int_equal(begin(&lab, "7/x", "1"), TARGET_OPEN);
    assert_ok(target_write(lab.target, "a/b", STR_LIT("text"), &lab.err), &lab.err);
    assert_false(is_there(&lab, "7/x"));
    assert_ok(target_end(lab.target, &lab.err), &lab.err);
    check_file(&lab, "7/x/a/b", "text");
    check_file(&lab, ".winnow-export",
               "winnow export --mlflow of home 1\nunfinished\n");
    assert_ok(target_finish(lab.target, &lab.err), &lab.err);
    check_file(&lab, ".winnow-export", "winnow export --mlflow of home 1\nwhole\n");
    assert_false(is_there(&lab, "0/.winnow-new"));
}

static void test_renewed(void **)
{
    CLEANUP(lab_fini) struct lab lab;
    lab_init(&lab);
    write_item(&lab, "7/x", "one");
    assert_int_equal(begin(&lab, "7/x", "one"), TARGET_SAME);
    write_item(&lab, "7/x", "two");
    check_file(&lab, "7/x/a/b", "two");
}

/* Moves a file's or folder's time a day on, as if somebody had changed it later. */
static void touch(struct lab *lab, const char *name)
{
    AUTO_FREE char *path = fsx_path_join(lab->path, name);
    struct stat status;
    assert_int_equal(stat(path, &status), 0);
    struct timespec times[2] = { status.st_mtim, status.st_mtim };
    times[1].tv_sec += 86400;
    assert_int_equal(utimensat(AT_FDCWD, path, times, 0), 0);
}

static void test_changed_there(void **)
{
    static const char *const changed[] = { "7/x/a/b", "7/x/a" };
    for (size_t i = 0; i < ARRAY_LEN(changed); i++) {
        CLEANUP(lab_fini) struct lab lab;
        lab_init(&lab);
        write_item(&lab, "7/x", "one");
        touch(&lab, changed[i]);
        assert_int_equal(begin(&lab, "7/x", "two"), TARGET_CHANGED);
        check_file(&lab, "7/x/a/b", "one");
    }
}

static void test_of_others(void **)
{
    CLEANUP(lab_fini) struct lab lab;
    lab_init(&lab);
    struct target *other = NULL;
    assert_code(target_open(lab.path, "home 1", &other, NULL), ERR_LOCKED);
    target_close(lab.target);
    lab.target = NULL;
    assert_code(target_open(lab.path, "home 2", &other, NULL), ERR_EXISTS);
    assert_code(target_open(lab.dir.path, "home 1", &other, NULL), ERR_EXISTS);
    lab_open(&lab);
}

static void test_names(void **)
{
    int fd = -1;
    CLEANUP(lab_fini) struct lab lab;
    lab_init(&lab);
    assert_int_equal(begin(&lab, "7/x", "1"), TARGET_OPEN);
    assert_ok(target_write(lab.target, "a", STR_LIT("1"), &lab.err), &lab.err);
    assert_code(target_create(lab.target, "a/b", &fd, NULL), ERR_UNSUPPORTED);
    assert_code(target_create(lab.target, "a", &fd, NULL), ERR_UNSUPPORTED);
    assert_code(target_create(lab.target, "../b", &fd, NULL), ERR_UNSUPPORTED);
    assert_code(target_create(lab.target, "/b", &fd, NULL), ERR_UNSUPPORTED);
    assert_ok(target_end(lab.target, &lab.err), &lab.err);
    check_file(&lab, "7/x/a", "1");
}

static void test_links(void **)
{
    enum target_found found = TARGET_SAME;
    CLEANUP(lab_fini) struct lab lab;
    lab_init(&lab);
    AUTO_FREE char *link = fsx_path_join(lab.path, "7");
    assert_int_equal(symlink(lab.dir.path, link), 0);
    assert_code(target_begin(lab.target, "7/x", "1", &found, NULL), ERR_UNSUPPORTED);
    assert_code(target_put(lab.target, "7/y", STR_LIT("1"), NULL), ERR_UNSUPPORTED);
    assert_false(fsx_exists(tmpdir_path(&lab.dir, "y")));
}

static void test_moved(void **)
{
    CLEANUP(lab_fini) struct lab lab;
    lab_init(&lab);
    assert_ok(target_put(lab.target, "7/a", STR_LIT("1"), &lab.err), &lab.err);
    assert_ok(target_move(lab.target, "7", ".trash/7", &lab.err), &lab.err);
    check_file(&lab, ".trash/7/a", "1");
    assert_ok(target_move(lab.target, "7", ".trash/7", &lab.err), &lab.err);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_whole),     TEST(test_renewed), TEST(test_changed_there),
        TEST(test_of_others), TEST(test_names),   TEST(test_links),
        TEST(test_moved),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
