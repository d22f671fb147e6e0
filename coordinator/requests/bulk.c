/* SPDX-License-Identifier: Apache-2.0 */
/* bulk.c – turns a bulk request into one request of MLflow's API for each run, so that
 * the same rules apply, and summarizes their outcomes. Deleting and restoring also
 * change nested runs, so the store's `bulk_plan` query chooses their requests. */

#include "base/json_reader.h"
#include "coordinator/peers/replies.h"
#include "coordinator/requests/internal.h"
#include "core/tracking/endpoint.h"
#include "store/store.h"

/* Bounds the time for which other writes queue behind one request. */
#define BULK_RUNS_MAX 10000

static const struct action {
    const char *name;
    enum endpoint_id endpoint;
    bool has_key, has_value;
} actions[] = {
    { "tag", EP_RUN_SET_TAG, true, true },
    { "untag", EP_RUN_DELETE_TAG, true, false },
    { "delete", EP_RUN_DELETE, false, false },
    { "restore", EP_RUN_RESTORE, false, false },
};

struct bulk {
    const struct action *action;
    const char *key, *value;
    bool dry_run;
};

static const struct action *find_action(const char *name)
{
    for (size_t i = 0; i < ARRAY_LEN(actions); i++) {
        if (strcmp(actions[i].name, name) == 0) {
            return &actions[i];
        }
    }
    return NULL;
}

static struct bulk read_bulk(struct json_reader *args)
{
    struct bulk bulk = { .action = NULL };
    const char *name = json_read_str(args, "action");
    json_read_opt_str(args, "key", &bulk.key);
    json_read_opt_str(args, "value", &bulk.value);
    json_read_opt_bool(args, "dry_run", &bulk.dry_run);
    bulk.action = find_action(name);
    if (bulk.action == NULL) {
        json_reader_fail(args, ERR_INVALID,
                         "action: expected tag, untag, delete or restore, got '%.40s'",
                         name);
    } else if (bulk.action->has_key != (bulk.key != NULL)) {
        json_reader_fail(args, ERR_INVALID, "key: %s for '%s'",
                         bulk.key == NULL ? "required" : "not valid", name);
    } else if (!bulk.action->has_value && bulk.value != NULL) {
        json_reader_fail(args, ERR_INVALID, "value: not valid for '%s'", name);
    } else if (bulk.action->has_key && bulk.dry_run) {
        json_reader_fail(args, ERR_INVALID, "dry_run: not valid for '%s'", name);
    }
    return bulk;
}

/* The ids as the keys of an object, so that each occurs once; new reference. */
static json_t *read_run_ids(struct json_reader *args)
{
    const json_t *list = json_read_array(args, "run_ids");
    json_t *ids = json_object();
    if (json_array_size(list) > BULK_RUNS_MAX) {
        json_reader_fail(args, ERR_INVALID, "run_ids: at most %d per request",
                         BULK_RUNS_MAX);
    }
    for (size_t i = 0; i < json_array_size(list) && args->code == ERR_OK; i++) {
        const char *id = json_string_value(json_array_get(list, i));
        if (id != NULL) {
            json_put(ids, id, json_null());
        } else {
            json_reader_fail(args, ERR_INVALID, "run_ids[%zu]: expected a string", i);
        }
    }
    return ids;
}

/* `changed`: the number of runs that it changes if it succeeds. */
static json_t *
single_request(const struct bulk *bulk, const char *run_id, int64_t changed)
{
    json_t *request = json_object_with("run_id", run_id);
    json_put_optional(request, "key", bulk->key);
    json_put_optional(request, "value", bulk->value);
    json_t *single =
        json_object_with("endpoint", endpoint_get(bulk->action->endpoint)->name);
    json_put(single, "request", request);
    json_put_i64(single, "changed", changed);
    return single;
}

static json_t *requests_of_ids(const struct bulk *bulk, json_t *ids)
{
    json_t *requests = json_array();
    for (void *at = json_object_iter(ids); at != NULL;
         at = json_object_iter_next(ids, at)) {
        json_push(requests, single_request(bulk, json_object_iter_key(at), 1));
    }
    return requests;
}

static json_t *requests_of_steps(const struct bulk *bulk, const json_t *steps)
{
    json_t *requests = json_array();
    for (size_t i = 0; i < json_array_size(steps); i++) {
        const json_t *step = json_array_get(steps, i);
        json_push(requests, single_request(bulk, json_text(step, "run_id"),
                                           json_int(step, "changed")));
    }
    return requests;
}

static json_t *summarize_outcomes(const json_t *requests, const json_t *outcomes)
{
    json_t *failed = json_array();
    int64_t changed = 0;
    for (size_t i = 0; i < json_array_size(outcomes); i++) {
        const json_t *outcome = json_array_get(outcomes, i);
        if (json_integer_value(json_array_get(outcome, 0)) != ERR_OK) {
            const json_t *request =
                json_object_get(json_array_get(requests, i), "request");
            json_t *failure = json_object_with("run_id", json_text(request, "run_id"));
            json_put(failure, "message", json_incref(json_array_get(outcome, 1)));
            json_push(failed, failure);
        } else {
            changed += json_int(json_array_get(requests, i), "changed");
        }
    }
    json_t *summary = json_object();
    json_put_i64(summary, "changed", changed);
    json_put(summary, "failed", failed);
    return summary;
}

