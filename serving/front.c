/* SPDX-License-Identifier: Apache-2.0 */
/* front.c – the I/O shell around serving/engine/: converts frames (serving/link.h)
 * to events and effects to frames.
 *
 * All input of one loop iteration is processed before batches are sent, so that
 * they are as full as possible. They are sent from `prepare`, just before the loop
 * waits. */
#include "serving/front.h"

#include <string.h>
#include <uv.h>

#include "base/assert.h"
#include "base/mem.h"
#include "base/strbuf.h"
#include "base/sys/clock.h"
#include "base/vec.h"
#include "serving/door.h"
#include "serving/engine/serving.h"
#include "serving/link.h"

/* Requests without a response: more than the connections that a server has. */
#define OPEN_MAX       10000u
#define OPEN_BYTES_MAX ((uint64_t)1024 * 1024 * 1024)
#define TIME_LIMIT_MS  ((int64_t)60000)
/* Time allowed for BYE to reach the workers at shutdown. */
#define CLOSE_MS 1000

struct front {
    struct serving *serving;
    struct door *door;
    uv_prepare_t prepare;
    uv_timer_t timer;
    struct mono timer_at; /* INT64_MAX: it does not run */
    bool due;             /* there was input since the last SERVING_EV_TIME */
    bool closing;         /* no more callbacks to the owner */
    bool ending;          /* no more messages to workers */
    struct mono close_at;
    unsigned open; /* handles and the listener */
    void (*closed)(void *);
    void *closed_ctx;
    struct front_callbacks cb;
    void *ctx;
    /* kept between batches */
    VEC(struct serving_answer) answers;
    VEC(uint32_t) counts;
    struct strbuf rows;
};

/* ---- effects ---- */

static void
send_frame(struct front *front, uint64_t worker, const struct link_frame *frame)
{
    uint8_t *data = NULL;
    size_t len = 0;
    enum err_code code = link_pack(frame, &data, &len, NULL);
    ASSERT(code == ERR_OK); /* the engine keeps to its limits */
    door_send(front->door, worker, data, len);
}

static void send_word(struct front *front, uint64_t worker, enum link_kind kind)
{
    send_frame(front, worker, &(struct link_frame){ .kind = kind });
}

static void send_work(struct front *front, uint64_t worker, const struct batch *batch)
{
    size_t len = batch_len(batch);
    struct str rows = { .ptr = NULL };
    vec_reset(&front->counts);
    strbuf_reset(&front->rows);
    for (size_t i = 0; i < len; i++) {
        uint32_t count = 0;
        rows = batch_rows(batch, i, &count);
        vec_push(&front->counts, count);
        if (len > 1) {
            strbuf_add_str(&front->rows, rows);
        }
    }
    send_frame(front, worker,
               &(struct link_frame){
                   .kind = LINK_WORK,
                   .batch = batch_id(batch),
                   .head = batch_head(batch),
                   .rows = len > 1 ? strbuf_str(&front->rows) : rows,
                   .counts = front->counts.ptr,
                   .counts_len = len,
               });
}

static void act(struct front *front, const struct serving_effect *effect)
{
    switch (effect->kind) {
    case SERVING_FX_WORK:
        send_work(front, effect->worker, effect->batch);
        return;
    case SERVING_FX_RESTART:
        send_word(front, effect->worker, LINK_RESTART);
        return;
    case SERVING_FX_BYE:
        send_word(front, effect->worker, LINK_BYE);
        return;
    case SERVING_FX_ANSWER:
    case SERVING_FX_READY:
    case SERVING_FX_TROUBLE:
    case SERVING_FX_IDLE:
    case SERVING_FX_NR:
        break;
    }
    if (front->closing) {
        return;
    }
    if (effect->kind == SERVING_FX_ANSWER) {
        front->cb.answered(front->ctx, effect->question, effect->code, effect->text);
    } else if (effect->kind == SERVING_FX_READY) {
        front->cb.model_ready(front->ctx, effect->model, effect->workers);
    } else if (effect->kind == SERVING_FX_TROUBLE) {
        AUTO_FREE char *why = mem_strndup(effect->text.ptr, effect->text.len);
        front->cb.model_trouble(front->ctx, effect->model, why);
    } else {
        front->cb.model_idle(front->ctx, effect->model);
    }
}

