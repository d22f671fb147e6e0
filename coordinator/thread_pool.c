/* SPDX-License-Identifier: Apache-2.0 */
/* thread_pool.c – see crew.h. Owns the threads. Does not know what they do. */
#include "coordinator/thread_pool.h"

#include <uv.h>

#include "base/assert.h"
#include "base/mem.h"
#include "base/sys/mpsc.h"

struct hand {
    struct crew *crew;
    uv_thread_t thread;
    struct mpsc *jobs; /* NULL: it has not begun */
    bool busy;
};

struct crew {
    struct hand hands[CREW_MAX];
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
        struct crew_job *job = item;
        job->run(job);
        IGNORE_ERR(mpsc_push(hand->crew->results, item),
                   "closed only when nobody listens");
        uv_async_send(&hand->crew->async);
    }
}

static void on_closed(uv_handle_t *handle)
{
    struct crew *crew = handle->data;
    void (*closed)(void *ctx) = crew->closed;
    void *ctx = crew->closed_ctx;
    mpsc_destroy(crew->results);
    mem_free(crew);
    if (closed != NULL) {
        closed(ctx);
    }
}

/* Once, when no job runs. */
static void end(struct crew *crew)
{
    for (unsigned i = 0; i < CREW_MAX; i++) {
        if (crew->hands[i].busy) {
            return;
        }
    }
    if (crew->ended) {
        return;
    }
    crew->ended = true;
    for (unsigned i = 0; i < CREW_MAX; i++) {
        struct hand *hand = &crew->hands[i];
        if (hand->jobs != NULL) {
            mpsc_close(hand->jobs);
            int rc = uv_thread_join(&hand->thread);
            ASSERT(rc == 0);
            mpsc_destroy(hand->jobs);
        }
    }
    uv_close((uv_handle_t *)&crew->async, on_closed);
}

static void on_results(uv_async_t *async)
{
    struct crew *crew = async->data;
    void *item = NULL;
    while (mpsc_try_pop_all(crew->results, &item, 1) == 1) {
        struct crew_job *job = item;
        crew->hands[job->thread].busy = false;
        job->done(job);
    }
    if (crew->closing) {
        end(crew);
    }
}

struct crew *crew_create(struct uv_loop_s *loop)
{
    struct crew *crew = mem_alloc(sizeof *crew);
    crew->results = mpsc_create(CREW_MAX);
    int rc = uv_async_init(loop, &crew->async, on_results);
    ASSERT(rc == 0);
    crew->async.data = crew;
    return crew;
}

bool crew_is_free(const struct crew *crew, unsigned thread)
{
    return !crew->hands[thread].busy && !crew->closing;
}

void crew_give(struct crew *crew, unsigned thread, struct crew_job *job)
{
    struct hand *hand = &crew->hands[thread];
    ASSERT(crew_is_free(crew, thread));
    if (hand->jobs == NULL) {
        hand->crew = crew;
        hand->jobs = mpsc_create(1);
        int rc = uv_thread_create(&hand->thread, work, hand);
        ASSERT(rc == 0);
    }
    hand->busy = true;
    job->thread = thread;
    enum err_code code = mpsc_try_push(hand->jobs, job);
    ASSERT(code == ERR_OK);
}

void crew_close(struct crew *crew, void (*closed)(void *ctx), void *ctx)
{
    crew->closing = true;
    crew->closed = closed;
    crew->closed_ctx = ctx;
    end(crew);
}
