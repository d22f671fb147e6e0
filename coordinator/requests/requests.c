/* SPDX-License-Identifier: Apache-2.0 */
/* requests.c – the verbs of clients.
 *
 * Owns: the table of verbs. Knows: the arguments of those that the engine or the shell
 * answer; look-ups go to the store unread. Does not know: sockets.
 *
 * Every error names the verb's argument; nothing happens on an error. */
#include "coordinator/requests/requests.h"

#include <string.h>

#include "base/assert.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "base/num.h"
#include "base/sys/clock.h"
#include "coordinator/coordinator_internal.h"
#include "coordinator/files/artifact_files.h"
#include "coordinator/files/s3_read.h"
#include "coordinator/notices.h"
#include "coordinator/peers/replies.h"
#include "coordinator/pool_jobs.h"
#include "coordinator/requests/bulk.h"
#include "coordinator/requests/explain.h"
#include "coordinator/requests/look.h"
#include "coordinator/requests/origin.h"
#include "coordinator/requests/track_many.h"
#include "store/store.h"

#ifndef WINNOW_VERSION
#define WINNOW_VERSION "0"
#endif

struct request {
    struct coordinator *c;
    struct session *session;
    uint64_t id;
    const char *verb;
    const char *args_text;
    struct str data;
    json_t *args;
};

/* Answers or hands on; on an error nothing was done and the caller answers. */
typedef enum err_code (*verb_fn)(const struct request *request, struct err *err);

static struct pending request_pending(const struct request *request)
{
    request->session->requests_open++;
    return (struct pending){ .peer = request->session->peer, .id = request->id };
}

/* ---- answered here ---- */

static void reply_json(const struct request *request, json_t *value)
{
    AUTO_FREE char *text = json_dump_line(value);
    replies_add_text(request->session, request->id, ERR_OK, text);
}

/* The answer of a verb without arguments. */
static enum err_code
reply_plain(const struct request *request, json_t *value, struct err *err)
{
    struct json_reader r = json_reader(request->args, err);
    if (json_reader_end(&r) == ERR_OK) {
        reply_json(request, value);
    }
    return r.code;
}

static enum err_code on_ping(const struct request *request, struct err *err)
{
    const struct coordinator *c = request->c;
    AUTO_JSON json_t *value = json_object_with("home_id", c->home_id);
    json_put_i64(value, "agents", (int64_t)engine_agents_connected(c->engine));
    json_put_i64(value, "attempts", (int64_t)engine_attempts_live(c->engine));
    if (coordinator_endpoint(c) != NULL) {
        json_put_str(value, "listen", coordinator_endpoint(c));
        json_put_bool(value, "keys", c->links[LINK_TCP].has_keys);
    }
    return reply_plain(request, value, err);
}

static enum err_code on_version(const struct request *request, struct err *err)
{
    char protocol[32];
    AUTO_JSON json_t *value = json_object();
    int len = snprintf(protocol, sizeof protocol, "%u.%u", CODEC_VERSION_MAJOR,
                       CODEC_VERSION_MINOR);
    ASSERT(len > 0);
    json_put_str(value, "program", "winnow " WINNOW_VERSION);
    json_put_str(value, "protocol", protocol);
    return reply_plain(request, value, err);
}

static enum err_code on_agents(const struct request *request, struct err *err)
{
    AUTO_JSON json_t *agents = look_agents(request->c);
    return reply_plain(request, agents, err);
}

static enum err_code on_pools(const struct request *request, struct err *err)
{
    AUTO_JSON json_t *pools = pool_jobs_json(request->c);
    return reply_plain(request, pools, err);
}

static enum err_code on_gauges(const struct request *request, struct err *err)
{
    AUTO_JSON json_t *gauges = look_gauges(request->c);
    return reply_plain(request, gauges, err);
}

/* ---- the tracking interface, as agents pass it on for their trials ---- */

/* Where the answer to a write goes. */
struct track_asker {
    struct coordinator *c;
    uint64_t peer;
};

static void on_tracked(void *ctx, uint64_t id, struct track_op *op)
{
    struct track_asker asker = *(struct track_asker *)ctx;
    struct session *session = sessions_find(&asker.c->sessions, asker.peer);
    mem_free(ctx);
    if (session != NULL) {
        session->requests_open--;
        replies_add_text(session, id, op->code, op->text);
    }
    track_op_destroy(op);
}

