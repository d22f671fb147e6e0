/* SPDX-License-Identifier: Apache-2.0 */
/* dispatcher.c – the I/O shell around serving/engine/: converts frames (serving/link.c)
 * to events and effects to frames.
 *
 * All input of one loop iteration is processed before batches are sent, so that
 * they are as full as possible. They are sent from `prepare`, just before the loop
 * waits. */
#include "serving/serving.h"

#include <uv.h>

#include "base/sys/clock.h"
#include "serving/listener.h"

/* Time allowed for BYE to reach the workers at shutdown. */
#define CLOSE_MS 1000

struct dispatcher {
    struct serving *serving;
    struct listener *listener;
    uv_prepare_t prepare;
    uv_timer_t timer;
    struct mono timer_at; /* INT64_MAX: it does not run */
    bool due;             /* there was input since the last SERVING_EV_TIME */
    bool closing;         /* no more callbacks to the owner */
    bool ending;          /* no more messages to workers */
    uint32_t responder;
    struct mono close_at;
    unsigned open; /* handles and the listener */
    void (*closed)(void *);
    void *closed_ctx;
    struct dispatcher_callbacks cb;
    void *ctx;
    /* kept between batches */
    VEC(struct serving_response) responses;
    VEC(uint32_t) counts;
    struct strbuf rows;
};

/* ---- effects ---- */

static void send_frame(struct dispatcher *dispatcher,
                       uint64_t worker,
                       const struct link_frame *frame)
{
    uint8_t *data = NULL;
    size_t len = 0;
    enum err_code code = link_pack(frame, &data, &len, NULL);
    ASSERT(code == ERR_OK); /* the engine keeps to its limits */
    listener_send(dispatcher->listener, worker, data, len);
}

static void
send_word(struct dispatcher *dispatcher, uint64_t worker, enum link_kind kind)
{
    send_frame(dispatcher, worker, &(struct link_frame){ .kind = kind });
}

static void
send_work(struct dispatcher *dispatcher, uint64_t worker, const struct batch *batch)
{
    size_t len = batch_len(batch);
    struct str rows = { .ptr = NULL };
    vec_reset(&dispatcher->counts);
    strbuf_reset(&dispatcher->rows);
    for (size_t i = 0; i < len; i++) {
        uint32_t count = 0;
        rows = batch_rows(batch, i, &count);
        vec_push(&dispatcher->counts, count);
        if (len > 1) {
            strbuf_add_str(&dispatcher->rows, rows);
        }
    }
    send_frame(dispatcher, worker,
               &(struct link_frame){
                   .kind = LINK_WORK,
                   .batch = batch_id(batch),
                   .head = batch_head(batch),
                   .rows = len > 1 ? strbuf_str(&dispatcher->rows) : rows,
                   .counts = dispatcher->counts.ptr,
                   .counts_len = len,
                   .check = batch_check_of(batch),
               });
}

/* Passes on an effect that has a message for the user. */
static void report(struct dispatcher *dispatcher,
                   void (*callback)(void *ctx, uint32_t model, const char *text),
                   const struct serving_effect *effect)
{
    if (callback != NULL) {
        AUTO_FREE char *text = mem_strndup(effect->text.ptr, effect->text.len);
        callback(dispatcher->ctx, effect->model, text);
    }
}

static void act(struct dispatcher *dispatcher, const struct serving_effect *effect)
{
    const struct dispatcher_callbacks *cb = &dispatcher->cb;
    if (dispatcher->closing && effect->kind >= SERVING_FX_RESPONSE) {
        return;
    }
    switch (effect->kind) {
    case SERVING_FX_WORK:
        send_work(dispatcher, effect->worker, effect->batch);
        break;
    case SERVING_FX_RESTART:
        send_word(dispatcher, effect->worker, LINK_RESTART);
        break;
    case SERVING_FX_BYE:
        send_word(dispatcher, effect->worker, LINK_BYE);
        break;
    case SERVING_FX_FINISH:
        send_word(dispatcher, effect->worker, LINK_FINISH);
        break;
    case SERVING_FX_RESPONSE:
        dispatcher->responder = effect->model;
        cb->completed(dispatcher->ctx, effect->request, effect->code, effect->text);
        break;
    case SERVING_FX_READY:
        cb->model_ready(dispatcher->ctx, effect->model, effect->workers);
        break;
    case SERVING_FX_ERROR:
        report(dispatcher, cb->model_error, effect);
        break;
    case SERVING_FX_IDLE:
        cb->model_idle(dispatcher->ctx, effect->model);
        break;
    case SERVING_FX_NOTICE:
        report(dispatcher, cb->notice, effect);
        break;
    case SERVING_FX_UNTRUSTED:
        report(dispatcher, cb->untrusted, effect);
        break;
    case SERVING_FX_FINISHED:
        cb->finished(dispatcher->ctx);
        break;
    case SERVING_FX_NR:
        UNREACHABLE();
    }
}

