/* SPDX-License-Identifier: Apache-2.0 */
/* test_dead_locks.c – locks that a file server keeps for a dead machine. */
#include "tests/lib/test.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "agent/identity.h"
#include "base/mem.h"
#include "base/sys/cache.h"
#include "base/sys/fsx.h"
#include "base/sys/network_fs.h"
#include "package/blob.h"

#define OTHER_MACHINE "another/1 1 1\n"

/* Takes the place of the library's. */
const char *network_fs_of(const char *)
{
    return "NFS";
}

static void make_old(const char *path)
{
    const struct timespec times[] = { { .tv_sec = 1 }, { .tv_sec = 1 } };
    assert_int_equal(utimensat(AT_FDCWD, path, times, 0), 0);
}

static void only_a_silent_machine_loses_its_work_dir(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    struct err err = {};
    AUTO_FD int first = -1;
    AUTO_FD int second = -1;
    assert_ok(identity_lock_one(dir.path, true, &first, &err), &err);
    make_old(tmpdir_path(&dir, "owner")); /* suspended on this machine */
    assert_code(identity_lock_one(dir.path, true, &second, &err), ERR_LOCKED);
    tmpdir_write(&dir, "owner", OTHER_MACHINE);
    assert_code(identity_lock_one(dir.path, true, &second, &err), ERR_LOCKED);
    make_old(tmpdir_path(&dir, "owner"));
    assert_code(identity_lock_one(dir.path, false, &second, &err), ERR_LOCKED);
    assert_ok(identity_lock_one(dir.path, true, &second, &err), &err);
    assert_code(identity_lock_one(dir.path, true, &second, &err), ERR_LOCKED);
}

static void a_silent_maker_loses_its_cache_entry(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    struct cache_entry first;
    struct cache_entry second;
    struct err err = {};
    assert_ok(cache_open(dir.path, "things", "a", &first, &err), &err);
    tmpdir_write(&dir, "things/a.owner", OTHER_MACHINE);
    assert_ok(cache_open(dir.path, "things", "a", &second, &err), &err);
    assert_int_equal(second.state, CACHE_BUSY);
    make_old(first.owner);
    assert_ok(cache_retry(&second, &err), &err);
    assert_int_equal(second.state, CACHE_MINE);
    assert_code(cache_keep(&first, 1, &err), ERR_IO);
    assert_ok(cache_keep(&second, 1, &err), &err);
    cache_close(&first);
    cache_close(&second);
}

static void an_abandoned_upload_continues(void **)
{
    static const struct blob_hash abc = {
        "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"
    };
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    AUTO_FREE char *path = mem_printf("%s/ba/%s.part", dir.path, abc.hex);
    struct blob_part *first = NULL;
    struct blob_part *second = NULL;
    struct err err = {};
    assert_ok(blob_part_open(dir.path, &abc, 3, &first, &err), &err);
    assert_ok(blob_part_write(first, 0, "a", 1, &err), &err);
    assert_code(blob_part_open(dir.path, &abc, 3, &second, &err), ERR_LOCKED);
    make_old(path);
    assert_ok(blob_part_open(dir.path, &abc, 3, &second, &err), &err);
    assert_ok(blob_part_write(second, 1, "bc", 2, &err), &err);
    assert_ok(blob_part_finish(second, &err), &err);
    blob_part_close(first);
    blob_part_close(second);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(only_a_silent_machine_loses_its_work_dir),
        TEST(a_silent_maker_loses_its_cache_entry),
        TEST(an_abandoned_upload_continues),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
