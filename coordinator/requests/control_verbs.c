/* SPDX-License-Identifier: Apache-2.0 */
/* control_verbs.c – the verbs that the engine answers: submitting and controlling
 * sweeps, agents and pools. They parse their arguments and step the engine. */

#include "base/sys/clock.h"
#include "coordinator/files/files.h"
#include "coordinator/notices.h"
#include "coordinator/peers/replies.h"
#include "coordinator/requests/explain.h"
#include "coordinator/requests/internal.h"
#include "coordinator/requests/origin.h"
#include "coordinator/requests/requests.h"
#include "store/store.h"

uint64_t requests_token(struct coordinator *c, const struct pending *pending)
{
    uint64_t token = ++c->last_token;
    map_u64_set(&c->pending, token, mem_dup(pending, sizeof *pending));
    return token;
}

/* As coordinator_step. The entry joins the batch that has the step's records. */
static void step_audited(struct coordinator *c, const struct event *event)
{
    const struct pending *pending = map_u64_get(&c->pending, event->token);
    const struct principal *who = pending->peer != 0 ? &pending->who : &c->owner;
    json_t *entry = control_audit_step(c->engine, event, who, &c->effects);
    if (entry != NULL) {
        tracking_write_own(c, EP_AUDIT_APPEND, entry);
    }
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
    step_audited(c, &event);
}

void requests_steer(struct coordinator *c,
                    const struct ev_steer *steer,
                    const struct pending *pending)
{
    struct event event = coordinator_event(c, EV_STEER, pending->peer);
    event.token = requests_token(c, pending);
    event.as.steer = *steer;
    step_audited(c, &event);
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

enum err_code on_submit(const struct request *request, struct err *err)
{
    AUTO_ORIGIN_ARGS struct origin_args held = { .tags = NULL };
    struct ev_submit submit = { .source = "sweep.yaml",
                                .user = principal_sweep_owner(request->who) };
    struct json_reader r = json_reader(request->args, err);
    submit.text = json_read_str(&r, "text");
    submit.text_len = strlen(submit.text);
    submit.directory = json_read_str(&r, "directory");
    json_read_opt_str(&r, "source", &submit.source);
    json_read_opt_str(&r, "mlproject", &submit.mlproject);
    json_read_opt_bool(&r, "new", &submit.force_new);
    if (request_may_hold(request)) {
        const char *holder = NULL;
        json_read_opt_bool(&r, "reserve", &submit.reserve);
        json_read_opt_bool(&r, "edit", &submit.edits);
        json_read_opt_bool(&r, "continue", &submit.continues);
        json_read_opt_str(&r, "holder", &holder);
        submit.holder = holder != NULL ? holder_id(holder) : 0;
    }
    json_read_opt_str(&r, "cell", &submit.cell);
    json_read_opt_bool(&r, "only_relabel", &submit.only_relabels);
    json_read_opt_bool(&r, "study", &submit.command_optional);
    json_read_opt_str(&r, "imports", &submit.imports);
    json_read_opt_str(&r, "imports_error", &submit.imports_error);
    const struct home_caller caller = request_caller(request);
    origin_read(&r, &caller, &held, &submit.origin);
    enum err_code code = json_reader_end(&r);
    if (code == ERR_OK) {
        code = requests_submit_check(request->c, &submit, err);
    }
    if (code == ERR_OK) {
        code = request_authorize_submit(request, &submit, err);
    }
    if (code == ERR_OK) {
        AUTO_SWEEP_SCOPE struct sweep_scope scope =
            sweep_scope_of(request->c, request->who);
        struct pending pending = request_pending(request);
        submit.scope = &scope;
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

enum err_code on_drain(const struct request *request, struct err *err)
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
        step_audited(c, &event);
    }
    return r.code;
}

enum err_code on_reproduce(const struct request *request, struct err *err)
{
    uint8_t random[16];
    struct ev_steer ev = { .verb = STEER_REPRODUCE,
                           .cause = "by user",
                           .user = principal_sweep_owner(request->who) };
    struct json_reader r = json_reader(request->args, err);
    ev.sweep = json_read_str(&r, "sweep");
    if (u32_from_i64(json_read_i64(&r, "trial"), &ev.trial) != ERR_OK) {
        json_reader_fail(&r, ERR_INVALID, "trial: expected a trial number");
    }
    const struct home_caller caller = request_caller(request);
    /* The caller would own the new sweep, and with it the package. */
    if (r.code == ERR_OK && package_is_withheld(&caller, ev.sweep)) {
        return package_refuse(err);
    }
    clock_entropy(random, sizeof random);
    ev.run_id = run_id_from_bytes(random);
    ev.without_pools = !request_is_operator(request);
    return steer_read(request, &r, &ev);
}

enum err_code on_steer(const struct request *request, struct err *err)
{
    AUTO_STEER_ARGS struct steer_args args = { .points = NULL };
    struct ev_steer *ev = &args.event;
    const struct home_caller caller = request_caller(request);
    struct json_reader r = json_reader(request->args, err);
    steer_args_read(&r, request->verb, &caller, &args);
    check_cause(&r, ev->cause);
    if (ev->verb == STEER_EDIT && r.code == ERR_OK) {
        r.code = sweep_size_check(ev->edit.text, ev->edit.mlproject, err);
        r.code = r.code == ERR_OK ? request_authorize_edit(request, ev, err) : r.code;
    }
    return steer_read(request, &r, ev);
}

/* Pools act in the name of the coordinator's user. */
enum err_code on_pool(const struct request *request, struct err *err)
{
    static const char *const verbs[] = { [POOL_VERB_ADD] = "add",
                                         [POOL_VERB_START] = "start",
                                         [POOL_VERB_STOP] = "stop",
                                         [POOL_VERB_REMOVE] = "remove",
                                         [POOL_VERB_JOB_ENDS] = "job_ends" };
    struct coordinator *c = request->c;
    struct ev_pool pool = { .verb = POOL_VERB_NR, .cause = "by user" };
    struct json_reader r = json_reader(request->args, err);
    const char *verb = json_read_str(&r, "do");
    json_read_opt_str(&r, "pool", &pool.name);
    json_read_opt_str(&r, "text", &pool.text);
    if (request_may_hold(request)) {
        const char *holder = NULL;
        json_read_opt_str(&r, "holder", &holder);
        pool.holder = holder != NULL ? holder_id(holder) : 0;
    }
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
        struct pending pending = request_pending(request);
        struct event event = coordinator_event(c, EV_POOL, pending.peer);
        event.token = requests_token(c, &pending);
        event.as.pool = pool;
        step_audited(c, &event);
    }
    return r.code;
}

