/* SPDX-License-Identifier: Apache-2.0 */
/* test_groups.c – control groups for attempts, where this machine lets us make them. */
#include "agent/machine/groups.h"
#include "tests/lib/test.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define MIB ((size_t)1024 * 1024)

/* Named after us, as others may run this test at the same time; NULL: not possible. */
static struct groups *open_or_skip(void)
{
    char name[32];
    struct err err = {};
    (void)snprintf(name, sizeof name, "test-%d", (int)getpid());
    struct groups *groups = groups_open(name, &err);
    if (groups == NULL) {
        print_message("skipped: no control groups: %s\n", err.msg);
        assert_true(err.msg[0] != '\0');
        skip();
    }
    return groups;
}

/* Joins the group and uses that much memory. */
static int run_in(int fd, size_t mib)
{
    pid_t pid = fork();
    if (pid == 0) {
        if (write(fd, "0", 1) != 1) {
            _exit(99);
        }
        char *data = malloc(mib * MIB);
        if (data == NULL) {
            _exit(98);
        }
        memset(data, 1, mib * MIB);
        _exit(data[mib * MIB / 2] == 1 ? 0 : 97);
    }
    int status = 0;
    assert_int_equal(waitpid(pid, &status, 0), pid);
    return status;
}

static void test_the_kernel_holds_it_to_its_limit(void **)
{
    struct groups *groups = open_or_skip();
    struct group_end end;
    struct err err = {};
    int fd = -1;
    assert_ok(groups_make(groups, "run-1", 64 * MIB, &fd, &err), &err);
    assert_int_equal(run_in(fd, 8), 0);
    close(fd);
    groups_end(groups, "run-1", &end);
    assert_false(end.out_of_memory);
    assert_true(end.memory_bytes == 0 || end.memory_bytes >= 8 * MIB);

    assert_ok(groups_make(groups, "run-2", 64 * MIB, &fd, &err), &err);
    int status = run_in(fd, 256);
    assert_true(WIFSIGNALED(status));
    assert_int_equal(WTERMSIG(status), SIGKILL);
    close(fd);
    groups_end(groups, "run-2", &end);
    assert_true(end.out_of_memory);
    groups_close(groups);
}

/* What a killed agent left is removed by its next process. */
static void test_leftovers_are_removed(void **)
{
    struct groups *groups = open_or_skip();
    struct group_end end;
    struct err err = {};
    int fd = -1;
    assert_ok(groups_make(groups, "left", 64 * MIB, &fd, &err), &err);
    groups_close(groups);
    groups = open_or_skip();
    assert_int_equal(write(fd, "0", 1), -1); /* its group is gone */
    close(fd);
    groups_end(groups, "left", &end); /* harmless */
    assert_false(end.out_of_memory);
    groups_close(groups);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_the_kernel_holds_it_to_its_limit),
        TEST(test_leftovers_are_removed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
