/* SPDX-License-Identifier: Apache-2.0 */
/* idle_pool.c - counts idle subreapers and passes requests to them.
 *
 * An idle subreaper may be killed. The server then forks a replacement, so there are
 * always at least as many as are counted. */
#include "agent/helper/idle_pool.h"

#include <stddef.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/time.h>

/* Caps the idle processes after a sweep with thousands of concurrent trials. */
#define IDLE_WAITING_MAX 64
#define IDLE_WAIT_S      10

bool idle_pool_open(struct idle_pool *idle_pool)
{
    int ends[2];
    struct timeval timeout = { .tv_sec = IDLE_WAIT_S };
    void *shared = mmap(NULL, sizeof *idle_pool->waiting, PROT_READ | PROT_WRITE,
                        MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (shared == MAP_FAILED
        || socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) {
        return false;
    }
    idle_pool->waiting = shared;
    idle_pool->send_fd = ends[0];
    idle_pool->receive_fd = ends[1];
    return setsockopt(idle_pool->receive_fd, SOL_SOCKET, SO_RCVTIMEO, &timeout,
                      sizeof timeout)
           == 0;
}

bool idle_pool_join(const struct idle_pool *idle_pool)
{
    unsigned n = atomic_load(idle_pool->waiting);
    while (n < IDLE_WAITING_MAX) {
        if (atomic_compare_exchange_weak(idle_pool->waiting, &n, n + 1)) {
            return true;
        }
    }
    return false;
}

bool idle_pool_claim(const struct idle_pool *idle_pool)
{
    unsigned n = atomic_load(idle_pool->waiting);
    while (n > 0) {
        if (atomic_compare_exchange_weak(idle_pool->waiting, &n, n - 1)) {
            return true;
        }
    }
    return false;
}

bool idle_pool_leave(const struct idle_pool *idle_pool)
{
    return idle_pool_claim(idle_pool);
}