static void step(struct front *front, struct serving_event *event)
{
    struct serving_effect effect;
    event->now = clock_mono();
    front->due = event->kind != SERVING_EV_TIME;
    serving_step(front->serving, event);
    while (serving_next(front->serving, &effect)) {
        act(front, &effect);
    }
}

/* ---- workers ---- */

static void on_frame(struct front *front, uint64_t peer, const struct link_frame *frame)
{
    struct serving_event event = {
        .worker = peer,
        .model = frame->model,
        .text = frame->text,
        .batch = frame->batch,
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
        vec_reset(&front->answers);
        for (size_t i = 0; i < frame->answers_len; i++) {
            vec_push(&front->answers,
                     ((struct serving_answer){ .code = frame->answers[i].code,
                                               .text = frame->answers[i].text }));
        }
        event.answers = front->answers.ptr;
        event.answers_len = front->answers.len;
        break;
    case LINK_FAILED:
        event.kind = SERVING_EV_FAILED;
        break;
    case LINK_BEAT:
    case LINK_WORK: /* not a worker's message, but a sign of life */
    case LINK_RESTART:
    case LINK_BYE:
    case LINK_KIND_NR:
        event.kind = SERVING_EV_BEAT;
        break;
    }
    step(front, &event);
}

static void on_recv(void *ctx, uint64_t worker, const uint8_t *data, size_t len)
{
    struct front *front = ctx;
    struct link_read *hold = NULL;
    struct link_frame frame;
    struct err err = { 0 };
    if (link_read(data, len, &frame, &hold, &err) != ERR_OK) {
        if (!front->closing) {
            front->cb.model_trouble(front->ctx, 0, err.msg);
        }
        send_word(front, worker, LINK_BYE);
        return;
    }
    on_frame(front, worker, &frame);
    link_release(hold);
}

static void on_gone(void *ctx, uint64_t worker)
{
    struct serving_event event = { .kind = SERVING_EV_GONE, .worker = worker };
    step(ctx, &event);
}

/* ---- the end ---- */

static void part_closed(struct front *front)
{
    front->open--;
    if (front->open > 0) {
        return;
    }
    void (*closed)(void *) = front->closed;
    void *closed_ctx = front->closed_ctx;
    serving_destroy(front->serving);
    vec_fini(&front->answers);
    vec_fini(&front->counts);
    strbuf_fini(&front->rows);
    mem_free(front);
    if (closed != NULL) {
        closed(closed_ctx);
    }
}

static void on_handle_closed(uv_handle_t *handle)
{
    part_closed(handle->data);
}

static void on_door_closed(void *ctx)
{
    part_closed(ctx);
}

static void front_end(struct front *front)
{
    front->ending = true;
    uv_close((uv_handle_t *)&front->prepare, on_handle_closed);
    uv_close((uv_handle_t *)&front->timer, on_handle_closed);
    if (front->door != NULL) {
        front->open++;
        door_close(front->door, on_door_closed, front);
    }
}

void front_close(struct front *front, void (*closed)(void *), void *ctx)
{
    ASSERT(!front->closing);
    front->closing = true;
    front->closed = closed;
    front->closed_ctx = ctx;
    front->close_at = mono_add_ms(clock_mono(), CLOSE_MS);
    front->due = true;
    serving_end(front->serving);
}

/* ---- time ---- */

static void on_timer(uv_timer_t *timer)
{
    struct front *front = timer->data;
    front->timer_at.ns = INT64_MAX;
    front->due = true;
}

/* The timer is only ever moved earlier: most requests complete before their deadline.
 */
static void set_timer(struct front *front)
{
    struct mono at = serving_deadline(front->serving);
    if (front->closing && mono_before(front->close_at, at)) {
        at = front->close_at;
    }
    if (front->due) { /* a callback submitted more */
        at.ns = 0;
    }
    if (!mono_before(at, front->timer_at)) {
        return;
    }
    front->timer_at = at;
    uv_update_time(front->timer.loop);
    int rc = uv_timer_start(&front->timer, on_timer,
                            (uint64_t)mono_until_ms(at, clock_mono()), 0);
    ASSERT(rc == 0);
}