/* A key is proof of a name, so it is noted beside what the client says: alice@laptop.
 */
static void note_key(struct track_op *op, const struct session *session)
{
    if (session->user != NULL) {
        char *both = mem_printf("%s%s%s", op->user != NULL ? op->user : "",
                                op->user != NULL ? "@" : "", session->user);
        mem_free(op->user);
        op->user = both;
    }
}

static enum err_code on_track(const struct request *request, struct err *err)
{
    struct coordinator *c = request->c;
    struct track_op *op = NULL;
    enum err_code code = track_op_parse(request->args, &op, err);
    if (code == ERR_OK && endpoint_get(op->endpoint)->imports) {
        track_op_destroy(op);
        return err_set(err, ERR_DENIED, "this request is reserved for `winnow import`");
    }
    if (code != ERR_OK) {
        return code;
    }
    request->session->requests_open++;
    if (endpoint_get(op->endpoint)->writes) {
        struct track_asker asker = { .c = c, .peer = request->session->peer };
        note_key(op, request->session);
        op->who = request->session->who;
        tracking_add(c, op, on_tracked, mem_dup(&asker, sizeof asker), request->id);
        return ERR_OK;
    }
    track_op_destroy(op); /* it is read again on the pool's thread */
    code = queries_add(&c->queries, request->session->peer, request->id, QUERY_TRACK,
                       request->args_text, STR_LIT(""));
    request->session->requests_open -= code == ERR_OK ? 0 : 1;
    return code == ERR_OK ? code
                          : err_set(err, code, "more than %d requests are waiting",
                                    REQUESTS_QUERIES_MAX);
}

/* {"requests": [{"endpoint", "request"}, …]} */
static enum err_code on_track_many(const struct request *request, struct err *err)
{
    struct json_reader r = json_reader(request->args, err);
    const json_t *list = json_read_array(&r, "requests");
    if (json_reader_end(&r) != ERR_OK) {
        return r.code;
    }
    return track_many_start(request->c, request->session, request->id, list, NULL, err);
}

static enum err_code on_bulk(const struct request *request, struct err *err)
{
    return bulk_start(request->c, request->session, request->id, request->args, err);
}

/* ---- answered by the engine ---- */

uint64_t requests_token(struct coordinator *c, const struct pending *pending)
{
    uint64_t token = ++c->last_token;
    map_u64_set(&c->pending, token, mem_dup(pending, sizeof *pending));
    return token;
}

void requests_submit(struct coordinator *c,
                     const struct ev_submit *submit,
                     const struct pending *pending)
{
    struct event event = coordinator_event(c, EV_SUBMIT, pending->peer);
    uint8_t random[16];
    clock_entropy(random, sizeof random);
    struct pending noted = *pending;
    noted.is_submit = true;
    event.token = requests_token(c, &noted);
    event.as.submit = *submit;
    event.as.submit.run_id = run_id_from_bytes(random);
    coordinator_step(c, &event);
}

void requests_steer(struct coordinator *c,
                    const struct ev_steer *steer,
                    const struct pending *pending)
{
    struct event event = coordinator_event(c, EV_STEER, pending->peer);
    event.token = requests_token(c, pending);
    event.as.steer = *steer;
    coordinator_step(c, &event);
}

static enum err_code
sweep_size_check(const char *text, const char *mlproject, struct err *err)
{
    size_t len = strlen(text) + (mlproject != NULL ? strlen(mlproject) : 0);
    return len > COORDINATOR_SWEEP_BYTES_MAX ? err_set(
               err, ERR_TOOBIG,
               "the sweep file and MLproject have %zu bytes together; the limit is %zu",
               len, COORDINATOR_SWEEP_BYTES_MAX)
                                             : ERR_OK;
}

enum err_code requests_submit_check(const struct coordinator *c,
                                    const struct ev_submit *submit,
                                    struct err *err)
{
    enum err_code code = sweep_size_check(submit->text, submit->mlproject, err);
    if (code != ERR_OK) {
        return code;
    }
    if (submit->directory[0] != '/' || strlen(submit->directory) > PATH_BYTES_MAX) {
        return err_set(err, ERR_INVALID, "directory: expected an absolute path");
    }
    return sweep_experiments_check(c->home, submit->text, err);
}

/* Holders of keys and of the HTTP token may use agents, but they are not the user who
 * started the coordinator. */
