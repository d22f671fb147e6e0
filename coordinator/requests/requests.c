/* SPDX-License-Identifier: Apache-2.0 */
/* requests.c – the verbs of clients.
 *
 * Dispatches the rows of requests.def, and answers those that do not need the engine
 * (see control_verbs.c). Queries go to the store unread. Does not know: sockets.
 *
 * Every error names the verb's argument; nothing happens on an error. */
#include "coordinator/requests/requests.h"

#include "coordinator/files/artifact_files.h"
#include "coordinator/files/files.h"
#include "coordinator/peers/replies.h"
#include "coordinator/pool_jobs.h"
#include "coordinator/requests/explain.h"
#include "coordinator/requests/internal.h"
#include "coordinator/requests/look.h"
#include "store/store.h"

#ifndef WINNOW_VERSION
#define WINNOW_VERSION "0"
#endif

/* One of the handlers that internal.h declares. */
typedef enum err_code (*verb_fn)(const struct request *request, struct err *err);

struct pending request_pending(const struct request *request)
{
    request->session->requests_open++;
    return (struct pending){ .peer = request->session->peer,
                             .id = request->id,
                             .who = *request->who };
}

static struct query_caller query_caller_of(const struct request *request)
{
    return (struct query_caller){ request->who, request->session->peer, request->id };
}

/* ---- answered here ---- */

void request_reply(const struct request *request, const json_t *value)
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
        request_reply(request, value);
    }
    return r.code;
}

enum err_code on_ping(const struct request *request, struct err *err)
{
    const struct coordinator *c = request->c;
    AUTO_JSON json_t *value = json_object_with("home_id", c->home_id);
    json_put_i64(value, "agents", (int64_t)engine_agents_connected(c->engine));
    json_put_i64(value, "attempts", (int64_t)engine_attempts_live(c->engine));
    json_put_i64(value, "commits", (int64_t)c->commits - c->committing);
    if (coordinator_endpoint(c) != NULL) {
        json_put_str(value, "listen", coordinator_endpoint(c));
        json_put_bool(value, "keys", c->links[LINK_TCP].has_keys);
    }
    if (c->holds.is_on_demand) {
        json_put_bool(value, "on_demand", true);
    }
    return reply_plain(request, value, err);
}

enum err_code on_version(const struct request *request, struct err *err)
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

enum err_code on_agents(const struct request *request, struct err *err)
{
    AUTO_JSON json_t *agents = look_agents(request->c, request->who);
    return reply_plain(request, agents, err);
}

enum err_code on_pools(const struct request *request, struct err *err)
{
    AUTO_SWEEP_SCOPE struct sweep_scope scope =
        sweep_scope_of(request->c, request->who);
    AUTO_JSON json_t *pools = pool_jobs_json(request->c, &scope);
    return reply_plain(request, pools, err);
}

enum err_code on_waiting(const struct request *request, struct err *err)
{
    struct coordinator *c = request->c;
    struct event tick = coordinator_event(c, EV_TICK, 0);
    coordinator_step(c, &tick);
    AUTO_SWEEP_SCOPE struct sweep_scope scope = sweep_scope_of(c, request->who);
    AUTO_JSON json_t *reasons = waiting_json(c->engine, &scope);
    return reply_plain(request, reasons, err);
}

