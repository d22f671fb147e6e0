/* SPDX-License-Identifier: Apache-2.0 */
/* offloader.c – schedules the upload passes (store/s3/uploader.h): immediately when
 * a file has arrived, after a delay when an upload has failed, and periodically,
 * because the store removes files without notice. */
#include "coordinator/files/files.h"

#include <assert.h>
#include <uv.h>

#include "base/minmax.h"
#include "coordinator/thread_pool.h"
#include "store/s3/s3.h"

/* Between two passes at least, and without a word from anybody. */
#define RETRY_MS 1000
#define POLL_MS  30000
/* After an error, doubled each time. */
#define PAUSE_MS     1000
#define PAUSE_MS_MAX 60000

/* How often the loop checks whether a pass has stalled. */
#define WATCH_MS 500

/* One share of the files. */
struct shard {
    struct thread_pool_job job;
    struct offloader *owner;
    uv_timer_t timer;
    struct uploader uploader;
    enum err_code code; /* of the last pass */
    struct err err;
    struct uploader_pending waiting; /* as the thread counted it */
    struct uploader_pending known; /* the same for the loop, while the thread counts */
    uint64_t pause_ms;             /* 0: the last pass was good */
    bool kicked;                   /* while one is under way, or the next begins soon */
    /* The thread writes these two at the first stall of a pass … */
    struct err stall;
    struct uploader_pending stall_waiting;
    atomic_bool stalled; /* … before it sets this; cleared when a file has moved */
    bool stall_seen;     /* the loop's copy */
};

struct offloader {
    struct offloader_config config;
    struct thread_pool *thread_pool;
    struct shard shards[UPLOADER_SHARDS];
    atomic_bool stop;
    struct offloader_stats sums;
    bool reported;
    unsigned open; /* handles and crew */
    void (*closed)(void *ctx);
    void *closed_ctx;
};

static_assert(UPLOADER_SHARDS <= THREAD_POOL_MAX, "a thread for each");

static void on_stalled(void *ctx, const char *message)
{
    struct shard *shard = ctx;
    const char *home = shard->owner->config.home;
    if (shard->stall.code == ERR_OK) {
        (void)err_set(&shard->stall, ERR_TIMEOUT, "%s", message);
        shard->stall_waiting = uploader_pending(home, shard->uploader.shard);
    }
    bucket_set_last_error(home, message);
    atomic_store(&shard->stalled, true);
}

static void on_moved(void *ctx, uint64_t)
{
    struct shard *shard = ctx;
    atomic_store(&shard->stalled, false);
}

static void on_run(struct thread_pool_job *job)
{
    struct shard *shard = container_of(job, struct shard, job);
    const char *home = shard->owner->config.home;
    shard->code = uploader_pass(&shard->uploader, &shard->err);
    shard->waiting = (struct uploader_pending){ .files = 0 };
    if (shard->code != ERR_OK && !atomic_load(&shard->owner->stop)) {
        shard->waiting = uploader_pending(home, shard->uploader.shard);
        bucket_set_last_error(home, shard->err.msg);
    }
}

/* Combines the errors of all shares into the state of the bucket. */
static void tell(struct offloader *offloader, const char *why)
{
    struct offloader_stats *sums = &offloader->sums;
    sums->waiting_files = 0;
    sums->waiting_bytes = 0;
    sums->failing = false;
    for (unsigned i = 0; i < UPLOADER_SHARDS; i++) {
        const struct shard *shard = &offloader->shards[i];
        sums->failing = sums->failing || shard->pause_ms > 0 || shard->stall_seen;
        sums->waiting_files += shard->known.files;
        sums->waiting_bytes += shard->known.bytes;
    }
    if (sums->failing != offloader->reported) {
        offloader->reported = sums->failing;
        if (!sums->failing) {
            bucket_set_last_error(offloader->config.home, NULL);
        }
        offloader->config.on_error(offloader->config.ctx, sums->failing ? why : NULL,
                                   sums->waiting_files, sums->waiting_bytes);
    }
}

static void on_watch(uv_timer_t *timer)
{
    struct shard *shard = timer->data;
    shard->stall_seen = atomic_load(&shard->stalled);
    if (shard->stall_seen) {
        shard->known = shard->stall_waiting;
    }
    tell(shard->owner, shard->stall_seen ? shard->stall.msg : "");
}

static void on_done(struct thread_pool_job *job);