void requests_reply_when_written(struct coordinator *c,
                                 const struct pending *pending,
                                 const json_t *value)
{
    struct session *session = sessions_find(&c->sessions, pending->peer);
    char *text = json_dump_line(value);
    if (c->disk == DISK_BLOCKED && session != NULL) {
        session->requests_open--;
        replies_add(session, pending->id, ERR_OK, text, strlen(text));
        return;
    }
    struct effect effect = { .kind = FX_REPLY,
                             .after_commit = true,
                             .as.reply = { .token = requests_token(c, pending),
                                           .text = text } };
    vec_push(&c->effects.list, effect);
}

/* Looked at in the engine's present: a tick brings it there. */
enum err_code on_explain(const struct request *request, struct err *err)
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
    AUTO_SWEEP_SCOPE struct sweep_scope scope =
        sweep_scope_of(request->c, request->who);
    code =
        explain_json(c->engine, &scope, sweep, is_trial ? &trial : NULL, &answer, err);
    if (code == ERR_OK) {
        notices_explain(c, json_text(json_object_get(answer, "sweep"), "id"), answer);
        struct pending pending = request_pending(request);
        requests_reply_when_written(c, &pending, answer);
    }
    return code;
}

enum err_code on_remove(const struct request *request, struct err *err)
{
    struct json_reader r = json_reader(request->args, err);
    bool dry_run = false;
    json_read_opt_bool(&r, "dry_run", &dry_run);
    struct removal *removal = removal_read(request->verb, &r);
    if (removal == NULL) {
        return r.code;
    }
    if (dry_run) { /* it asks only for the permission, which was checked before */
        mem_free(removal);
        replies_add_text(request->session, request->id, ERR_OK, "{}");
        return ERR_OK;
    }
    removal->who = *request->who;
    enum err_code code =
        removals_add(request->c, removal, request->session->peer, request->id, err);
    request->session->requests_open += code == ERR_OK ? 1 : 0;
    return code;
}
