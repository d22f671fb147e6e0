/* SPDX-License-Identifier: Apache-2.0 */
/* test_socket_owner.c – the kernel's word on who is at the other end. */
#include "tests/lib/test.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/sys/fsx.h"
#include "base/sys/socket_owner.h"

#define STRANGER 65534

/* A listening socket on a loopback port of its own. */
static int listener(struct sockaddr_in *address)
{
    socklen_t len = sizeof *address;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    ASSERT(fd >= 0);
    *address = (struct sockaddr_in){ .sin_family = AF_INET,
                                     .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
    assert_int_equal(bind(fd, (struct sockaddr *)address, len), 0);
    assert_int_equal(listen(fd, 4), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)address, &len), 0);
    return fd;
}

static int connected(const struct sockaddr_in *address)
{
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    ASSERT(fd >= 0);
    int rc = connect(fd, (const struct sockaddr *)address, sizeof *address);
    return rc == 0 ? fd : -1;
}

static void test_own_connection(void **)
{
    struct sockaddr_in address;
    AUTO_FD int listening = listener(&address);
    AUTO_FD int client = connected(&address);
    AUTO_FD int server = accept(listening, NULL, NULL);
    uid_t uid = STRANGER;
    assert_int_equal(socket_owner_of_fd(server, &uid), ERR_OK);
    assert_int_equal(uid, geteuid());
    assert_true(socket_owner_is_trusted(uid));
    assert_true(client >= 0);
}

/* A connection that its client has left is nobody's, and never root's. */
static void test_closed_connection(void **)
{
    struct sockaddr_in address;
    AUTO_FD int listening = listener(&address);
    int client = connected(&address);
    AUTO_FD int server = accept(listening, NULL, NULL);
    uid_t uid = STRANGER;
    close(client);
    assert_int_equal(socket_owner_of_fd(server, &uid), ERR_NOTFOUND);
    assert_int_equal(uid, STRANGER);
}

static void test_other_user(void **)
{
    struct sockaddr_in address;
    AUTO_FD int listening = listener(&address);
    if (geteuid() != 0) {
        print_message("skipped: only root can act as another user\n");
        skip();
    }
    pid_t child = fork();
    if (child == 0) {
        int fd = setuid(STRANGER) == 0 ? connected(&address) : -1;
        char byte = 0;
        _exit(fd >= 0 && read(fd, &byte, 1) == 1 ? 0 : 1);
    }
    AUTO_FD int server = accept(listening, NULL, NULL);
    uid_t uid = 0;
    int status = 0;
    assert_int_equal(socket_owner_of_fd(server, &uid), ERR_OK);
    assert_int_equal(uid, STRANGER);
    assert_false(socket_owner_is_trusted(uid));
    assert_int_equal(write(server, "x", 1), 1);
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_own_connection),
        cmocka_unit_test(test_closed_connection),
        cmocka_unit_test(test_other_user),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
