/* SPDX-License-Identifier: Apache-2.0 */
/* test_pack.c – the same project is the same package, and what cannot be packed is
 * named. */
#include "tests/lib/test.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/sys/fsx.h"
#include "package/pack.h"
#include "package/unpack.h"
#include "tests/unit/package/tree.h"

#define PROJECT                                                                        \
    "MLproject = name: x\n"                                                            \
    "data/\n"                                                                          \
    "run.sh * true\n"                                                                  \
    "src/a-b.py = 1\n"                                                                 \
    "src/a/deep.py = \n"                                                               \
    "start -> src/a-b.py\n"

struct lab {
    struct tmpdir dir;
    const char *project;
    const char *blobs;
    struct package_info info;
    struct err err;
};

static void lab_init(struct lab *lab, const char *entries)
{
    *lab = (struct lab){ .err = {} };
    tmpdir_init(&lab->dir);
    lab->project = tmpdir_path(&lab->dir, "project");
    lab->blobs = tmpdir_path(&lab->dir, "blobs");
    assert_int_equal(mkdir(lab->project, 0755), 0);
    tree_make(lab->project, entries);
}

static void lab_fini(struct lab *lab)
{
    tmpdir_fini(&lab->dir);
}
#define AUTO_LAB CLEANUP(lab_fini)

static enum err_code pack(struct lab *lab)
{
    return package_pack(lab->project, NULL, lab->blobs, &lab->info, &lab->err);
}

/* What the package holds, unpacked. */
static char *contents(struct lab *lab)
{
    AUTO_FREE char *tar = blob_path(lab->blobs, &lab->info.hash);
    const char *out = tmpdir_path(&lab->dir, "out");
    assert_ok(package_unpack(tar, out, NULL, &lab->err), &lab->err);
    char *text = tree_read(out);
    assert_ok(fsx_remove_tree(out, &lab->err), &lab->err);
    return text;
}

static void assert_says(const struct lab *lab, const char *text)
{
    if (strstr(lab->err.msg, text) == NULL) {
        fail_msg("'%s' does not say '%s'", lab->err.msg, text);
    }
}

static void test_round_trip(void **)
{
    AUTO_LAB struct lab lab;
    lab_init(&lab, PROJECT);
    assert_ok(pack(&lab), &lab.err);
    assert_int_equal(lab.info.files, 8);
    assert_int_equal(lab.info.content_bytes, 12);
    AUTO_FREE char *text = contents(&lab);
    AUTO_FREE char *before = tree_read(lab.project);
    assert_string_equal(text, before);
}

/* The hash is the project's name everywhere and for ever; it may only change together
 * with what is in the package. */
static void test_golden(void **)
{
    AUTO_LAB struct lab lab;
    lab_init(&lab, PROJECT);
    assert_ok(pack(&lab), &lab.err);
    assert_string_equal(
        lab.info.hash.hex,
        "94714c0585255d5a1fad8e33ae78d37e4e239564dcd50225896b396a5b60c90d");
}

/* Order of creation, times, and modes other than the executable bit do not count. */
static void test_same_bytes(void **)
{
    AUTO_LAB struct lab lab;
    lab_init(&lab, PROJECT);
    assert_ok(pack(&lab), &lab.err);
    struct blob_hash first = lab.info.hash;

    lab.project = tmpdir_path(&lab.dir, "again");
    assert_int_equal(mkdir(lab.project, 0700), 0);
    tree_make(lab.project, "src/a/deep.py = \n"
                           "start -> src/a-b.py\n"
                           "src/a-b.py = 1\n"
                           "run.sh * true\n"
                           "data/\n"
                           "MLproject = name: x\n");
    AUTO_FREE char *path = fsx_path_join(lab.project, "MLproject");
    struct timespec old[2] = { { .tv_sec = 1 }, { .tv_sec = 1 } };
    assert_int_equal(utimensat(AT_FDCWD, path, old, 0), 0);
    assert_int_equal(chmod(path, 0600), 0);
    assert_ok(pack(&lab), &lab.err);
    assert_string_equal(lab.info.hash.hex, first.hex);

    assert_int_equal(chmod(path, 0700), 0);
    assert_ok(pack(&lab), &lab.err);
    assert_string_not_equal(lab.info.hash.hex, first.hex);
}

/* Names longer than a tar's field, and of any bytes. */
static void test_names(void **)
{
    AUTO_LAB struct lab lab;
    char name[800] = "";
    for (size_t i = 0; i < 3; i++) {
        memset(name + i * 201, 'a' + (int)i, 200);
        name[i * 201 + 200] = i < 2 ? '/' : '\0';
    }
    lab_init(&lab, "");
    AUTO_FREE char *entries = mem_printf("%s = x\n"
                                         "%.150s = y\n"
                                         "%.100s = z\n"
                                         "long -> %s\n"
                                         "gr\xc3\xbc\xc3\x9f \xff\x01? = bytes\n",
                                         name, name, name, name);
    tree_make(lab.project, entries);
    assert_ok(pack(&lab), &lab.err);
    AUTO_FREE char *text = contents(&lab);
    AUTO_FREE char *before = tree_read(lab.project);
    assert_string_equal(text, before);
}

static void test_left_out(void **)
{
    AUTO_LAB struct lab lab;
    lab_init(&lab, ".git/HEAD = x\n"
                   ".winnow/store.db = x\n"
                   ".winnowignore = *.log\n"
                   "a.log = x\n"
                   "a.py = x\n"
                   "lab/lock = 1\n"
                   "lab/store.db = a home of another name\n"
                   "lab-agent/lock = 1\n"
                   "lab-agent/winnow.key = of an agent that has joined\n"
                   "lib/__pycache__/a.pyc = x\n"
                   "lib/b.log = x\n"
                   "lib/b.py = x\n");
    assert_ok(pack(&lab), &lab.err);
    AUTO_FREE char *text = contents(&lab);
    assert_string_equal(text, ".winnowignore = *.log\n"
                              "a.py = x\n"
                              "lib/\n"
                              "lib/b.py = x\n");
}

