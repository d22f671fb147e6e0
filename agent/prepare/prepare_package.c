/* SPDX-License-Identifier: Apache-2.0 */
/* prepare_package.c – a project or an input, in the machine's cache.
 *
 *   cache ─┬─ READY: is it as it was? ─┬─ yes ───────────────────────────▶ done
 *     ▲    │                           └─ no: not READY any more ─┐
 *     │    ├─ BUSY: wait ──┐                                      │
 *     └────┼───────────────┴──────────────────────────────────────┘
 *          └─ MINE: fetch, unpack, seal, keep ───────────────────────────▶ done
 *
 *   CACHE/KIND/KEY/package/   what was fetched; gone when it is unpacked
 *
 * An agent that is killed leaves its part behind, and the next one goes on from there.
 *
 * Owns: the work. Knows: the order above. Does not know: who is waiting. */
#include "agent/prepare/prepare_package.h"

#include <inttypes.h>

#include "agent/prepare/fetch.h"
#include "agent/prepare/prepare.h"
#include "base/assert.h"
#include "base/mem.h"
#include "base/num.h"
#include "base/sys/cache.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"

#define PACKAGE "package"
/* How often a lock that is taken is tried. */
#define RETRY_MS 200
#define LOOK_MS  1000
/* How often the progress is said. */
#define SAY_MS 10000
/* A full disk is tried again after this, and for so long. */
#define FULL_RETRY_MS 2000
#define FULL_WAIT_MS  60000

struct package_work {
    struct preparation *prep;
    struct package_request request;
    struct cache_entry entry;
    struct fetch *fetch; /* NULL: not fetching */
    int64_t began_ns, said_ns;
    uint64_t received; /* bytes that came over the connection */
    bool waited;       /* it was said that another agent is at it */
    int64_t full_ns;   /* since when the disk is full; 0: it is not */
    uint64_t bytes;    /* on disk */
    bool damaged;

    uv_work_t job;
    bool in_job;
    void (*run)(struct package_work *work);
    void (*after)(struct package_work *work);
    struct err err; /* of the last job */
};

static void fetch_begin(struct package_work *work);

static void finish(struct package_work *work, enum err_code code, const struct err *err)
{
    struct preparation *prep = work->prep;
    const struct package_ops *ops = work->request.ops;
    struct cache_entry entry = work->entry;
    struct err copy = *err;
    prep->work = NULL;
    mem_free(work);
    if (code != ERR_OK) {
        cache_close(&entry);
    }
    ops->done(prep, code == ERR_OK ? &entry : NULL, &copy);
}

static void on_full_retry(struct preparation *prep)
{
    fetch_begin(prep->work);
}

/* A full disk may have room again, at least when nothing is kept that nobody uses. */
static void fail(struct package_work *work, enum err_code code, const struct err *err)
{
    struct preparer *preparer = work->prep->preparer;
    struct mono now = clock_mono();
    if (prepare_is_wanted(work->prep) && !fsx_exists(work->entry.log)) {
        struct preparation *prep = work->prep;
        struct package_request request = work->request;
        prepare_say(prep, "the cache was removed; starting again");
        cache_close(&work->entry);
        mem_free(work);
        package_begin(prep, &request);
        return;
    }
    if (code != ERR_FULL || !prepare_is_wanted(work->prep)
        || (work->full_ns != 0
            && mono_diff_ms(now, (struct mono){ work->full_ns }) >= FULL_WAIT_MS)) {
        finish(work, code, err);
        return;
    }
    if (work->full_ns == 0) {
        prepare_say(work->prep, "%s; removing unused entries from the cache", err->msg);
        AUTO_FREE char *text =
            mem_printf("cannot fetch %s: the disk of the cache '%s' is full; retrying "
                       "for %d s: free space, or use another --cache",
                       work->request.label, preparer->cache_dir, FULL_WAIT_MS / 1000);
        preparer->ops->warn(preparer->ctx, text);
        work->full_ns = now.ns;
    }
    work->err = (struct err){};
    cache_trim(preparer->loop, preparer->cache_dir, 0);
    prepare_wake(work->prep, FULL_RETRY_MS, on_full_retry);
}

/* ---- the pool ---------------------------------------------------------------------
 */

static void on_run(uv_work_t *job)
{
    struct package_work *work = container_of(job, struct package_work, job);
    work->run(work);
}

static void on_after(uv_work_t *job, int)
{
    struct package_work *work = container_of(job, struct package_work, job);
    work->in_job = false;
    if (!prepare_is_wanted(work->prep)) {
        (void)err_set(&work->err, ERR_CLOSED, "not needed any more");
    }
    if (work->err.code != ERR_OK) {
        struct err err = work->err;
        fail(work, err.code, &err);
    } else {
        work->after(work);
    }
}

static void job(struct package_work *work,
                void (*run)(struct package_work *work),
                void (*after)(struct package_work *work))
{
    work->run = run;
    work->after = after;
    work->in_job = true;
    int rc = uv_queue_work(work->prep->preparer->loop, &work->job, on_run, on_after);
    ASSERT(rc == 0); /* only a missing callback makes it fail */
}

/* ---- the tree ---------------------------------------------------------------------
 */

static void run_check(struct package_work *work)
{
    work->damaged = !work->request.ops->is_intact(work->prep, work->entry.dir);
}

static void on_retry(struct preparation *prep);

static void after_check(struct package_work *work)
{
    struct err err = {};
    if (!work->damaged) {
        finish(work, ERR_OK, &err);
        return;
    }
    prepare_say(work->prep, "%s in '%s' was modified; fetching it again",
                work->request.label, work->entry.dir);
    if (work->request.ops->replaces_in_use) {
        cache_discard(work->prep->preparer->loop, &work->entry);
    } else {
        cache_spoil(&work->entry);
    }
    on_retry(work->prep);
}