static enum err_code
check_acts(const struct request *request, const char *text, struct err *err)
{
    const struct session *session = request->session;
    bool by_http = session->answer != NULL;
    bool stranger = by_http ? request->c->http_has_token : session->user != NULL;
    if (!stranger || text == NULL || !spec_text_acts_here(text, strlen(text))) {
        return ERR_OK;
    }
    return err_set(
        err, ERR_DENIED,
        "only the coordinator's own user may define pools, or commands and variables "
        "in notify: use --home on its machine, or notify a plain url");
}

static enum err_code on_submit(const struct request *request, struct err *err)
{
    AUTO_ORIGIN_ARGS struct origin_args held = { .tags = NULL };
    struct ev_submit submit = { .source = "sweep.yaml",
                                .user = request->session->user };
    struct json_reader r = json_reader(request->args, err);
    submit.text = json_read_str(&r, "text");
    submit.text_len = strlen(submit.text);
    submit.directory = json_read_str(&r, "directory");
    json_read_opt_str(&r, "source", &submit.source);
    json_read_opt_str(&r, "mlproject", &submit.mlproject);
    json_read_opt_bool(&r, "new", &submit.force_new);
    json_read_opt_str(&r, "imports", &submit.imports);
    json_read_opt_str(&r, "imports_error", &submit.imports_error);
    origin_read(&r, request->c->home, &held, &submit.origin);
    enum err_code code = json_reader_end(&r);
    if (code == ERR_OK) {
        code = requests_submit_check(request->c, &submit, err);
    }
    if (code == ERR_OK) {
        code = check_acts(request, submit.text, err);
    }
    if (code == ERR_OK) {
        struct pending pending = request_pending(request);
        requests_submit(request->c, &submit, &pending);
    }
    return code;
}

static void check_cause(struct json_reader *r, const char *cause)
{
    if (strlen(cause) > CAUSE_BYTES_MAX) {
        json_reader_fail(r, ERR_TOOBIG, "cause: more than %d bytes", CAUSE_BYTES_MAX);
    }
}

/* Which sweep, and why. */
static void read_target(struct json_reader *r, struct ev_steer *ev)
{
    ev->sweep = json_read_str(r, "sweep");
    json_read_opt_str(r, "cause", &ev->cause);
    check_cause(r, ev->cause);
}

/* Steers, unless something was wrong with the arguments. */
static enum err_code steer_read(const struct request *request,
                                struct json_reader *r,
                                const struct ev_steer *ev)
{
    if (json_reader_end(r) == ERR_OK) {
        struct pending pending = request_pending(request);
        requests_steer(request->c, ev, &pending);
    }
    return r->code;
}

static enum err_code
steer(const struct request *request, enum steer_verb verb, struct err *err)
{
    struct ev_steer ev = { .verb = verb, .cause = "by user" };
    struct json_reader r = json_reader(request->args, err);
    read_target(&r, &ev);
    json_read_opt_bool(&r, "drain", &ev.drain);
    if (ev.drain && verb != STEER_STOP) {
        json_reader_fail(&r, ERR_INVALID, "drain: only valid with 'stop'");
    }
    return steer_read(request, &r, &ev);
}

static enum err_code on_drain(const struct request *request, struct err *err)
{
    struct coordinator *c = request->c;
    struct ev_drain drain = { .cause = "by user" };
    struct json_reader r = json_reader(request->args, err);
    drain.agent = json_read_str(&r, "agent");
    json_read_opt_bool(&r, "undo", &drain.undo);
    json_read_opt_str(&r, "cause", &drain.cause);
    check_cause(&r, drain.cause);
    if (json_reader_end(&r) == ERR_OK) {
        struct pending pending = request_pending(request);
        struct event event = coordinator_event(c, EV_DRAIN, pending.peer);
        event.token = requests_token(c, &pending);
        event.as.drain = drain;
        coordinator_step(c, &event);
    }
    return r.code;
}

