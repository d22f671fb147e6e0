/* SPDX-License-Identifier: Apache-2.0 */
/* offloader.c – schedules the upload passes (store/s3/uploader.h): immediately when
 * a file has arrived, after a delay when an upload has failed, and periodically,
 * because the store removes files without notice. */
#include "coordinator/files/offloader.h"

#include <assert.h>
#include <uv.h>

#include "base/assert.h"
#include "base/mem.h"
#include "coordinator/thread_pool.h"
#include "store/s3/last_error.h"
#include "store/s3/uploader.h"

/* Between two passes at least, and without a word from anybody. */
#define RETRY_MS 1000
#define POLL_MS  30000
/* After an error, doubled each time. */
#define PAUSE_MS     1000
#define PAUSE_MS_MAX 60000

/* How often the loop checks whether a pass has stalled. */
#define WATCH_MS 500

/* One share of the files. */
struct share {
    struct thread_pool_job job;
    struct offloader *owner;
    uv_timer_t timer;
    struct mover mover;
    enum err_code code; /* of the last pass */
    struct err err;
    struct mover_waiting waiting; /* as the thread counted it */
    struct mover_waiting known;   /* the same for the loop, while the thread counts */
    uint64_t pause_ms;            /* 0: the last pass was good */
    bool kicked;                  /* while one is under way, or the next begins soon */
    /* The thread writes these two at the first stall of a pass … */
    struct err stall;
    struct mover_waiting stall_waiting;
    atomic_bool stalled; /* … before it sets this; cleared when a file has moved */
    bool stall_seen;     /* the loop's copy */
};

struct offloader {
    struct offloader_config config;
    struct thread_pool *thread_pool;
    struct share shares[MOVER_SHARES];
    atomic_bool stop;
    struct offloader_stats sums;
    bool reported;
    unsigned open; /* handles and crew */
    void (*closed)(void *ctx);
    void *closed_ctx;
};

static_assert(MOVER_SHARES <= THREAD_POOL_MAX, "a thread for each");

static void on_stalled(void *ctx, const char *message)
{
    struct share *share = ctx;
    const char *home = share->owner->config.home;
    if (share->stall.code == ERR_OK) {
        err_set(&share->stall, ERR_TIMEOUT, "%s", message);
        share->stall_waiting = mover_waiting(home, share->mover.share);
    }
    bucket_trouble_note(home, message);
    atomic_store(&share->stalled, true);
}

static void on_moved(void *ctx, uint64_t bytes)
{
    struct share *share = ctx;
    UNUSED(bytes);
    atomic_store(&share->stalled, false);
}

static void on_run(struct thread_pool_job *job)
{
    struct share *share = container_of(job, struct share, job);
    const char *home = share->owner->config.home;
    share->code = mover_pass(&share->mover, &share->err);
    share->waiting = (struct mover_waiting){ .files = 0 };
    if (share->code != ERR_OK && !atomic_load(&share->owner->stop)) {
        share->waiting = mover_waiting(home, share->mover.share);
        bucket_trouble_note(home, share->err.msg);
    }
}

/* Combines the errors of all shares into the state of the bucket. */
static void tell(struct offloader *offloader, const char *why)
{
    struct offloader_stats *sums = &offloader->sums;
    sums->waiting_files = 0;
    sums->waiting_bytes = 0;
    sums->failing = false;
    for (unsigned i = 0; i < MOVER_SHARES; i++) {
        const struct share *share = &offloader->shares[i];
        sums->failing = sums->failing || share->pause_ms > 0 || share->stall_seen;
        sums->waiting_files += share->known.files;
        sums->waiting_bytes += share->known.bytes;
    }
    if (sums->failing != offloader->reported) {
        offloader->reported = sums->failing;
        if (!sums->failing) {
            bucket_trouble_note(offloader->config.home, NULL);
        }
        offloader->config.on_error(offloader->config.ctx, sums->failing ? why : NULL,
                                   sums->waiting_files, sums->waiting_bytes);
    }
}

