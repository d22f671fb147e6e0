/* SPDX-License-Identifier: Apache-2.0 */
/* test_work_copy.c – what a working copy holds, and that no attempt sees the changes of
 * an earlier one. */
#define _DEFAULT_SOURCE /* syscall */
#include "tests/lib/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>
#include <uv.h>

#include "agent/files/copy_plan.h"
#include "base/mem.h"
#include "base/sys/fsx.h"

/* As on a mounted bucket: adding an entry changes nothing about its directory. */
static bool directories_are_frozen;

int fstatat(int fd, const char *restrict file, struct stat *restrict buf, int flag)
{
    int result = (int)syscall(SYS_newfstatat, fd, file, buf, flag);
    if (result == 0 && directories_are_frozen && S_ISDIR(buf->st_mode)) {
        *buf = (struct stat){ .st_ino = buf->st_ino, .st_mode = buf->st_mode };
    }
    return result;
}

struct fixture {
    struct tmpdir dir;
    uv_loop_t loop;
    struct work_copies *copies;
    struct sweep_spec spec;
};

static int setup(void **state)
{
    struct fixture *f = mem_alloc(sizeof *f);
    struct err err = {};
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
    f->copies =
        work_copies_create(&f->loop, from, tmpdir_path(&f->dir, "attempts"), &err);
    assert_non_null(f->copies);
    f->spec.project.keeps_files = true;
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

static enum err_code make(struct fixture *f, struct work_copy *copy, struct err *err)
{
    const struct copy_source source = { .spec = &f->spec,
                                        .directory = tmpdir_path(&f->dir, "from") };
    return work_copy_make(copy, &source, err);
}

static struct work_copy *take_made(struct fixture *f)
{
    struct err err = {};
    struct work_copy *copy = work_copy_take(f->copies, 1);
    assert_ok(work_copy_is_made(copy) ? ERR_OK : make(f, copy, &err), &err);
    return copy;
}

static void release(struct fixture *f, struct work_copy *copy)
{
    work_copy_release(copy, false);
    uv_run(&f->loop, UV_RUN_DEFAULT);
}

/* Which changes nothing. */
static void read_data(const char *file)
{
    struct err err = {};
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
        copy = take_made(f);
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
    if (status != 0) {
        fail_msg("failed: %s", command);
    }
}

#define DESCRIBE "(cat lib/data; find .. -printf '%p %y %m %n %l\\n' | sort)"

/* Each in a copy that was made a moment ago. */
static void test_changes_are_undone(void **state)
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
        "mkdir lib/__pycache__; touch lib/__pycache__/generated.cpython-311.pyc",
        "rm -r lib; ln -s ../beside lib",
        "rm lib/data; mkdir -p lib/data/x; chmod 0 lib/data/x lib",
        "cd ..; rm -r from; ln -s beside from",
        "rm -rf \"$PWD\"",
        "mv lib/data lib/d; mv lib/d lib/data",
    };
    struct fixture *f = *state;
    for (size_t i = 0; i < ARRAY_LEN(deeds); i++) {
        struct work_copy *copy = take_made(f);
        AUTO_FREE char *dir = mem_strdup(work_copy_dir(copy));
        shell(dir, DESCRIBE " >../beside/before");
        shell(dir, deeds[i]);
        release(f, copy);
        copy = take_made(f);
        assert_string_equal(work_copy_dir(copy), dir);
        shell(dir, DESCRIBE " | diff - ../beside/before; test ! -e ../../new");
        release(f, copy);
        unlink(tmpdir_path(&f->dir, "beside/held"));
    }
}

/* Letters for the changes, each followed by a name and by the target of a link. */
static void describe_changes(struct work_copy *copy, struct strbuf *out)
{
    CLEANUP(trial_manifest_fini) struct trial_manifest manifest = { .workdir = NULL };
    VEC(char *) lines = {};
    work_copy_list_changes(copy, &manifest);
    for (size_t i = 0; i < manifest.files.len; i++) {
        const struct trial_file *file = manifest.files.ptr[i];
        vec_push(&lines,
                 mem_printf("%c:%s%s%s", "CRUX"[file->change], file -> name,
                            file -> link != NULL ? ">" : "", text_or(file->link, "")));
    }
    if (lines.len > 0) {
        qsort(lines.ptr, lines.len, sizeof *lines.ptr, compare_texts);
    }
    for (size_t i = 0; i < lines.len; i++) {
        strbuf_addf(out, "%s%s", i > 0 ? " " : "", lines.ptr[i]);
    }
    vec_destroy_all(&lines, mem_free);
}

