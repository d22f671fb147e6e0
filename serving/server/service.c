/* SPDX-License-Identifier: Apache-2.0 */
/* service.c – routes, authentication and status codes, compatible with `mlflow
 * models serve` down to its 404 and 405 bodies.
 *
 * A dispatcher request's number is the HTTP request's id, with a low bit that
 * marks a bare response. Long bodies are parsed on the thread pool, so that they
 * do not delay short ones. */
#include "serving/server/internal.h"

#include <uv.h>

#include "base/json.h"
#include "base/sys/log.h"
#include "base/sys/socket_owner.h"
#include "base/vec.h"
#include "core/tracking/tracking.h"
#include "http/args.h"
#include "http/server.h"
#include "serving/monitor/monitor.h"
#include "serving/server/server.h"

/* Maximum size of request headers. */
#define HEAD_BYTES ((size_t)16 * 1024)
/* As the container that MLflow makes. */
#define BODY_BYTES_MAX ((size_t)100 * 1024 * 1024)
/* Larger bodies take milliseconds to parse, so the thread pool parses them. */
#define BODY_BYTES_LONG ((size_t)64 * 1024)
/* A response, and a page of statistics. */
#define RESPONSE_BYTES_MAX ((size_t)1024 * 1024 * 1024)
/* Poll interval while starting or draining, and the number of polls that wait for slow
 * readers after the last response. */
#define POLL_MS         20
#define DRAIN_POLLS_MAX 250u

/* A prediction that arrived before the first version was ready. */
struct early_request {
    struct http_request *request;
    uint64_t deadline_ms; /* on the loop's clock */
};

struct service {
    uv_loop_t *loop;
    struct http_server *server;
    char *token;
    bool is_public;
    struct recorder *recorder; /* NULL: monitoring is off */
    struct map_u64 watched;    /* with it: a copy of the work of each open request */
    struct version_manager *manager; /* NULL: not started */
    struct dispatcher *dispatcher;
    size_t sent;    /* requests that wait for the dispatcher */
    size_t reading; /* bodies on the pool */
    VEC(struct early_request) early;
    uint64_t early_bytes;
    int64_t time_limit_ms;
    bool draining;
    bool hurried;   /* open requests are abandoned */
    uint32_t polls; /* since nothing waits */
    uv_timer_t timer;
    void (*done)(void *); /* callback of drain, then of close */
    void *done_ctx;
};

/* ---- responses ------------------------------------------------------------------- */

static void respond_text(struct service *service,
                         uint64_t id,
                         unsigned status,
                         const char *type,
                         const char *text)
{
    struct http_answer response = { .status = status,
                                    .type = type,
                                    .body = mem_strdup(text),
                                    .body_len = strlen(text) };
    http_answer(service->server, id, &response);
}

/* headers: one, or NULL. */
static void respond_error(struct service *service,
                          uint64_t id,
                          unsigned status,
                          const char *error_code,
                          struct str message,
                          const struct http_header *header)
{
    AUTO_STRBUF struct strbuf body = STRBUF_INIT(RESPONSE_BYTES_MAX);
    strbuf_addf(&body, "{\"error_code\": \"%s\", \"message\": ", error_code);
    json_emit_str(message, &body);
    strbuf_addc(&body, '}');
    size_t len = body.len;
    struct http_answer response = { .status = status,
                                    .body = strbuf_take(&body),
                                    .body_len = len,
                                    .headers = header,
                                    .headers_len = header != NULL ? 1 : 0 };
    http_answer(service->server, id, &response);
}

/* A model's errors may name files, whose directories are no business of clients. */
static void add_without_directories(struct str message, struct strbuf *out)
{
    static const char separators[] = " \t'\"(),[]";
    while (message.len > 0) {
        struct str word = { .ptr = message.ptr, .len = 0 };
        size_t name = 0;
        while (word.len < message.len
               && strchr(separators, word.ptr[word.len]) == NULL) {
            name = word.ptr[word.len++] == '/' ? word.len : name;
        }
        size_t from = word.ptr[0] == '/' && name > 1 ? name : 0;
        strbuf_add_str(out, str_sub(message, from, word.len + 1 - from));
        message = str_sub(message, word.len + 1, message.len);
    }
}

