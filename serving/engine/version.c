/* SPDX-License-Identifier: Apache-2.0 */
/* version.c – tracks model versions: when a new one has enough workers to take
 * over, and when a retired one is idle. */
#include "serving/engine/internal.h"

/* Rows in a batch, until more is known of the model. */
#define ROWS_FIRST 1024u

struct version *version_find(const struct serving *serving, uint32_t model)
{
    LIST_FOREACH (node, &serving->versions) {
        struct version *version = container_of(node, struct version, node);
        if (version->model == model) {
            return version;
        }
    }
    return NULL;
}

bool version_may_cut(const struct serving *serving, const struct version *version)
{
    return serving->config.batching != BATCHING_OFF
           && (version == NULL || version->verdict != BATCH_DEPENDENT);
}

void serving_add(struct serving *serving,
                 uint32_t model,
                 struct serving_request *example)
{
    ASSERT(version_find(serving, model) == NULL);
    struct version *version = mem_alloc(sizeof *version);
    version->model = model;
    version->rows_at_once = ROWS_FIRST;
    list_init(&version->workers);
    list_add_tail(&serving->versions, &version->node);
    if (example != NULL) {
        IGNORE_ERR(
            request_create(&serving->config, example, false, &version->example, NULL),
            "an example that is too large is not used");
    }
}

const char *serving_runtime(const struct serving *serving, uint32_t model)
{
    const struct version *version = version_find(serving, model);
    return version != NULL && version->runtime != NULL ? version->runtime : "";
}

void version_destroy(struct version *version)
{
    ASSERT(list_is_empty(&version->workers));
    if (version->example != NULL) {
        request_unref(version->example);
    }
    mem_free(version->runtime);
    mem_free(version);
}

void serving_use(struct serving *serving, uint32_t model)
{
    struct version *version = version_find(serving, model);
    ASSERT(version != NULL);
    serving->current = version;
}

void serving_leave(struct serving *serving, uint32_t model)
{
    struct version *version = version_find(serving, model);
    ASSERT(version != NULL);
    version->left = true;
}

bool serving_stats(const struct serving *serving,
                   uint32_t model,
                   struct model_stats *out)
{
    const struct version *version = version_find(serving, model);
    if (version == NULL) {
        return false;
    }
    *out = version->stats;
    out->workers = version->ready;
    LIST_FOREACH (node, &version->workers) {
        const struct worker *worker = container_of_const(node, struct worker, node);
        bool loads = worker->state != WORKER_READY && worker->state != WORKER_LEAVING;
        out->loading += loads ? 1 : 0;
    }
    return true;
}

/* ---- taking over ---- */

static void look_ready(struct serving *serving, struct version *version)
{
    const struct version *before = serving->current;
    size_t wanted = before != NULL && before != version ? before->ready : 1;
    bool waited = mono_diff_ms(serving->now, version->first_ready) >= SERVING_GATHER_MS;
    if (version->ready == 0 || (version->ready < wanted && !waited)) {
        return;
    }
    version->ready_reported = true;
    effect_add(serving, &(struct serving_effect){ .kind = SERVING_FX_READY,
                                                  .model = version->model,
                                                  .workers = version->ready });
}

static bool batch_is_awaited(const struct batch *batch)
{
    for (size_t i = batch->completed; i < batch->len; i++) {
        if (request_is_open(batch->chunks[i]->request)) {
            return true;
        }
    }
    return false;
}

static bool is_awaited(const struct worker *worker)
{
    for (size_t i = 0; i < worker->out_len; i++) {
        if (batch_is_awaited(worker->out[i])) {
            return true;
        }
    }
    return false;
}

/* Each of its workers exits after its current batches. */
static void look_left(struct serving *serving, struct version *version)
{
    bool busy = false;
    LIST_FOREACH (node, &version->workers) {
        struct worker *worker = container_of(node, struct worker, node);
        if (worker->state == WORKER_LEAVING) {
            continue;
        }
        if (is_awaited(worker)) {
            busy = true;
            continue;
        }
        batches_lost(serving, worker, 0, "");
        worker_set(serving, worker, WORKER_LEAVING);
        effect_add(serving, &(struct serving_effect){ .kind = SERVING_FX_BYE,
                                                      .worker = worker->id });
    }
    if (!busy) {
        version->idle_reported = true;
        effect_add(serving, &(struct serving_effect){ .kind = SERVING_FX_IDLE,
                                                      .model = version->model });
    }
}

void versions_check(struct serving *serving)
{
    LIST_FOREACH (node, &serving->versions) {
        struct version *version = container_of(node, struct version, node);
        if (version->left && !version->idle_reported) {
            look_left(serving, version);
        } else if (!version->left && !version->ready_reported) {
            look_ready(serving, version);
        }
    }
}
