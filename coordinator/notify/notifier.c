/* SPDX-License-Identifier: Apache-2.0 */
/* notifier.c – passes notifications from the queue to the delivery thread, and records
 * failed deliveries. */
#include "coordinator/notify/notify.h"

#include <uv.h>

#include "base/json_reader.h"
#include "base/sys/clock.h"
#include "base/sys/mpsc.h"

/* One notice is out at a time. */
#define QUEUE_CAP 2

/* A job for the notifier thread, and its result. */
struct delivery {
    struct notice *notice;
    struct send_times times;
    enum err_code code;
    struct err err;
};

struct notifier {
    struct notifier_config config;
    struct notice_queue queue;
    json_t *failures;
    struct delivery delivery; /* lent to the thread while `out` */
    bool out;
    bool runs; /* the thread, with all below */
    uv_thread_t thread;
    struct mpsc *jobs, *results;
    uv_async_t async;
    uv_timer_t timer;
    unsigned handles_open;
    void (*closed)(void *ctx);
    void *closed_ctx;
};

/* ---- the thread ---- */

static void deliver_all(void *arg)
{
    struct notifier *notifier = arg;
    void *item = NULL;
    while (mpsc_pop_all(notifier->jobs, &item, 1) == 1) {
        struct delivery *delivery = item;
        delivery->code = notice_send(delivery->notice, notifier->config.home,
                                     &delivery->times, &delivery->err);
        const struct notice *notice = delivery->notice;
        if (delivery->code == ERR_OK && notice->on_delivered != NULL) {
            notice->on_delivered(notice->ctx, notice->receipt);
        }
        IGNORE_ERR(mpsc_push(notifier->results, item),
                   "closed only when nobody listens");
        uv_async_send(&notifier->async);
    }
}

/* ---- what failed ---- */

/* Borrowed; created if missing. */
static json_t *failures_of(const struct notifier *notifier, uint32_t sweep)
{
    AUTO_FREE char *key = mem_printf("%u", sweep);
    if (json_object_get(notifier->failures, key) == NULL) {
        json_put(notifier->failures, key, json_array());
    }
    return json_object_get(notifier->failures, key);
}

/* Forgets it; false: there was none. */
static bool failure_over(struct notifier *notifier, uint32_t sweep, const char *target)
{
    json_t *list = failures_of(notifier, sweep);
    AUTO_JSON json_t *to = json_utf8(target);
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (json_equal(json_object_get(json_array_get(list, i), "to"), to)) {
            json_array_remove(list, i);
            return true;
        }
    }
    return false;
}

static void failure_note(struct notifier *notifier,
                         const struct notice *notice,
                         const char *target,
                         const char *words)
{
    if (!failure_over(notifier, notice->sweep, target)) {
        notifier->config.on_error(notifier->config.ctx, target, words);
    }
    json_t *row = json_object_with("to", target);
    json_put_str(row, "error", words);
    json_push(failures_of(notifier, notice->sweep), row);
}

json_t *notifier_failures(const struct notifier *notifier)
{
    return notifier->failures;
}

json_t *notifier_troubles(const struct notifier *notifier, uint32_t sweep)
{
    const json_t *list = failures_of(notifier, sweep);
    return json_array_size(list) > 0 ? json_deep_copy(list) : NULL;
}

/* ---- the loop's side ---- */

static void notifier_free(struct notifier *notifier)
{
    void (*closed)(void *ctx) = notifier->closed;
    void *ctx = notifier->closed_ctx;
    json_decref(notifier->failures);
    notice_queue_fini(&notifier->queue);
    mpsc_destroy(notifier->jobs);
    mpsc_destroy(notifier->results);
    mem_free(notifier);
    closed(ctx);
}

static void on_handle_closed(uv_handle_t *handle)
{
    struct notifier *notifier = handle->data;
    if (--notifier->handles_open == 0) {
        notifier_free(notifier);
    }
}

static void end_thread(struct notifier *notifier)
{
    if (notifier->runs) {
        mpsc_close(notifier->jobs);
        int rc = uv_thread_join(&notifier->thread);
        ASSERT(rc == 0);
    }
    notifier->handles_open = 2;
    uv_close((uv_handle_t *)&notifier->async, on_handle_closed);
    uv_close((uv_handle_t *)&notifier->timer, on_handle_closed);
}