/* "trials": [[first, last], …]; their number. */
static size_t read_ranges(struct json_reader *r,
                          struct trial_range ranges[RETRY_RANGES_MAX])
{
    const json_t *list = NULL;
    json_read_opt_array(r, "trials", &list);
    size_t len = json_array_size(list);
    if (len > RETRY_RANGES_MAX) {
        json_reader_fail(r, ERR_TOOBIG, "trials: more than %d ranges",
                         RETRY_RANGES_MAX);
        return 0;
    }
    for (size_t i = 0; i < len; i++) {
        const json_t *pair = json_array_get(list, i);
        const json_t *first = json_array_get(pair, 0);
        const json_t *last = json_array_get(pair, 1);
        bool good =
            json_is_integer(first) && json_is_integer(last)
            && u32_from_i64(json_integer_value(first), &ranges[i].first) == ERR_OK
            && u32_from_i64(json_integer_value(last), &ranges[i].last) == ERR_OK;
        if (!good) {
            json_reader_fail(r, ERR_INVALID, "trials[%zu]: expected two numbers", i);
        }
    }
    return len;
}

/* "states": ["failed", …] */
static unsigned read_states(struct json_reader *r)
{
    const json_t *list = NULL;
    unsigned states = 0;
    json_read_opt_array(r, "states", &list);
    for (size_t i = 0; i < json_array_size(list) && r->code == ERR_OK; i++) {
        const char *text = json_string_value(json_array_get(list, i));
        enum trial_state state = TRIAL_STATE_NR;
        r->code = trial_state_parse(text != NULL ? text : "", &state, r->err);
        states |= r->code == ERR_OK ? 1u << state : 0;
    }
    return states;
}

static enum err_code on_retry(const struct request *request, struct err *err)
{
    struct trial_range ranges[RETRY_RANGES_MAX];
    struct ev_steer ev = { .verb = STEER_RETRY,
                           .cause = "retried by user",
                           .retry.ranges = ranges };
    struct json_reader r = json_reader(request->args, err);
    read_target(&r, &ev);
    json_read_opt_str(&r, "where", &ev.retry.where);
    json_read_opt_bool(&r, "dry_run", &ev.retry.dry_run);
    ev.retry.states = read_states(&r);
    ev.retry.ranges_len = read_ranges(&r, ranges);
    return steer_read(request, &r, &ev);
}

/* "trials": [N, …] */
static size_t read_numbers(struct json_reader *r, uint32_t numbers[RUNS_MAX])
{
    const json_t *list = NULL;
    json_read_opt_array(r, "trials", &list);
    size_t len = json_array_size(list);
    if (len > RUNS_MAX) {
        json_reader_fail(r, ERR_TOOBIG, "trials: at most %u are allowed", RUNS_MAX);
        return 0;
    }
    for (size_t i = 0; i < len; i++) {
        const json_t *number = json_array_get(list, i);
        if (!json_is_integer(number)
            || u32_from_i64(json_integer_value(number), &numbers[i]) != ERR_OK) {
            json_reader_fail(r, ERR_INVALID, "trials[%zu]: expected a trial number", i);
        }
    }
    return len;
}

static enum err_code on_confirm(const struct request *request, struct err *err)
{
    uint32_t numbers[RUNS_MAX] = { 0 };
    struct ev_steer ev = { .verb = STEER_CONFIRM,
                           .cause = "confirmed by user",
                           .confirm = { .trials = numbers, .best = 5, .runs = 5 } };
    struct json_reader r = json_reader(request->args, err);
    read_target(&r, &ev);
    ev.confirm.trials_len = read_numbers(&r, numbers);
    json_read_opt_u32(&r, "best", &ev.confirm.best);
    json_read_opt_u32(&r, "repeats", &ev.confirm.runs);
    if (ev.confirm.best == 0 || ev.confirm.runs == 0 || ev.confirm.runs >= RUNS_MAX) {
        json_reader_fail(&r, ERR_INVALID,
                         "'best' must be at least 1, and 'repeats' from 1 to 31");
    }
    return steer_read(request, &r, &ev);
}

static enum err_code on_reproduce(const struct request *request, struct err *err)
{
    uint8_t random[16];
    struct ev_steer ev = { .verb = STEER_REPRODUCE,
                           .cause = "by user",
                           .user = request->session->user };
    struct json_reader r = json_reader(request->args, err);
    ev.sweep = json_read_str(&r, "sweep");
    if (u32_from_i64(json_read_i64(&r, "trial"), &ev.trial) != ERR_OK) {
        json_reader_fail(&r, ERR_INVALID, "trial: expected a trial number");
    }
    clock_entropy(random, sizeof random);
    ev.run_id = run_id_from_bytes(random);
    return steer_read(request, &r, &ev);
}

