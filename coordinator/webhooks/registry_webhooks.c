/* SPDX-License-Identifier: Apache-2.0 */
/* registry_webhooks.c – one thread for each webhook follows the audit log, so a dead
 * receiver delays only itself. The loop stores each thread's position after a delivery;
 * a crash in between repeats the delivery, and never loses one. */
#include "coordinator/webhooks/registry_webhooks.h"

#include <uv.h>

#include "base/json_reader.h"
#include "base/minmax.h"
#include "base/sys/clock.h"
#include "coordinator/coordinator_internal.h"
#include "coordinator/webhooks/signed_post.h"
#include "store/webhooks.h"

#define POST_TIMEOUT_MS 10000
#define FINISH_MS       5000
/* The delay doubles with each failure in a row. */
#define BACKOFF_MS_MIN INT64_C(500)
#define BACKOFF_MS_MAX INT64_C(300000)

struct receiver_state {
    int64_t delivered; /* the log up to this entry */
    struct err error;  /* of the last attempt */
    bool changed;      /* since the loop has stored it */
    bool ended;
};

struct receiver {
    struct registry_webhooks *all;
    int64_t id;
    uv_thread_t thread;
    struct receiver_state state; /* under the lock */
};

struct registry_webhooks {
    struct coordinator *c;
    VEC(struct receiver *) receivers;
    uv_async_t progress;
    void (*closed)(void *ctx);
    void *closed_ctx;
    uv_mutex_t lock; /* for the rest; only the loop changes it */
    uv_cond_t wake;
    uint64_t commits;
    uint64_t edits; /* commits that changed a webhook */
    bool finishing;
    struct mono deadline; /* once it is finishing */
};

/* ---- a receiver's thread ---- */

/* Posts the next entry, if there is one. ERR_NOTFOUND: the webhook was removed. */
static enum err_code deliver_next(const struct receiver *receiver,
                                  struct store_reader **reader,
                                  struct send_times *times,
                                  struct receiver_state *state)
{
    AUTO_JSON json_t *delivery = NULL;
    struct err *err = &state->error;
    if (*reader == NULL
        && store_reader_open(receiver->all->c->home, reader, err) != ERR_OK) {
        return ERR_IO;
    }
    enum err_code code =
        store_webhook_next(*reader, receiver->id, &state->delivered, &delivery, err);
    const json_t *entry = json_object_get(delivery, "entry");
    if (code == ERR_OK && entry != NULL) {
        state->changed = true;
        code = signed_post(delivery, times, err);
        state->delivered = code == ERR_OK ? json_int(entry, "id") : state->delivered;
    }
    return code;
}

/* With the lock held. An admin's change, such as `skip`, ends the wait. */
static void back_off(struct registry_webhooks *all, uint64_t edits, int64_t delay_ms)
{
    const struct mono due = mono_add_ms(clock_mono(), delay_ms);
    while (!all->finishing && all->edits == edits && delay_ms > 0) {
        UNUSED(uv_cond_timedwait(&all->wake, &all->lock,
                                 (uint64_t)(delay_ms * NS_PER_MS)));
        delay_ms = mono_until_ms(due, clock_mono());
    }
}

static void run_receiver(void *arg)
{
    struct receiver *receiver = arg;
    struct registry_webhooks *all = receiver->all;
    struct store_reader *reader = NULL;
    int64_t delivered = 0;
    int64_t delay_ms = BACKOFF_MS_MIN;
    uv_mutex_lock(&all->lock);
    for (bool more = true; more;) {
        struct receiver_state state = { .delivered = delivered };
        const uint64_t commits = all->commits;
        const uint64_t edits = all->edits;
        const bool finishing = all->finishing;
        int64_t limit_ms =
            finishing ? mono_until_ms(all->deadline, clock_mono()) : POST_TIMEOUT_MS;
        struct send_times times = { .limit_ms = limit_ms };
        uv_mutex_unlock(&all->lock);
        enum err_code code = limit_ms > 0
                                 ? deliver_next(receiver, &reader, &times, &state)
                                 : ERR_TIMEOUT;
        delivered = state.delivered;
        uv_mutex_lock(&all->lock);
        if (state.changed) {
            receiver->state = state;
            uv_async_send(&all->progress);
        }
        if (code == ERR_OK) {
            delay_ms = BACKOFF_MS_MIN;
            while (!state.changed && !all->finishing && all->commits == commits) {
                uv_cond_wait(&all->wake, &all->lock);
            }
            more = state.changed || !finishing;
        } else if (code == ERR_NOTFOUND) {
            more = false;
        } else {
            back_off(all, edits, MAX_OF(delay_ms, times.retry_after_ms));
            delay_ms = MIN_OF(2 * delay_ms, BACKOFF_MS_MAX);
            more = !all->finishing;
        }
    }
    receiver->state.ended = true;
    uv_async_send(&all->progress);
    uv_mutex_unlock(&all->lock);
    store_reader_close(reader);
}

/* ---- the loop ---- */

