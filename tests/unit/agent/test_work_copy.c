/* SPDX-License-Identifier: Apache-2.0 */
/* test_work_copy.c – which copies of a project are handed on, and that none is that
 * somebody has touched. */
#include "tests/lib/test.h"

#include <stdio.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include <uv.h>

#include "agent/process/directories.h"
#include "base/mem.h"
#include "base/sys/fsx.h"

struct fixture {
    struct tmpdir dir;
    uv_loop_t loop;
    struct work_copies *copies;
};

static int setup(void **state)
{
    struct fixture *f = mem_alloc(sizeof *f);
    struct err err = { 0 };
    tmpdir_init(&f->dir);
    assert_int_equal(mkdir(tmpdir_path(&f->dir, "from"), 0755), 0);
    assert_int_equal(mkdir(tmpdir_path(&f->dir, "from/lib"), 0755), 0);
    assert_int_equal(mkdir(tmpdir_path(&f->dir, "attempts"), 0755), 0);
    assert_int_equal(mkdir(tmpdir_path(&f->dir, "beside"), 0755), 0);
    tmpdir_write(&f->dir, "beside/data", "12345");
    tmpdir_write(&f->dir, "from/run.sh", "echo\n");
    tmpdir_write(&f->dir, "from/lib/data", "12345");
    assert_int_equal(symlink("lib/data", tmpdir_path(&f->dir, "from/link")), 0);
    uv_loop_init(&f->loop);
    AUTO_FREE char *from = mem_strdup(tmpdir_path(&f->dir, "from"));
    f->copies = work_copies_create(&f->loop, from, from,
                                   tmpdir_path(&f->dir, "attempts"), &err);
    assert_non_null(f->copies);
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;
    work_copies_close(f->copies);
    uv_run(&f->loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&f->loop), 0);
    assert_int_equal(rmdir(tmpdir_path(&f->dir, "attempts")), 0); /* nothing is left */
    /* No removal has followed a link. */
    assert_true(fsx_exists(tmpdir_path(&f->dir, "beside/data")));
    assert_true(fsx_exists(tmpdir_path(&f->dir, "from/lib/data")));
    tmpdir_fini(&f->dir);
    mem_free(f);
    return 0;
}

static struct work_copy *take_made(struct fixture *f)
{
    struct err err = { 0 };
    struct work_copy *copy = work_copy_take(f->copies);
    bool made = work_copy_is_made(copy);
    assert_ok(made ? ERR_OK : work_copy_make(copy, &err), &err);
    return copy;
}

static void release(struct fixture *f, struct work_copy *copy)
{
    work_copy_release(copy);
    uv_run(&f->loop, UV_RUN_DEFAULT);
}

/* Which changes nothing. */
static void read_data(const char *file)
{
    struct err err = { 0 };
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(100);
    assert_ok(fsx_read_file(file, &text, &err), &err);
    assert_string_equal(strbuf_cstr(&text), "12345");
}

static void test_untouched_copy_serves_the_next_attempt(void **state)
{
    struct fixture *f = *state;
    struct work_copy *copy = take_made(f);
    AUTO_FREE char *first = mem_strdup(work_copy_dir(copy));
    AUTO_FREE char *file = fsx_path_join(first, "lib/data");
    for (int i = 0; i < 3; i++) {
        read_data(file);
        release(f, copy);
        copy = work_copy_take(f->copies);
        assert_true(work_copy_is_made(copy));
        assert_string_equal(work_copy_dir(copy), first);
    }
    struct work_copy *other = take_made(f); /* two attempts at a time have two */
    assert_string_not_equal(work_copy_dir(other), first);
    release(f, other);
    release(f, copy);
}

static void shell(const char *dir, const char *command)
{
    pid_t pid = fork();
    if (pid == 0) {
        if (chdir(dir) == 0) {
            execl("/bin/sh", "sh", "-ec", command, (char *)NULL);
        }
        _exit(127);
    }
    int status = -1;
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_int_equal(status, 0);
}

