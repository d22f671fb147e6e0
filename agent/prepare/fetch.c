/* SPDX-License-Identifier: Apache-2.0 */
/* fetch.c – one file on its way.
 *
 *   open the part ─▶ ask, take, write ─▶ … ─▶ check the hash, give it its name ─▶ done
 *   (pool)            ▲        (pool)  │       (pool)  │ other bytes came
 *                     └────────────────┴──────────────┘
 *
 * With earlier packages, only the ranges that package/reuse.h cannot fill are
 * requested.
 *
 * Owns: the bytes that have come and are not written. Knows: core_fetch.c says what to
 * ask for, blob_part keeps what there is. Does not know: what the file is for. */
#include "agent/prepare/fetch.h"

#include <string.h>
#include <uv.h>

#include "agent/engine/core_fetch.h"
#include "base/assert.h"
#include "base/mem.h"
#include "base/strbuf.h"
#include "base/sys/clock.h"
#include "base/sys/log.h"
#include "package/reuse.h"

struct fetch {
    struct list_node node; /* in fetcher.list */
    struct fetcher *fetcher;
    struct blob_hash hash;
    uint64_t size;
    char *dir;
    char *earlier_dir, *earlier_tree;
    fetch_done_fn done;
    void *ctx;

    struct fetch_flow flow;
    struct strbuf coming;  /* follows `writing` */
    struct strbuf writing; /* on the pool */
    uint64_t written;      /* where `writing` belongs */
    uint64_t received;
    unsigned damaged;
    bool asking; /* the part is open */
    bool stopped;
    struct err failure; /* said by the coordinator */

    struct blob_part *part;      /* the pool's while `busy` */
    struct package_reuse *reuse; /* the same; NULL: everything is downloaded */
    uint64_t until;              /* the end of the range that is being downloaded */
    uv_work_t work;
    bool busy;
    void (*run)(struct fetch *fetch);
    void (*after)(struct fetch *fetch);
    struct err err; /* of the last job */
};

/* ---- the pool ---------------------------------------------------------------------
 */

static void on_run(uv_work_t *work)
{
    struct fetch *fetch = container_of(work, struct fetch, work);
    fetch->run(fetch);
}

static void finish(struct fetch *fetch, enum err_code code, const struct err *err)
{
    struct err copy = *err;
    list_remove(&fetch->fetcher->list, &fetch->node);
    blob_part_close(fetch->part);
    fetch->part = NULL;
    fetch->done(fetch->ctx, code, &copy);
    strbuf_fini(&fetch->coming);
    strbuf_fini(&fetch->writing);
    package_reuse_destroy(fetch->reuse);
    mem_free(fetch->earlier_dir);
    mem_free(fetch->earlier_tree);
    mem_free(fetch->dir);
    mem_free(fetch);
}

/* True when the fetch is gone. */
static bool has_ended(struct fetch *fetch)
{
    if (fetch->stopped) {
        (void)err_set(&fetch->err, ERR_CLOSED, "not needed any more");
    } else if (fetch->err.code == ERR_OK && fetch->failure.code != ERR_OK) {
        fetch->err = fetch->failure;
    }
    if (fetch->err.code == ERR_OK) {
        return false;
    }
    finish(fetch, fetch->err.code, &fetch->err);
    return true;
}

static void on_after(uv_work_t *work, int)
{
    struct fetch *fetch = container_of(work, struct fetch, work);
    fetch->busy = false;
    if (!has_ended(fetch)) {
        fetch->after(fetch);
    }
}

/* run on the pool, then, if it left err empty, `after` on the loop. */
static void job(struct fetch *fetch,
                void (*run)(struct fetch *fetch),
                void (*after)(struct fetch *fetch))
{
    fetch->busy = true;
    fetch->run = run;
    fetch->after = after;
    int rc = uv_queue_work(fetch->fetcher->loop, &fetch->work, on_run, on_after);
    ASSERT(rc == 0); /* only a missing callback makes it fail */
}

/* ---- asking -----------------------------------------------------------------------
 */

static bool may_ask(const struct fetch *fetch)
{
    const struct fetcher *fetcher = fetch->fetcher;
    return fetcher->ops->is_ready(fetcher->ctx) && fetch->asking && !fetch->stopped
           && fetch->coming.len + fetch->writing.len < FETCH_UNWRITTEN_MAX;
}

static void ask(struct fetch *fetch)
{
    uint64_t offset = 0;
    uint32_t bytes = 0;
    while (may_ask(fetch)
           && fetch_flow_ask(&fetch->flow, clock_mono(), &offset, &bytes)) {
        const struct fetcher *fetcher = fetch->fetcher;
        fetcher->ops->ask(fetcher->ctx, fetch->hash.hex, offset, bytes);
    }
}

/* ---- writing ----------------------------------------------------------------------
 */

static void go_on(struct fetch *fetch);

static void run_write(struct fetch *fetch)
{
    IGNORE_ERR(blob_part_write(fetch->part, fetch->written, fetch->writing.ptr,
                               fetch->writing.len, &fetch->err),
               "looked at on the loop's thread");
}

static void after_write(struct fetch *fetch)
{
    fetch->written += fetch->writing.len;
    strbuf_reset(&fetch->writing);
    go_on(fetch);
}

static void run_reuse(struct fetch *fetch)
{
    fetch->until = fetch->reuse != NULL
                       ? package_reuse_advance(fetch->reuse, fetch->part, fetch->size)
                       : fetch->size;
}