/* Responds with MLflow's status and error code for `code`. */
static void respond_failed(struct service *service,
                           uint64_t id,
                           enum err_code code,
                           struct str message)
{
    static const struct http_header again = { "Retry-After", "1" };
    unsigned status = code == ERR_UNSUPPORTED ? 415 : (unsigned)err_http_status(code);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(RESPONSE_BYTES_MAX);
    add_without_directories(message, &text);
    respond_error(service, id, status, err_mlflow_code(code), strbuf_str(&text),
                  status == 503 ? &again : NULL);
}

/* ---- requests -------------------------------------------------------------------- */

static void work_destroy(struct work *work)
{
    if (work != NULL) {
        work_fini(work);
        mem_free(work);
    }
}

/* Only the response shows which version and window the rows belong to. */
static void
record(struct service *service, const struct work *work, struct str response)
{
    uint32_t model = dispatcher_responder(service->dispatcher);
    const struct served_version *served = NULL;
    for (size_t i = 0; (served = version_manager_at(service->manager, i)) != NULL;
         i++) {
        if (served->model == model && served->state != SERVED_OVER) {
            recorder_add(service->recorder, &served->folder, work, response);
        }
    }
}

static void warn_of_params(struct served_version *served, const struct work *work)
{
    if (work->ignores_params && !served->warned_of_params) {
        served->warned_of_params = true;
        log_warn("serve.params_ignored",
                 "model=\"%s\" reason=\"its signature declares no params\"",
                 served->label);
    }
}

/* Takes work. */
static void submit(struct service *service, uint64_t id, struct work *work)
{
    struct err err = {};
    uint64_t request = id << 1 | (work->bare ? 1 : 0);
    if (service->recorder != NULL) {
        const struct work copy = work_for_sample(work);
        (void)map_u64_set(&service->watched, id, mem_dup(&copy, sizeof copy));
    }
    enum err_code code = dispatcher_submit(service->dispatcher, request, work, &err);
    if (code == ERR_OK) {
        service->sent++;
    } else {
        work_destroy(map_u64_del(&service->watched, id));
        respond_failed(service, id, code, str_from(err.msg));
    }
}

/* The client's fault. */
static void
reject(struct service *service, uint64_t id, enum err_code code, const char *why)
{
    dispatcher_rejected(service->dispatcher, str_from(why));
    respond_failed(service, id, code, str_from(why));
}

void service_completed(struct service *service,
                       uint64_t request,
                       enum err_code code,
                       struct str text)
{
    uint64_t id = request >> 1;
    ASSERT(service->sent > 0);
    service->sent--;
    struct work *work = map_u64_del(&service->watched, id);
    if (code == ERR_TOOBIG) { /* the response; the client did nothing wrong */
        code = ERR_INTERNAL;
    }
    if (code != ERR_OK) {
        work_destroy(work);
        respond_failed(service, id, code, text);
        return;
    }
    AUTO_STRBUF struct strbuf body = STRBUF_INIT(RESPONSE_BYTES_MAX);
    response_print((request & 1) != 0, text, &body);
    size_t len = body.len;
    struct http_answer response = { .body = strbuf_take(&body), .body_len = len };
    http_answer(service->server, id, &response);
    if (work != NULL && service->manager != NULL) {
        record(service, work, text);
    }
    work_destroy(work);
}

/* ---- long bodies ----------------------------------------------------------------- */

/* The HTTP request owns the body until the response is sent. */
struct reading {
    uv_work_t job;
    struct service *service;
    struct served_version *served;
    uint64_t id;
    char *type;
    struct str body;
    struct work work;
    enum err_code code;
    struct err err;
};

static void reading_run(uv_work_t *job)
{
    struct reading *reading = container_of(job, struct reading, job);
    const struct served_version *served = reading->served;
    reading->code = request_read(&served->folder.model, served->kind, reading->type,
                                 reading->body, &reading->work, &reading->err);
}

static void reading_done(uv_work_t *job, int)
{
    struct reading *reading = container_of(job, struct reading, job);
    struct service *service = reading->service;
    service->reading--;
    reading->served->readers--;
    if (reading->code == ERR_OK) {
        warn_of_params(reading->served, &reading->work);
        submit(service, reading->id, &reading->work);
    } else {
        reject(service, reading->id, reading->code, reading->err.msg);
    }
    mem_free(reading->type);
    mem_free(reading);
}

