/* SPDX-License-Identifier: Apache-2.0 */
/* http_thread.c – the HTTP thread and its two queues.
 *
 *     HTTP thread ──errands──▶ coordinator's loop ──▶ writer, commit; or a verb
 *          ▲                         │
 *          └────────answers──────────┘        reads: uv pool, readers of its own
 *
 * Owns: thread, loop, server, readers. Knows: which of its handles lives on which loop.
 * Does not know: paths and what requests mean. */
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/mem.h"
#include "base/sys/mpsc.h"
#include "coordinator/coordinator_internal.h"
#include "coordinator/files/s3_read.h"
#include "coordinator/http/artifacts.h"
#include "coordinator/http/http_thread_internal.h"
#include "coordinator/http/s3_download.h"
#include "coordinator/http/trial_view.h"
#include "coordinator/requests/calls.h"

/* What the coordinator is asked for, on its way there and back: a write of the tracking
 * interface, or a verb. */
struct errand {
    uint64_t id;
    struct track_op *op; /* NULL: a verb */
    char *verb, *args;
    enum err_code code;
    char *text; /* the verb's answer */
    size_t len;
};

/* Set in the id of a question whose answer is for Prometheus; ids of requests count
 * from 1 and never come near it. */
#define GAUGES_BIT (UINT64_C(1) << 63)

/* ---- answers ---- */

void front_answer_text(struct front *front,
                       uint64_t id,
                       unsigned status,
                       const char *type,
                       const char *text)
{
    struct http_answer answer = { .status = status,
                                  .type = type,
                                  .body = mem_strdup(text),
                                  .body_len = strlen(text) };
    http_answer(front->server, id, &answer);
}

void front_answer_err(struct front *front,
                      uint64_t id,
                      enum err_code code,
                      const char *text)
{
    AUTO_STRBUF struct strbuf body = STRBUF_INIT(JSON_BYTES_MAX);
    strbuf_addf(&body, "{\"error_code\": \"%s\", \"message\": ", err_mlflow_code(code));
    json_emit_str(str_from(text), &body);
    strbuf_addc(&body, '}');
    front_answer_text(front, id, (unsigned)err_http_status(code), NULL,
                      strbuf_cstr(&body));
}

/* Who hears of the outcome of a request instead of its client. */
struct then {
    front_then_fn fn;
    void *ctx;
};

void front_then(struct front *front, uint64_t id, front_then_fn fn, void *ctx)
{
    struct then *then = mem_alloc(sizeof *then);
    *then = (struct then){ .fn = fn, .ctx = ctx };
    map_u64_set(&front->thens, id, then);
}

static void forget_thens(struct front *front)
{
    size_t at = 0;
    uint64_t id = 0;
    void *item = NULL;
    while (map_u64_next(&front->thens, &at, &id, &item)) {
        const struct then *then = item;
        then->fn(then->ctx, NULL, id, ERR_CLOSED, "");
        mem_free(item);
    }
    map_u64_fini(&front->thens);
}

/* What a request came to: to whoever waits for that, else to its client. */
static void answer_outcome(
    struct front *front, uint64_t id, enum err_code code, char *text_taken, size_t len)
{
    struct then *then = map_u64_del(&front->thens, id);
    if (then == NULL && code == ERR_OK) {
        struct http_answer answer = { .body = text_taken, .body_len = len };
        http_answer(front->server, id, &answer);
        return;
    }
    if (then == NULL) {
        front_answer_err(front, id, code, text_taken);
    } else {
        then->fn(then->ctx, front, id, code, text_taken);
        mem_free(then);
    }
    mem_free(text_taken);
}

/* ---- errands: to the coordinator's loop and back ---- */

static void errand_destroy(struct errand *errand)
{
    track_op_destroy(errand->op);
    mem_free(errand->verb);
    mem_free(errand->args);
    mem_free(errand->text);
    mem_free(errand);
}

/* On the coordinator's loop: brings it back. */
static void errand_return(struct front *front, struct errand *errand)
{
    if (mpsc_try_push(front->answers, errand) == ERR_OK) {
        uv_async_send(&front->answered);
    } else {
        errand_destroy(errand); /* the front has stopped: nobody waits any more */
    }
}

/* On the coordinator's loop: the request is on disk, or never will be. */
static void on_tracked(void *ctx, uint64_t id, struct track_op *op)
{
    struct errand *errand = mem_alloc(sizeof *errand);
    *errand = (struct errand){ .id = id, .op = op };
    errand_return(ctx, errand);
}

/* On the coordinator's loop. */
static void on_verb(void *ctx, uint64_t id, enum err_code code, char *text, size_t len)
{
    struct errand *errand = mem_alloc(sizeof *errand);
    *errand = (struct errand){ .id = id, .code = code, .text = text, .len = len };
    errand_return(ctx, errand);
}

