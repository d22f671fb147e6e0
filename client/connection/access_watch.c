/* SPDX-License-Identifier: Apache-2.0 */
/* access_watch.c – polls an access file on a timer. Each read runs on the thread pool,
 * because a shared file system may hang. */
#include "client/connection/connection.h"

#include <uv.h>

#include "base/sys/clock.h"
#include "proto/keys.h"

#define TICK_MS 250

struct access_watch {
    struct access_watch_config config;
    struct keys_agent keys;
    uv_timer_t timer;
    uv_work_t work;
    struct mono last;
    bool reading, closing;
    /* Of the read: */
    struct access access;
    bool is_readable, has_our_keys;
};

static void run_read(uv_work_t *work)
{
    struct access_watch *watch = container_of(work, struct access_watch, work);
    struct keys_agent keys = { .name = "" };
    watch->is_readable = access_read(watch->config.path, &watch->access)
                         && keys_load_agent(watch->config.path, &keys, NULL) == ERR_OK;
    watch->has_our_keys =
        strcmp(keys.public_key, watch->keys.public_key) == 0
        && strcmp(keys.coordinator_key, watch->keys.coordinator_key) == 0;
    keys_wipe_agent(&keys);
}

static void on_closed(uv_handle_t *handle)
{
    struct access_watch *watch = handle->data;
    keys_wipe_agent(&watch->keys);
    mem_free(watch);
}

static void after_read(uv_work_t *work, int)
{
    struct access_watch *watch = container_of(work, struct access_watch, work);
    if (watch->is_readable && !watch->closing) {
        watch->config.read(watch->config.ctx,
                           watch->has_our_keys ? watch->access.endpoint : NULL);
    }
    access_fini(&watch->access);
    watch->reading = false;
    if (watch->closing) {
        uv_close((uv_handle_t *)&watch->timer, on_closed);
    }
}

static void on_tick(uv_timer_t *timer)
{
    struct access_watch *watch = timer->data;
    struct mono now = clock_mono();
    int64_t interval_ms = watch->config.interval_ms(watch->config.ctx);
    if (!watch->reading && mono_diff_ms(now, watch->last) >= interval_ms) {
        watch->last = now;
        watch->reading = true;
        int rc = uv_queue_work(watch->config.loop, &watch->work, run_read, after_read);
        ASSERT(rc == 0); /* only a missing callback makes it fail */
    }
}

struct access_watch *access_watch_create(const struct access_watch_config *config)
{
    struct access_watch *watch = mem_alloc(sizeof *watch);
    watch->config = *config;
    watch->keys = *config->keys;
    watch->last = clock_mono();
    uv_timer_init(config->loop, &watch->timer);
    watch->timer.data = watch;
    uv_timer_start(&watch->timer, on_tick, TICK_MS, TICK_MS);
    return watch;
}

void access_watch_close(struct access_watch *watch)
{
    if (watch == NULL) {
        return;
    }
    watch->closing = true;
    uv_timer_stop(&watch->timer);
    if (!watch->reading) {
        uv_close((uv_handle_t *)&watch->timer, on_closed);
    }
}