/* {"sweep", "cause"?, "points": […]}; the engine looks at the points. */
static enum err_code
on_points(const struct request *request, enum steer_verb verb, struct err *err)
{
    struct ev_steer ev = { .verb = verb, .cause = "by user" };
    struct json_reader r = json_reader(request->args, err);
    read_target(&r, &ev);
    const json_t *points = json_read_array(&r, "points");
    AUTO_FREE char *text = points != NULL ? json_dump_line(points) : NULL;
    ev.points = text;
    ev.points_len = text != NULL ? strlen(text) : 0;
    return steer_read(request, &r, &ev);
}

static enum err_code on_enqueue(const struct request *request, struct err *err)
{
    return on_points(request, STEER_ENQUEUE, err);
}

static enum err_code on_import(const struct request *request, struct err *err)
{
    return on_points(request, STEER_IMPORT, err);
}

static enum err_code on_edit(const struct request *request, struct err *err)
{
    AUTO_ORIGIN_ARGS struct origin_args held = { .tags = NULL };
    struct ev_steer ev = { .verb = STEER_EDIT,
                           .cause = "edited by user",
                           .edit.source = "sweep.yaml" };
    struct json_reader r = json_reader(request->args, err);
    read_target(&r, &ev);
    ev.edit.text = json_read_str(&r, "text");
    json_read_opt_str(&r, "source", &ev.edit.source);
    json_read_opt_str(&r, "mlproject", &ev.edit.mlproject);
    json_read_opt_u32(&r, "revision", &ev.edit.revision);
    json_read_opt_bool(&r, "resume", &ev.edit.resume);
    json_read_opt_bool(&r, "dry_run", &ev.edit.dry_run);
    origin_read(&r, request->c->home, &held, &ev.edit.origin);
    if (r.code == ERR_OK) {
        r.code = sweep_size_check(ev.edit.text, ev.edit.mlproject, err);
    }
    if (r.code == ERR_OK) {
        r.code = check_acts(request, ev.edit.text, err);
    }
    return steer_read(request, &r, &ev);
}

static enum err_code on_pause(const struct request *request, struct err *err)
{
    return steer(request, STEER_PAUSE, err);
}

static enum err_code on_resume(const struct request *request, struct err *err)
{
    return steer(request, STEER_RESUME, err);
}

static enum err_code on_stop(const struct request *request, struct err *err)
{
    return steer(request, STEER_STOP, err);
}

/* Pools act in the name of the coordinator's user. */
static enum err_code on_pool(const struct request *request, struct err *err)
{
    static const char *const verbs[] = { [POOL_VERB_ADD] = "add",
                                         [POOL_VERB_START] = "start",
                                         [POOL_VERB_STOP] = "stop",
                                         [POOL_VERB_REMOVE] = "remove" };
    struct coordinator *c = request->c;
    struct ev_pool pool = { .verb = POOL_VERB_NR, .cause = "by user" };
    struct json_reader r = json_reader(request->args, err);
    const char *verb = json_read_str(&r, "do");
    json_read_opt_str(&r, "pool", &pool.name);
    json_read_opt_str(&r, "text", &pool.text);
    for (size_t i = 0; i < ARRAY_LEN(verbs); i++) {
        pool.verb = strcmp(verb, verbs[i]) == 0 ? (enum pool_verb)i : pool.verb;
    }
    if (pool.verb == POOL_VERB_NR
        || (pool.verb == POOL_VERB_ADD ? pool.text : pool.name) == NULL) {
        json_reader_fail(
            &r, ERR_INVALID,
            "expected add with 'text', or start, stop, remove with 'pool'");
    }
    if (json_reader_end(&r) == ERR_OK) {
        r.code = check_acts(request, "pools: []", err);
    }
    if (r.code == ERR_OK) {
        struct pending pending = request_pending(request);
        struct event event = coordinator_event(c, EV_POOL, pending.peer);
        event.token = requests_token(c, &pending);
        event.as.pool = pool;
        coordinator_step(c, &event);
    }
    return r.code;
}

/* Whoever reads the store next must find there what this says; but not while the disk
 * is full, which is what people may be asking about. */
static void reply_when_written(const struct request *request, const json_t *value)
{
    struct coordinator *c = request->c;
    char *text = json_dump_line(value);
    if (c->disk_full) {
        replies_add(request->session, request->id, ERR_OK, text, strlen(text));
        return;
    }
    struct pending pending = request_pending(request);
    struct effect effect = { .kind = FX_REPLY,
                             .after_commit = true,
                             .as.reply = { .token = requests_token(c, &pending),
                                           .text = text } };
    vec_push(&c->effects.list, effect);
}