/* On the coordinator's loop. */
static void on_errands(uv_async_t *async)
{
    struct front *front = async->data;
    void *item = NULL;
    while (mpsc_try_pop_all(front->errands, &item, 1) == 1) {
        struct errand *errand = item;
        if (errand->op != NULL) {
            struct track_op *op = mem_take(&errand->op);
            tracking_add(front->coordinator, op, on_tracked, front, errand->id);
        } else {
            call_ask(front->coordinator, front->peer, errand->id,
                     mem_take(&errand->verb), mem_take(&errand->args));
        }
        errand_destroy(errand);
    }
}

static void errand_send(struct front *front, struct errand *errand)
{
    uint64_t id = errand->id;
    if (mpsc_try_push(front->errands, errand) == ERR_OK) {
        uv_async_send(&front->asked);
        return;
    }
    errand_destroy(errand);
    answer_outcome(front, id, ERR_AGAIN, mem_strdup("too many requests are waiting"),
                   0);
}

void front_write(struct front *front, uint64_t id, struct track_op *op)
{
    struct errand *errand = mem_alloc(sizeof *errand);
    *errand = (struct errand){ .id = id, .op = op };
    errand_send(front, errand);
}

void front_ask(struct front *front, uint64_t id, const char *verb, const json_t *args)
{
    struct errand *errand = mem_alloc(sizeof *errand);
    *errand = (struct errand){ .id = id,
                               .verb = mem_strdup(verb),
                               .args = json_dump_line(args) };
    errand_send(front, errand);
}

void front_ask_gauges(struct front *front, uint64_t id)
{
    struct errand *errand = mem_alloc(sizeof *errand);
    *errand = (struct errand){ .id = id | GAUGES_BIT,
                               .verb = mem_strdup("gauges"),
                               .args = mem_strdup("{}") };
    errand_send(front, errand);
}

/* {"agents": 3} as "winnow_agents 3". */
static void answer_gauges(struct front *front, uint64_t id, const char *text)
{
    const char *name = NULL;
    json_t *value = NULL;
    AUTO_JSON json_t *gauges = NULL;
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(JSON_BYTES_MAX);
    IGNORE_ERR(json_parse(text, strlen(text), &gauges, NULL), "then there are none");
    json_object_foreach(gauges, name, value)
    {
        strbuf_addf(&out, "winnow_%s ", name);
        json_emit(value, &out, false);
        strbuf_addc(&out, '\n');
    }
    front_answer_text(front, id, 200, "text/plain; version=0.0.4", strbuf_cstr(&out));
}

static void errand_answer(struct front *front, struct errand *errand)
{
    struct track_op *op = errand->op;
    enum err_code code = op != NULL ? op->code : errand->code;
    char *text = op != NULL ? mem_take(&op->text) : mem_take(&errand->text);
    if (code == ERR_OK && (errand->id & GAUGES_BIT) != 0) {
        answer_gauges(front, errand->id & ~GAUGES_BIT, text);
        mem_free(text);
        return;
    }
    answer_outcome(front, errand->id & ~GAUGES_BIT, code, text,
                   op != NULL ? strlen(text) : errand->len);
}

static void on_answered(uv_async_t *async)
{
    struct front *front = async->data;
    void *item = NULL;
    while (mpsc_try_pop_all(front->answers, &item, 1) == 1) {
        struct errand *errand = item;
        if (!front->stopping) { /* else its connection is gone */
            errand_answer(front, errand);
        }
        errand_destroy(errand);
    }
}

/* ---- reads: on the pool ---- */

static void on_read(
    void *ctx, uint64_t peer, uint64_t id, enum err_code code, char *text, size_t len)
{
    struct front *front = ctx;
    UNUSED(peer);
    if (front->stopping) { /* its connection is gone */
        mem_free(text);
    } else {
        answer_outcome(front, id, code, text, len);
    }
}

static void on_read_file(void *ctx, uint64_t id, int fd, uint64_t len)
{
    struct front *front = ctx;
    struct http_answer answer = { .is_file = true, .fd = fd, .file_len = len };
    if (front->stopping) {
        close(fd);
    } else {
        http_answer(front->server, id, &answer);
    }
}

void front_read(struct front *front, uint64_t id, struct track_op *op)
{
    queries_add_op(&front->reads, id, op);
}

void front_list(struct front *front, uint64_t id, const char *verb, const json_t *args)
{
    AUTO_FREE char *text = json_dump_line(args);
    if (queries_add(&front->reads, 0, id, verb, text, STR_LIT("")) != ERR_OK) {
        front_answer_err(front, id, ERR_AGAIN, "too many requests are waiting");
    }
}

/* ---- life ---- */

static void on_stop(uv_async_t *async)
{
    struct front *front = async->data;
    front->stopping = true;
    queries_cancel(&front->reads);
    http_server_close(front->server, NULL, NULL);
    events_stop(front->events);
    far_reads_close(front->far_reads, NULL, NULL);
    uv_close((uv_handle_t *)&front->answered, NULL);
    uv_close((uv_handle_t *)&front->stop, NULL);
}

