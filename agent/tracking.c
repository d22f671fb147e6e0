/* SPDX-License-Identifier: Apache-2.0 */
/* tracking.c – see tracking.h.
 *
 * Owns: the HTTP server and tokens. Knows: which attempt asks. Does not know what a
 * request does to a run, nor what becomes of files. */
#include "agent/tracking_internal.h"

#include <string.h>

#include "agent/internal.h"
#include "base/json.h"
#include "base/sys/clock.h"
#include "core/spec/sweep_spec.h"
#include "core/tracking/endpoint.h"
#include "core/tracking/tracking.h"
#include "http/args.h"
#include "http/http.h"

#define SECRET_BYTES 16

/* ---- answers ---- */

void tracking_answer(struct tracking *tracking, uint64_t ticket, char *text_taken)
{
    struct http_answer answer = { .body = text_taken, .body_len = strlen(text_taken) };
    http_answer(tracking->server, ticket, &answer);
}

void tracking_refuse(struct tracking *tracking,
                     uint64_t ticket,
                     enum err_code code,
                     const char *words)
{
    struct strbuf body = STRBUF_INIT(JSON_BYTES_MAX);
    strbuf_addf(&body, "{\"error_code\": \"%s\", \"message\": ", err_mlflow_code(code));
    json_emit_str(str_from(words), &body);
    strbuf_addc(&body, '}');
    struct http_answer answer = { .status = (unsigned)err_http_status(code),
                                  .body_len = body.len };
    answer.body = strbuf_take(&body);
    http_answer(tracking->server, ticket, &answer);
}

/* ---- the coordinator's part ---- */

void tracking_forward(struct tracking *tracking,
                      const struct trial *trial,
                      enum endpoint_id id,
                      json_t *args,
                      forward_done_fn done,
                      void *ctx)
{
    AUTO_JSON json_t *object = json_object();
    json_put_str(object, "endpoint", endpoint_get(id)->name);
    json_put(object, "request", json_incref(args));
    struct forward_question question = { .serial = trial->serial,
                                         .verb = "track",
                                         .args = json_dump_line(object),
                                         .repeatable = !endpoint_get(id)->writes,
                                         .done = done,
                                         .ctx = ctx };
    forward_ask(tracking->forwards, &question);
}

static void record_note(struct trial *trial,
                        enum note_kind kind,
                        const char *name,
                        const char *value)
{
    struct agent_event event = { .kind = AGENT_EV_NOTE, .serial = trial->serial };
    event.as.note =
        (struct agent_ev_note){ .kind = kind, .name = name, .value = value };
    agent_feed(trial->agent, &event);
}

/* Who waits for the answer to a request that was forwarded as it was. */
struct asker {
    struct tracking *tracking;
    uint64_t ticket;
    enum endpoint_id endpoint;
    char *name; /* of the attempt */
};

static void on_forwarded(void *ctx, enum err_code code, struct strbuf *answer)
{
    struct asker *asker = ctx;
    struct trial *trial =
        code == ERR_OK ? tracking_trial(asker->tracking, asker->name) : NULL;
    AUTO_FREE char *experiment =
        trial != NULL
            ? mirror_learn(tracking_mirror(trial), asker->endpoint, strbuf_cstr(answer))
            : NULL;
    if (experiment != NULL) {
        record_note(trial, NOTE_TAG, "winnow.set_experiment", experiment);
    }
    if (code == ERR_OK) {
        tracking_answer(asker->tracking, asker->ticket, strbuf_take(answer));
    } else {
        tracking_refuse(asker->tracking, asker->ticket, code, strbuf_cstr(answer));
    }
    mem_free(asker->name);
    mem_free(asker);
}

static void forward(struct tracking *tracking,
                    const struct trial *trial,
                    uint64_t ticket,
                    enum endpoint_id id,
                    json_t *args)
{
    struct asker *asker = mem_alloc(sizeof *asker);
    *asker = (struct asker){ .tracking = tracking,
                             .ticket = ticket,
                             .endpoint = id,
                             .name = mem_strdup(trial->name) };
    tracking_forward(tracking, trial, id, args, on_forwarded, asker);
}

void tracking_on_reply(struct tracking *tracking, const struct Winnow__Reply *reply)
{
    forwards_on_reply(tracking->forwards, reply);
}

void tracking_on_peer_down(struct tracking *tracking)
{
    forwards_on_peer_down(tracking->forwards);
}

void tracking_go_on(struct tracking *tracking)
{
    forwards_go_on(tracking->forwards);
}

/* ---- the trial's part ---- */

struct trial *tracking_trial(const struct tracking *tracking, const char *name)
{
    return map_str_get(&tracking->agent->by_name, str_from(name));
}

/* The attempt whose token the request shows; NULL: nobody's. */
static struct trial *asker_of(struct tracking *tracking, struct http_request *request)
{
    AUTO_FREE char *token = http_token(request);
    char *dot = token != NULL ? strchr(token, '.') : NULL;
    if (dot == NULL) {
        return NULL;
    }
    AUTO_FREE char *name = mem_strndup(token, (size_t)(dot - token));
    AUTO_FREE char *expected = tracking_token(tracking, name);
    return http_token_eq(token, expected) ? tracking_trial(tracking, name) : NULL;
}

