/* SPDX-License-Identifier: Apache-2.0 */
/* batch.c – forms batches and assigns them to workers.
 *
 * For typical models a thousand rows cost about four times as much as one, so the
 * queue is split into only as many batches as there are idle workers. The model's
 * past durations limit the size of a batch, so that its first request is not held
 * up for long. */
#include "serving/engine/internal.h"

#include "base/minmax.h"

#include <string.h>

/* Target duration of a batch, or a multiple of the fastest batch if that is more: some
 * models have a high fixed cost per call. */
#define BATCH_MS       ((int64_t)100)
#define BATCH_QUICKEST 4
#define ROWS_MAX       16384u
/* Waiting chunks of other heads that are passed over for the same batch. */
#define PASSED_MAX 64u
/* For models with a high fixed cost per call, it pays to wait briefly for a full batch,
 * because clients that got their responses together tend to return together. Only small
 * requests are held back. */
#define CALL_NS       (2 * NS_PER_MS)
#define HELD_ROWS_MAX 32u
#define HELD_SHARE    2 /* of the last batch's duration, up to the maximum below */
#define HELD_NS_MAX   (20 * NS_PER_MS)

/* A batch that blocks others may take a sixth of the timeout; longer for slow models
 * and large requests. */
#define PATIENCE_SHARE   6
#define PATIENCE_SLOWEST 20
#define PATIENCE_MIB_MS  ((int64_t)10000)
/* One slow batch is remembered for some hundred others. */
#define SLOWEST_FADES 32
#define MIB           ((size_t)1024 * 1024)

uint64_t batch_id(const struct batch *batch)
{
    return batch->id;
}

const char *batch_head(const struct batch *batch)
{
    const char *head = batch->chunks[0]->request->head;
    return head != NULL ? head : "";
}

enum batch_check_kind batch_check_of(const struct batch *batch)
{
    return batch->check;
}

size_t batch_len(const struct batch *batch)
{
    return batch->len;
}

struct str batch_rows(const struct batch *batch, size_t i, uint32_t *count_out)
{
    ASSERT(i < batch->len);
    *count_out = batch->chunks[i]->count;
    return batch->chunks[i]->rows;
}

/* ---- sending ---- */

struct batch *batch_create(struct serving *serving, enum batch_kind kind, size_t len)
{
    struct batch *batch = mem_alloc(sizeof *batch + len * sizeof(void *));
    batch->id = ++serving->last_batch;
    batch->kind = kind;
    return batch;
}

void batch_add(struct batch *batch, struct chunk *chunk)
{
    batch->chunks[batch->len++] = chunk;
    batch->rows += chunk->count;
    batch->bytes += chunk->rows.len;
    chunk->request->refs++;
}

void batch_send(struct serving *serving, struct worker *worker, struct batch *batch)
{
    ASSERT(batch->len > 0);
    ASSERT(worker->out_len < BATCHES_OUT_MAX);
    batch->begun = serving->now;
    worker->out[worker->out_len++] = batch;
    effect_add(serving, &(struct serving_effect){ .kind = SERVING_FX_WORK,
                                                  .worker = worker->id,
                                                  .batch = batch });
}

void batch_end(struct serving *serving, struct worker *worker)
{
    ASSERT(worker->out_len > 0);
    struct batch *batch = worker->out[0];
    for (size_t i = 0; i < batch->len; i++) {
        request_unref(batch->chunks[i]->request);
    }
    mem_free(batch);
    worker->free_since = serving->now;
    worker->out_len--;
    for (size_t i = 0; i < worker->out_len; i++) {
        worker->out[i] = worker->out[i + 1];
        worker->out[i]->begun = serving->now;
    }
}

/* ---- choosing ---- */

static size_t rows_out(const struct worker *worker)
{
    size_t rows = 0;
    for (size_t i = 0; i < worker->out_len; i++) {
        rows += worker->out[i]->rows;
    }
    return rows;
}

/* No batch is queued after one that is suspected of crashing the model. */
static bool has_room(const struct worker *worker)
{
    return worker->state == WORKER_READY
           && (worker->out_len == 0
               || (worker->out_len < BATCHES_OUT_MAX
                   && worker->out[0]->chunks[0]->strikes == 0));
}

/* The least loaded worker, and the number of idle ones. NULL: all are full. */
static struct worker *least_loaded(const struct version *version, size_t *idle_out)
{
    struct worker *best = NULL;
    size_t idle = 0;
    LIST_FOREACH (node, &version->workers) {
        struct worker *worker = container_of(node, struct worker, node);
        if (!has_room(worker)) {
            continue;
        }
        idle += worker->out_len == 0 ? 1 : 0;
        if (best == NULL || worker->out_len < best->out_len
            || (worker->out_len == best->out_len
                && rows_out(worker) < rows_out(best))) {
            best = worker;
        }
    }
    *idle_out = idle;
    return best;
}

/* Whether the worker may get several requests in one batch. */
static bool may_merge(const struct serving *serving, const struct worker *worker)
{
    const struct serving_config *config = &serving->config;
    if (config->batching != BATCHING_AUTO) {
        return config->batching == BATCHING_ON;
    }
    return config->is_table || worker->version->verdict == BATCH_INDEPENDENT;
}

static bool goes_alone(const struct chunk *chunk)
{
    return chunk->single || chunk->request->alone;
}

