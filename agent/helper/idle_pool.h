/* SPDX-License-Identifier: Apache-2.0 */
/* idle_pool.h - a pool of idle subreapers that wait for the next attempt.
 *
 * Forking a subreaper is a large part of the cost of a short trial. So one whose
 * attempt has finished waits for another for a while, and the server forks only when
 * none is idle. */
#ifndef AGENT_HELPER_IDLE_POOL_H
#define AGENT_HELPER_IDLE_POOL_H

#include <stdatomic.h>

struct idle_pool {
    int send_fd;    /* the server writes here; -1: closed, so idle ones exit */
    int receive_fd; /* idle ones read here, with a timeout */
    /* Shared between the processes: how many are idle or about to be. Any of them takes
     * the next request. */
    atomic_uint *waiting;
};

/* False: errno is set. */
bool idle_pool_open(struct idle_pool *idle_pool);
/* A subreaper is about to wait; false: the pool is full. */
bool idle_pool_join(const struct idle_pool *idle_pool);
/* Its wait timed out; false: a request is on its way, so it must stay. */
bool idle_pool_leave(const struct idle_pool *idle_pool);
/* The server reserves an idle subreaper for a request; false: there is none. */
bool idle_pool_claim(const struct idle_pool *idle_pool);

#endif