/* ---- deleting and restoring ---- */

static json_t *preview_of(const json_t *steps)
{
    json_t *preview = json_object();
    json_t *parents = json_array();
    int64_t changed = 0;
    for (size_t i = 0; i < json_array_size(steps); i++) {
        json_t *step = json_array_get(steps, i);
        changed += json_int(step, "changed");
        if (json_int(step, "unselected") > 0) {
            json_push(parents, json_incref(step));
        }
    }
    json_put_i64(preview, "changed", changed);
    json_put(preview, "parents", parents);
    return preview;
}

static enum err_code
run_plan(const struct request *request, const json_t *plan, struct err *err)
{
    const struct bulk bulk = { .action = find_action(json_text(plan, "action")) };
    const json_t *steps = json_object_get(plan, "steps");
    if (json_is_true(json_object_get(plan, "dry_run"))) {
        AUTO_JSON json_t *preview = preview_of(steps);
        request_reply(request, preview);
        return ERR_OK;
    }
    if (request->c->phase != PHASE_RUN || bulk.action == NULL) {
        return err_set(err, ERR_AGAIN,
                       "the coordinator is stopping; no run was changed");
    }
    AUTO_JSON json_t *requests = requests_of_steps(&bulk, steps);
    return track_many_start(request, requests, summarize_outcomes, err);
}

/* `token` is that of the pending request, which is gone if the coordinator closes. */
static void on_plan(void *ctx,
                    uint64_t peer,
                    uint64_t token,
                    enum err_code code,
                    char *text,
                    size_t len)
{
    struct coordinator *c = ctx;
    AUTO_FREE struct pending *pending = map_u64_del(&c->pending, token);
    struct session *session = sessions_find(&c->sessions, peer);
    AUTO_JSON json_t *plan = NULL;
    struct err err = {};
    if (session != NULL && pending != NULL) {
        const struct request request = {
            .c = c, .session = session, .who = &pending->who, .id = pending->id
        };
        session->requests_open--;
        code = code != ERR_OK ? err_set(&err, code, "%s", text)
                              : json_parse(text, len, &plan, &err);
        code = code == ERR_OK ? run_plan(&request, plan, &err) : code;
        if (code != ERR_OK) {
            replies_add_text(session, request.id, code, err.msg);
        }
    }
    mem_free(text);
    coordinator_wake(c);
}

static enum err_code request_plan(const struct request *request, struct err *err)
{
    struct coordinator *c = request->c;
    if (request->session->agent_id != NULL) {
        return err_set(err, ERR_DENIED,
                       "agents are not authorized to send this request");
    }
    struct pending pending = request_pending(request);
    uint64_t token = requests_token(c, &pending);
    const struct query_caller caller = { request->who, pending.peer, token };
    if (queries_add_then(&c->queries, caller, "bulk_plan", request->args_text, on_plan)
        != ERR_OK) {
        mem_free(map_u64_del(&c->pending, token));
        request->session->requests_open--;
        return err_set(err, ERR_AGAIN, "more than %d requests are waiting",
                       REQUESTS_QUERIES_MAX);
    }
    return ERR_OK;
}

/* {"action", "run_ids", "key", "value", "dry_run"}; replies when all changes are on
 * disk. */
enum err_code on_bulk(const struct request *request, struct err *err)
{
    struct json_reader reader = json_reader(request->args, err);
    struct bulk bulk = read_bulk(&reader);
    AUTO_JSON json_t *ids = read_run_ids(&reader);
    if (json_reader_end(&reader) != ERR_OK) {
        return reader.code;
    }
    if (!bulk.action->has_key) {
        return request_plan(request, err);
    }
    AUTO_JSON json_t *requests = requests_of_ids(&bulk, ids);
    return track_many_start(request, requests, summarize_outcomes, err);
}

enum err_code
bulk_run_offline(const char *home, const json_t *args, json_t **out, struct err *err)
{
    struct json_reader reader = json_reader(args, err);
    struct bulk bulk = read_bulk(&reader);
    AUTO_JSON json_t *ids = read_run_ids(&reader);
    AUTO_JSON json_t *plan = NULL;
    enum err_code code = json_reader_end(&reader);
    if (code == ERR_OK && !bulk.action->has_key) {
        struct store_reader *store = NULL;
        code = store_reader_open(home, &store, err);
        code =
            code == ERR_OK ? store_query(store, "bulk_plan", args, &plan, err) : code;
        store_reader_close(store);
    }
    if (code != ERR_OK) {
        return code;
    }
    const json_t *steps = json_object_get(plan, "steps");
    if (bulk.dry_run) {
        *out = preview_of(steps);
        return ERR_OK;
    }
    AUTO_JSON json_t *requests =
        plan != NULL ? requests_of_steps(&bulk, steps) : requests_of_ids(&bulk, ids);
    AUTO_JSON json_t *outcomes = json_array();
    code = offline_track_all(home, requests, outcomes, err);
    if (code == ERR_OK) {
        *out = summarize_outcomes(requests, outcomes);
    }
    return code;
}
