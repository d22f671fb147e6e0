/* SPDX-License-Identifier: Apache-2.0 */
/* worker.c – the engine's state machine for a worker, and its timeouts.
 *
 *   HELLO ─► loading ─READY─► trying ─example succeeded─► ready
 *               ▲               │                           │
 *               │               └─example failed─► refused  │
 *               └──── FAILED, silent, a batch timed out, or refused for a while */
#include "serving/engine/internal.h"

#include <inttypes.h>

/* A model that rejected its own example is restarted after this long, because something
 * that it needs may have been temporarily unavailable. */
#define REFUSED_MS ((int64_t)30000)

void worker_set(struct serving *serving, struct worker *worker, enum worker_state state)
{
    struct version *version = worker->version;
    if (worker->state == WORKER_READY) {
        version->ready--;
    }
    if (state == WORKER_READY) {
        if (version->ready == 0 && !version->ready_reported) {
            version->first_ready = serving->now;
        }
        version->ready++;
    }
    worker->state = state;
    worker->since = serving->now;
}

void worker_error(struct serving *serving,
                  const struct worker *worker,
                  const char *what,
                  struct str why)
{
    char *text = mem_printf("%s: %s%s%.*s", worker->where, what,
                            why.len > 0 ? ": " : "", STR_ARG(why));
    effect_keep(serving, text);
    effect_add(serving, &(struct serving_effect){ .kind = SERVING_FX_ERROR,
                                                  .model = worker->version->model,
                                                  .text = str_from(text) });
}

void worker_restart(struct serving *serving,
                    struct worker *worker,
                    unsigned strikes,
                    const char *why)
{
    worker_error(serving, worker, why, str_from(""));
    batches_lost(serving, worker, strikes, why);
    worker_set(serving, worker, WORKER_LOADING);
    effect_add(serving, &(struct serving_effect){ .kind = SERVING_FX_RESTART,
                                                  .worker = worker->id });
}

void worker_destroy(struct serving *serving, struct worker *worker)
{
    ASSERT(worker->out_len == 0);
    worker_set(serving, worker, WORKER_LEAVING);
    list_remove(&worker->version->workers, &worker->node);
    map_u64_del(&serving->workers, worker->id);
    mem_free(worker->where);
    mem_free(worker);
}

/* ---- its frames ---- */

static void on_hello(struct serving *serving, const struct serving_event *event)
{
    struct version *version = version_find(serving, event->model);
    if (version == NULL || version->left) {
        effect_add(serving, &(struct serving_effect){ .kind = SERVING_FX_BYE,
                                                      .worker = event->worker });
        return;
    }
    struct worker *worker = mem_alloc(sizeof *worker);
    worker->id = event->worker;
    worker->version = version;
    worker->where = mem_strdup(event->text != NULL ? event->text : "");
    worker->heard = serving->now;
    worker->since = serving->now;
    list_add_tail(&version->workers, &worker->node);
    map_u64_set(&serving->workers, worker->id, worker);
    if (event->warning != NULL && !version->has_warned) {
        version->has_warned = true;
        effect_report(serving, SERVING_FX_NOTICE, version, event->warning);
    }
}

static void on_ready(struct serving *serving,
                     struct worker *worker,
                     const struct serving_event *event)
{
    struct version *version = worker->version;
    if (worker->state == WORKER_LEAVING) {
        return;
    }
    batches_lost(serving, worker, 0, "");
    if (version->runtime == NULL) {
        version->runtime = mem_strdup(event->text);
    }
    if (version->example == NULL) {
        worker_set(serving, worker, WORKER_READY);
        return;
    }
    worker_set(serving, worker, WORKER_TRYING);
    struct batch *batch = batch_create(serving, BATCH_EXAMPLE, 1);
    batch_add(batch, &version->example->first);
    batch_send(serving, worker, batch);
}

