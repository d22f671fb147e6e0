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
#include "coordinator/access/current.h"
#include "coordinator/coordinator_internal.h"
#include "coordinator/files/files.h"
#include "coordinator/http/artifacts.h"
#include "coordinator/http/http_thread_internal.h"
#include "coordinator/http/internal.h"
#include "coordinator/http/trial_view.h"
#include "coordinator/requests/calls.h"

/* A request to the coordinator, and later its response: a tracking write or a command
 * (`verb`). */
struct errand {
    uint64_t id;
    struct track_op *op;  /* NULL: a verb */
    struct principal who; /* of a verb */
    char *verb, *args;
    enum err_code code;
    char *text; /* the verb's answer */
    size_t len;
};

/* Set in the id of a request whose response is for Prometheus; ids of requests count
 * from 1 and never come near it. */
#define GAUGES_BIT (UINT64_C(1) << 63)

/* ---- answers ---- */

void http_thread_answer_text(struct http_thread *http,
                             uint64_t id,
                             unsigned status,
                             const char *type,
                             const char *text)
{
    struct http_answer answer = { .status = status,
                                  .type = type,
                                  .body = mem_strdup(text),
                                  .body_len = strlen(text) };
    http_answer(http->server, id, &answer);
}

void http_thread_answer_err(struct http_thread *http,
                            uint64_t id,
                            enum err_code code,
                            const char *text)
{
    AUTO_STRBUF struct strbuf body = STRBUF_INIT(JSON_BYTES_MAX);
    strbuf_addf(&body, "{\"error_code\": \"%s\", \"message\": ", err_mlflow_code(code));
    json_emit_str(str_from(text), &body);
    strbuf_addc(&body, '}');
    http_thread_answer_text(http, id, (unsigned)err_http_status(code), NULL,
                            strbuf_cstr(&body));
}

/* A callback that receives a request's outcome in place of the client. */
struct then {
    http_thread_then_fn fn;
    void *ctx;
};

void http_thread_then(struct http_thread *http,
                      uint64_t id,
                      http_thread_then_fn fn,
                      void *ctx)
{
    struct then *then = mem_alloc(sizeof *then);
    *then = (struct then){ .fn = fn, .ctx = ctx };
    map_u64_set(&http->thens, id, then);
}

static void forget_thens(struct http_thread *http)
{
    size_t at = 0;
    uint64_t id = 0;
    void *item = NULL;
    while (map_u64_next(&http->thens, &at, &id, &item)) {
        const struct then *then = item;
        then->fn(then->ctx, NULL, id, ERR_CLOSED, "");
        mem_free(item);
    }
    map_u64_fini(&http->thens);
}