static void begin(struct shard *shard)
{
    if (thread_pool_is_free(shard->owner->thread_pool, shard->uploader.shard)) {
        shard->kicked = false;
        shard->stall.code = ERR_OK;
        atomic_store(&shard->stalled, false);
        shard->job = (struct thread_pool_job){ .run = on_run, .done = on_done };
        thread_pool_submit(shard->owner->thread_pool, shard->uploader.shard,
                           &shard->job);
        uv_timer_start(&shard->timer, on_watch, WATCH_MS, WATCH_MS);
    }
}

static void on_timer(uv_timer_t *timer)
{
    begin(timer->data);
}

static void on_done(struct thread_pool_job *job)
{
    struct shard *shard = container_of(job, struct shard, job);
    struct offloader *offloader = shard->owner;
    uint64_t next_ms = POLL_MS;
    shard->known = shard->waiting;
    shard->stall_seen = false;
    offloader->sums.files += shard->uploader.files;
    offloader->sums.bytes += shard->uploader.bytes;
    if (atomic_load(&offloader->stop)) {
        return;
    }
    if (shard->code == ERR_OK) {
        shard->pause_ms = 0;
        next_ms = shard->kicked ? RETRY_MS : POLL_MS;
    } else {
        shard->pause_ms = shard->pause_ms == 0 ? PAUSE_MS : 2 * shard->pause_ms;
        shard->pause_ms = MIN_OF(shard->pause_ms, PAUSE_MS_MAX);
        next_ms =
            shard->kicked && !shard->uploader.blocked ? RETRY_MS : shard->pause_ms;
    }
    if (shard->code == ERR_OK && shard->stall.code != ERR_OK && !offloader->reported) {
        bucket_set_last_error(offloader->config.home,
                              NULL); /* over before it was seen */
    }
    tell(offloader, shard->err.msg);
    uv_timer_start(&shard->timer, on_timer, next_ms, 0);
}

void offloader_kick(struct offloader *offloader)
{
    for (unsigned i = 0; i < UPLOADER_SHARDS; i++) {
        struct shard *shard = &offloader->shards[i];
        bool waits = !shard->kicked && thread_pool_is_free(offloader->thread_pool, i)
                     && !shard->uploader.blocked;
        shard->kicked = true;
        if (waits) {
            uv_timer_start(&shard->timer, on_timer, RETRY_MS, 0);
        }
    }
}

struct offloader *offloader_create(const struct offloader_config *config)
{
    struct offloader *offloader = mem_alloc(sizeof *offloader);
    offloader->config = *config;
    offloader->thread_pool = thread_pool_create(config->loop);
    offloader->open = 1;
    atomic_init(&offloader->stop, false);
    for (unsigned i = 0; i < UPLOADER_SHARDS; i++) {
        struct shard *shard = &offloader->shards[i];
        shard->owner = offloader;
        shard->uploader = (struct uploader){ .home = config->home,
                                             .folder = config->home_id,
                                             .shard = i,
                                             .stop = &offloader->stop,
                                             .moved = on_moved,
                                             .stalled = on_stalled,
                                             .ctx = shard,
                                             .repeats = true };
        atomic_init(&shard->stalled, false);
        int rc = uv_timer_init(config->loop, &shard->timer);
        ASSERT(rc == 0);
        shard->timer.data = shard;
        offloader->open++;
    }
    for (unsigned i = 0; i < UPLOADER_SHARDS; i++) {
        begin(&offloader->shards[i]);
    }
    return offloader;
}

struct offloader_stats offloader_stats(const struct offloader *offloader)
{
    return offloader->sums;
}

/* ---- closing ---- */

static void part_closed(struct offloader *offloader)
{
    if (--offloader->open > 0) {
        return;
    }
    void (*closed)(void *ctx) = offloader->closed;
    void *ctx = offloader->closed_ctx;
    for (unsigned i = 0; i < UPLOADER_SHARDS; i++) {
        uploader_fini(&offloader->shards[i].uploader);
    }
    mem_free(offloader);
    closed(ctx);
}

static void on_timer_closed(uv_handle_t *handle)
{
    const struct shard *shard = handle->data;
    part_closed(shard->owner);
}

static void on_threads_closed(void *ctx)
{
    part_closed(ctx);
}

void offloader_close(struct offloader *offloader, void (*closed)(void *ctx), void *ctx)
{
    atomic_store(&offloader->stop, true);
    offloader->closed = closed;
    offloader->closed_ctx = ctx;
    for (unsigned i = 0; i < UPLOADER_SHARDS; i++) {
        uv_close((uv_handle_t *)&offloader->shards[i].timer, on_timer_closed);
    }
    thread_pool_close(offloader->thread_pool, on_threads_closed, offloader);
}