static void on_failed(struct serving *serving,
                      struct worker *worker,
                      const struct serving_event *event)
{
    const char *why = event->text != NULL ? event->text : "";
    bool at_work = worker->out_len > 0 && worker->out[0]->id == event->batch;
    if (event->is_stray && serving->config.is_table) {
        effect_report(serving, SERVING_FX_UNTRUSTED, worker->version, why);
    } else {
        worker_error(serving, worker,
                     event->is_stray ? "invalid output" : "the model process exited",
                     str_from(why));
    }
    if (at_work && event->is_stray) {
        batch_shifted(serving, worker);
    }
    batches_lost(serving, worker, at_work && !event->is_stray ? STRIKE_PROGRAM : 0,
                 why);
    if (worker->state != WORKER_LEAVING) {
        worker_set(serving, worker, WORKER_LOADING);
    }
}

void on_worker(struct serving *serving, const struct serving_event *event)
{
    struct worker *worker = map_u64_get(&serving->workers, event->worker);
    if (worker == NULL) {
        if (event->kind == SERVING_EV_HELLO) {
            on_hello(serving, event);
        }
        return;
    }
    worker->heard = serving->now;
    switch (event->kind) {
    case SERVING_EV_READY:
        on_ready(serving, worker, event);
        break;
    case SERVING_EV_DONE:
        on_done(serving, worker, event);
        break;
    case SERVING_EV_FAILED:
        on_failed(serving, worker, event);
        break;
    case SERVING_EV_FINISH:
        if (worker->state == WORKER_FINISHING) {
            worker_set(serving, worker, WORKER_LOADING);
        }
        break;
    case SERVING_EV_GONE:
        batches_lost(serving, worker, STRIKE_GONE, "the worker disconnected");
        worker_destroy(serving, worker);
        break;
    case SERVING_EV_HELLO: /* a duplicate */
    case SERVING_EV_BEAT:
    case SERVING_EV_TIME:
    case SERVING_EV_NR:
        break;
    }
}

/* ---- time ---- */

static void look(struct serving *serving, struct worker *worker)
{
    const struct batch *first = worker->out_len > 0 ? worker->out[0] : NULL;
    int64_t silent_ms = mono_diff_ms(serving->now, worker->heard);
    if (worker->state == WORKER_LEAVING || worker->state == WORKER_LOADING) {
        return;
    }
    if (silent_ms >= SERVING_SILENT_MS) {
        worker_restart(serving, worker, STRIKE_GONE, "the worker stopped responding");
        return;
    }
    if (first != NULL) {
        int64_t patience_ms = batch_patience_ms(serving, worker);
        if (mono_diff_ms(serving->now, first->begun) >= patience_ms) {
            AUTO_FREE char *why =
                mem_printf("no response in %" PRId64
                           " ms; a model command must print and flush one line per row",
                           patience_ms);
            worker_restart(serving, worker, STRIKE_PROGRAM, why);
        }
        return;
    }
    if (worker->state == WORKER_REFUSED
        && mono_diff_ms(serving->now, worker->since) >= REFUSED_MS) {
        worker_restart(serving, worker, 0,
                       "restarting the worker, which failed on the input example");
    }
}

void workers_poll(struct serving *serving)
{
    size_t pos = 0;
    void *value = NULL;
    while (map_u64_next(&serving->workers, &pos, NULL, &value)) {
        look(serving, value);
    }
}

void workers_finish(struct serving *serving)
{
    size_t pos = 0;
    void *value = NULL;
    bool is_waiting = false;
    while (map_u64_next(&serving->workers, &pos, NULL, &value)) {
        struct worker *worker = value;
        if (worker->state == WORKER_READY && worker->version == serving->current) {
            batches_lost(serving, worker, 0, "");
            worker_set(serving, worker, WORKER_FINISHING);
            effect_add(serving, &(struct serving_effect){ .kind = SERVING_FX_FINISH,
                                                          .worker = worker->id });
        }
        is_waiting = is_waiting || worker->state == WORKER_FINISHING;
    }
    if (!is_waiting) {
        serving->is_finishing = false;
        effect_add(serving, &(struct serving_effect){ .kind = SERVING_FX_FINISHED });
    }
}