static void thread_main(void *arg)
{
    struct front *front = arg;
    int open = uv_run(&front->loop, UV_RUN_DEFAULT);
    ASSERT(open == 0);
}

static void queue_destroy(struct mpsc *queue)
{
    void *item = NULL;
    while (mpsc_try_pop_all(queue, &item, 1) == 1) {
        errand_destroy(item);
    }
    mpsc_destroy(queue);
}

static void front_destroy(struct front *front)
{
    ASSERT(!front->runs);
    if (front->server != NULL) { /* it never ran */
        http_server_close(front->server, NULL, NULL);
        uv_run(&front->loop, UV_RUN_DEFAULT);
    }
    int rc = uv_loop_close(&front->loop);
    ASSERT(rc == 0);
    queue_destroy(front->answers);
    queue_destroy(front->errands);
    mem_free(front->home);
    mem_free(front->token);
    mem_free(front->prefix);
    mem_free(front->incoming);
    quota_fini(&front->room.quota);
    mem_free(front);
}

static enum err_code
open_server(struct front *front, const struct front_config *asked, struct err *err)
{
    struct http_config config = { .loop = &front->loop,
                                  .listen = asked->listen,
                                  .prefix = asked->prefix,
                                  .cb = front_callbacks,
                                  .ctx = front };
    enum err_code code = http_server_create(&config, &front->server, err);
    if (code == ERR_OK && front->token == NULL
        && !http_server_is_local(front->server)) {
        code = err_set(err, ERR_DENIED,
                       "serving HTTP on '%s' requires a token for authentication: pass "
                       "--http-token-file",
                       asked->listen);
    }
    return code;
}

static enum err_code
front_create(const struct front_config *config, struct front **out, struct err *err)
{
    struct front *front = mem_alloc(sizeof *front);
    front->coordinator = config->coordinator;
    front->home = mem_strdup(config->home);
    front->token = mem_strdup(config->token);
    front->prefix = mem_strdup(config->prefix);
    front->incoming = artifacts_incoming(config->home);
    front->room.quota_bytes = config->quota_bytes;
    front->answers = mpsc_create(FRONT_QUEUE);
    front->errands = mpsc_create(FRONT_QUEUE);
    map_str_init(&front->views);
    map_u64_init(&front->thens);
    map_u64_init(&front->far_files);
    queries_init(&front->reads, &front->loop, front->home, on_read, front);
    queries_to_files(&front->reads, front->incoming, on_read_file);
    int rc = uv_loop_init(&front->loop);
    ASSERT(rc == 0);
    enum err_code code = open_server(front, config, err);
    if (code != ERR_OK) {
        front_destroy(front);
        return code;
    }
    *out = front;
    return ERR_OK;
}

static void front_run(struct front *front)
{
    int rc = uv_async_init(&front->loop, &front->answered, on_answered);
    ASSERT(rc == 0);
    front->answered.data = front;
    front->events = events_create(front);
    front->far_reads =
        far_reads_create(&front->loop, front->home, far_file_piece, front);
    rc = uv_async_init(&front->loop, &front->stop, on_stop);
    ASSERT(rc == 0);
    front->stop.data = front;
    rc = uv_async_init(front->coordinator->loop, &front->asked, on_errands);
    ASSERT(rc == 0);
    front->asked.data = front;
    uv_unref((uv_handle_t *)&front->asked);
    front->peer = sessions_add_inside(&front->coordinator->sessions, on_verb, front);
    rc = uv_thread_create(&front->thread, thread_main, front);
    ASSERT(rc == 0);
    front->runs = true;
}

static const char *front_address(const struct front *front)
{
    return http_server_address(front->server);
}

static void front_committed(struct front *front)
{
    if (front->events != NULL) {
        events_notify(front->events);
    }
}

static void front_stop(struct front *front)
{
    if (!front->runs) {
        return;
    }
    uv_async_send(&front->stop);
    uv_thread_join(&front->thread);
    front->runs = false;
    front->server = NULL; /* closed by its thread */
    mpsc_close(front->answers);
    forget_thens(front);
    far_files_fini(front);
    trial_view_fini(front);
    events_destroy(front->events);
    front->events = NULL;
    queries_fini(&front->reads);
}

static void on_asked_closed(uv_handle_t *handle)
{
    const struct front *front = handle->data;
    front->closed(front->closed_ctx);
}

static void front_close(struct front *front, void (*closed)(void *ctx), void *ctx)
{
    front->closed = closed;
    front->closed_ctx = ctx;
    uv_close((uv_handle_t *)&front->asked, on_asked_closed);
}

const struct front_ops http_front = {
    .create = front_create,
    .run = front_run,
    .address = front_address,
    .committed = front_committed,
    .stop = front_stop,
    .close = front_close,
    .destroy = front_destroy,
};