struct mirror *tracking_mirror(struct trial *trial)
{
    const struct sweep_spec *spec = trial->sweep->spec;
    VEC(struct mirror_text) params = {};
    if (trial->mirror != NULL) {
        return trial->mirror;
    }
    for (size_t i = 0; i < space_len_all(spec->space); i++) {
        struct value value =
            space_value(spec->space, i, space_at(spec->space, i, trial->start.x));
        AUTO_STRBUF struct strbuf text = STRBUF_INIT(PARAM_VALUE_BYTES_MAX);
        if (value.kind != VALUE_NONE) {
            value_print(value, &text);
            struct mirror_text param = { spec->space->params[i].name,
                                         strbuf_take(&text) };
            vec_push(&params, param);
        }
    }
    AUTO_FREE char *name = mem_printf("%s/%u", spec->name, trial->key.trial);
    struct mirror_config config = { .run_id = trial->run_id,
                                    .name = name,
                                    .experiment_id = trial->sweep->experiment_id,
                                    .experiment_location =
                                        trial->sweep->experiment_location,
                                    .start_ms = clock_wall().ms,
                                    .params = params.ptr,
                                    .params_len = params.len };
    memcpy(config.sweep_id.hex, trial->sweep->sweep_id, sizeof config.sweep_id.hex);
    trial->mirror = mirror_create(&config);
    for (size_t i = 0; i < params.len; i++) {
        char *owned = NULL;
        memcpy(&owned, &params.ptr[i].value, sizeof owned);
        mem_free(owned);
    }
    vec_fini(&params);
    return trial->mirror;
}

/* Before anything of the request is recorded. */
static bool has_room(const struct trial *trial, const struct mirror_answer *said)
{
    for (size_t i = 0; i < said->points.len; i++) {
        if (!metric_names_has_room(trial->names, str_from(said->points.ptr[i].key))) {
            return false;
        }
    }
    return true;
}

/* Points join the trial's others, so that they are judged and stored like them. */
static void record_points(struct trial *trial, const struct mirror_answer *said)
{
    VEC(struct agent_point) points = {};
    if (said->points.len > 0) {
        outputs_catch_up(trial); /* so that all trials see both in the same order */
    }
    for (size_t i = 0; i < said->points.len; i++) {
        const struct mirror_point *from = &said->points.ptr[i];
        struct agent_point point = {};
        if (metric_names_point(trial->names, str_from(from->key), &from->step,
                               &point)) {
            point.time_ms = from->time_ms;
            point.value = from->value;
            vec_push(&points, point);
        }
    }
    trial_record_points(trial, POINT_LOGGED, points.ptr, points.len);
    vec_fini(&points);
}

void tracking_record(struct trial *trial, enum endpoint_id id, const char *request)
{
    record_note(trial, NOTE_REQUEST, endpoint_get(id)->name, request);
}

static void record(struct trial *trial, const struct mirror_answer *said)
{
    record_points(trial, said);
    for (size_t i = 0; i < said->notes.len; i++) {
        const struct mirror_note *note = &said->notes.ptr[i];
        record_note(trial, note->is_tag ? NOTE_TAG : NOTE_PARAM, note->key,
                    note->value);
    }
    if (said->request != NULL) {
        tracking_record(trial, said->recorded, said->request);
    }
}

static void answer_endpoint(struct tracking *tracking,
                            struct trial *trial,
                            struct http_request *http,
                            enum endpoint_id id,
                            json_t *args)
{
    uint64_t ticket = http_request_id(http);
    uint8_t random[16];
    struct mirror_answer said = {};
    clock_entropy(random, sizeof random);
    struct mirror_request request = { .endpoint = id,
                                      .args = args,
                                      .time_ms = clock_wall().ms,
                                      .new_id = run_id_from_bytes(random) };
    mirror_ask(tracking_mirror(trial), &request, &said);
    for (size_t i = 0; i < said.relogged.len; i++) {
        logged_param_check(trial, said.relogged.ptr[i].key, said.relogged.ptr[i].value);
    }
    if (said.forward) {
        forward(tracking, trial, ticket, id, args);
    } else if (said.code != ERR_OK) {
        tracking_refuse(tracking, ticket, said.code, said.text);
    } else if (!has_room(trial, &said)) {
        AUTO_FREE char *words = mem_printf("more than %d metric names in one attempt",
                                           METRIC_NAMES_LOGGED_MAX);
        tracking_refuse(tracking, ticket, ERR_INVALID, words);
    } else {
        record(trial, &said);
        tracking_answer(tracking, ticket, mem_take(&said.text));
    }
    mirror_answer_fini(&said);
}

/* ---- requests ---- */

/* What programs ask before they begin, with or without a token; NULL: something else.
 */
