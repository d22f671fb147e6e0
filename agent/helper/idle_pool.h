/* SPDX-License-Identifier: Apache-2.0 */
/* idle_pool.h - how subreapers that have no attempt any more get the next one.
 *
 * Forking one and letting it end is a good part of what a short program costs. So one
 * that has nothing left of its attempt waits for another for a while, and the server
 * forks only when nobody waits. */
#ifndef AGENT_HELPER_IDLE_POOL_H
#define AGENT_HELPER_IDLE_POOL_H

#include <stdatomic.h>
#include <stdbool.h>

struct crew {
    int orders; /* the server writes here; -1: no longer, so all who wait end */
    int desk;   /* … and those who wait read here; recv gives up after a while */
    /* Shared by all of them: so many wait or will soon. Who waits is not told apart:
     * any of them takes the next message. */
    atomic_uint *waiting;
};

/* False: errno says why. */
bool crew_open(struct crew *crew);
/* For subreapers, before they wait; false: enough do. */
bool crew_join(const struct crew *crew);
/* … when they waited in vain; false: a message is on its way, so somebody must stay. */
bool crew_leave(const struct crew *crew);
/* For the server: one who waits is to get a message; false: nobody waits. */
bool crew_call(const struct crew *crew);

#endif