/* Looked at in the engine's present: a tick brings it there. */
static enum err_code on_explain(const struct request *request, struct err *err)
{
    struct coordinator *c = request->c;
    int64_t number = -1;
    AUTO_JSON json_t *answer = NULL;
    struct json_reader r = json_reader(request->args, err);
    const char *sweep = json_read_str(&r, "sweep");
    json_read_opt_i64(&r, "trial", &number);
    bool is_trial = json_object_get(request->args, "trial") != NULL;
    if (is_trial && (number < 0 || number > TRIALS_MAX)) {
        json_reader_fail(&r, ERR_INVALID, "trial: expected a trial number");
    }
    enum err_code code = json_reader_end(&r);
    if (code != ERR_OK) {
        return code;
    }
    uint32_t trial = is_trial ? (uint32_t)number : 0;
    struct event tick = coordinator_event(c, EV_TICK, 0);
    coordinator_step(c, &tick);
    code = explain_json(c->engine, sweep, is_trial ? &trial : NULL, &answer, err);
    if (code == ERR_OK) {
        notices_explain(c, sweep, answer);
        reply_when_written(request, answer);
    }
    return code;
}

static enum err_code on_remove(const struct request *request, struct err *err)
{
    struct json_reader r = json_reader(request->args, err);
    struct removal *removal = removal_read(&r);
    enum err_code code = removal == NULL
                             ? r.code
                             : removals_add(request->c, removal, request->session->peer,
                                            request->id, err);
    request->session->requests_open += code == ERR_OK ? 1 : 0;
    return code;
}

/* ---- answered by the store ---- */

static enum err_code on_query(const struct request *request, struct err *err)
{
    if (queries_add(&request->c->queries, request->session->peer, request->id,
                    request->verb, request->args_text, STR_LIT(""))
        != ERR_OK) {
        return err_set(err, ERR_AGAIN, "more than %d requests are waiting",
                       REQUESTS_QUERIES_MAX);
    }
    request->session->requests_open++;
    return ERR_OK;
}

/* ---- files ---- */

/* Of a home with a bucket the bytes may have to come from there. */
static enum err_code on_artifact_bytes(const struct request *request, struct err *err)
{
    struct coordinator *c = request->c;
    struct artifact_piece piece;
    if (c->s3_reads == NULL) {
        return on_query(request, err);
    }
    enum err_code code = artifact_piece_parse(request->args, &piece, err);
    if (code != ERR_OK) {
        return code;
    }
    if (!s3_reads_add(c->s3_reads, request->session->peer, request->id, &piece)) {
        return err_set(err, ERR_AGAIN, "too many files are being read");
    }
    request->session->requests_open++;
    return ERR_OK;
}

/* Written apart from the look-ups: finishing a large file takes seconds. */
static enum err_code on_blob(const struct request *request, struct err *err)
{
    struct queries *packages = &request->c->packages;
    if (packages->waiting.len >= REQUESTS_PIECES_MAX
        || queries_add(packages, request->session->peer, request->id, request->verb,
                       request->args_text, request->data)
               != ERR_OK) {
        return err_set(err, ERR_AGAIN, "more than %d chunks are waiting",
                       REQUESTS_PIECES_MAX);
    }
    request->session->requests_open++;
    return ERR_OK;
}