enum err_code on_gauges(const struct request *request, struct err *err)
{
    AUTO_JSON json_t *gauges = look_gauges(request->c, request->who);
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

/* A key proves a name, so it is recorded with the claimed user: alice@laptop. */
static void note_key(struct track_op *op, const struct session *session)
{
    if (session->user != NULL) {
        char *both = mem_printf("%s%s%s", op->user != NULL ? op->user : "",
                                op->user != NULL ? "@" : "", session->user);
        mem_free(op->user);
        op->user = both;
    }
}

enum err_code on_track(const struct request *request, struct err *err)
{
    struct coordinator *c = request->c;
    struct track_op *op = NULL;
    enum err_code code = track_op_parse(request->args, &op, err);
    if (code == ERR_OK && endpoint_get(op->endpoint)->imports) {
        code = err_set(err, ERR_DENIED, "this request is reserved for `winnow import`");
    }
    code = code == ERR_OK ? request_authorize_op(request, op, err) : code;
    if (code != ERR_OK) {
        track_op_destroy(op);
        return code;
    }
    request->session->requests_open++;
    if (endpoint_get(op->endpoint)->writes) {
        struct track_asker asker = { .c = c, .peer = request->session->peer };
        note_key(op, request->session);
        tracking_add(c, op, on_tracked, mem_dup(&asker, sizeof asker), request->id);
        return ERR_OK;
    }
    track_op_destroy(op); /* it is read again on the pool's thread */
    code = queries_add(&c->queries, query_caller_of(request), QUERY_TRACK,
                       request->args_text, STR_LIT(""));
    request->session->requests_open -= code == ERR_OK ? 0 : 1;
    return code == ERR_OK ? code
                          : err_set(err, code, "more than %d requests are waiting",
                                    REQUESTS_QUERIES_MAX);
}

/* {"requests": [{"endpoint", "request"}, …]} */
enum err_code on_track_many(const struct request *request, struct err *err)
{
    struct json_reader r = json_reader(request->args, err);
    const json_t *list = json_read_array(&r, "requests");
    if (json_reader_end(&r) != ERR_OK) {
        return r.code;
    }
    return track_many_start(request, list, NULL, err);
}

/* ---- answered by the store ---- */

enum err_code on_query(const struct request *request, struct err *err)
{
    if (queries_add(&request->c->queries, query_caller_of(request), request->verb,
                    request->args_text, STR_LIT(""))
        != ERR_OK) {
        return err_set(err, ERR_AGAIN, "more than %d requests are waiting",
                       REQUESTS_QUERIES_MAX);
    }
    request->session->requests_open++;
    return ERR_OK;
}

/* ---- files ---- */

/* `text` has the request's arguments if the caller may read the file. */
static void on_hash_checked(
    void *ctx, uint64_t peer, uint64_t id, enum err_code code, char *text, size_t len)
{
    struct coordinator *c = ctx;
    struct artifact_piece piece;
    struct err err = {};
    AUTO_JSON json_t *args = NULL;
    code = code == ERR_OK ? json_parse(text, len, &args, &err)
                          : err_set(&err, code, "%s", text);
    mem_free(text);
    code = code == ERR_OK ? artifact_piece_parse(args, &piece, &err) : code;
    if (code == ERR_OK
        && (c->s3_reads == NULL || !s3_reads_add(c->s3_reads, peer, id, &piece))) {
        code = err_set(&err, ERR_AGAIN, "too many files are being read");
    }
    if (code != ERR_OK) {
        c->queries.done(c, peer, id, code, mem_strdup(err.msg), strlen(err.msg));
    }
}

/* Of a home with a bucket the bytes may have to come from there. */
enum err_code on_artifact_bytes(const struct request *request, struct err *err)
{
    if (request->c->s3_reads == NULL) {
        return on_query(request, err);
    }
    if (queries_add_then(&request->c->queries, query_caller_of(request),
                         QUERY_HASH_CHECK, request->args_text, on_hash_checked)
        != ERR_OK) {
        return err_set(err, ERR_AGAIN, "too many files are being read");
    }
    request->session->requests_open++;
    return ERR_OK;
}

/* Written apart from the look-ups: finishing a large file takes seconds. */
enum err_code on_blob(const struct request *request, struct err *err)
{
    struct queries *packages = &request->c->packages;
    if (packages->waiting.len >= REQUESTS_PIECES_MAX
        || queries_add(packages, query_caller_of(request), request->verb,
                       request->args_text, request->data)
               != ERR_OK) {
        return err_set(err, ERR_AGAIN, "more than %d chunks are waiting",
                       REQUESTS_PIECES_MAX);
    }
    request->session->requests_open++;
    return ERR_OK;
}

static const verb_fn VERB_FNS[] = {
#define REQUEST(name, handler, ...) handler,
#include "core/requests.def"
};

static enum err_code request_run(struct request *request, struct err *err)
{
    enum verb_id id = VERB_NR;
    const struct session *session = request->session;
    /* HTTP's own limit of connections bounds what comes from inside. */
    if (session->answer == NULL && session->requests_open >= REQUESTS_PER_CLIENT_MAX) {
        return err_set(err, ERR_AGAIN, "more than %d requests are open",
                       REQUESTS_PER_CLIENT_MAX);
    }
    if (request->verb == NULL) {
        return err_set(err, ERR_INVALID, "the request has no 'verb' field");
    }
    enum err_code code = verb_find(request->verb, &id, err);
    if (code != ERR_OK) {
        return code;
    }
    verb_fn fn = VERB_FNS[id];
    AUTO_JSON json_t *args = NULL;
    if (fn != on_query && fn != on_blob) { /* else the pool's thread parses them */
        code = json_parse(request->args_text, strlen(request->args_text), &args, err);
    }
    request->args = args;
    code = code == ERR_OK ? request_authorize(request, id, err) : code;
    return code == ERR_OK ? fn(request, err) : code;
}

void requests_handle(struct coordinator *c,
                     struct session *session,
                     uint64_t id,
                     struct request_words words)
{
    struct request request = { .c = c,
                               .session = session,
                               .who = words.who,
                               .id = id,
                               .verb = words.verb,
                               .args_text = words.args != NULL ? words.args : "{}",
                               .data = words.data };
    struct err err = {};
    enum err_code code = request_run(&request, &err);
    if (code != ERR_OK) {
        replies_add_text(session, id, code, err.msg);
    }
}
