/* SPDX-License-Identifier: Apache-2.0 */
/* store_thread.c – batches to disk, away from the loop.
 *
 * Owns: the writing store handle and the writer's thread.
 * Knows: that a full disk passes and every other failure does not; when the writer is
 * idle, which is the time for checkpoints.
 * Does not know: what records mean, and what waits for them.
 *
 * The thread has a queue of jobs and sleeps in it; results come back through another
 * queue and a uv_async. Batches and checkpoints are jobs of the same thread, so they
 * never overlap. Waiting is done by timers of the loop, so that the thread never sleeps
 * outside its queue and ends at once when that closes. An idle coordinator has one
 * timer running here, which checks that the home is still its own. */
#include "coordinator/store_thread.h"

#include <uv.h>

#include "base/assert.h"
#include "base/mem.h"
#include "base/sys/mpsc.h"
#include "store/reserve.h"
#include "store/store.h"

/* One job of each kind may be out, so no queue is ever full. */
#define QUEUE_CAP 4
/* An idle coordinator notices within this time that it has lost its home. */
#define HOME_CHECK_MS 1000

enum job_kind {
    JOB_WRITE,
    JOB_CHECKPOINT,
    JOB_CHECK_SPACE
};

/* What the thread was asked and what came of it. */
struct job {
    enum job_kind kind;
    struct store_batch batch;
    enum store_due due; /* after a batch */
    bool is_full;       /* the store, afterwards */
    enum err_code code;
    struct err err;
};

struct store_thread {
    uv_loop_t *loop;
    struct store *store;
    struct store_thread_callbacks cb;
    void *ctx;
    uv_thread_t writer;
    bool writer_runs;
    struct mpsc *jobs, *results;
    uv_async_t async;
    uv_timer_t retry, idle, home;
    struct job batch; /* lent to the writer while batch_out */
    bool batch_out, failed;
    enum disk_state disk;
    struct job space_check; /* lent to the writer while space_check_out */
    bool space_check_out;
    struct job checkpoint; /* lent to the writer while checkpoint_out */
    bool checkpoint_out;
    bool checkpoint_yields; /* to a batch */
    bool closing;
    unsigned handles_open;
    void (*closed)(void *ctx);
    void *closed_ctx;
};

/* ---- the thread ---- */

static void job_do(struct store *store, struct job *job)
{
    switch (job->kind) {
    case JOB_WRITE:
        job->code = store_check_held(store, &job->err);
        if (job->code == ERR_OK) {
            job->code = store_write(store, &job->batch, &job->err);
        }
        job->due = store_checkpoint_due(store);
        job->is_full = store_is_full(store);
        return;
    case JOB_CHECK_SPACE:
        store_check_space(store);
        job->is_full = store_is_full(store);
        return;
    case JOB_CHECKPOINT:
        job->code = store_checkpoint(store, &job->err);
        return;
    }
    UNREACHABLE();
}

static void writer_main(void *arg)
{
    struct store_thread *st = arg;
    void *item = NULL;
    while (mpsc_pop_all(st->jobs, &item, 1) == 1) {
        job_do(st->store, item);
        IGNORE_ERR(mpsc_push(st->results, item), "closed only when nobody listens");
        uv_async_send(&st->async);
    }
}

/* ---- results, on the loop ---- */

static void job_push(struct store_thread *st, struct job *job)
{
    job->err = (struct err){};
    enum err_code code = mpsc_try_push(st->jobs, job);
    ASSERT(code == ERR_OK);
}

/* yields: only while nothing is to be written. */
static void checkpoint_push(struct store_thread *st, bool yields)
{
    if (!st->checkpoint_out) {
        st->checkpoint_out = true;
        st->checkpoint_yields = yields;
        job_push(st, &st->checkpoint);
    }
}

static void on_idle(uv_timer_t *timer)
{
    checkpoint_push(timer->data, true);
}

/* What is in the WAL already need not be there, and leaves room for the batch. */
static void on_retry(uv_timer_t *timer)
{
    struct store_thread *st = timer->data;
    if (st->disk == DISK_BLOCKED) {
        checkpoint_push(st, false);
        job_push(st, &st->batch);
    } else if (!st->space_check_out) {
        st->space_check_out = true;
        job_push(st, &st->space_check);
    }
}

static void note_disk(struct store_thread *st, const struct job *job)
{
    enum disk_state state = job->code == ERR_FULL ? DISK_BLOCKED
                            : job->is_full        ? DISK_FULL
                                                  : DISK_OK;
    if (state != st->disk) {
        st->disk = state;
        st->cb.disk(st->ctx, state, &job->err);
    }
    /* Commits reuse the WAL's space, so they notice a full disk long after trials do.
     */
    bool needs_check = state != DISK_OK || job->kind == JOB_WRITE;
    if (needs_check && !st->closing && !uv_is_active((uv_handle_t *)&st->retry)) {
        uv_timer_start(&st->retry, on_retry, STORE_THREAD_RETRY_MS, 0);
    }
}

static void checkpoint_plan(struct store_thread *st, enum store_due due)
{
    if (due == STORE_DUE_NOW) {
        checkpoint_push(st, false);
    } else if (due == STORE_DUE_IDLE) {
        int rc = uv_timer_start(&st->idle, on_idle, STORE_THREAD_IDLE_MS, 0);
        ASSERT(rc == 0);
    }
}

static void fail(struct store_thread *st, const struct err *err)
{
    if (!st->failed) {
        st->failed = true;
        st->cb.failed(st->ctx, err);
    }
}