/* Passes a request's outcome to its callback, if it has one, or else to its client. */
static void answer_outcome(struct http_thread *http,
                           uint64_t id,
                           enum err_code code,
                           char *text_taken,
                           size_t len)
{
    struct then *then = map_u64_del(&http->thens, id);
    if (then == NULL && code == ERR_OK) {
        struct http_answer answer = { .body = text_taken, .body_len = len };
        http_answer(http->server, id, &answer);
        return;
    }
    if (then == NULL) {
        http_thread_answer_err(http, id, code, text_taken);
    } else {
        then->fn(then->ctx, http, id, code, text_taken);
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
static void errand_return(struct http_thread *http, struct errand *errand)
{
    if (mpsc_try_push(http->answers, errand) == ERR_OK) {
        uv_async_send(&http->answered);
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
    *errand = (struct errand){ .id = id, .code = code, .len = len };
    errand->text = text;
    errand_return(ctx, errand);
}

/* On the coordinator's loop. */
static void on_errands(uv_async_t *async)
{
    struct http_thread *http = async->data;
    void *item = NULL;
    while (mpsc_try_pop_all(http->errands, &item, 1) == 1) {
        struct errand *errand = item;
        if (errand->op != NULL) {
            struct track_op *op = mem_take(&errand->op);
            tracking_add(http->coordinator, op, on_tracked, http, errand->id);
        } else {
            call_ask(http->coordinator, &errand->who, http->peer, errand->id,
                     mem_take(&errand->verb), mem_take(&errand->args));
        }
        errand_destroy(errand);
    }
    if (http->coordinator->phase == PHASE_FLUSH) { /* it may wait for open pages */
        coordinator_wake(http->coordinator);
    }
}

static void errand_send(struct http_thread *http, struct errand *errand)
{
    uint64_t id = errand->id;
    if (http->backend != NULL) {
        if (errand->op != NULL) {
            backend_track(http, id, errand->op);
        } else {
            backend_call(http, id, errand->verb, errand->args);
        }
        errand_destroy(errand);
        return;
    }
    if (mpsc_try_push(http->errands, errand) == ERR_OK) {
        uv_async_send(&http->asked);
        return;
    }
    errand_destroy(errand);
    answer_outcome(http, id, ERR_AGAIN, mem_strdup("too many requests are waiting"), 0);
}

void http_thread_write(struct http_thread *http, uint64_t id, struct track_op *op)
{
    struct errand *errand = mem_alloc(sizeof *errand);
    *errand = (struct errand){ .id = id, .op = op };
    errand_send(http, errand);
}

void http_thread_ask(struct http_thread *http,
                     struct http_request *request,
                     const char *verb,
                     const json_t *args)
{
    struct errand *errand = mem_alloc(sizeof *errand);
    *errand = (struct errand){ .id = http_request_id(request),
                               .who = auth_principal(http, request),
                               .verb = mem_strdup(verb),
                               .args = json_dump_line(args) };
    errand_send(http, errand);
}

void http_thread_ask_gauges(struct http_thread *http, struct http_request *request)
{
    struct errand *errand = mem_alloc(sizeof *errand);
    *errand = (struct errand){ .id = http_request_id(request) | GAUGES_BIT,
                               .who = auth_principal(http, request),
                               .verb = mem_strdup("gauges"),
                               .args = mem_strdup("{}") };
    errand_send(http, errand);
}

/* {"agents": 3} as "winnow_agents 3". */
static void answer_gauges(struct http_thread *http, uint64_t id, const char *text)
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
    http_thread_answer_text(http, id, 200, "text/plain; version=0.0.4",
                            strbuf_cstr(&out));
}

void http_thread_finish(
    struct http_thread *http, uint64_t id, enum err_code code, char *text, size_t len)
{
    if (http->stopping) { /* its connection is gone */
        mem_free(text);
    } else if (code == ERR_OK && (id & GAUGES_BIT) != 0) {
        answer_gauges(http, id & ~GAUGES_BIT, text);
        mem_free(text);
    } else {
        answer_outcome(http, id & ~GAUGES_BIT, code, text, len);
    }
}

static void errand_answer(struct http_thread *http, struct errand *errand)
{
    struct track_op *op = errand->op;
    enum err_code code = op != NULL ? op->code : errand->code;
    char *text = op != NULL ? mem_take(&op->text) : mem_take(&errand->text);
    http_thread_finish(http, errand->id, code, text,
                       op != NULL ? strlen(text) : errand->len);
}

static void on_answered(uv_async_t *async)
{
    struct http_thread *http = async->data;
    void *item = NULL;
    while (mpsc_try_pop_all(http->answers, &item, 1) == 1) {
        struct errand *errand = item;
        if (!http->stopping) { /* else its connection is gone */
            errand_answer(http, errand);
        }
        errand_destroy(errand);
    }
}

/* ---- reads: on the pool ---- */

static void
on_read(void *ctx, uint64_t, uint64_t id, enum err_code code, char *text, size_t len)
{
    http_thread_finish(ctx, id, code, text, len);
}

struct policy *http_thread_policy(const struct http_thread *http)
{
    return http->backend != NULL ? http->owner_only
                                 : coordinator_http_policy(http->coordinator);
}

static struct policy *current_policy(void *ctx)
{
    return http_thread_policy(ctx);
}

static void on_read_file(void *ctx, uint64_t id, int fd, uint64_t len)
{
    struct http_thread *http = ctx;
    struct http_answer answer = { .is_file = true, .fd = fd, .file_len = len };
    if (http->stopping) {
        close(fd);
    } else {
        http_answer(http->server, id, &answer);
    }
}

void http_thread_read(struct http_thread *http, uint64_t id, struct track_op *op)
{
    if (http->backend != NULL) {
        backend_track(http, id, op);
        track_op_destroy(op);
    } else {
        queries_add_op(&http->reads, id, op);
    }
}

void http_thread_list(struct http_thread *http,
                      struct http_request *request,
                      const char *verb,
                      const json_t *args)
{
    uint64_t id = http_request_id(request);
    AUTO_FREE char *text = json_dump_line(args);
    const struct principal who = auth_principal(http, request);
    const struct query_caller caller = { .who = &who, .id = id };
    if (queries_add(&http->reads, caller, verb, text, STR_LIT("")) != ERR_OK) {
        http_thread_answer_err(http, id, ERR_AGAIN, "too many requests are waiting");
    }
}

/* ---- life ---- */

static void on_stop(uv_async_t *async)
{
    struct http_thread *http = async->data;
    http->stopping = true;
    queries_cancel(&http->reads);
    http_server_close(http->server, NULL, NULL);
    auth_stop(http->auth);
    events_stop(http->events);
    changes_stop(http->changes);
    s3_reads_close(http->s3_reads, NULL, NULL);
    uv_close((uv_handle_t *)&http->answered, NULL);
    uv_close((uv_handle_t *)&http->stop, NULL);
}

static void thread_main(void *arg)
{
    struct http_thread *http = arg;
    int open = uv_run(&http->loop, UV_RUN_DEFAULT);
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

static void http_thread_destroy(struct http_thread *http)
{
    ASSERT(!http->runs);
    if (http->server != NULL) { /* it never ran */
        http_server_close(http->server, NULL, NULL);
        uv_run(&http->loop, UV_RUN_DEFAULT);
    }
    int rc = uv_loop_close(&http->loop);
    ASSERT(rc == 0);
    queue_destroy(http->answers);
    queue_destroy(http->errands);
    mem_free(http->home);
    auth_destroy(http->auth);
    policy_unref(http->owner_only);
    mem_free(http->prefix);
    mem_free(http->incoming);
    quota_fini(&http->room.quota);
    mem_free(http);
}

static enum err_code open_server(struct http_thread *http,
                                 const struct http_thread_config *asked,
                                 struct err *err)
{
    struct http_config config = { .loop = &http->loop,
                                  .listen = asked->listen,
                                  .prefix = asked->prefix,
                                  .tls = asked->tls,
                                  .cb = http_thread_callbacks,
                                  .ctx = http };
    enum err_code code = http_server_create(&config, &http->server, err);
    if (code == ERR_OK && !auth_has_credentials(http->auth)
        && !http_server_is_local(http->server)) {
        code = err_set(err, ERR_DENIED,
                       "serving HTTP on '%s' requires a token for authentication: %s",
                       asked->listen,
                       http->backend != NULL
                           ? "pass --http-token-file, or use 127.0.0.1 with ssh -L"
                           : "pass --http-token-file, or run winnow users add first");
    }
    return code;
}

static enum err_code http_thread_create(const struct http_thread_config *config,
                                        struct http_thread **out,
                                        struct err *err)
{
    struct http_thread *http = mem_alloc(sizeof *http);
    http->coordinator = config->coordinator;
    http->home = mem_strdup(config->home);
    http->auth = auth_create(http, config);
    http->prefix = mem_strdup(config->prefix);
    http->backend = config->backend;
    if (http->backend != NULL) {
        http->owner_only = policy_create();
    } else {
        http->incoming = artifacts_incoming(config->home);
    }
    http->room.quota_bytes = config->quota_bytes;
    http->answers = mpsc_create(HTTP_QUEUE_MAX);
    http->errands = mpsc_create(HTTP_QUEUE_MAX);
    map_str_init(&http->views);
    map_u64_init(&http->thens);
    map_u64_init(&http->s3_downloads);
    queries_init(&http->reads, &http->loop, http->home, on_read, current_policy, http);
    queries_to_files(&http->reads, http->incoming, on_read_file);
    int rc = uv_loop_init(&http->loop);
    ASSERT(rc == 0);
    enum err_code code = open_server(http, config, err);
    if (code != ERR_OK) {
        http_thread_destroy(http);
        return code;
    }
    http_server_warn_unencrypted(http->server, config->tls);
    *out = http;
    return ERR_OK;
}

static void http_thread_run(struct http_thread *http)
{
    int rc = uv_async_init(&http->loop, &http->answered, on_answered);
    ASSERT(rc == 0);
    http->answered.data = http;
    auth_start(http->auth);
    http->events = events_create(http);
    http->changes = changes_create(http);
    http->s3_reads =
        s3_reads_create(&http->loop, http->home, s3_download_on_chunk, http);
    rc = uv_async_init(&http->loop, &http->stop, on_stop);
    ASSERT(rc == 0);
    http->stop.data = http;
    if (http->coordinator != NULL) {
        rc = uv_async_init(http->coordinator->loop, &http->asked, on_errands);
        ASSERT(rc == 0);
        http->asked.data = http;
        uv_unref((uv_handle_t *)&http->asked);
        http->peer = sessions_add_inside(&http->coordinator->sessions, on_verb, http);
    }
    rc = uv_thread_create(&http->thread, thread_main, http);
    ASSERT(rc == 0);
    http->runs = true;
}

static const char *http_thread_address(const struct http_thread *http)
{
    return http_server_address(http->server);
}

static void http_thread_committed(struct http_thread *http)
{
    if (http->events != NULL) {
        events_notify(http->events);
    }
    if (http->runs && http->backend == NULL) { /* a backend has its stamp */
        changes_notify(http->changes);
    }
}

static bool http_thread_release_pages(struct http_thread *http)
{
    return !http->runs || changes_finish(http->changes);
}

static void http_thread_policy_changed(struct http_thread *http)
{
    if (http->runs) {
        auth_policy_changed(http->auth);
    }
}

static void http_thread_stop(struct http_thread *http)
{
    if (!http->runs) {
        return;
    }
    uv_async_send(&http->stop);
    uv_thread_join(&http->thread);
    http->runs = false;
    http->server = NULL; /* closed by its thread */
    mpsc_close(http->answers);
    forget_thens(http);
    s3_downloads_fini(http);
    trial_view_fini(http);
    events_destroy(http->events);
    http->events = NULL;
    changes_destroy(mem_take(&http->changes));
    queries_fini(&http->reads);
}

static void on_asked_closed(uv_handle_t *handle)
{
    const struct http_thread *http = handle->data;
    http->closed(http->closed_ctx);
}

static void
http_thread_close(struct http_thread *http, void (*closed)(void *ctx), void *ctx)
{
    http->closed = closed;
    http->closed_ctx = ctx;
    uv_close((uv_handle_t *)&http->asked, on_asked_closed);
}

const struct http_ops http_thread_ops = {
    .default_address = HTTP_DEFAULT_ADDRESS,
    .any_port_address = HTTP_ANY_PORT_ADDRESS,
    .create = http_thread_create,
    .run = http_thread_run,
    .address = http_thread_address,
    .committed = http_thread_committed,
    .policy_changed = http_thread_policy_changed,
    .release_pages = http_thread_release_pages,
    .stop = http_thread_stop,
    .close = http_thread_close,
    .destroy = http_thread_destroy,
};