static void begin_range(struct fetch *fetch)
{
    fetch->written = blob_part_have(fetch->part);
    fetch_flow_init(&fetch->flow, fetch->until, fetch->written);
    go_on(fetch);
}

static void run_finish(struct fetch *fetch)
{
    enum err_code code = blob_part_finish(fetch->part, &fetch->err);
    if (code == ERR_CORRUPT && ++fetch->damaged < FETCH_DAMAGED_MAX) {
        log_warn("fetch.damaged", "hash=%s", fetch->hash.hex);
        fetch->err = (struct err){};
    }
}

static void after_finish(struct fetch *fetch)
{
    struct err none = {};
    if (blob_part_have(fetch->part) == fetch->size) {
        finish(fetch, ERR_OK, &none);
        return;
    }
    fetch->until = fetch->size; /* it was damaged, perhaps by a reused file */
    begin_range(fetch);
}

/* Does what can be done now; nothing runs on the pool. */
static void go_on(struct fetch *fetch)
{
    if (fetch->coming.len > 0) {
        struct strbuf empty = fetch->writing;
        fetch->writing = fetch->coming;
        fetch->coming = empty;
        job(fetch, run_write, after_write);
    } else if (fetch->written == fetch->size) {
        job(fetch, run_finish, after_finish);
    } else if (fetch->written == fetch->until) {
        job(fetch, run_reuse, begin_range);
    }
    ask(fetch);
}

/* ---- the beginning ----------------------------------------------------------------
 */

static void run_open(struct fetch *fetch)
{
    enum err_code code = blob_part_open(fetch->dir, &fetch->hash, fetch->size,
                                        &fetch->part, &fetch->err);
    if (code == ERR_EXISTS) {
        fetch->err = (struct err){};
    } else if (code == ERR_OK) {
        if (fetch->earlier_tree != NULL && fetch->size > PACKAGE_INDEX_FROM_BYTES) {
            fetch->reuse =
                package_reuse_create(fetch->earlier_dir, fetch->earlier_tree);
        }
        run_reuse(fetch);
    }
}

static void after_open(struct fetch *fetch)
{
    struct err none = {};
    if (fetch->part == NULL) {
        finish(fetch, ERR_OK, &none); /* the file is there already */
        return;
    }
    fetch->asking = true;
    begin_range(fetch);
}

struct fetch *fetch_start(const struct fetch_config *config)
{
    struct fetch *fetch = mem_alloc(sizeof *fetch);
    fetch->fetcher = config->fetcher;
    fetch->hash = config->hash;
    fetch->size = config->size;
    fetch->dir = mem_strdup(config->dir);
    fetch->earlier_dir = mem_strdup(config->earlier_dir);
    fetch->earlier_tree = mem_strdup(config->earlier_tree);
    fetch->done = config->done;
    fetch->ctx = config->ctx;
    list_add_tail(&fetch->fetcher->list, &fetch->node);
    strbuf_init(&fetch->coming, 2 * FETCH_UNWRITTEN_MAX);
    strbuf_init(&fetch->writing, 2 * FETCH_UNWRITTEN_MAX);
    job(fetch, run_open, after_open);
    return fetch;
}

/* ---- answers ----------------------------------------------------------------------
 */

static void fail(struct fetch *fetch, const char *error)
{
    if (fetch->failure.code == ERR_OK) {
        (void)err_set(&fetch->failure, ERR_NOTFOUND, "%s", error);
    }
    if (!fetch->busy) {
        IGNORE_ERR(has_ended(fetch), "it has");
    }
}

static void take(struct fetch *fetch, uint64_t offset, struct str data)
{
    if (!fetch_flow_take(&fetch->flow, clock_mono(), offset, data.len)) {
        return;
    }
    strbuf_add(&fetch->coming, data.ptr, data.len);
    fetch->received += data.len;
    if (fetch->busy) {
        ask(fetch);
    } else {
        go_on(fetch);
    }
}

void fetches_take(struct fetcher *fetcher,
                  const char *hash,
                  uint64_t offset,
                  struct str data,
                  const char *error)
{
    LIST_FOREACH_SAFE (node, next, &fetcher->list) {
        struct fetch *fetch = container_of(node, struct fetch, node);
        if (strcmp(hash, fetch->hash.hex) != 0 || !fetch->asking || fetch->stopped) {
            continue;
        }
        if (error != NULL) {
            fail(fetch, error);
        } else {
            take(fetch, offset, data);
        }
    }
}

void fetches_resume(struct fetcher *fetcher)
{
    LIST_FOREACH (node, &fetcher->list) {
        struct fetch *fetch = container_of(node, struct fetch, node);
        fetch_flow_rewind(&fetch->flow);
        ask(fetch);
    }
}

void fetch_look(struct fetch *fetch)
{
    if (fetch_flow_is_silent(&fetch->flow, clock_mono())) {
        fetch_flow_rewind(&fetch->flow);
    }
    ask(fetch);
}

static void run_nothing(struct fetch *) {}

void fetch_stop(struct fetch *fetch)
{
    fetch->stopped = true;
    if (!fetch->busy) {
        job(fetch, run_nothing, run_nothing); /* the end comes from the loop */
    }
}

uint64_t fetch_have(const struct fetch *fetch)
{
    return fetch->flow.have;
}

uint64_t fetch_received(const struct fetch *fetch)
{
    return fetch->received;
}