void store_thread_check_home(struct store_thread *st)
{
    struct err err = {};
    if (store_check_held(st->store, &err) != ERR_OK) {
        fail(st, &err);
    }
}

static void on_home_timer(uv_timer_t *timer)
{
    store_thread_check_home(timer->data);
}

static void applied(struct store_thread *st)
{
    const struct job *job = &st->batch;
    if (job->code == ERR_FULL) {
        note_disk(st, job);
        return;
    }
    st->batch_out = false;
    if (job->code != ERR_OK) {
        fail(st, &job->err);
        return;
    }
    note_disk(st, job);
    checkpoint_plan(st, job->due);
    st->cb.committed(st->ctx);
}

static void checkpointed(struct store_thread *st)
{
    st->checkpoint_out = false;
    if (st->checkpoint.code != ERR_OK && st->disk == DISK_OK) {
        st->cb.trouble(st->ctx, &st->checkpoint.err);
    }
}

static void space_checked(struct store_thread *st)
{
    st->space_check_out = false;
    if (st->disk != DISK_BLOCKED && !st->failed) { /* else the batch decides */
        note_disk(st, &st->space_check);
    }
}

static void on_async(uv_async_t *async)
{
    struct store_thread *st = async->data;
    void *item = NULL;
    while (!st->closing && mpsc_try_pop_all(st->results, &item, 1) == 1) {
        const struct job *job = item;
        switch (job->kind) {
        case JOB_WRITE:
            applied(st);
            break;
        case JOB_CHECKPOINT:
            checkpointed(st);
            break;
        case JOB_CHECK_SPACE:
            space_checked(st);
            break;
        }
    }
}

/* ---- life ---- */

static void store_thread_free(struct store_thread *st)
{
    void *item = NULL;
    while (mpsc_try_pop_all(st->results, &item, 1) == 1) {
        /* a job that ended while closing; it lies in st */
    }
    mpsc_destroy(st->jobs);
    mpsc_destroy(st->results);
    mem_free(st);
}

static void on_handle_closed(uv_handle_t *handle)
{
    struct store_thread *st = handle->data;
    st->handles_open--;
    if (st->handles_open > 0) {
        return;
    }
    void (*closed)(void *) = st->closed;
    void *ctx = st->closed_ctx;
    store_thread_free(st);
    if (closed != NULL) {
        closed(ctx);
    }
}

static void handle_add(struct store_thread *st, uv_handle_t *handle)
{
    handle->data = st;
    st->handles_open++;
}

static void handles_init(struct store_thread *st)
{
    int rc = uv_async_init(st->loop, &st->async, on_async);
    ASSERT(rc == 0);
    handle_add(st, (uv_handle_t *)&st->async);
    rc = uv_timer_init(st->loop, &st->retry);
    ASSERT(rc == 0);
    handle_add(st, (uv_handle_t *)&st->retry);
    rc = uv_timer_init(st->loop, &st->idle);
    ASSERT(rc == 0);
    handle_add(st, (uv_handle_t *)&st->idle);
    rc = uv_timer_init(st->loop, &st->home);
    ASSERT(rc == 0);
    handle_add(st, (uv_handle_t *)&st->home);
    uv_timer_start(&st->home, on_home_timer, HOME_CHECK_MS, HOME_CHECK_MS);
}

enum err_code store_thread_start(const struct store_thread_config *config,
                                 struct store *store,
                                 struct store_thread **out,
                                 struct err *err)
{
    struct store_thread *st = mem_alloc(sizeof *st);
    st->loop = config->loop;
    st->store = store;
    st->cb = config->cb;
    st->ctx = config->ctx;
    st->batch.kind = JOB_WRITE;
    st->checkpoint.kind = JOB_CHECKPOINT;
    st->space_check.kind = JOB_CHECK_SPACE;
    st->jobs = mpsc_create(QUEUE_CAP);
    st->results = mpsc_create(QUEUE_CAP);
    handles_init(st);
    int rc = uv_thread_create(&st->writer, writer_main, st);
    if (rc != 0) {
        st->store = NULL;
        store_thread_close(st, NULL, NULL);
        return err_set_errno(err, -rc, "cannot start the store's thread");
    }
    st->writer_runs = true;
    *out = st;
    return ERR_OK;
}

/* Somebody waits for the thread. With a batch behind it, it has been cut already. */
static void checkpoint_cut(struct store_thread *st)
{
    if (st->checkpoint_out && st->checkpoint_yields && !st->batch_out) {
        store_checkpoint_cut(st->store);
    }
}

void store_thread_commit(struct store_thread *st, const struct store_batch *batch)
{
    ASSERT(!st->batch_out);
    ASSERT(!st->failed);
    ASSERT(!st->closing);
    uv_timer_stop(&st->idle);
    checkpoint_cut(st);
    st->batch.batch = *batch;
    st->batch_out = true;
    job_push(st, &st->batch);
}

void store_thread_close(struct store_thread *st, void (*closed)(void *ctx), void *ctx)
{
    ASSERT(!st->closing);
    st->closing = true;
    st->closed = closed;
    st->closed_ctx = ctx;
    checkpoint_cut(st);
    mpsc_close(st->jobs);
    if (st->writer_runs) {
        uv_thread_join(&st->writer);
    }
    store_close(st->store);
    uv_close((uv_handle_t *)&st->async, on_handle_closed);
    uv_close((uv_handle_t *)&st->retry, on_handle_closed);
    uv_close((uv_handle_t *)&st->idle, on_handle_closed);
    uv_close((uv_handle_t *)&st->home, on_handle_closed);
}