static void step(struct dispatcher *dispatcher, struct serving_event *event)
{
    struct serving_effect effect;
    event->now = clock_mono();
    dispatcher->due = event->kind != SERVING_EV_TIME;
    serving_step(dispatcher->serving, event);
    while (serving_next(dispatcher->serving, &effect)) {
        act(dispatcher, &effect);
    }
}

/* ---- workers ---- */

static void
on_frame(struct dispatcher *dispatcher, uint64_t peer, const struct link_frame *frame)
{
    struct serving_event event = {
        .worker = peer,
        .model = frame->model,
        .text = frame->text,
        .warning = frame->warning,
        .batch = frame->batch,
        .verdict = frame->verdict,
        .is_stray = frame->is_stray,
    };
    switch (frame->kind) {
    case LINK_HELLO:
        event.kind = SERVING_EV_HELLO;
        break;
    case LINK_READY:
        event.kind = SERVING_EV_READY;
        break;
    case LINK_DONE:
        event.kind = SERVING_EV_DONE;
        vec_reset(&dispatcher->responses);
        for (size_t i = 0; i < frame->responses_len; i++) {
            vec_push(&dispatcher->responses,
                     ((struct serving_response){ .code = frame->responses[i].code,
                                                 .text = frame->responses[i].text }));
        }
        event.responses = dispatcher->responses.ptr;
        event.responses_len = dispatcher->responses.len;
        break;
    case LINK_FAILED:
        event.kind = SERVING_EV_FAILED;
        break;
    case LINK_FINISH:
        event.kind = SERVING_EV_FINISH;
        break;
    case LINK_BEAT:
    case LINK_WORK: /* not a worker's message, but a sign of life */
    case LINK_RESTART:
    case LINK_BYE:
    case LINK_KIND_NR:
        event.kind = SERVING_EV_BEAT;
        break;
    }
    step(dispatcher, &event);
}

static void on_recv(void *ctx, uint64_t worker, const uint8_t *data, size_t len)
{
    struct dispatcher *dispatcher = ctx;
    struct link_read *hold = NULL;
    struct link_frame frame;
    struct err err = {};
    if (link_read(data, len, &frame, &hold, &err) != ERR_OK) {
        if (!dispatcher->closing) {
            dispatcher->cb.model_error(dispatcher->ctx, 0, err.msg);
        }
        send_word(dispatcher, worker, LINK_BYE);
        return;
    }
    on_frame(dispatcher, worker, &frame);
    link_release(hold);
}

static void on_gone(void *ctx, uint64_t worker)
{
    struct serving_event event = { .kind = SERVING_EV_GONE, .worker = worker };
    step(ctx, &event);
}

/* ---- the end ---- */

static void part_closed(struct dispatcher *dispatcher)
{
    dispatcher->open--;
    if (dispatcher->open > 0) {
        return;
    }
    void (*closed)(void *) = dispatcher->closed;
    void *closed_ctx = dispatcher->closed_ctx;
    serving_destroy(dispatcher->serving);
    vec_fini(&dispatcher->responses);
    vec_fini(&dispatcher->counts);
    strbuf_fini(&dispatcher->rows);
    mem_free(dispatcher);
    if (closed != NULL) {
        closed(closed_ctx);
    }
}

static void on_handle_closed(uv_handle_t *handle)
{
    part_closed(handle->data);
}

static void on_listener_closed(void *ctx)
{
    part_closed(ctx);
}

static void dispatcher_end(struct dispatcher *dispatcher)
{
    dispatcher->ending = true;
    uv_close((uv_handle_t *)&dispatcher->prepare, on_handle_closed);
    uv_close((uv_handle_t *)&dispatcher->timer, on_handle_closed);
    if (dispatcher->listener != NULL) {
        dispatcher->open++;
        listener_close(dispatcher->listener, on_listener_closed, dispatcher);
    }
}

void dispatcher_close(struct dispatcher *dispatcher, void (*closed)(void *), void *ctx)
{
    ASSERT(!dispatcher->closing);
    dispatcher->closing = true;
    dispatcher->closed = closed;
    dispatcher->closed_ctx = ctx;
    dispatcher->close_at = mono_add_ms(clock_mono(), CLOSE_MS);
    dispatcher->due = true;
    serving_end(dispatcher->serving);
}

/* ---- time ---- */

static void on_timer(uv_timer_t *timer)
{
    struct dispatcher *dispatcher = timer->data;
    dispatcher->timer_at.ns = INT64_MAX;
    dispatcher->due = true;
}

/* The timer is only ever moved earlier: most requests complete before their
 * deadline. */
static void set_timer(struct dispatcher *dispatcher)
{
    struct mono at = serving_deadline(dispatcher->serving);
    if (dispatcher->closing && mono_before(dispatcher->close_at, at)) {
        at = dispatcher->close_at;
    }
    if (dispatcher->due) { /* a callback submitted more */
        at.ns = 0;
    }
    if (!mono_before(at, dispatcher->timer_at)) {
        return;
    }
    dispatcher->timer_at = at;
    uv_update_time(dispatcher->timer.loop);
    int rc = uv_timer_start(&dispatcher->timer, on_timer,
                            (uint64_t)mono_until_ms(at, clock_mono()), 0);
    ASSERT(rc == 0);
}