static void
store_progress(struct coordinator *c, int64_t id, const struct receiver_state *state)
{
    json_t *request = json_object();
    json_put_i64(request, "id", id);
    json_put_i64(request, "delivered", state->delivered);
    if (state->error.code != ERR_OK) {
        char reason[ERR_MSG_SIZE * 2];
        json_put_str(request, "error", state->error.msg);
        COORDINATOR_LOG(c, LOG_LEVEL_WARN, "webhook_failed", "reason=%s",
                        log_quote(str_from(state->error.msg), reason, sizeof reason));
    }
    tracking_write_own(c, EP_WEBHOOK_PROGRESS, request);
}

static void on_progress(uv_async_t *async)
{
    struct registry_webhooks *all = async->data;
    for (size_t i = all->receivers.len; i > 0; i--) {
        struct receiver *receiver = all->receivers.ptr[i - 1];
        uv_mutex_lock(&all->lock);
        const struct receiver_state state = receiver->state;
        receiver->state.changed = false;
        uv_mutex_unlock(&all->lock);
        if (state.changed) {
            store_progress(all->c, receiver->id, &state);
        }
        if (state.ended) {
            int rc = uv_thread_join(&receiver->thread);
            ASSERT(rc == 0);
            mem_free(receiver);
            all->receivers.ptr[i - 1] = all->receivers.ptr[--all->receivers.len];
            coordinator_wake(all->c);
        }
    }
}

static void start_receiver(struct registry_webhooks *all, int64_t id)
{
    for (size_t i = 0; i < all->receivers.len; i++) {
        if (all->receivers.ptr[i]->id == id) {
            return;
        }
    }
    struct receiver *receiver = mem_alloc(sizeof *receiver);
    *receiver = (struct receiver){ .all = all, .id = id };
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(&all->receivers, receiver);
    int rc = uv_thread_create(&receiver->thread, run_receiver, receiver);
    ASSERT(rc == 0);
}

static void start_receivers(struct registry_webhooks *all)
{
    AUTO_JSON json_t *ids = NULL;
    struct store_reader *reader = NULL;
    struct err err = {};
    if (store_reader_open(all->c->home, &reader, &err) != ERR_OK
        || store_webhook_ids(reader, &ids, &err) != ERR_OK) {
        char reason[ERR_MSG_SIZE * 2];
        COORDINATOR_LOG(all->c, LOG_LEVEL_ERROR, "webhooks_not_started", "reason=%s",
                        log_quote(str_from(err.msg), reason, sizeof reason));
    }
    store_reader_close(reader);
    for (size_t i = 0; i < json_array_size(ids); i++) {
        start_receiver(all, json_integer_value(json_array_get(ids, i)));
    }
}

struct registry_webhooks *registry_webhooks_open(struct coordinator *c)
{
    struct registry_webhooks *all = mem_alloc(sizeof *all);
    all->c = c;
    bool ready = uv_mutex_init(&all->lock) == 0 && uv_cond_init(&all->wake) == 0
                 && uv_async_init(c->loop, &all->progress, on_progress) == 0;
    ASSERT(ready);
    all->progress.data = all;
    start_receivers(all);
    return all;
}

void registry_webhooks_committed(struct registry_webhooks *webhooks)
{
    const struct tracking *tracking = &webhooks->c->tracking;
    bool edited = false;
    for (size_t i = 0; i < tracking->flight.len; i++) {
        const struct track_op *op = tracking->flight.ptr[i].op;
        bool edits = op->endpoint == EP_WEBHOOK_CREATE
                     || op->endpoint == EP_WEBHOOK_DELETE
                     || op->endpoint == EP_WEBHOOK_SKIP;
        edited = edited || (edits && op->code == ERR_OK);
    }
    uv_mutex_lock(&webhooks->lock);
    webhooks->commits++;
    webhooks->edits += edited ? 1 : 0;
    uv_cond_broadcast(&webhooks->wake);
    uv_mutex_unlock(&webhooks->lock);
    if (edited && !webhooks->finishing) {
        start_receivers(webhooks);
    }
}

bool registry_webhooks_finish(struct registry_webhooks *webhooks)
{
    if (!webhooks->finishing) {
        uv_mutex_lock(&webhooks->lock);
        webhooks->finishing = true;
        webhooks->deadline = mono_add_ms(clock_mono(), FINISH_MS);
        uv_cond_broadcast(&webhooks->wake);
        uv_mutex_unlock(&webhooks->lock);
    }
    return webhooks->receivers.len == 0;
}

static void on_closed(uv_handle_t *handle)
{
    struct registry_webhooks *all = handle->data;
    void (*closed)(void *ctx) = all->closed;
    void *ctx = all->closed_ctx;
    uv_cond_destroy(&all->wake);
    uv_mutex_destroy(&all->lock);
    vec_fini(&all->receivers);
    mem_free(all);
    closed(ctx);
}

void registry_webhooks_close(struct registry_webhooks *webhooks,
                             void (*closed)(void *ctx),
                             void *ctx)
{
    ASSERT(webhooks->receivers.len == 0);
    webhooks->closed = closed;
    webhooks->closed_ctx = ctx;
    uv_close((uv_handle_t *)&webhooks->progress, on_closed);
}
