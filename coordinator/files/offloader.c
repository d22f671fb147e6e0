/* SPDX-License-Identifier: Apache-2.0 */
/* offloader.c – see movers.h. Owns when a mover works: at once when something arrived,
 * after a pause when the bucket did not take it, and now and then, as the store removes
 * files without a word. Does not know how files move (store/s3/uploader.h). */
#include "coordinator/files/offloader.h"

#include <assert.h>
#include <uv.h>

#include "base/assert.h"
#include "base/mem.h"
#include "coordinator/thread_pool.h"
#include "store/s3/last_error.h"
#include "store/s3/uploader.h"

/* Between two passes at least, and without a word from anybody. */
#define AGAIN_MS 1000
#define LOOK_MS  30000
/* After an error, doubled each time. */
#define PAUSE_MS     1000
#define PAUSE_MS_MAX 60000

/* How often the loop checks whether a pass has stalled. */
#define WATCH_MS 500

/* One share of the files. */
struct share {
    struct crew_job job;
    struct movers *owner;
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

struct movers {
    struct movers_config config;
    struct crew *crew;
    struct share shares[MOVER_SHARES];
    atomic_bool stop;
    struct movers_sums sums;
    bool told;
    unsigned open; /* handles and crew */
    void (*closed)(void *ctx);
    void *closed_ctx;
};

static_assert(MOVER_SHARES <= CREW_MAX, "a thread for each");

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

static void on_run(struct crew_job *job)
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

/* What all shares together say of the bucket. */
static void tell(struct movers *movers, const char *why)
{
    struct movers_sums *sums = &movers->sums;
    sums->waiting_files = 0;
    sums->waiting_bytes = 0;
    sums->failing = false;
    for (unsigned i = 0; i < MOVER_SHARES; i++) {
        const struct share *share = &movers->shares[i];
        sums->failing = sums->failing || share->pause_ms > 0 || share->stall_seen;
        sums->waiting_files += share->known.files;
        sums->waiting_bytes += share->known.bytes;
    }
    if (sums->failing != movers->told) {
        movers->told = sums->failing;
        if (!sums->failing) {
            bucket_trouble_note(movers->config.home, NULL);
        }
        movers->config.trouble(movers->config.ctx, sums->failing ? why : NULL,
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

static void on_done(struct crew_job *job);

static void begin(struct share *share)
{
    if (crew_is_free(share->owner->crew, share->mover.share)) {
        share->kicked = false;
        share->stall.code = ERR_OK;
        atomic_store(&share->stalled, false);
        share->job = (struct crew_job){ .run = on_run, .done = on_done };
        crew_give(share->owner->crew, share->mover.share, &share->job);
        uv_timer_start(&share->timer, on_watch, WATCH_MS, WATCH_MS);
    }
}

static void on_timer(uv_timer_t *timer)
{
    begin(timer->data);
}

static void on_done(struct crew_job *job)
{
    struct share *share = container_of(job, struct share, job);
    struct movers *movers = share->owner;
    uint64_t next_ms = LOOK_MS;
    share->known = share->waiting;
    share->stall_seen = false;
    movers->sums.files += share->mover.files;
    movers->sums.bytes += share->mover.bytes;
    if (atomic_load(&movers->stop)) {
        return;
    }
    if (share->code == ERR_OK) {
        share->pause_ms = 0;
        next_ms = share->kicked ? AGAIN_MS : LOOK_MS;
    } else {
        share->pause_ms = share->pause_ms == 0 ? PAUSE_MS : 2 * share->pause_ms;
        share->pause_ms =
            share->pause_ms < PAUSE_MS_MAX ? share->pause_ms : PAUSE_MS_MAX;
        next_ms = share->kicked && !share->mover.blocked ? AGAIN_MS : share->pause_ms;
    }
    if (share->code == ERR_OK && share->stall.code != ERR_OK && !movers->told) {
        bucket_trouble_note(movers->config.home, NULL); /* over before it was seen */
    }
    tell(movers, share->err.msg);
    uv_timer_start(&share->timer, on_timer, next_ms, 0);
}

void movers_kick(struct movers *movers)
{
    for (unsigned i = 0; i < MOVER_SHARES; i++) {
        struct share *share = &movers->shares[i];
        bool waits =
            !share->kicked && crew_is_free(movers->crew, i) && !share->mover.blocked;
        share->kicked = true;
        if (waits) {
            uv_timer_start(&share->timer, on_timer, AGAIN_MS, 0);
        }
    }
}

struct movers *movers_create(const struct movers_config *config)
{
    struct movers *movers = mem_alloc(sizeof *movers);
    movers->config = *config;
    movers->crew = crew_create(config->loop);
    movers->open = 1;
    atomic_init(&movers->stop, false);
    for (unsigned i = 0; i < MOVER_SHARES; i++) {
        struct share *share = &movers->shares[i];
        share->owner = movers;
        share->mover = (struct mover){ .home = config->home,
                                       .folder = config->home_id,
                                       .share = i,
                                       .stop = &movers->stop,
                                       .moved = on_moved,
                                       .stalled = on_stalled,
                                       .ctx = share,
                                       .repeats = true };
        atomic_init(&share->stalled, false);
        int rc = uv_timer_init(config->loop, &share->timer);
        ASSERT(rc == 0);
        share->timer.data = share;
        movers->open++;
    }
    for (unsigned i = 0; i < MOVER_SHARES; i++) {
        begin(&movers->shares[i]);
    }
    return movers;
}

struct movers_sums movers_sums(const struct movers *movers)
{
    return movers->sums;
}

/* ---- closing ---- */

static void part_closed(struct movers *movers)
{
    if (--movers->open > 0) {
        return;
    }
    void (*closed)(void *ctx) = movers->closed;
    void *ctx = movers->closed_ctx;
    for (unsigned i = 0; i < MOVER_SHARES; i++) {
        mover_fini(&movers->shares[i].mover);
    }
    mem_free(movers);
    closed(ctx);
}

static void on_timer_closed(uv_handle_t *handle)
{
    const struct share *share = handle->data;
    part_closed(share->owner);
}

static void on_crew_closed(void *ctx)
{
    part_closed(ctx);
}

void movers_close(struct movers *movers, void (*closed)(void *ctx), void *ctx)
{
    atomic_store(&movers->stop, true);
    movers->closed = closed;
    movers->closed_ctx = ctx;
    for (unsigned i = 0; i < MOVER_SHARES; i++) {
        uv_close((uv_handle_t *)&movers->shares[i].timer, on_timer_closed);
    }
    crew_close(movers->crew, on_crew_closed, movers);
}
