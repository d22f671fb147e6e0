/* SPDX-License-Identifier: Apache-2.0 */
/* answers.c – handles the responses to a batch, and the loss of one.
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

static void answer_keep(struct worker *worker, struct str text)
{
    mem_free(worker->answer);
    worker->answer = mem_strndup(text.ptr, text.len);
    worker->answer_len = text.len;
}

static void try_twice(struct serving *serving, struct worker *worker)
{
    const struct version *version = worker->version;
    struct question *beside =
        version->beside != NULL ? version->beside : version->example;
    struct batch *batch = batch_create(serving, BATCH_TWICE, 2);
    batch_add(batch, &version->example->first);
    batch_add(batch, &beside->first);
    batch_send(serving, worker, batch);
}

/* The example has the response that it had alone; what is beside it has one. */
static bool is_as_alone(const struct worker *worker,
                        const struct piece *piece,
                        const struct serving_answer *got)
{
    return got->code == ERR_OK
           && (piece->question != worker->version->example
               || answers_agree(got->text,
                                str_from_n(worker->answer, worker->answer_len)));
}

static void on_example(struct serving *serving,
                       struct worker *worker,
                       const struct serving_answer *got)
{
    if (got->code != ERR_OK) {
        worker_set(serving, worker, WORKER_REFUSED);
        worker_trouble(serving, worker, "the model failed on its own input example",
                       got->text);
        return;
    }
    answer_keep(worker, got->text);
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
static void learn(struct worker *worker, const struct piece *piece, struct str text)
{
    struct version *version = worker->version;
    struct question *question = piece->question;
    if (version->together == TOGETHER_UNKNOWN && version->example == NULL
        && !question->alone && question->first.next == NULL
        && question->rows_len <= LEARN_BYTES_MAX) {
        version_set_example(version, question);
        version->learned = true;
        answer_keep(worker, text);
    }
}

/* ---- clients' requests ---- */

static void refuse(struct serving *serving,
                   struct worker *worker,
                   struct piece *piece,
                   const struct serving_answer *got)
{
    bool rows = got->code == ERR_USAGE;
    question_fail(serving, piece->question, worker->version,
                  rows ? FIGURES_REJECTED : FIGURES_BROKEN, got->text);
}

static void on_answer(struct serving *serving,
                      struct worker *worker,
                      const struct batch *batch,
                      struct piece *piece,
                      const struct serving_answer *got)
{
    if (!question_is_open(piece->question)) {
        return;
    }
    if (got->code == ERR_OK) {
        learn(worker, piece, got->text);
        piece_answered(serving, worker->version, piece, got->text);
    } else if (got->code == ERR_TOOBIG) {
        if (worker->version->together == TOGETHER_NO || !piece_halve(serving, piece)) {
            question_fail(
                serving, piece->question, worker->version, FIGURES_TOOBIG,
                STR_LIT("the model's response exceeds the maximum message size"));
        }
    } else if (batch->len > 1) {
        piece->single = true;
        piece_wait_again(serving, piece);
    } else {
        refuse(serving, worker, piece, got);
    }
}

static void on_one(struct serving *serving,
                   struct worker *worker,
                   struct batch *batch,
                   const struct serving_answer *got)
{
    struct piece *piece = batch->pieces[batch->answered++];
    switch (batch->kind) {
    case BATCH_ASKED:
        on_answer(serving, worker, batch, piece, got);
        break;
    case BATCH_EXAMPLE:
        on_example(serving, worker, got);
        break;
    case BATCH_TWICE:
        if (!is_as_alone(worker, piece, got)) {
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
    if (event->answers_len > batch->len - batch->answered) {
        worker_restart(serving, worker, 0,
                       "the worker sent more responses than there were requests");
        return;
    }
    bool knew = worker->version->example != NULL;
    serving->crowd = map_u64_len(&serving->by_id);
    for (size_t i = 0; i < event->answers_len; i++) {
        on_one(serving, worker, batch, &event->answers[i]);
    }
    bool learned = !knew && worker->version->example != NULL;
    if (batch->answered < batch->len) {
        return;
    }
    enum batch_kind kind = batch->kind;
    batch_learn(serving, worker->version, batch);
    batch_end(serving, worker);
    if (kind != BATCH_ASKED) {
        example_done(serving, worker, kind);
    } else if (learned) {
        try_twice(serving, worker);
    }
}

/* ---- lost batches ---- */

static void piece_lost(struct serving *serving,
                       struct version *version,
                       struct piece *piece,
                       unsigned strikes,
                       const char *why)
{
    if (!question_is_open(piece->question)) {
        return;
    }
    piece->strikes += strikes;
    piece->single = piece->single || strikes > 0;
    if (piece->strikes < STRIKES_MAX) {
        piece_wait_again(serving, piece);
        return;
    }
    char *text = mem_printf(
        "the model process exited on every attempt with these rows: %s", why);
    effect_keep(serving, text);
    question_fail(serving, piece->question, version, FIGURES_FATAL, str_from(text));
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
        for (size_t k = batch->len; batch->kind == BATCH_ASKED && k > batch->answered;
             k--) {
            piece_lost(serving, worker->version, batch->pieces[k - 1], own, why);
        }
        if (batch->kind == BATCH_TWICE) {
            example_lost(worker->version, own);
        }
    }
    while (worker->out_len > 0) {
        batch_end(serving, worker);
    }
}