static void read_apart(struct service *service,
                       struct served_version *served,
                       struct http_request *request,
                       const char *type)
{
    struct reading *reading = mem_alloc(sizeof *reading);
    reading->service = service;
    reading->served = served;
    reading->id = http_request_id(request);
    reading->type = mem_strdup(type);
    reading->body = http_request_body(request);
    service->reading++;
    served->readers++;
    int rc = uv_queue_work(service->loop, &reading->job, reading_run, reading_done);
    ASSERT(rc == 0);
}

/* ---- routes ---------------------------------------------------------------------- */

static void on_invocations(struct service *service, struct http_request *request)
{
    uint64_t id = http_request_id(request);
    struct served_version *served = version_manager_active(service->manager);
    const char *type = http_request_header(request, "Content-Type");
    struct str body = http_request_body(request);
    struct work work = { .head = NULL };
    struct err err = {};
    if (body.len >= BODY_BYTES_LONG) {
        read_apart(service, served, request, type);
        return;
    }
    enum err_code code =
        request_read(&served->folder.model, served->kind, type, body, &work, &err);
    if (code == ERR_OK) {
        warn_of_params(served, &work);
        submit(service, id, &work);
    } else {
        reject(service, id, code, err.msg);
    }
}

/* Without a worker, requests are still queued, but a load balancer should prefer
 * another server. */
static void on_health(struct service *service, struct http_request *request)
{
    uint64_t id = http_request_id(request);
    const struct served_version *served = version_manager_active(service->manager);
    struct model_stats stats;
    if (dispatcher_stats(service->dispatcher, served->model, &stats)
        && stats.workers > 0) {
        respond_text(service, id, 200, "application/json", "\n");
    } else {
        respond_failed(service, id, ERR_AGAIN, STR_LIT("no worker is ready"));
    }
}

static void on_version(struct service *service, struct http_request *request)
{
    respond_text(service, http_request_id(request), 200, "application/json",
                 MLFLOW_VERSION);
}

static void on_metrics(struct service *service, struct http_request *request)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(RESPONSE_BYTES_MAX);
    prometheus_add(service->manager, service->dispatcher, &text);
    if (service->recorder != NULL) {
        prometheus_add_sampling(service->recorder, &text);
        prometheus_add_drift(version_manager_active(service->manager),
                             service->recorder, &text);
    }
    respond_text(service, http_request_id(request), 200,
                 "text/plain; version=0.0.4; charset=utf-8", strbuf_cstr(&text));
}

static const struct route {
    const char *path;
    const char *method;
    void (*fn)(struct service *service, struct http_request *request);
    bool needs_model; /* is not served before a version is ready or while draining */
    bool is_open;     /* to those without a token */
} routes[] = {
    { "/invocations", "POST", on_invocations, true, false },
    { "/ping", "GET", on_health, true, true },
    { "/health", "GET", on_health, true, true },
    { "/version", "GET", on_version, false, false },
    { "/metrics", "GET", on_metrics, false, false },
};

static const struct route *find_route(struct str path)
{
    for (size_t i = 0; i < ARRAY_LEN(routes); i++) {
        if (str_eq_c(path, routes[i].path)) {
            return &routes[i];
        }
    }
    return NULL;
}

/* ---- authentication -------------------------------------------------------------- */

static const char *const refusals[ACCESS_NR] = {
    [ACCESS_OTHER_USER] = "without a token, only the user who started this server may "
                          "use it: start it with --http-token-file FILE",
    [ACCESS_FOREIGN_NAME] = "without a token, the Host header must be localhost or "
                            "127.0.0.1: start the server with --http-token-file FILE",
    [ACCESS_FOREIGN_PAGE] = "without a token, cross-site requests are refused: start "
                            "the server with --http-token-file FILE",
};

