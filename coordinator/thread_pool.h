/* SPDX-License-Identifier: Apache-2.0 */
/* thread_pool.h – dedicated threads for jobs that may block for long, so that they
 * never occupy libuv's shared pool. Each thread runs one job at a time and starts with
 * its first job. All functions run on the loop's thread. */
#ifndef COORDINATOR_THREAD_POOL_H
#define COORDINATOR_THREAD_POOL_H

#include "base/base.h"

struct thread_pool;
struct uv_loop_s;

#define THREAD_POOL_MAX 4

/* Part of whatever the owner needs; borrowed until `done`. */
struct thread_pool_job {
    void (*run)(struct thread_pool_job *job);  /* on the thread … */
    void (*done)(struct thread_pool_job *job); /* … and then on the loop */
    unsigned thread;                           /* that has it */
};

struct thread_pool *thread_pool_create(struct uv_loop_s *loop) MUST_USE;
/* Whether thread number `thread` has nothing to do. */
bool thread_pool_is_free(const struct thread_pool *thread_pool, unsigned thread);
/* Gives the job to a free thread. */
void thread_pool_submit(struct thread_pool *thread_pool,
                        unsigned thread,
                        struct thread_pool_job *job);
/* Waits for jobs that run, whose `done` is called, then frees it and calls closed from
 * the loop, never from inside this call. */
void thread_pool_close(struct thread_pool *thread_pool,
                       void (*closed)(void *ctx),
                       void *ctx);

#endif