static const char *greeting_of(const char *method, const char *path)
{
    return strcmp(method, "GET") != 0      ? NULL
           : strcmp(path, "/health") == 0  ? "OK"
           : strcmp(path, "/version") == 0 ? MLFLOW_VERSION
                                           : NULL;
}

static bool has_route(const char *method, const char *path)
{
    return greeting_of(method, path) != NULL || tracking_is_file(method, path)
           || endpoint_find(method, path) != EP_NR;
}

static void begin(void *ctx, struct http_request *request, struct http_body_plan *plan)
{
    struct tracking *tracking = ctx;
    const char *method = http_request_method(request);
    const char *path = http_request_path(request);
    const char *greeting = greeting_of(method, path);
    plan->bytes_max = JSON_BYTES_MAX;
    if (greeting != NULL) {
        struct http_answer answer = { .type = "text/plain",
                                      .body = mem_strdup(greeting),
                                      .body_len = strlen(greeting) };
        http_answer(tracking->server, http_request_id(request), &answer);
    } else if (asker_of(tracking, request) == NULL) {
        struct http_answer refusal = { .status = 401 };
        http_answer(tracking->server, http_request_id(request), &refusal);
    } else if (tracking_is_file(method, path) && strcmp(method, "PUT") == 0) {
        tracking_file_begin(tracking, plan);
    }
}

static void handle(void *ctx, struct http_request *request)
{
    struct tracking *tracking = ctx;
    struct err err = {};
    AUTO_JSON json_t *args = NULL;
    uint64_t ticket = http_request_id(request);
    const char *method = http_request_method(request);
    const char *path = http_request_path(request);
    struct trial *trial = asker_of(tracking, request);
    if (trial == NULL) { /* it ended while the body was arriving */
        struct http_answer refusal = { .status = 404 };
        http_answer(tracking->server, ticket, &refusal);
        return;
    }
    trial_speaks(trial);
    if (tracking_is_file(method, path)) {
        tracking_file(tracking, trial, request);
        return;
    }
    outputs_catch_up(trial); /* values that it printed before come first */
    enum endpoint_id id = endpoint_find(method, path);
    if (id == EP_NR) {
        http_reject_unrouted(tracking->server, request, has_route);
        return;
    }
    enum err_code code = http_args(request, &args, &err);
    if (code == ERR_OK) {
        code = secrets_mask_request(&trial->sweep->secrets, &args, &err);
    }
    if (code == ERR_OK) {
        endpoint_take_path(id, path, args);
        code = endpoint_check(id, args, &err);
    }
    if (code == ERR_OK && id == EP_ARTIFACT_LIST) {
        tracking_files_list(tracking, trial, ticket, args);
    } else if (code == ERR_OK) {
        answer_endpoint(tracking, trial, request, id, args);
    } else {
        tracking_refuse(tracking, ticket, code, err.msg);
    }
}

/* ---- life ---- */

enum err_code tracking_open(struct agent *agent, struct err *err)
{
    uint8_t random[SECRET_BYTES];
    struct tracking *tracking = mem_alloc(sizeof *tracking);
    clock_entropy(random, sizeof random);
    tracking->agent = agent;
    tracking->secret = run_id_from_bytes(random);
    struct http_config config = { .loop = agent->loop,
                                  .listen = TRACKING_HOST ":0",
                                  .cb = { .begin = begin, .handle = handle },
                                  .ctx = tracking };
    enum err_code code = http_server_create(&config, &tracking->server, err);
    if (code != ERR_OK) {
        mem_free(tracking);
        return code;
    }
    tracking->forwards = forwards_create(agent);
    tracking->url = mem_printf("http://%s", http_server_address(tracking->server));
    agent->tracking = tracking;
    return ERR_OK;
}

const char *tracking_url(const struct tracking *tracking)
{
    return tracking->url;
}

char *tracking_token(const struct tracking *tracking, const char *name)
{
    /* Hashed, so that a trial cannot derive another trial's token from its own. */
    struct blob_hash hash;
    AUTO_FREE char *text = mem_printf("%s.%s", name, tracking->secret.hex);
    blob_of_bytes(text, strlen(text), &hash);
    return mem_printf("%s.%.32s", name, hash.hex);
}

struct closing {
    struct tracking *tracking;
    void (*closed)(void *);
    void *ctx;
};

static void on_server_closed(void *ctx)
{
    struct closing closing = *(struct closing *)ctx;
    mem_free(ctx);
    mem_free(closing.tracking->url);
    mem_free(closing.tracking);
    closing.closed(closing.ctx);
}

static void on_forwards_closed(void *ctx)
{
    const struct closing *closing = ctx;
    http_server_close(closing->tracking->server, on_server_closed, ctx);
}

void tracking_close(struct tracking *tracking, void (*closed)(void *), void *ctx)
{
    struct closing closing = { .tracking = tracking, .closed = closed, .ctx = ctx };
    forwards_close(tracking->forwards, on_forwards_closed,
                   mem_dup(&closing, sizeof closing));
}
