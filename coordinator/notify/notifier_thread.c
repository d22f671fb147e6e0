/* SPDX-License-Identifier: Apache-2.0 */
/* notifier_thread.c – passes notices to a notifier through a queue. */
#include "coordinator/notify/notify.h"

#include <uv.h>

#include "base/sys/mpsc.h"

#define QUEUE_CAP      64
#define START_LIMIT_MS 60000

struct notifier_thread {
    const char *home;
    warn_fn *warn;
    uv_loop_t loop;
    uv_async_t async;
    uv_thread_t thread;
    struct mpsc *queue; /* of notices; the object itself marks the end */
    struct notifier *notifier;
};

static void on_error(void *ctx, const char *target, const char *reason)
{
    const struct notifier_thread *self = ctx;
    self->warn("cannot notify %s: %s", target, reason);
}

static void on_closed(void *ctx)
{
    uv_stop(&((struct notifier_thread *)ctx)->loop);
}

static void on_queued(uv_async_t *async)
{
    struct notifier_thread *self = async->data;
    void *item = NULL;
    while (mpsc_try_pop_all(self->queue, &item, 1) == 1) {
        if (item == self) {
            notifier_close(self->notifier, on_closed, self);
        } else {
            notifier_add(self->notifier, item);
        }
    }
}

static void run_loop(void *loop)
{
    uv_run(loop, UV_RUN_DEFAULT);
}

static void push_item(struct notifier_thread *self, void *item)
{
    IGNORE_ERR(mpsc_push(self->queue, item), "the queue is never closed");
    uv_async_send(&self->async);
}

struct notifier_thread *notifier_thread_create(const char *home, warn_fn *warn)
{
    struct notifier_thread *self = mem_alloc(sizeof *self);
    *self = (struct notifier_thread){ .home = home,
                                      .warn = warn,
                                      .queue = mpsc_create(QUEUE_CAP) };
    ASSERT(uv_loop_init(&self->loop) == 0);
    ASSERT(uv_async_init(&self->loop, &self->async, on_queued) == 0);
    self->async.data = self;
    self->notifier = notifier_create(&(struct notifier_config){
        .loop = &self->loop, .home = home, .on_error = on_error, .ctx = self });
    ASSERT(uv_thread_create(&self->thread, run_loop, &self->loop) == 0);
    return self;
}

void notifier_thread_add(struct notifier_thread *self, struct notice *notice)
{
    struct err err = {};
    struct send_times times = { .limit_ms = START_LIMIT_MS };
    if (!notice->is_detached) {
        push_item(self, notice);
        return;
    }
    /* The queue would retry it, and might drop it behind slow deliveries at exit. */
    if (notice_send(notice, self->home, &times, &err) != ERR_OK) {
        self->warn("cannot start the command of --on-drift: %s", err.msg);
    } else if (notice->on_delivered != NULL) {
        notice->on_delivered(notice->ctx, notice->receipt);
    }
    notice_destroy(notice);
}

void notifier_thread_destroy(struct notifier_thread *self)
{
    push_item(self, self);
    ASSERT(uv_thread_join(&self->thread) == 0);
    uv_close((uv_handle_t *)&self->async, NULL);
    run_loop(&self->loop);
    ASSERT(uv_loop_close(&self->loop) == 0);
    mpsc_destroy(self->queue);
    mem_free(self);
}