static enum batch_check_kind check_for(const struct serving *serving,
                                       const struct batch *batch)
{
    if (serving->config.batching != BATCHING_AUTO || batch->chunks[0]->request->alone) {
        return BATCH_CHECK_NONE;
    }
    bool by_row = serving->config.is_table;
    for (size_t i = 0; i < batch->len; i++) {
        by_row = by_row || request_is_cut(batch->chunks[i]->request);
    }
    return by_row ? BATCH_CHECK_ROWS : BATCH_CHECK_REQUESTS;
}

static bool heads_equal(const struct request *a, const struct request *b)
{
    return a->head_len == b->head_len
           && (a->head_len == 0 || memcmp(a->head, b->head, a->head_len) == 0);
}

/* Moves the chunks that can be batched with the first one from the queue to
 * `picked`. */
static void pick(struct serving *serving,
                 const struct version *version,
                 size_t chunks_max,
                 struct list *picked)
{
    struct list *waiting = &serving->waiting;
    struct list_node *next = waiting->head.next;
    const struct chunk *first = container_of(next, struct chunk, waiting);
    size_t rows = 0;
    size_t bytes = 0;
    size_t passed = 0;
    chunks_max = goes_alone(first) ? 1 : chunks_max;
    while (next != &waiting->head && picked->len < chunks_max && passed < PASSED_MAX) {
        struct chunk *chunk = container_of(next, struct chunk, waiting);
        next = next->next;
        if (chunk != first
            && (goes_alone(chunk) || rows + chunk->count > version->rows_at_once
                || bytes + chunk->rows.len > serving->config.chunk_bytes_max
                || !heads_equal(chunk->request, first->request))) {
            passed++;
            continue;
        }
        list_remove(waiting, &chunk->waiting);
        list_add_tail(picked, &chunk->waiting);
        rows += chunk->count;
        bytes += chunk->rows.len;
    }
}

/* Whether the next batch would be fuller a moment later. */
static bool is_held(struct serving *serving,
                    const struct version *version,
                    const struct worker *worker)
{
    const struct list *waiting = &serving->waiting;
    const struct chunk *first =
        container_of_const(waiting->head.next, struct chunk, waiting);
    if (version->quickest_ns < CALL_NS || goes_alone(first)
        || !may_merge(serving, worker) || first->count > HELD_ROWS_MAX
        || waiting->len >= version->rows_at_once) {
        return false;
    }
    if (worker->out_len > 0) {
        return true; /* until the worker is idle */
    }
    struct mono from = first->request->sent;
    from = mono_before(from, worker->free_since) ? worker->free_since : from;
    int64_t held_ns = version->latest_ns / HELD_SHARE;
    struct mono until = { from.ns + (MIN_OF(held_ns, HELD_NS_MAX)) };
    if (map_u64_len(&serving->by_id) >= serving->crowd
        || !mono_before(serving->now, until)) {
        return false;
    }
    serving->held_until = until;
    return true;
}

void batches_send(struct serving *serving)
{
    serving->held_until.ns = INT64_MAX;
    struct version *version = serving->current;
    while (version != NULL && !list_is_empty(&serving->waiting)) {
        size_t idle = 0;
        struct list picked;
        struct worker *worker = least_loaded(version, &idle);
        if (worker == NULL || is_held(serving, version, worker)) {
            return;
        }
        /* Splits the queue evenly among the idle workers. */
        size_t share =
            idle < 2 ? serving->waiting.len : (serving->waiting.len - 1) / idle + 1;
        size_t most = may_merge(serving, worker) ? serving->config.chunks_max : 1;
        list_init(&picked);
        pick(serving, version, MIN_OF(share, most), &picked);
        struct batch *batch = batch_create(serving, BATCH_REQUESTS, picked.len);
        LIST_FOREACH_SAFE (node, next, &picked) {
            list_remove(&picked, node);
            batch_add(batch, container_of(node, struct chunk, waiting));
        }
        batch->check = check_for(serving, batch);
        batch_send(serving, worker, batch);
    }
}

/* ---- times ---- */

void batch_learn(const struct serving *serving,
                 struct version *version,
                 const struct batch *batch)
{
    int64_t took = serving->now.ns - batch->begun.ns;
    took = took > 0 ? took : 1;
    version->stats.batches++;
    version->latest_ns = took;
    version->slowest_ns -= version->slowest_ns / SLOWEST_FADES;
    if (took > version->slowest_ns) {
        version->slowest_ns = took;
    }
    if (version->quickest_ns == 0 || took < version->quickest_ns) {
        version->quickest_ns = took;
    }
    int64_t most = BATCH_MS * NS_PER_MS;
    if (most < version->quickest_ns * BATCH_QUICKEST) {
        most = version->quickest_ns * BATCH_QUICKEST;
    }
    if (batch->len > 1 && took > most) {
        version->rows_at_once = batch->rows / 2 + 1;
    } else if (took < most / 2 && batch->rows > version->rows_at_once / 2) {
        size_t more = version->rows_at_once * 2;
        version->rows_at_once = MIN_OF(more, ROWS_MAX);
    }
}

int64_t batch_patience_ms(const struct serving *serving, const struct worker *worker)
{
    const struct version *version = worker->version;
    const struct batch *batch = worker->out[0];
    int64_t limit_ms = serving->config.time_limit_ms;
    bool awaited =
        batch->len > 1 || worker->out_len > 1 || !list_is_empty(&serving->waiting);
    if (!awaited || version->slowest_ns == 0) {
        return limit_ms;
    }
    int64_t ms = limit_ms / PATIENCE_SHARE
                 + version->slowest_ns / NS_PER_MS * PATIENCE_SLOWEST
                 + (int64_t)(batch->bytes / MIB) * PATIENCE_MIB_MS;
    return MIN_OF(ms, limit_ms);
}
