/* SPDX-License-Identifier: Apache-2.0 */
/* test_no_locks.c – work-dirs and the cache on a file system whose flock fails.
 *
 * _DEFAULT_SOURCE for flock. */
#define _DEFAULT_SOURCE
#include "tests/lib/test.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include <uv.h>

#include "agent/identity.h"
#include "base/mem.h"
#include "base/sys/cache.h"
#include "base/sys/claim.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"

/* Takes the place of the C library's.
 * NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name) */
int flock(int, int)
{
    errno = ENOSYS;
    return -1;
}

static void make_stale(const char *path)
{
    struct timespec then = { .tv_sec =
                                 (clock_wall().ms - CLAIM_STALE_MS) / MS_PER_S - 1 };
    const struct timespec times[] = { then, then };
    assert_int_equal(utimensat(AT_FDCWD, path, times, 0), 0);
}

/* Locks `wanted`, expects to get the directory that ends so, and returns the lock. */
static int lock_as(const char *wanted, const char *ending)
{
    AUTO_FREE char *got = NULL;
    struct err err = {};
    int fd = -1;
    assert_ok(identity_lock(wanted, &got, &fd, &err), &err);
    assert_true(str_ends(str_from(got), str_from(ending)));
    return fd;
}

static void a_work_dir_has_one_agent(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    AUTO_FREE char *work = fsx_path_join(dir.path, "work");
    int first = lock_as(work, "/work");
    close(lock_as(work, "/work-2"));
    identity_unlock(work, first);
    close(lock_as(work, "/work"));
}

static void a_killed_agent_of_this_host_is_replaced_immediately(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    AUTO_FREE char *owner = fsx_path_join(dir.path, "owner");
    pid_t child = fork();
    if (child == 0) {
        _exit(claim_take(owner, NULL) == ERR_OK ? 0 : 1);
    }
    siginfo_t zombie;
    assert_int_equal(waitid(P_PID, (id_t)child, &zombie, WEXITED | WNOWAIT), 0);
    close(lock_as(dir.path, strrchr(dir.path, '/')));
    int status = -1;
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
}

static void an_agent_of_another_host_counts_until_it_is_stale(void **)
{
    static const char text[] = "another/1 1 1\n";
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    AUTO_FREE char *work = fsx_path_join(dir.path, "work");
    AUTO_FREE char *owner = fsx_path_join(work, "owner");
    struct err err = {};
    int fd = -1;
    assert_ok(fsx_mkdirs(work, 0700, &err), &err);
    assert_ok(fsx_write_atomic(owner, text, strlen(text), 0600, &err), &err);
    close(lock_as(work, "/work-2"));
    assert_ok(identity_lock_one(work, true, &fd, &err), &err); /* in a home */
    close(fd);
    make_stale(owner);
    identity_refresh_lock(work); /* not ours */
    close(lock_as(work, "/work"));
}

static void a_cache_entry_has_one_maker_and_stays_while_used(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    struct cache_entry maker;
    struct cache_entry user;
    struct err err = {};
    uv_loop_t loop;
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_ok(cache_open(dir.path, "things", "a", &maker, &err), &err);
    assert_ok(cache_open(dir.path, "things", "a", &user, &err), &err);
    assert_int_equal(maker.state, CACHE_MINE);
    assert_int_equal(user.state, CACHE_BUSY);
    assert_ok(fsx_mkdirs(maker.dir, 0700, &err), &err);
    cache_trim(&loop, dir.path, 0);
    assert_ok(cache_keep(&maker, 100, &err), &err);
    assert_ok(cache_retry(&user, &err), &err);
    assert_int_equal(user.state, CACHE_READY);
    make_stale(user.done);
    cache_refresh_use(&user);
    cache_trim(&loop, dir.path, 0);
    assert_true(fsx_is_dir(user.dir));
    make_stale(user.done);
    cache_trim(&loop, dir.path, 0);
    assert_false(fsx_is_dir(user.dir));
    cache_close(&maker);
    cache_close(&user);
    assert_int_equal(uv_run(&loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(uv_loop_close(&loop), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_work_dir_has_one_agent),
        TEST(a_killed_agent_of_this_host_is_replaced_immediately),
        TEST(an_agent_of_another_host_counts_until_it_is_stale),
        TEST(a_cache_entry_has_one_maker_and_stays_while_used),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
