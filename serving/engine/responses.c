/* SPDX-License-Identifier: Apache-2.0 */
/* responses.c – handles the responses to a batch, and the loss of one.
 *
 * A bad row can fail its whole batch, so a request is rejected only after it has
 * failed alone. A request that crashes the model must not crash every worker.
 * Batching is enabled only if the example gets the same response alone and
 * together with another request. */
#include "serving/engine/internal.h"

#include "serving/engine/agree.h"

/* A client's request that a model without an example is tried with. */
#define LEARN_BYTES_MAX ((size_t)64 * 1024)

/* ---- the example ---- */

static void response_keep(struct worker *worker, struct str text)
{
    mem_free(worker->response);
    worker->response = mem_strndup(text.ptr, text.len);
    worker->response_len = text.len;
}

static void try_twice(struct serving *serving, struct worker *worker)
{
    const struct version *version = worker->version;
    struct request *beside =
        version->beside != NULL ? version->beside : version->example;
    struct batch *batch = batch_create(serving, BATCH_TWICE, 2);
    batch_add(batch, &version->example->first);
    batch_add(batch, &beside->first);
    batch_send(serving, worker, batch);
}

/* The example has the response that it had alone; what is beside it has one. */
static bool is_as_alone(const struct worker *worker,
                        const struct chunk *chunk,
                        const struct serving_response *got)
{
    return got->code == ERR_OK
           && (chunk->request != worker->version->example
               || responses_agree(got->text,
                                  str_from_n(worker->response, worker->response_len)));
}

static void on_example(struct serving *serving,
                       struct worker *worker,
                       const struct serving_response *got)
{
    if (got->code != ERR_OK) {
        worker_set(serving, worker, WORKER_REFUSED);
        worker_error(serving, worker, "the model failed on its own input example",
                     got->text);
        return;
    }
    response_keep(worker, got->text);
}

/* The batch with the example is done. */
static void
example_done(struct serving *serving, struct worker *worker, enum batch_kind kind)
{
    struct version *version = worker->version;
    if (worker->state == WORKER_REFUSED) {
        return;
    }
    if (kind == BATCH_TWICE && version->together == TOGETHER_UNKNOWN) {
        version->together = TOGETHER_YES;
    }
    if (kind == BATCH_EXAMPLE && version->together == TOGETHER_UNKNOWN
        && !version->example->alone) {
        try_twice(serving, worker);
    } else if (worker->state == WORKER_TRYING) {
        worker_set(serving, worker, WORKER_READY);
    }
}

/* For a model without an input example, the first successful request becomes one. */
static void learn(struct worker *worker, const struct chunk *chunk, struct str text)
{
    struct version *version = worker->version;
    struct request *request = chunk->request;
    if (version->together == TOGETHER_UNKNOWN && version->example == NULL
        && !request->alone && request->first.next == NULL
        && request->rows_len <= LEARN_BYTES_MAX) {
        version_set_example(version, request);
        version->learned = true;
        response_keep(worker, text);
    }
}

/* ---- clients' requests ---- */

static void refuse(struct serving *serving,
                   struct worker *worker,
                   struct chunk *chunk,
                   const struct serving_response *got)
{
    bool rows = got->code == ERR_USAGE;
    request_fail(serving, chunk->request, worker->version,
                 rows ? STATS_REJECTED : STATS_BROKEN, got->text);
}

static void on_response(struct serving *serving,
                        struct worker *worker,
                        const struct batch *batch,
                        struct chunk *chunk,
                        const struct serving_response *got)
{
    if (!request_is_open(chunk->request)) {
        return;
    }
    if (got->code == ERR_OK) {
        learn(worker, chunk, got->text);
        chunk_completed(serving, worker->version, chunk, got->text);
    } else if (got->code == ERR_TOOBIG) {
        if (worker->version->together == TOGETHER_NO || !chunk_halve(serving, chunk)) {
            request_fail(
                serving, chunk->request, worker->version, STATS_TOOBIG,
                STR_LIT("the model's response exceeds the maximum message size"));
        }
    } else if (batch->len > 1) {
        chunk->single = true;
        chunk_wait_again(serving, chunk);
    } else {
        refuse(serving, worker, chunk, got);
    }
}

static void on_one(struct serving *serving,
                   struct worker *worker,
                   struct batch *batch,
                   const struct serving_response *got)
{
    struct chunk *chunk = batch->chunks[batch->completed++];
    switch (batch->kind) {
    case BATCH_REQUESTS:
        on_response(serving, worker, batch, chunk, got);
        break;
    case BATCH_EXAMPLE:
        on_example(serving, worker, got);
        break;
    case BATCH_TWICE:
        if (!is_as_alone(worker, chunk, got)) {
            worker->version->together = TOGETHER_NO;
        }
        break;
    }
}

void on_done(struct serving *serving,
             struct worker *worker,
             const struct serving_event *event)
{
    struct batch *batch = worker->out_len > 0 ? worker->out[0] : NULL;
    if (batch == NULL || batch->id != event->batch) {
        return; /* it was given to another meanwhile */
    }
    if (event->responses_len > batch->len - batch->completed) {
        worker_restart(serving, worker, 0,
                       "the worker sent more responses than there were requests");
        return;
    }
    bool knew = worker->version->example != NULL;
    serving->crowd = map_u64_len(&serving->by_id);
    for (size_t i = 0; i < event->responses_len; i++) {
        on_one(serving, worker, batch, &event->responses[i]);
    }
    bool learned = !knew && worker->version->example != NULL;
    if (batch->completed < batch->len) {
        return;
    }
    enum batch_kind kind = batch->kind;
    batch_learn(serving, worker->version, batch);
    batch_end(serving, worker);
    if (kind != BATCH_REQUESTS) {
        example_done(serving, worker, kind);
    } else if (learned) {
        try_twice(serving, worker);
    }
}

/* ---- lost batches ---- */

static void chunk_lost(struct serving *serving,
                       struct version *version,
                       struct chunk *chunk,
                       unsigned strikes,
                       const char *why)
{
    if (!request_is_open(chunk->request)) {
        return;
    }
    chunk->strikes += strikes;
    chunk->single = chunk->single || strikes > 0;
    if (chunk->strikes < STRIKES_MAX) {
        chunk_wait_again(serving, chunk);
        return;
    }
    char *text = mem_printf(
        "the model process exited on every attempt with these rows: %s", why);
    effect_keep(serving, text);
    request_fail(serving, chunk->request, version, STATS_FATAL, str_from(text));
}

static void example_lost(struct version *version, unsigned strikes)
{
    if (version->together != TOGETHER_UNKNOWN) {
        return;
    }
    if (strikes >= STRIKE_PROGRAM) {
        version->together = TOGETHER_NO;
    } else if (version->learned) {
        /* the next request will do as well */
        version_drop_example(version);
        version->learned = false;
    }
}

void batches_lost(struct serving *serving,
                  struct worker *worker,
                  unsigned strikes,
                  const char *why)
{
    /* The last first, so that they wait in their old order. */
    for (size_t i = worker->out_len; i > 0; i--) {
        struct batch *batch = worker->out[i - 1];
        unsigned own = i == 1 ? strikes : 0;
        for (size_t k = batch->len;
             batch->kind == BATCH_REQUESTS && k > batch->completed; k--) {
            chunk_lost(serving, worker->version, batch->chunks[k - 1], own, why);
        }
        if (batch->kind == BATCH_TWICE) {
            example_lost(worker->version, own);
        }
    }
    while (worker->out_len > 0) {
        batch_end(serving, worker);
    }
}
