/* SPDX-License-Identifier: Apache-2.0 */
/* routes.c – from method and path to who answers.
 *
 * Owns: what is served beside the tables of core/tracking/endpoint.h and v1.h.
 * Does not know what a request does. */
#include <string.h>

#include "base/assert.h"
#include "base/json.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "base/num.h"
#include "base/sys/fsx.h"
#include "coordinator/http/artifacts.h"
#include "coordinator/http/file_links.h"
#include "coordinator/http/history.h"
#include "coordinator/http/http.h"
#include "coordinator/http/http_thread_internal.h"
#include "coordinator/http/internal.h"
#include "coordinator/http/openapi.h"
#include "coordinator/http/trial_view.h"
#include "coordinator/http/v1.h"
#include "core/tracking/artifact_path.h"
#include "core/tracking/endpoint.h"
#include "core/tracking/metric_read.h"
#include "core/tracking/tracking.h"
#include "http/args.h"
#include "http/http.h"

/* MLflow's clients send batches of up to a megabyte; models' descriptions may be long.
 */
#define BODY_BYTES_MAX ((uint64_t)JSON_BYTES_MAX)

/* Checks an action on the home. False: the refusal was sent. */
static bool authorize(struct http_thread *http,
                      struct http_request *request,
                      enum policy_action action)
{
    struct err err = {};
    const struct principal who = auth_principal(http, request);
    enum err_code code =
        policy_check(http_thread_policy(http), &who, action,
                     (struct policy_target){ .scope = SCOPE_HOME }, NULL, &err);
    if (code != ERR_OK) {
        http_thread_answer_err(http, http_request_id(request), code, err.msg);
    }
    return code == ERR_OK;
}

/* A relative folder for an experiment's files is below ours, as in MLflow: clients
 * would each take it to be below theirs. */
static void settle_location(json_t *request)
{
    const char *location = json_str(request, "artifact_location");
    char *here = NULL;
    if (location != NULL && location[0] != '\0' && location[0] != '/'
        && strchr(location, ':') == NULL && fsx_real_path(".", &here, NULL) == ERR_OK) {
        AUTO_FREE char *path = fsx_path_join(here, location);
        json_put_str(request, "artifact_location", path);
    }
    mem_free(here);
}

/* Metrics of a batch go to op->metrics when they can, the other fields to op->request.
 */
static enum err_code read_request(const struct http_thread *http,
                                  struct http_request *request,
                                  struct track_op *op,
                                  struct err *err)
{
    AUTO_STRBUF struct strbuf rest = STRBUF_INIT(JSON_BYTES_MAX);
    struct str body = http_request_body(request);
    if (op->endpoint == EP_RUN_LOG_BATCH && http->backend == NULL) {
        op->metrics = metric_read(body, &rest);
        body = op->metrics != NULL ? strbuf_str(&rest) : body;
    }
    enum err_code code = http_args_of(request, body, &op->request, err);
    if (code == ERR_OK) {
        endpoint_take_path(op->endpoint, http_request_path(request), op->request);
        code = endpoint_check(op->endpoint, op->request, err);
    }
    if (code == ERR_OK && op->endpoint == EP_EXPERIMENT_CREATE) {
        settle_location(op->request);
    }
    return code == ERR_OK && op->metrics != NULL
               ? endpoint_check_batch(op->request, op->metrics->points.len, err)
               : code;
}

static void
answer_api(struct http_thread *http, struct http_request *request, enum endpoint_id id)
{
    struct err err = {};
    uint64_t ticket = http_request_id(request);
    const struct endpoint *endpoint = endpoint_get(id);
    /* The store's writer checks writes, in their transaction. */
    if (!endpoint->writes && !authorize(http, request, endpoint->action)) {
        return;
    }
    struct track_op *op = mem_alloc(sizeof *op);
    op->endpoint = id;
    op->who = auth_principal(http, request);
    op->user = http_user(request);
    enum err_code code = read_request(http, request, op, &err);
    if (code != ERR_OK) {
        http_thread_answer_err(http, ticket, code, err.msg);
        track_op_destroy(op);
    } else if (history_is_whole(op)) {
        history_answer(http, ticket, op);
    } else if (endpoint->writes) {
        http_thread_write(http, ticket, op);
    } else {
        trial_view_expect(http, request, op);
        http_thread_read(http, ticket, op);
    }
}