static void test_manifest_has_the_changes(void **state)
{
    static const char *const rows[][2] = {
        { "cat lib/data ../beside/data >/dev/null", "" },
        { "printf 54321 >lib/data; touch -r run.sh lib/data", "R:lib/data" },
        { "mkdir -p a/.b; touch a/.b/c .d", "C:.d C:a/.b/c" },
        { "rm run.sh; rm -r lib", "X:lib X:lib/data X:run.sh" },
        { "touch new; rm new", "" },
        { "mkdir -p r/e1; ln -s e1 r/best; ln -s \"$PWD/lib\" r/abs; ln -s run.sh same",
          "C:r/abs>../lib C:r/best>e1 C:same" },
        { "ln -s /nowhere gone", "C:gone>/nowhere" },
        { "rm -r lib; ln -s . lib", "R:lib>. X:lib/data" },
        { "mkdir ../m; touch ../m/a ../../b", "C:../../b C:../m/a" },
        { "mkdir -p .cache lib/__pycache__ env t; touch .cache/a lib/__pycache__/b "
          "env/pyvenv.cfg t/CACHEDIR.TAG",
          "" },
    };
    struct fixture *f = *state;
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        AUTO_STRBUF struct strbuf changes = STRBUF_INIT(1024);
        struct work_copy *copy = take_made(f);
        shell(work_copy_dir(copy), rows[i][0]);
        describe_changes(copy, &changes);
        assert_string_equal(strbuf_cstr(&changes), rows[i][1]);
        release(f, copy);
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
    copy = take_made(f);
    assert_string_equal(work_copy_dir(copy), dir);
    shell(dir, "test -f ../beside/data; test ! -e new; touch ../new");
    release(f, copy);
    copy = take_made(f);
    shell(work_copy_dir(copy), "test -f ../beside/data; test ! -e ../new");
    release(f, copy);
}

/* Runs the command as an attempt. */
static void attempt(struct fixture *f, const char *command)
{
    struct work_copy *copy = take_made(f);
    shell(work_copy_dir(copy), command);
    release(f, copy);
}

/* More entries than are looked at without the thread pool. */
static void test_only_changes_are_copied_again(void **state)
{
    struct fixture *f = *state;
    shell(tmpdir_path(&f->dir, "from"),
          "for i in $(seq 100); do echo x >lib/m$i.py; done");
    attempt(f, "stat -c '%i %z' lib/m1.py >../beside/before; touch model; : >lib/data;"
               "mkdir lib/__pycache__; touch lib/__pycache__/m2.cpython-311.pyc");
    attempt(f, "test ! -e model; test -s lib/data; test -d lib/__pycache__");
    shell(tmpdir_path(&f->dir, "from"),
          "echo edited >lib/m2.py; rm lib/m3.py; touch new");
    attempt(f, "grep -q edited lib/m2.py; test ! -e lib/m3.py; test -f new;"
               "test ! -e lib/__pycache__; stat -c '%i %z' lib/m1.py | diff - "
               "../beside/before");
}

static void test_large_data_is_linked(void **state)
{
    struct fixture *f = *state;
    char workdir[] = "src";
    char written[] = "runs/last";
    char *writes[] = { written };
    f->spec.project = (struct project){
        .keeps_files = true, .workdir = workdir, .writes = writes, .writes_len = 1
    };
    shell(tmpdir_path(&f->dir, "from"),
          "mkdir -p out/a src/images src/.winnow runs/old runs/last; mkfifo pipe;"
          "truncate -s 40M out/a/large; touch out/small src/train.py runs/last/log;"
          "ln -s \"$PWD/out\" src/absolute; ln -s ../../beside src/outer;"
          "for dir in src/images runs/old; do (cd $dir; seq 1100 | xargs touch); done");
    for (int i = 0; i < 2; i++) {
        attempt(f, "test \"$(find * -type l | sort | xargs)\" = "
                   "'link out/a/large pipe src/absolute src/images src/outer';"
                   "test ! -e src/.winnow; test -f src/outer/data; test -s out/a/large;"
                   "rm src/absolute/small runs/last/log; rm -r out runs");
    }
    shell(tmpdir_path(&f->dir, "from"),
          "ls out/small out/a/large runs/last/log runs/old/1 >/dev/null");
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
    struct err err = {};
    shell(tmpdir_path(&f->dir, "."), "mv from moved");
    struct work_copy *copy = work_copy_take(f->copies, 1);
    assert_int_equal(make(f, copy, &err), ERR_NOTFOUND);
    shell(tmpdir_path(&f->dir, "."), "mv moved from");
    release(f, copy);
    copy = work_copy_take(f->copies, 1);
    assert_false(work_copy_is_made(copy));
    release(f, copy);
}

static void test_directories_without_times(void **state)
{
    directories_are_frozen = true;
    test_manifest_has_the_changes(state);
    test_changes_are_undone(state);
    directories_are_frozen = false;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_untouched_copy_serves_the_next_attempt,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(test_changes_are_undone, setup, teardown),
        cmocka_unit_test_setup_teardown(test_manifest_has_the_changes, setup, teardown),
        cmocka_unit_test_setup_teardown(test_paths_that_leave_the_copy, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_only_changes_are_copied_again, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_directories_without_times, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_large_data_is_linked, setup, teardown),
        cmocka_unit_test_setup_teardown(test_close_while_a_copy_is_in_use, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_copy_that_cannot_be_made, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