static void begin_thread(struct notifier *notifier)
{
    notifier->jobs = mpsc_create(QUEUE_CAP);
    notifier->results = mpsc_create(QUEUE_CAP);
    int rc = uv_thread_create(&notifier->thread, deliver_all, notifier);
    ASSERT(rc == 0);
    notifier->runs = true;
}

static void pump(struct notifier *notifier);

static void on_timer(uv_timer_t *timer)
{
    pump(timer->data);
}

static void send_out(struct notifier *notifier, struct notice *notice, int64_t limit_ms)
{
    if (!notifier->runs) {
        begin_thread(notifier);
    }
    notifier->delivery =
        (struct delivery){ .notice = notice, .times.limit_ms = limit_ms };
    notifier->out = true;
    enum err_code code = mpsc_try_push(notifier->jobs, &notifier->delivery);
    ASSERT(code == ERR_OK);
}

/* Gives the thread what is due, or waits for it. */
static void pump(struct notifier *notifier)
{
    struct mono now = clock_mono();
    struct mono due;
    if (notifier->out) {
        return;
    }
    struct notice *notice = notice_queue_take(&notifier->queue, now);
    if (notice != NULL) {
        send_out(notifier, notice,
                 notice_queue_timeout_ms(&notifier->queue, notice, now));
    } else if (notice_queue_due(&notifier->queue, now, &due)) {
        int64_t ms = mono_until_ms(due, now);
        uv_timer_start(&notifier->timer, on_timer, ms > 0 ? (uint64_t)ms : 1, 0);
    } else if (notifier->queue.is_closed) {
        end_thread(notifier);
    }
}

static void on_delivered(uv_async_t *async)
{
    struct notifier *notifier = async->data;
    void *item = NULL;
    if (!notifier->runs || mpsc_try_pop_all(notifier->results, &item, 1) == 0) {
        return;
    }
    struct delivery *delivery = &notifier->delivery;
    struct notice *notice = delivery->notice;
    AUTO_FREE char *target = notice_target(notice->command, notice->url);
    notifier->out = false;
    if (delivery->code == ERR_OK) {
        failure_over(notifier, notice->sweep, target);
    } else {
        failure_note(notifier, notice, target, delivery->err.msg);
    }
    bool again = delivery->code != ERR_OK && delivery->code != ERR_INVALID
                 && notice_queue_again(&notifier->queue, notice,
                                       delivery->times.retry_after_ms, clock_mono());
    if (!again) {
        notice_destroy(notice);
    }
    pump(notifier);
}

struct notifier *notifier_create(const struct notifier_config *config)
{
    struct notifier *notifier = mem_alloc(sizeof *notifier);
    notifier->config = *config;
    notifier->failures = json_object();
    notice_queue_init(&notifier->queue);
    int rc = uv_async_init(config->loop, &notifier->async, on_delivered);
    ASSERT(rc == 0);
    notifier->async.data = notifier;
    rc = uv_timer_init(config->loop, &notifier->timer);
    ASSERT(rc == 0);
    notifier->timer.data = notifier;
    return notifier;
}

void notifier_add(struct notifier *notifier, struct notice *notice)
{
    if (!notice_queue_add(&notifier->queue, notice, clock_mono())) {
        notifier->config.on_error(notifier->config.ctx, "all",
                                  "the notification queue is full");
    }
    pump(notifier);
}

void notifier_add_json(struct notifier *notifier, const json_t *from, struct str shell)
{
    struct notice *notice = mem_alloc(sizeof *notice);
    notice->sweep = (uint32_t)json_int(from, "sweep");
    notice->rule = (uint32_t)json_int(from, "rule");
    notice->event = (enum notify_event)json_int(from, "event");
    notice->command = mem_strdup(json_str(from, "command"));
    notice->url = mem_strdup(json_str(from, "url"));
    notice->body = mem_strdup(json_text(from, "body"));
    notice->shell = shell.len > 0 ? mem_dup(shell.ptr, shell.len) : NULL;
    notice->shell_len = shell.len;
    notifier_add(notifier, notice);
}

void notifier_close(struct notifier *notifier, void (*closed)(void *ctx), void *ctx)
{
    notice_queue_close(&notifier->queue, clock_mono());
    notifier->closed = closed;
    notifier->closed_ctx = ctx;
    uv_timer_stop(&notifier->timer);
    pump(notifier);
}