/* ---- winnow's own interface ---- */

/* Fields of a query that are numbers or truths where verbs read them. */
static void type_fields(json_t *args)
{
    static const char *const numbers[] = { "limit", "offset", "max_results" };
    for (size_t i = 0; i < ARRAY_LEN(numbers); i++) {
        const char *text = json_str(args, numbers[i]);
        int64_t number = 0;
        if (text != NULL && num_parse_i64(str_from(text), &number) == ERR_OK) {
            json_put_i64(args, numbers[i], number);
        }
    }
    const char *attempt = json_str(args, "attempt");
    int64_t number = 0;
    if (attempt != NULL && num_parse_i64(str_from(attempt), &number) == ERR_OK) {
        json_put_i64(args, "attempt", number); /* else "all" */
    }
}

/* The first field of a query that is not among those known. */
struct stranger {
    const char *const *known; /* ends with NULL */
    const char *name;         /* NULL: none */
};

static void on_query_field(void *ctx, const char *name, const char *)
{
    struct stranger *stranger = ctx;
    size_t i = 0;
    while (stranger->known[i] != NULL && strcmp(stranger->known[i], name) != 0) {
        i++;
    }
    if (stranger->known[i] == NULL && stranger->name == NULL) {
        stranger->name = name;
    }
}

/* Answers when the query has a field that nobody would read: half a request must not be
 * taken for a whole one. */
static bool refuse_query(struct http_thread *http,
                         struct http_request *request,
                         const char *const *known,
                         const char *hint)
{
    struct err err = {};
    struct stranger stranger = { .known = known };
    http_request_each_query(request, on_query_field, &stranger);
    if (stranger.name == NULL) {
        return false;
    }
    enum err_code code =
        err_set(&err, ERR_USAGE, "unknown argument '%.64s' in the query string%s",
                stranger.name, hint);
    http_thread_answer_err(http, http_request_id(request), code, err.msg);
    return true;
}

/* ?after=ID, or the Last-Event-ID that browsers send when they come back. */
static void answer_events(struct http_thread *http, struct http_request *request)
{
    static const char *const known[] = { "after", "sweep", NULL };
    const char *text = http_request_query(request, "after");
    int64_t after = -1;
    if (refuse_query(http, request, known, "; expected 'after' or 'sweep'")) {
        return;
    }
    text = text != NULL ? text : http_request_header(request, "Last-Event-ID");
    if (text != NULL
        && (num_parse_i64(str_from(text), &after) != ERR_OK || after < 0)) {
        http_thread_answer_err(http, http_request_id(request), ERR_INVALID,
                               "after: expected the id of an event");
        return;
    }
    const struct principal who = auth_principal(http, request);
    events_listen(http->events, &who, http_request_id(request), after,
                  http_request_query(request, "sweep"));
}

static struct str v1_path(const char *path)
{
    return str_from(path + strlen(V1_PREFIX));
}

static void answer_v1(struct http_thread *http, struct http_request *request)
{
    static const char *const none[] = { NULL };
    struct err err = {};
    uint64_t ticket = http_request_id(request);
    const char *method = http_request_method(request);
    AUTO_JSON json_t *args = NULL;
    if (strcmp(method, "GET") != 0
        && refuse_query(http, request, none, "; send arguments in the JSON body")) {
        return;
    }
    enum err_code code = http_args(request, &args, &err);
    type_fields(args);
    if (code != ERR_OK) {
        http_thread_answer_err(http, ticket, code, err.msg);
        return;
    }
    const struct request_row *verb =
        v1_find(method, v1_path(http_request_path(request)), args);
    ASSERT(verb != NULL);
    http_request_pack(request);
    if (!verb->is_streamed || http->backend != NULL) {
        http_thread_ask(http, request, verb->name, args); /* the main loop checks it */
    } else if (authorize(http, request, verb->action)) {
        http_thread_list(http, request, verb->name, args);
    }
}

/* ---- everything else ---- */