static void on_prepare(uv_prepare_t *prepare)
{
    struct dispatcher *dispatcher = prepare->data;
    if (!dispatcher->due) {
        return;
    }
    struct serving_event event = { .kind = SERVING_EV_TIME };
    step(dispatcher, &event);
    if (dispatcher->closing
        && (serving_is_empty(dispatcher->serving)
            || !mono_before(clock_mono(), dispatcher->close_at))) {
        dispatcher_end(dispatcher);
        return;
    }
    set_timer(dispatcher);
}

/* ---- the beginning ---- */

static struct serving *make_engine(const struct dispatcher_config *config)
{
    const struct serving_config limits = {
        .open_max = config->waiting_max > 0 ? config->waiting_max : REQUESTS_OPEN_MAX,
        .open_bytes_max = config->waiting_bytes_max > 0 ? config->waiting_bytes_max
                                                        : REQUESTS_OPEN_BYTES_MAX,
        .time_limit_ms =
            config->time_limit_ms > 0 ? config->time_limit_ms : REQUESTS_TIME_LIMIT_MS,
        .chunk_bytes_max = LINK_BYTES_MAX,
        .head_bytes_max = LINK_HEAD_BYTES_MAX,
        .chunks_max = LINK_PARTS_MAX,
        .batching = config->batching,
        .is_table = config->is_table,
    };
    return serving_create(&limits);
}

enum err_code dispatcher_create(const struct dispatcher_config *config,
                                struct dispatcher **out,
                                struct err *err)
{
    struct dispatcher *dispatcher = mem_alloc(sizeof *dispatcher);
    dispatcher->cb = config->cb;
    dispatcher->ctx = config->ctx;
    dispatcher->serving = make_engine(config);
    dispatcher->timer_at.ns = INT64_MAX;
    strbuf_init(&dispatcher->rows, LINK_BYTES_MAX);
    dispatcher->prepare.data = dispatcher;
    dispatcher->timer.data = dispatcher;
    dispatcher->open = 2;
    int rc = uv_prepare_init(config->loop, &dispatcher->prepare);
    rc |= uv_timer_init(config->loop, &dispatcher->timer);
    ASSERT(rc == 0);
    const struct listener_config listener = { .loop = config->loop,
                                              .listen = config->listen,
                                              .address = config->address,
                                              .dir = config->dir,
                                              .recv = on_recv,
                                              .gone = on_gone,
                                              .ctx = dispatcher };
    enum err_code code = listener_open(&listener, &dispatcher->listener, err);
    if (code != ERR_OK) {
        dispatcher->closing = true;
        dispatcher_end(dispatcher);
        return code;
    }
    /* After the listener: libuv runs the prepare handle that was started last first, so
     * this one sends before the listener polls its socket. */
    rc = uv_prepare_start(&dispatcher->prepare, on_prepare);
    ASSERT(rc == 0);
    *out = dispatcher;
    return ERR_OK;
}

const char *dispatcher_token(const struct dispatcher *dispatcher)
{
    return listener_token(dispatcher->listener);
}

/* ---- commands ---- */

static struct serving_request request_from(struct work *work)
{
    struct serving_request request = {
        .head = mem_take(&work->head),
        .rows = mem_take(&work->rows),
        .rows_len = work->rows_len,
        .count = work->count,
        .alone = work->alone,
    };
    work_fini(work);
    return request;
}

void dispatcher_add(struct dispatcher *dispatcher, uint32_t model, struct work *example)
{
    struct serving_request request = request_from(example);
    serving_add(dispatcher->serving, model, request.rows != NULL ? &request : NULL);
    mem_free(request.head);
    dispatcher->due = true;
}

const char *dispatcher_runtime(const struct dispatcher *dispatcher, uint32_t model)
{
    return serving_runtime(dispatcher->serving, model);
}

void dispatcher_finish(struct dispatcher *dispatcher)
{
    serving_finish(dispatcher->serving);
    dispatcher->due = true;
}

void dispatcher_activate(struct dispatcher *dispatcher, uint32_t model)
{
    serving_use(dispatcher->serving, model);
    dispatcher->due = true;
}

void dispatcher_retire(struct dispatcher *dispatcher, uint32_t model)
{
    serving_leave(dispatcher->serving, model);
    dispatcher->due = true;
}

enum err_code dispatcher_submit(struct dispatcher *dispatcher,
                                uint64_t request,
                                struct work *work,
                                struct err *err)
{
    struct serving_request sent = request_from(work);
    sent.id = request;
    dispatcher->due = true;
    return serving_submit(dispatcher->serving, clock_mono(), &sent, err);
}

uint32_t dispatcher_responder(const struct dispatcher *dispatcher)
{
    return dispatcher->responder;
}

void dispatcher_rejected(struct dispatcher *dispatcher, struct str why)
{
    serving_rejected(dispatcher->serving, clock_mono(), why);
}

bool dispatcher_stats(const struct dispatcher *dispatcher,
                      uint32_t model,
                      struct model_stats *out)
{
    return serving_stats(dispatcher->serving, model, out);
}
