/* SPDX-License-Identifier: Apache-2.0 */
/* thread_pool.c – starts threads on demand, and reports finished jobs to the loop. */
#include "coordinator/thread_pool.h"

#include <uv.h>

#include "base/sys/mpsc.h"

struct hand {
    struct thread_pool *thread_pool;
    uv_thread_t thread;
    struct mpsc *jobs; /* NULL: it has not begun */
    bool busy;
};

struct thread_pool {
    struct hand hands[THREAD_POOL_MAX];
    struct mpsc *results;
    uv_async_t async;
    bool closing, ended;
    void (*closed)(void *ctx);
    void *closed_ctx;
};

static void work(void *arg)
{
    struct hand *hand = arg;
    void *item = NULL;
    while (mpsc_pop_all(hand->jobs, &item, 1) == 1) {
        struct thread_pool_job *job = item;
        job->run(job);
        IGNORE_ERR(mpsc_push(hand->thread_pool->results, item),
                   "closed only when nobody listens");
        uv_async_send(&hand->thread_pool->async);
    }
}

static void on_closed(uv_handle_t *handle)
{
    struct thread_pool *thread_pool = handle->data;
    void (*closed)(void *ctx) = thread_pool->closed;
    void *ctx = thread_pool->closed_ctx;
    mpsc_destroy(thread_pool->results);
    mem_free(thread_pool);
    if (closed != NULL) {
        closed(ctx);
    }
}

/* Once, when no job runs. */
static void end(struct thread_pool *thread_pool)
{
    for (unsigned i = 0; i < THREAD_POOL_MAX; i++) {
        if (thread_pool->hands[i].busy) {
            return;
        }
    }
    if (thread_pool->ended) {
        return;
    }
    thread_pool->ended = true;
    for (unsigned i = 0; i < THREAD_POOL_MAX; i++) {
        struct hand *hand = &thread_pool->hands[i];
        if (hand->jobs != NULL) {
            mpsc_close(hand->jobs);
            int rc = uv_thread_join(&hand->thread);
            ASSERT(rc == 0);
            mpsc_destroy(hand->jobs);
        }
    }
    uv_close((uv_handle_t *)&thread_pool->async, on_closed);
}

static void on_results(uv_async_t *async)
{
    struct thread_pool *thread_pool = async->data;
    void *item = NULL;
    while (mpsc_try_pop_all(thread_pool->results, &item, 1) == 1) {
        struct thread_pool_job *job = item;
        thread_pool->hands[job->thread].busy = false;
        job->done(job);
    }
    if (thread_pool->closing) {
        end(thread_pool);
    }
}

struct thread_pool *thread_pool_create(struct uv_loop_s *loop)
{
    struct thread_pool *thread_pool = mem_alloc(sizeof *thread_pool);
    thread_pool->results = mpsc_create(THREAD_POOL_MAX);
    int rc = uv_async_init(loop, &thread_pool->async, on_results);
    ASSERT(rc == 0);
    thread_pool->async.data = thread_pool;
    return thread_pool;
}

bool thread_pool_is_free(const struct thread_pool *thread_pool, unsigned thread)
{
    return !thread_pool->hands[thread].busy && !thread_pool->closing;
}

void thread_pool_submit(struct thread_pool *thread_pool,
                        unsigned thread,
                        struct thread_pool_job *job)
{
    struct hand *hand = &thread_pool->hands[thread];
    ASSERT(thread_pool_is_free(thread_pool, thread));
    if (hand->jobs == NULL) {
        hand->thread_pool = thread_pool;
        hand->jobs = mpsc_create(1);
        int rc = uv_thread_create(&hand->thread, work, hand);
        ASSERT(rc == 0);
    }
    hand->busy = true;
    job->thread = thread;
    enum err_code code = mpsc_try_push(hand->jobs, job);
    ASSERT(code == ERR_OK);
}

void thread_pool_close(struct thread_pool *thread_pool,
                       void (*closed)(void *ctx),
                       void *ctx)
{
    thread_pool->closing = true;
    thread_pool->closed = closed;
    thread_pool->closed_ctx = ctx;
    end(thread_pool);
}