static void answer_openapi(struct http_thread *http, struct http_request *request)
{
    AUTO_JSON json_t *page = openapi_describe();
    AUTO_FREE char *text = json_dump_line(page);
    http_thread_answer_text(http, http_request_id(request), 200, "application/json",
                            text);
}

static void answer_gauges(struct http_thread *http, struct http_request *request)
{
    http_thread_ask_gauges(http, request);
}

static void answer_health(struct http_thread *http, struct http_request *request)
{
    http_thread_answer_text(http, http_request_id(request), 200, "text/plain", "OK");
}

static void answer_version(struct http_thread *http, struct http_request *request)
{
    http_thread_answer_text(http, http_request_id(request), 200, "text/plain",
                            MLFLOW_VERSION);
}

static bool v1_has_route(const char *method, const char *path)
{
    return str_starts(str_from(path), STR_LIT(V1_PREFIX))
           && v1_find(method, v1_path(path), NULL) != NULL;
}

/* In place of an action: no credential is needed. */
#define MAY_ANYBODY MAY_NR

/* The routes other than MLflow's endpoints, and what they need on the home. Files and
 * verbs also need what their rows of endpoints.def and requests.def declare. No route
 * accepts OPTIONS, so a preflight request from another site always fails. */
#define ROUTE(path, handler, action)                                                   \
    {                                                                                  \
        path, NULL, handler, MAY_##action                                              \
    }
#define ROUTES(has_route, handler, action)                                             \
    {                                                                                  \
        NULL, has_route, handler, MAY_##action                                         \
    }
static const struct route {
    const char *path; /* for GET */
    bool (*has_route)(const char *method, const char *path);
    void (*handle)(struct http_thread *http, struct http_request *request);
    enum policy_action action;
} routes[] = {
    ROUTES(artifact_path_has_route, artifacts_handle, READ),
    ROUTES(file_links_has_route, file_links_handle, READ),
    ROUTES(page_has_route, page_answer, ANYBODY),
    ROUTES(v1_has_route, answer_v1, CONNECT),
    ROUTE(V1_PREFIX "events", answer_events, READ),
    ROUTE(V1_PREFIX "changes", changes_answer, READ),
    ROUTE("/openapi.json", answer_openapi, CONNECT),
    ROUTE("/metrics", answer_gauges, READ),
    ROUTE("/health", answer_health, ANYBODY),
    ROUTE("/version", answer_version, CONNECT),
};

static const struct route *find_route(const char *method, const char *path)
{
    for (size_t i = 0; i < ARRAY_LEN(routes); i++) {
        const struct route *route = &routes[i];
        if (route->path != NULL
                ? strcmp(method, "GET") == 0 && strcmp(path, route->path) == 0
                : route->has_route(method, path)) {
            return route;
        }
    }
    return NULL;
}

static bool has_route(const char *method, const char *path)
{
    return endpoint_find(method, path) != EP_NR || find_route(method, path) != NULL;
}

static void begin(void *ctx, struct http_request *request, struct http_body_plan *plan)
{
    struct http_thread *http = ctx;
    bool takes_file = artifacts_is_asked(request) || file_links_brings(request);
    plan->bytes_max = BODY_BYTES_MAX;
    /* A caller who can write nothing must not fill the disk with a body either. */
    if (auth_check(http, request, takes_file) && takes_file
        && (strcmp(http_request_method(request), "GET") == 0
            || authorize(http, request, MAY_CREATE))) {
        artifacts_begin(http, request, plan);
    }
}

static void handle(void *ctx, struct http_request *request)
{
    struct http_thread *http = ctx;
    const char *path = http_request_path(request);
    const char *method = http_request_method(request);
    enum endpoint_id id = endpoint_find(method, path);
    const struct route *route = id == EP_NR ? find_route(method, path) : NULL;
    if (id != EP_NR) {
        answer_api(http, request, id);
    } else if (route == NULL) {
        http_reject_unrouted(http->server, request, has_route);
    } else if (route->action == MAY_ANYBODY
               || authorize(http, request, route->action)) {
        route->handle(http, request);
    }
}

const struct http_callbacks http_thread_callbacks = { .begin = begin,
                                                      .handle = handle };