static void on_prepare(uv_prepare_t *prepare)
{
    struct front *front = prepare->data;
    if (!front->due) {
        return;
    }
    struct serving_event event = { .kind = SERVING_EV_TIME };
    step(front, &event);
    if (front->closing
        && (serving_is_empty(front->serving)
            || !mono_before(clock_mono(), front->close_at))) {
        front_end(front);
        return;
    }
    set_timer(front);
}

/* ---- the beginning ---- */

static struct serving *make_engine(const struct front_config *config)
{
    const struct serving_config limits = {
        .open_max = config->waiting_max > 0 ? config->waiting_max : OPEN_MAX,
        .open_bytes_max =
            config->waiting_bytes_max > 0 ? config->waiting_bytes_max : OPEN_BYTES_MAX,
        .time_limit_ms =
            config->time_limit_ms > 0 ? config->time_limit_ms : TIME_LIMIT_MS,
        .piece_bytes_max = LINK_BYTES_MAX,
        .head_bytes_max = LINK_HEAD_BYTES_MAX,
        .pieces_max = LINK_PARTS_MAX,
    };
    return serving_create(&limits);
}

enum err_code
front_create(const struct front_config *config, struct front **out, struct err *err)
{
    struct front *front = mem_alloc(sizeof *front);
    front->cb = config->cb;
    front->ctx = config->ctx;
    front->serving = make_engine(config);
    front->timer_at.ns = INT64_MAX;
    strbuf_init(&front->rows, LINK_BYTES_MAX);
    front->prepare.data = front;
    front->timer.data = front;
    front->open = 2;
    int rc = uv_prepare_init(config->loop, &front->prepare);
    rc |= uv_timer_init(config->loop, &front->timer);
    ASSERT(rc == 0);
    const struct door_config door = { .loop = config->loop,
                                      .listen = config->listen,
                                      .address = config->address,
                                      .dir = config->dir,
                                      .recv = on_recv,
                                      .gone = on_gone,
                                      .ctx = front };
    enum err_code code = door_open(&door, &front->door, err);
    if (code != ERR_OK) {
        front->closing = true;
        front_end(front);
        return code;
    }
    /* After the listener: libuv runs the prepare handle that was started last first, so
     * this one sends before the listener polls its socket. */
    rc = uv_prepare_start(&front->prepare, on_prepare);
    ASSERT(rc == 0);
    *out = front;
    return ERR_OK;
}

const char *front_token(const struct front *front)
{
    return door_token(front->door);
}

/* ---- commands ---- */

static struct serving_question question_from(struct work *work)
{
    struct serving_question question = {
        .head = mem_take(&work->head),
        .rows = mem_take(&work->rows),
        .rows_len = work->rows_len,
        .count = work->count,
        .alone = work->alone,
    };
    work_fini(work);
    return question;
}

void front_add(struct front *front, uint32_t model, struct work *example)
{
    struct serving_question question = question_from(example);
    serving_add(front->serving, model, question.rows != NULL ? &question : NULL);
    mem_free(question.head);
    front->due = true;
}

void front_use(struct front *front, uint32_t model)
{
    serving_use(front->serving, model);
    front->due = true;
}

void front_leave(struct front *front, uint32_t model)
{
    serving_leave(front->serving, model);
    front->due = true;
}

enum err_code
front_put(struct front *front, uint64_t question, struct work *work, struct err *err)
{
    struct serving_question asked = question_from(work);
    asked.id = question;
    front->due = true;
    return serving_ask(front->serving, clock_mono(), &asked, err);
}

void front_forget(struct front *front, uint64_t question)
{
    serving_forget(front->serving, question);
}

void front_rejected(struct front *front, struct str why)
{
    serving_rejected(front->serving, clock_mono(), why);
}

bool front_figures(const struct front *front, uint32_t model, struct front_figures *out)
{
    return serving_figures(front->serving, model, out);
}
