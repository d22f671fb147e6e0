/* SPDX-License-Identifier: Apache-2.0 */
/*
 * crew.c - see crew.h.
 *
 * Owns the count and the socket. Knows that somebody may be killed while he waits: the
 * server then forks another who waits in his place, so that there are always at least
 * as many as are counted. Does not know messages.
 */
#include "agent/helper/idle_pool.h"

#include <stddef.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/time.h>

/* More than that many never wait, after a sweep with thousands at once. */
#define CREW_WAITING_MAX 64
#define CREW_WAIT_S      10

bool crew_open(struct crew *crew)
{
    int ends[2];
    struct timeval patience = { .tv_sec = CREW_WAIT_S };
    void *shared = mmap(NULL, sizeof *crew->waiting, PROT_READ | PROT_WRITE,
                        MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (shared == MAP_FAILED
        || socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) {
        return false;
    }
    crew->waiting = shared;
    crew->orders = ends[0];
    crew->desk = ends[1];
    return setsockopt(crew->desk, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience)
           == 0;
}

bool crew_join(const struct crew *crew)
{
    unsigned n = atomic_load(crew->waiting);
    while (n < CREW_WAITING_MAX) {
        if (atomic_compare_exchange_weak(crew->waiting, &n, n + 1)) {
            return true;
        }
    }
    return false;
}

bool crew_call(const struct crew *crew)
{
    unsigned n = atomic_load(crew->waiting);
    while (n > 0) {
        if (atomic_compare_exchange_weak(crew->waiting, &n, n - 1)) {
            return true;
        }
    }
    return false;
}

bool crew_leave(const struct crew *crew)
{
    return crew_call(crew);
}