/* X(verb, handler) */
#define VERBS(X)                                                                       \
    X(ping, on_ping)                                                                   \
    X(version, on_version)                                                             \
    X(gc, on_blob)                                                                     \
    X(blob, on_blob)                                                                   \
    X(artifact_put, on_blob)                                                           \
    X(submit, on_submit)                                                               \
    X(pause, on_pause)                                                                 \
    X(resume, on_resume)                                                               \
    X(stop, on_stop)                                                                   \
    X(reproduce, on_reproduce)                                                         \
    X(retry, on_retry)                                                                 \
    X(confirm, on_confirm)                                                             \
    X(enqueue, on_enqueue)                                                             \
    X(import, on_import)                                                               \
    X(edit, on_edit)                                                                   \
    X(remove, on_remove)                                                               \
    X(explain, on_explain)                                                             \
    X(ls, on_query)                                                                    \
    X(show, on_query)                                                                  \
    X(revisions, on_query)                                                             \
    X(trials, on_query)                                                                \
    X(best, on_query)                                                                  \
    X(runs, on_query)                                                                  \
    X(descendants, on_query)                                                           \
    X(lineage, on_query)                                                               \
    X(metrics, on_query)                                                               \
    X(log, on_query)                                                                   \
    X(logs, on_query)                                                                  \
    X(artifacts, on_query)                                                             \
    X(outputs, on_query)                                                               \
    X(artifact_bytes, on_artifact_bytes)                                               \
    X(progress, on_query)                                                              \
    X(summary, on_query)                                                               \
    X(resolve, on_query)                                                               \
    X(history, on_query)                                                               \
    X(events, on_query)                                                                \
    X(drain, on_drain)                                                                 \
    X(agents, on_agents)                                                               \
    X(pools, on_pools)                                                                 \
    X(pool, on_pool)                                                                   \
    X(gauges, on_gauges)                                                               \
    X(track, on_track)                                                                 \
    X(track_many, on_track_many)                                                       \
    X(bulk, on_bulk)                                                                   \
    X(experiments, on_query)                                                           \
    X(tree, on_query)                                                                  \
    X(groups, on_query)                                                                \
    X(keys, on_query)                                                                  \
    X(search, on_query)                                                                \
    X(search_trials, on_query)                                                         \
    X(order, on_query)                                                                 \
    X(rows, on_query)                                                                  \
    X(columns, on_query)                                                               \
    X(importance, on_query)                                                            \
    X(results, on_query)                                                               \
    X(effects, on_query)                                                               \
    X(failures, on_query)                                                              \
    X(findings, on_query)                                                              \
    X(curves, on_query)                                                                \
    X(timeline, on_query)                                                              \
    X(names, on_query)                                                                 \
    X(deleted, on_query)

#define VERB_NAME(verb, handler) #verb,
#define VERB_FN(verb, handler)   handler,
static const char *const VERB_NAMES[] = { VERBS(VERB_NAME) };
static const verb_fn VERB_FNS[] = { VERBS(VERB_FN) };

static enum err_code verb_find(const char *verb, verb_fn *fn_out, struct err *err)
{
    for (size_t i = 0; i < ARRAY_LEN(VERB_NAMES); i++) {
        if (strcmp(VERB_NAMES[i], verb) == 0) {
            *fn_out = VERB_FNS[i];
            return ERR_OK;
        }
    }
    const char *near = str_nearest(str_from(verb), VERB_NAMES, ARRAY_LEN(VERB_NAMES));
    return near == NULL
               ? err_set(err, ERR_UNSUPPORTED, "unknown verb '%.64s'", verb)
               : err_set(err, ERR_UNSUPPORTED,
                         "unknown verb '%.64s', did you mean '%s'?", verb, near);
}

static enum err_code request_run(struct request *request, struct err *err)
{
    verb_fn fn = NULL;
    const struct session *session = request->session;
    /* HTTP's own limit of connections bounds what comes from inside. */
    if (session->answer == NULL && session->requests_open >= REQUESTS_PER_CLIENT_MAX) {
        return err_set(err, ERR_AGAIN, "more than %d requests are open",
                       REQUESTS_PER_CLIENT_MAX);
    }
    if (request->verb == NULL) {
        return err_set(err, ERR_INVALID, "the request has no 'verb' field");
    }
    enum err_code code = verb_find(request->verb, &fn, err);
    if (code != ERR_OK) {
        return code;
    }
    if (fn == on_query || fn == on_blob) { /* the pool's thread reads the arguments */
        return fn(request, err);
    }
    AUTO_JSON json_t *args = NULL;
    code = json_parse(request->args_text, strlen(request->args_text), &args, err);
    request->args = args;
    return code == ERR_OK ? fn(request, err) : code;
}

void requests_handle(struct coordinator *c,
                     struct session *session,
                     uint64_t id,
                     struct request_words words)
{
    struct request request = { .c = c,
                               .session = session,
                               .id = id,
                               .verb = words.verb,
                               .args_text = words.args != NULL ? words.args : "{}",
                               .data = words.data };
    struct err err = { 0 };
    enum err_code code = request_run(&request, &err);
    if (code != ERR_OK) {
        replies_add_text(session, id, code, err.msg);
    }
}