/* Each in a copy that was made a moment ago. */
static void test_touched_copy_is_never_handed_on(void **state)
{
    static const char *const deeds[] = {
        "printf 54321 >lib/data",
        "printf 54321 >lib/data; touch -r run.sh lib/data",
        "printf 1 | dd of=lib/data conv=notrunc status=none",
        "cp -p lib/data x; mv x lib/data",
        "touch new",
        "touch lib/new; rm lib/new",
        "rm link",
        "ln -sfn run.sh link",
        "chmod 700 run.sh",
        "chmod 500 .",
        "ln lib/data ../beside/held",
        "touch ../new",
        "touch ../../new",
        "rm ../beside",
        "mkdir lib/__pycache__",
        "rm -rf \"$PWD\"",
        "mv lib/data lib/d; mv lib/d lib/data",
    };
    struct fixture *f = *state;
    for (size_t i = 0; i < ARRAY_LEN(deeds); i++) {
        struct work_copy *copy = take_made(f);
        AUTO_FREE char *dir = mem_strdup(work_copy_dir(copy));
        shell(dir, deeds[i]);
        release(f, copy);
        assert_false(fsx_exists(dir));
        struct work_copy *next = work_copy_take(f->copies);
        if (work_copy_is_made(next)) {
            fail_msg("handed on after: %s", deeds[i]);
        }
        release(f, next);
        unlink(tmpdir_path(&f->dir, "beside/held"));
    }
}

static void test_paths_that_leave_the_copy(void **state)
{
    struct fixture *f = *state;
    assert_int_equal(mkdir(tmpdir_path(&f->dir, ".git"), 0755), 0);
    tmpdir_write(&f->dir, ".git/HEAD", "x");
    struct work_copy *copy = take_made(f);
    AUTO_FREE char *dir = mem_strdup(work_copy_dir(copy));
    shell(dir, "test -d ../.git; test ! -e ../.git/HEAD");
    shell(dir, "test -f ../beside/data; touch ../from/new; test -f new");
    assert_false(fsx_exists(tmpdir_path(&f->dir, "from/new")));
    release(f, copy);
    copy = take_made(f); /* a new copy below the same ancestors */
    assert_string_equal(work_copy_dir(copy), dir);
    shell(dir, "test -f ../beside/data; test ! -e new; touch ../new");
    release(f, copy);
    copy = take_made(f);
    shell(work_copy_dir(copy), "test -f ../beside/data; test ! -e ../new");
    release(f, copy);
}

/* More entries than are looked at without the thread pool. */
static void test_large_project(void **state)
{
    struct fixture *f = *state;
    for (int i = 0; i < 300; i++) {
        AUTO_FREE char *name = mem_printf("from/lib/%d", i);
        tmpdir_write(&f->dir, name, "x");
    }
    struct work_copy *copy = take_made(f);
    AUTO_FREE char *dir = mem_strdup(work_copy_dir(copy));
    release(f, copy);
    copy = work_copy_take(f->copies);
    assert_string_equal(work_copy_dir(copy), dir);
    AUTO_FREE char *file = fsx_path_join(dir, "lib/299");
    assert_int_equal(truncate(file, 0), 0);
    release(f, copy);
    assert_false(fsx_exists(dir));
}

/* The sweep's revision is given up while its last attempt still runs. */
static void test_close_while_a_copy_is_in_use(void **state)
{
    struct fixture *f = *state;
    struct work_copy *copy = take_made(f);
    AUTO_FREE char *dir = mem_strdup(work_copy_dir(copy));
    work_copies_close(f->copies);
    f->copies = NULL;
    uv_run(&f->loop, UV_RUN_DEFAULT);
    assert_true(fsx_exists(dir));
    release(f, copy);
    assert_false(fsx_exists(dir));
}

static void test_copy_that_cannot_be_made(void **state)
{
    struct fixture *f = *state;
    struct err err = { 0 };
    assert_int_equal(mkfifo(tmpdir_path(&f->dir, "from/pipe"), 0600), 0);
    struct work_copy *copy = work_copy_take(f->copies);
    assert_int_equal(work_copy_make(copy, &err), ERR_UNSUPPORTED);
    release(f, copy);
    copy = work_copy_take(f->copies);
    assert_false(work_copy_is_made(copy));
    release(f, copy);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_untouched_copy_serves_the_next_attempt,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(test_touched_copy_is_never_handed_on, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_paths_that_leave_the_copy, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_large_project, setup, teardown),
        cmocka_unit_test_setup_teardown(test_close_while_a_copy_is_in_use, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_copy_that_cannot_be_made, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
