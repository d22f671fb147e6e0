/* SPDX-License-Identifier: Apache-2.0 */
/* routes.c – from method and path to who answers.
 *
 * Owns: what is served beside the tables of core/tracking/endpoint.h and v1.h.
 * Does not know what a request does. */
#include <string.h>

#include "base/json.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "base/num.h"
#include "base/sys/fsx.h"
#include "coordinator/http/artifacts.h"
#include "coordinator/http/auth.h"
#include "coordinator/http/file_links.h"
#include "coordinator/http/history.h"
#include "coordinator/http/http_thread_internal.h"
#include "coordinator/http/openapi.h"
#include "coordinator/http/page.h"
#include "coordinator/http/trial_view.h"
#include "coordinator/http/v1.h"
#include "core/tracking/endpoint.h"
#include "core/tracking/metric_read.h"
#include "core/tracking/mlflow_words.h"
#include "http/args.h"

/* MLflow's clients send batches of up to a megabyte; models' descriptions may be long.
 */
#define BODY_BYTES_MAX ((uint64_t)JSON_BYTES_MAX)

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
static enum err_code
read_request(struct http_request *request, struct track_op *op, struct err *err)
{
    AUTO_STRBUF struct strbuf rest = STRBUF_INIT(JSON_BYTES_MAX);
    struct str body = http_request_body(request);
    if (op->endpoint == EP_RUN_LOG_BATCH) {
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
    struct err err = { 0 };
    uint64_t ticket = http_request_id(request);
    struct track_op *op = mem_alloc(sizeof *op);
    op->endpoint = id;
    op->user = http_user(request);
    enum err_code code = read_request(request, op, &err);
    if (code != ERR_OK) {
        http_thread_answer_err(http, ticket, code, err.msg);
        track_op_destroy(op);
    } else if (history_is_whole(op)) {
        history_answer(http, ticket, op);
    } else if (endpoint_get(id)->writes) {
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

static void on_query_field(void *ctx, const char *name, const char *value)
{
    struct stranger *stranger = ctx;
    size_t i = 0;
    UNUSED(value);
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
    struct err err = { 0 };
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
    events_listen(http->events, http_request_id(request), after,
                  http_request_query(request, "sweep"));
}

static void
answer_v1(struct http_thread *http, struct http_request *request, struct str path)
{
    static const char *const none[] = { NULL };
    struct err err = { 0 };
    uint64_t ticket = http_request_id(request);
    const char *method = http_request_method(request);
    bool known = false;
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
    const struct v1_route *route = v1_find(method, path, args, &known);
    http_request_pack(request);
    if (route != NULL && v1_gives_list(route)) {
        http_thread_list(http, ticket, route->verb, args);
    } else if (route != NULL) {
        http_thread_ask(http, ticket, route->verb, args);
    } else {
        http_thread_answer_text(http, ticket, known ? 405 : 404, "text/plain",
                                known ? "Method Not Allowed\n" : "Not Found\n");
    }
}

/* ---- everything else ---- */

static void begin(void *ctx, struct http_request *request, struct http_body_plan *plan)
{
    struct http_thread *http = ctx;
    bool takes_file = artifacts_is_asked(request) || file_links_brings(request);
    plan->bytes_max = BODY_BYTES_MAX;
    if (auth_check(http, request, takes_file) && takes_file) {
        artifacts_begin(http, request, plan);
    }
}

static void handle(void *ctx, struct http_request *request)
{
    struct http_thread *http = ctx;
    const char *path = http_request_path(request);
    uint64_t ticket = http_request_id(request);
    const char *method = http_request_method(request);
    bool known = strcmp(method, "OPTIONS") == 0; /* no other site's page may do more */
    enum endpoint_id id = known ? EP_NR : endpoint_find(method, path, &known);
    if (id != EP_NR) {
        answer_api(http, request, id);
    } else if (known) {
        http_thread_answer_text(http, ticket, 405, "text/plain",
                                "Method Not Allowed\n");
    } else if (artifacts_is_asked(request)) {
        artifacts_handle(http, request);
    } else if (file_links_is_asked(request)) {
        file_links_handle(http, request);
    } else if (strcmp(path, V1_PREFIX "events") == 0) {
        answer_events(http, request);
    } else if (page_is_asked(request)) {
        page_answer(http, request);
    } else if (strcmp(path, "/openapi.json") == 0) {
        AUTO_JSON json_t *page = openapi_describe();
        AUTO_FREE char *text = json_dump_line(page);
        http_thread_answer_text(http, ticket, 200, "application/json", text);
    } else if (strcmp(path, "/metrics") == 0) {
        http_thread_ask_gauges(http, ticket);
    } else if (str_starts(str_from(path), STR_LIT(V1_PREFIX))) {
        answer_v1(http, request, str_from(path + strlen(V1_PREFIX)));
    } else if (strcmp(path, "/health") == 0) {
        http_thread_answer_text(http, ticket, 200, "text/plain", "OK");
    } else if (strcmp(path, "/version") == 0) {
        http_thread_answer_text(http, ticket, 200, "text/plain", MLFLOW_VERSION);
    } else {
        http_thread_answer_text(http, ticket, 404, "text/plain", "Not Found\n");
    }
}

const struct http_callbacks http_thread_callbacks = { .begin = begin,
                                                      .handle = handle };