static void test_bad_ignore(void **)
{
    AUTO_LAB struct lab lab;
    lab_init(&lab, ".winnowignore = [a\n");
    assert_code(pack(&lab), ERR_INVALID);
    assert_says(&lab, ".winnowignore: line 1");
}

static void test_links_out(void **)
{
    static const char *const bad[] = {
        "out -> /etc/passwd\n",
        "out -> ../else\n",
        "sub/out -> ../../else\n",
        "out -> out\n",
        /* Each text stays within, both together do not. */
        "sub/up -> ..\nout -> sub/up/../..\n",
    };
    for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
        AUTO_LAB struct lab lab;
        lab_init(&lab, bad[i]);
        assert_code(pack(&lab), ERR_INVALID);
        assert_says(&lab, "out'");
        assert_says(&lab, ".winnowignore");
    }
    AUTO_LAB struct lab lab;
    lab_init(&lab, "sub/up -> ..\nin -> sub/up/sub\nlater -> not/yet/there\n");
    assert_ok(pack(&lab), &lab.err);
}

static void test_pipe(void **)
{
    AUTO_LAB struct lab lab;
    lab_init(&lab, "a = x\n");
    AUTO_FREE char *path = fsx_path_join(lab.project, "pipe\n");
    assert_int_equal(mkfifo(path, 0600), 0);
    assert_code(pack(&lab), ERR_UNSUPPORTED);
    assert_says(&lab, "'pipe?' is a named pipe");
}

static int pack_unreadable(const char *folder)
{
    struct err err = {};
    struct package_info info;
    AUTO_FREE char *project = fsx_path_join(folder, "project");
    AUTO_FREE char *blobs = fsx_path_join(folder, "blobs");
    enum err_code code = package_pack(project, NULL, blobs, &info, &err);
    return code == ERR_DENIED && strstr(err.msg, "'secret'") != NULL ? 0 : 1;
}

static void test_unreadable(void **)
{
    AUTO_LAB struct lab lab;
    lab_init(&lab, "secret = x\n");
    AUTO_FREE char *path = fsx_path_join(lab.project, "secret");
    assert_int_equal(chmod(path, 0), 0);
    assert_int_equal(as_nobody(lab.dir.path, pack_unreadable), 0);
}

static void test_too_big(void **)
{
    AUTO_LAB struct lab lab;
    lab_init(&lab,
             "a.py = x\nassets/data/big = 0123456789\nassets/data/other = 01234567\n");
    struct package_limits limits = { .bytes_max = 10 };
    assert_code(package_pack(lab.project, &limits, lab.blobs, &lab.info, &lab.err),
                ERR_TOOBIG);
    assert_says(&lab, "19B, at most 10B (assets/data 18B): name");
    limits = (struct package_limits){ .files_max = 4 };
    assert_code(package_pack(lab.project, &limits, lab.blobs, &lab.info, &lab.err),
                ERR_TOOBIG);
    assert_says(&lab, "more than 4 files (assets 4, a.py 1): name");
    limits = (struct package_limits){ .bytes_max = 19, .files_max = 5 };
    assert_ok(package_pack(lab.project, &limits, lab.blobs, &lab.info, &lab.err),
              &lab.err);
}

/* ---- a file that changes ---- */

struct writer {
    const char *path;
    int64_t ms;
    atomic_bool stop;
};

static void *keep_writing(void *arg)
{
    struct writer *writer = arg;
    struct timespec pause = { .tv_nsec = 100000 };
    for (int64_t i = 0; i < writer->ms * 10 && !atomic_load(&writer->stop); i++) {
        AUTO_FD int fd = open(writer->path, O_WRONLY | O_APPEND | O_CLOEXEC);
        if (write(fd, "line\n", 5) != 5) {
            break;
        }
        nanosleep(&pause, NULL);
    }
    return NULL;
}

/* Packs while somebody writes for so long. */
static enum err_code pack_while_writing(struct lab *lab, int64_t ms)
{
    AUTO_FREE char *path = fsx_path_join(lab->project, "train.log");
    struct writer writer = { .path = path, .ms = ms };
    pthread_t thread;
    AUTO_FREE char *big = mem_alloc(8 << 20); /* the pass takes longer than a write */
    AUTO_FREE char *big_path = fsx_path_join(lab->project, "big");
    assert_ok(fsx_write_atomic(big_path, big, 8 << 20, 0600, &lab->err), &lab->err);
    assert_int_equal(pthread_create(&thread, NULL, keep_writing, &writer), 0);
    enum err_code code = pack(lab);
    atomic_store(&writer.stop, true);
    assert_int_equal(pthread_join(thread, NULL), 0);
    return code;
}

static void test_changing(void **)
{
    AUTO_LAB struct lab lab;
    lab_init(&lab, "train.log = \n");
    assert_code(pack_while_writing(&lab, 60000), ERR_AGAIN);
    assert_says(&lab, "'train.log' changes");
    assert_ok(pack_while_writing(&lab, 20), &lab.err);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_round_trip), TEST(test_golden),   TEST(test_same_bytes),
        TEST(test_names),      TEST(test_left_out), TEST(test_bad_ignore),
        TEST(test_links_out),  TEST(test_pipe),     TEST(test_unreadable),
        TEST(test_too_big),    TEST(test_changing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