static bool admit_owner(struct service *service, struct http_request *request)
{
    uid_t uid = 0;
    /* Any content type passes here: request_read checks it. */
    const struct access_head head = access_head_of(request, true);
    bool is_owner =
        http_request_owner(request, &uid) == ERR_OK && socket_owner_is_trusted(uid);
    enum access_verdict verdict = access_check(&head, is_owner);
    if (verdict != ACCESS_GIVEN) {
        respond_failed(service, http_request_id(request), ERR_DENIED,
                       str_from(refusals[verdict]));
    }
    return verdict == ACCESS_GIVEN;
}

static bool
admit(struct service *service, struct http_request *request, const struct route *route)
{
    static const struct http_header bearer = { "WWW-Authenticate", "Bearer" };
    if (service->token == NULL) {
        return service->is_public || admit_owner(service, request);
    }
    AUTO_FREE char *token = http_token(request);
    if ((route != NULL && route->is_open)
        || (token != NULL && http_token_eq(service->token, token))) {
        return true;
    }
    respond_error(service, http_request_id(request), 401, "UNAUTHENTICATED",
                  STR_LIT("the server requires authentication: send its token as "
                          "'Authorization: Bearer TOKEN'"),
                  &bearer);
    return false;
}

/* ---- requests -------------------------------------------------------------------- */

/* Redirects paths with a trailing slash, which some clients add. */
static void respond_unknown(struct service *service, struct http_request *request)
{
    uint64_t id = http_request_id(request);
    struct str path = str_from(http_request_path(request));
    while (path.len > 1 && path.ptr[path.len - 1] == '/') {
        path.len--;
    }
    const struct route *route = find_route(path);
    if (route == NULL) {
        respond_text(service, id, 404, NULL, "{\"detail\":\"Not Found\"}");
        return;
    }
    const struct http_header location = { "Location", route->path };
    const struct http_answer response = { .status = 307,
                                          .headers = &location,
                                          .headers_len = 1 };
    http_answer(service->server, id, &response);
}

static bool has_model(const struct service *service)
{
    return service->manager != NULL && !service->draining
           && version_manager_active(service->manager) != NULL;
}

static bool may_wait(const struct service *service, const struct route *route)
{
    return route->fn == on_invocations && !service->draining
           && service->early.len < REQUESTS_OPEN_MAX
           && service->early_bytes < REQUESTS_OPEN_BYTES_MAX;
}

static void respond_not_ready(struct service *service, uint64_t id)
{
    respond_failed(service, id, ERR_AGAIN,
                   service->draining ? STR_LIT("the server is shutting down")
                                     : STR_LIT("the model is not ready yet"));
}

static void release_early(uv_timer_t *timer)
{
    struct service *service = timer->data;
    size_t kept = 0;
    for (size_t i = 0; i < service->early.len; i++) {
        struct early_request early = service->early.ptr[i];
        if (!has_model(service) && !service->draining
            && uv_now(service->loop) < early.deadline_ms) {
            service->early.ptr[kept++] = early;
            continue;
        }
        service->early_bytes -= http_request_body(early.request).len;
        if (has_model(service)) {
            on_invocations(service, early.request);
        } else {
            respond_not_ready(service, http_request_id(early.request));
        }
    }
    service->early.len = kept;
    if (kept == 0) {
        uv_timer_stop(timer);
    }
}

static void hold_early(struct service *service, struct http_request *request)
{
    struct early_request early = { request, uv_now(service->loop)
                                                + (uint64_t)service->time_limit_ms };
    vec_push(&service->early, early);
    service->early_bytes += http_request_body(request).len;
    uv_timer_start(&service->timer, release_early, 0, POLL_MS);
}

static void
on_begin(void *ctx, struct http_request *request, struct http_body_plan *plan)
{
    struct service *service = ctx;
    uint64_t id = http_request_id(request);
    const struct route *route = find_route(str_from(http_request_path(request)));
    if (!admit(service, request, route)) {
        return;
    }
    if (route == NULL) {
        respond_unknown(service, request);
    } else if (strcmp(route->method, http_request_method(request)) != 0) {
        bool is_get = strcmp(route->method, "GET") == 0;
        const struct http_header allow = { "Allow",
                                           is_get ? "GET, HEAD" : route->method };
        static const char text[] = "{\"detail\":\"Method Not Allowed\"}";
        const struct http_answer response = { .status = 405,
                                              .body = mem_strdup(text),
                                              .body_len = sizeof text - 1,
                                              .headers = &allow,
                                              .headers_len = 1 };
        http_answer(service->server, id, &response);
    } else if (route->needs_model && !has_model(service) && !may_wait(service, route)) {
        respond_not_ready(service, id);
    }
    plan->bytes_max = BODY_BYTES_MAX;
}

