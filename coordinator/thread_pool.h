/* SPDX-License-Identifier: Apache-2.0 */
/* thread_pool.h – threads of their own for jobs that may wait long for others, so that
 * the pool, which all share, never does. Each thread has one job at a time and begins
 * with its first. All functions are for the loop's thread. */
#ifndef COORDINATOR_THREAD_POOL_H
#define COORDINATOR_THREAD_POOL_H

#include <stdbool.h>

#include "base/compiler.h"

struct crew;
struct uv_loop_s;

#define CREW_MAX 4

/* Part of whatever the owner needs; borrowed until `done`. */
struct crew_job {
    void (*run)(struct crew_job *job);  /* on the thread … */
    void (*done)(struct crew_job *job); /* … and then on the loop */
    unsigned thread;                    /* that has it */
};

struct crew *crew_create(struct uv_loop_s *loop) MUST_USE;
/* Whether thread number `thread` has nothing to do. */
bool crew_is_free(const struct crew *crew, unsigned thread);
/* Gives the job to a free thread. */
void crew_give(struct crew *crew, unsigned thread, struct crew_job *job);
/* Waits for jobs that run, whose `done` is called, then frees it and calls closed from
 * the loop, never from inside this call. */
void crew_close(struct crew *crew, void (*closed)(void *ctx), void *ctx);

#endif