static void on_watch(uv_timer_t *timer)
{
    struct share *share = timer->data;
    share->stall_seen = atomic_load(&share->stalled);
    if (share->stall_seen) {
        share->known = share->stall_waiting;
    }
    tell(share->owner, share->stall_seen ? share->stall.msg : "");
}

static void on_done(struct thread_pool_job *job);

static void begin(struct share *share)
{
    if (thread_pool_is_free(share->owner->thread_pool, share->mover.share)) {
        share->kicked = false;
        share->stall.code = ERR_OK;
        atomic_store(&share->stalled, false);
        share->job = (struct thread_pool_job){ .run = on_run, .done = on_done };
        thread_pool_submit(share->owner->thread_pool, share->mover.share, &share->job);
        uv_timer_start(&share->timer, on_watch, WATCH_MS, WATCH_MS);
    }
}

static void on_timer(uv_timer_t *timer)
{
    begin(timer->data);
}

static void on_done(struct thread_pool_job *job)
{
    struct share *share = container_of(job, struct share, job);
    struct offloader *offloader = share->owner;
    uint64_t next_ms = POLL_MS;
    share->known = share->waiting;
    share->stall_seen = false;
    offloader->sums.files += share->mover.files;
    offloader->sums.bytes += share->mover.bytes;
    if (atomic_load(&offloader->stop)) {
        return;
    }
    if (share->code == ERR_OK) {
        share->pause_ms = 0;
        next_ms = share->kicked ? RETRY_MS : POLL_MS;
    } else {
        share->pause_ms = share->pause_ms == 0 ? PAUSE_MS : 2 * share->pause_ms;
        share->pause_ms =
            share->pause_ms < PAUSE_MS_MAX ? share->pause_ms : PAUSE_MS_MAX;
        next_ms = share->kicked && !share->mover.blocked ? RETRY_MS : share->pause_ms;
    }
    if (share->code == ERR_OK && share->stall.code != ERR_OK && !offloader->reported) {
        bucket_trouble_note(offloader->config.home, NULL); /* over before it was seen */
    }
    tell(offloader, share->err.msg);
    uv_timer_start(&share->timer, on_timer, next_ms, 0);
}

void offloader_kick(struct offloader *offloader)
{
    for (unsigned i = 0; i < MOVER_SHARES; i++) {
        struct share *share = &offloader->shares[i];
        bool waits = !share->kicked && thread_pool_is_free(offloader->thread_pool, i)
                     && !share->mover.blocked;
        share->kicked = true;
        if (waits) {
            uv_timer_start(&share->timer, on_timer, RETRY_MS, 0);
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
    for (unsigned i = 0; i < MOVER_SHARES; i++) {
        struct share *share = &offloader->shares[i];
        share->owner = offloader;
        share->mover = (struct mover){ .home = config->home,
                                       .folder = config->home_id,
                                       .share = i,
                                       .stop = &offloader->stop,
                                       .moved = on_moved,
                                       .stalled = on_stalled,
                                       .ctx = share,
                                       .repeats = true };
        atomic_init(&share->stalled, false);
        int rc = uv_timer_init(config->loop, &share->timer);
        ASSERT(rc == 0);
        share->timer.data = share;
        offloader->open++;
    }
    for (unsigned i = 0; i < MOVER_SHARES; i++) {
        begin(&offloader->shares[i]);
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
    for (unsigned i = 0; i < MOVER_SHARES; i++) {
        mover_fini(&offloader->shares[i].mover);
    }
    mem_free(offloader);
    closed(ctx);
}

static void on_timer_closed(uv_handle_t *handle)
{
    const struct share *share = handle->data;
    part_closed(share->owner);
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
    for (unsigned i = 0; i < MOVER_SHARES; i++) {
        uv_close((uv_handle_t *)&offloader->shares[i].timer, on_timer_closed);
    }
    thread_pool_close(offloader->thread_pool, on_threads_closed, offloader);
}