/* Shutdown may have begun while a long body was arriving. */
static void on_handle(void *ctx, struct http_request *request)
{
    struct service *service = ctx;
    const struct route *route = find_route(str_from(http_request_path(request)));
    ASSERT(route != NULL);
    if (service->manager != NULL && (!route->needs_model || has_model(service))) {
        route->fn(service, request);
    } else if (may_wait(service, route)) {
        hold_early(service, request);
    } else {
        respond_not_ready(service, http_request_id(request));
    }
}

/* ---- life ------------------------------------------------------------------------ */

enum err_code service_create(const struct model_server_config *config,
                             struct service **out,
                             struct err *err)
{
    struct service *service = mem_alloc(sizeof *service);
    uv_loop_t *loop = config->versions.loop;
    const struct http_config http = { .loop = loop,
                                      .listen = config->listen,
                                      .tls = &config->tls,
                                      .head_bytes = HEAD_BYTES,
                                      .cb = { .begin = on_begin, .handle = on_handle },
                                      .ctx = service };
    enum err_code code = http_server_create(&http, &service->server, err);
    if (code != ERR_OK) {
        mem_free(service);
        return code;
    }
    service->loop = loop;
    service->time_limit_ms =
        config->time_limit_ms > 0 ? config->time_limit_ms : REQUESTS_TIME_LIMIT_MS;
    service->token = mem_strdup(config->token);
    service->is_public = config->is_public;
    service->recorder = config->versions.recorder;
    int rc = uv_timer_init(loop, &service->timer);
    ASSERT(rc == 0);
    service->timer.data = service;
    if (config->token == NULL && !config->is_public
        && !http_server_is_local(service->server)) {
        service_close(service, NULL, NULL);
        return err_set(err, ERR_DENIED,
                       "cannot serve on '%s' without authentication: pass "
                       "--http-token-file FILE, or --no-auth to admit everybody",
                       config->listen);
    }
    if (config->token != NULL) {
        http_server_warn_unencrypted(service->server, &config->tls);
    }
    *out = service;
    return ERR_OK;
}

const char *service_address(const struct service *service)
{
    return http_server_address(service->server);
}

void service_start(struct service *service,
                   struct version_manager *manager,
                   struct dispatcher *dispatcher)
{
    service->manager = manager;
    service->dispatcher = dispatcher;
}

/* Also waits for responses that are still being sent. */
static void on_drain(uv_timer_t *timer)
{
    struct service *service = timer->data;
    if (service->reading > 0 || (service->sent > 0 && !service->hurried)) {
        return;
    }
    if (http_server_open(service->server) == 0 || service->hurried
        || ++service->polls > DRAIN_POLLS_MAX) {
        uv_timer_stop(timer);
        service->done(service->done_ctx);
    }
}

void service_drain(struct service *service, void (*drained)(void *ctx), void *ctx)
{
    service->draining = true;
    release_early(&service->timer);
    service->done = drained;
    service->done_ctx = ctx;
    uv_timer_start(&service->timer, on_drain, 0, POLL_MS);
}

void service_hurry(struct service *service)
{
    service->hurried = true;
}

static void on_timer_closed(uv_handle_t *handle)
{
    struct service *service = handle->data;
    if (service->done != NULL) {
        service->done(service->done_ctx);
    }
    map_u64_destroy_all(&service->watched, work_destroy);
    vec_fini(&service->early);
    mem_free(service->token);
    mem_free(service);
}

static void on_server_closed(void *ctx)
{
    struct service *service = ctx;
    uv_close((uv_handle_t *)&service->timer, on_timer_closed);
}

void service_close(struct service *service, void (*closed)(void *ctx), void *ctx)
{
    uv_timer_stop(&service->timer);
    service->done = closed;
    service->done_ctx = ctx;
    http_server_close(service->server, on_server_closed, service);
}