static void run_unpack(struct package_work *work)
{
    AUTO_FREE char *blobs = fsx_path_join(work->entry.dir, PACKAGE);
    AUTO_FREE char *blob = blob_path(blobs, &work->request.blob);
    if (work->request.ops->install(work->prep, work->entry.dir, blob, &work->bytes,
                                   &work->err)
        == ERR_OK) {
        IGNORE_ERR(fsx_remove_tree(blobs, NULL), "it only takes room");
    }
}

static void after_unpack(struct package_work *work)
{
    struct preparer *preparer = work->prep->preparer;
    struct err err = {};
    char size[NUM_TEXT_SIZE];
    enum err_code code = cache_keep(&work->entry, work->bytes, &err);
    if (code != ERR_OK) {
        finish(work, code, &err);
        return;
    }
    int64_t took_ms = mono_diff_ms(clock_mono(), (struct mono){ work->began_ns });
    num_format_size_about(work->received, size);
    prepare_say(work->prep, "%s is ready: %s fetched in %" PRId64 ".%" PRId64 " s",
                work->request.label, size, took_ms / 1000, took_ms % 1000 / 100);
    cache_trim(preparer->loop, preparer->cache_dir, preparer->cache_bytes_max);
    work->damaged = false;
    after_check(work);
}

/* ---- fetching ---------------------------------------------------------------------
 */

static void on_fetched(void *ctx, enum err_code code, const struct err *err)
{
    struct package_work *work = ctx;
    work->received += fetch_received(work->fetch);
    work->fetch = NULL;
    if (code == ERR_OK) {
        job(work, run_unpack, after_unpack);
    } else {
        fail(work, code, err);
    }
}

static void on_look(struct preparation *prep)
{
    struct package_work *work = prep->work;
    if (work->fetch == NULL) {
        return;
    }
    fetch_look(work->fetch);
    struct mono now = clock_mono();
    if (mono_diff_ms(now, (struct mono){ work->said_ns }) >= SAY_MS) {
        char have[NUM_TEXT_SIZE];
        char all[NUM_TEXT_SIZE];
        work->said_ns = now.ns;
        num_format_size_about(fetch_have(work->fetch), have);
        num_format_size_about(work->request.blob_bytes, all);
        prepare_say(prep, "%s of %s fetched%s", have, all,
                    prep->preparer->ops->is_away(prep->preparer->ctx)
                        ? "; the coordinator is unreachable"
                        : "");
    }
    prepare_wake(prep, LOOK_MS, on_look);
}

static void fetch_begin(struct package_work *work)
{
    AUTO_FREE char *blobs = fsx_path_join(work->entry.dir, PACKAGE);
    const struct package_ops *ops = work->request.ops;
    AUTO_FREE char *entries = fsx_path_join(work->prep->preparer->cache_dir, ops->kind);
    struct fetch_config config = { .fetcher = &work->prep->preparer->fetcher,
                                   .hash = work->request.blob,
                                   .size = work->request.blob_bytes,
                                   .dir = blobs,
                                   .earlier_dir = entries,
                                   .earlier_tree = ops->tree,
                                   .done = on_fetched,
                                   .ctx = work };
    work->fetch = fetch_start(&config);
    prepare_wake(work->prep, LOOK_MS, on_look);
}

/* ---- the cache --------------------------------------------------------------------
 */

static void look(struct package_work *work);

static void on_retry(struct preparation *prep)
{
    struct package_work *work = prep->work;
    struct err err = {};
    enum err_code code = cache_retry(&work->entry, &err);
    if (code != ERR_OK) {
        finish(work, code, &err);
        return;
    }
    look(work);
}

static void look(struct package_work *work)
{
    struct preparation *prep = work->prep;
    char size[NUM_TEXT_SIZE];
    switch (work->entry.state) {
    case CACHE_READY:
        job(work, run_check, after_check);
        return;
    case CACHE_BUSY:
        if (!work->waited && work->damaged && !work->request.ops->replaces_in_use) {
            prepare_say(prep, "waiting for the programs that use it to exit");
        } else if (!work->waited) {
            prepare_say(prep, "another agent on this machine is fetching %s",
                        work->request.label);
        }
        work->waited = true;
        prepare_wake(prep, RETRY_MS, on_retry);
        return;
    case CACHE_MINE:
        num_format_size_about(work->request.blob_bytes, size);
        prepare_say(prep, "fetching %s, %s", work->request.label, size);
        work->began_ns = work->said_ns = clock_mono().ns;
        fetch_begin(work);
        return;
    }
    UNREACHABLE();
}

void package_begin(struct preparation *prep, const struct package_request *request)
{
    struct package_work *work = mem_alloc(sizeof *work);
    struct err err = {};
    work->prep = prep;
    work->request = *request;
    work->entry.fd = -1;
    prep->work = work;
    enum err_code code = cache_open(prep->preparer->cache_dir, request->ops->kind,
                                    request->key.hex, &work->entry, &err);
    if (code != ERR_OK) {
        finish(work, code, &err);
        return;
    }
    look(work);
}

static void run_nothing(struct package_work *) {}

void package_hurry(struct preparation *prep)
{
    struct package_work *work = prep->work;
    if (work->fetch != NULL) {
        fetch_stop(work->fetch);
    } else if (!work->in_job) {
        job(work, run_nothing, run_nothing); /* the end comes from the loop */
    }
}
