/* SPDX-License-Identifier: Apache-2.0 */
/* hold.c – the requests by which a command holds sweeps; see struct ev_hold.
 *
 *   hold {"do": "attach", "command", "http"?, "listen"?, "any_port"?, the strings of
 *         struct pool_setting}, with the shell (base/sys/shell_state.h) as data
 *         and optionally "quota": in bytes, see holds_quotas
 *     → {"pid", "on_demand", "interrupted", "shared_pools", "http"?,
 *        "connect"?: for pool agents}
 *   hold {"do": "poll", "command", "holder", "sweeps": ids, "adopted": ids,
 *         "cells"?: {id: true}, to hold only these of a matrix in "sweeps",
 *         "pool"?: one to add, "undelivered"?: as in struct pool,
 *         "wait"?: until a sweep has ended or a timeout,
 *         the flags of struct ev_hold, "report"?} → see hold_respond
 *   hold {"do": "report", "report"} → {"tasks"}  see coordinator/hold_tasks.h
 *   hold {"do": "project", "sweep", "cause", "project"?, "tags"?}  see STEER_PROJECT
 *   hold {"do": "changed", …}  the same for TAG_PROJECT_CHANGED_AT
 *   hold {"do": "release", "yield"?: an on-demand coordinator exits even if needed}
 *     → {"last": it exits now, the keys of hold_put_warnings if it had a hold}
 *   hold {"do": "describe", "sweep"?}
 *     → whether the caller must bring an agent
 *   hold {"do": "describe", "holder"} → the state of its jobs
 *
 * Only `describe` is open to others than the home's owner. The request `guest` is that
 * step without "do".
 *
 * Only commands of 0.7.0 read "gives_tasks", "runs_matrices" and "relabels_cells". */
#include "coordinator/requests/internal.h"

#include <unistd.h>

#include "base/sys/clock.h"
#include "coordinator/collector.h"
#include "coordinator/engine/explain/explain.h"
#include "coordinator/engine/selection.h"
#include "coordinator/files/staging.h"
#include "coordinator/hold_tasks.h"
#include "coordinator/peers/links.h"
#include "coordinator/peers/replies.h"
#include "proto/addresses.h"

typedef VEC(uint32_t) sweep_list;

bool request_may_hold(const struct request *request)
{
    return request->who->kind == PRINCIPAL_OWNER;
}

struct hold *
request_hold_study(const struct request *request, uint32_t sweep, uint64_t client)
{
    struct sweep_summary summary;
    engine_summary(request->c->engine, sweep, &summary);
    const struct ev_hold ev = { .holder = holder_id(summary.run_id.hex),
                                .command = client,
                                .is_shared = true,
                                .sweeps = &sweep,
                                .sweeps_len = 1 };
    return holds_take(request->c, request->session, &ev);
}

/* ---- responses ---- */

static void put_summary(const struct sweep_selection *selection, json_t *out)
{
    const struct sweep_summary *summary = &selection->summary;
    json_put_str(out, "id", summary->run_id.hex);
    json_put_str(out, "name", summary->name);
    json_put_str(out, "state", sweep_state_name(summary->state));
    json_put_bool(out, "by_user", summary->paused_by_user);
    json_put_i64(out, "total", (int64_t)summary->trials_total);
    if (summary->last_step > 0) {
        json_put_i64(out, "step", summary->step);
        json_put_i64(out, "last_step", summary->last_step);
    }
    json_put_i64(out, "live", summary->live);
    json_put_bool(out, "registers", summary->registers);
    for (enum trial_state state = 0; state < TRIAL_STATE_NR; state++) {
        json_put_i64(out, trial_state_name(state), summary->counts[state]);
    }
    sweep_selection_put_cells(selection, out);
    if (summary->has_best) {
        json_put_f64(out, "best", summary->best_value);
        json_put_i64(out, "best_trial", summary->best_trial);
    }
}

/* It has no keys if the sweep has been removed. */
static struct sweep_selection
select_id(const struct coordinator *c, const json_t *id, const json_t *cells)
{
    const char *ref = text_or(json_string_value(id), "");
    uint32_t key = 0;
    return run_id_is_valid(ref)
                   && engine_find_sweep(c->engine, ref, &key, NULL) == ERR_OK
               ? engine_select_among(c->engine, key, ref, cells)
               : (struct sweep_selection){ .is_matrix = false };
}

static void find_sweeps(const struct coordinator *c,
                        const json_t *ids,
                        const json_t *cells,
                        sweep_list *out)
{
    for (size_t i = 0; i < json_array_size(ids); i++) {
        AUTO_SWEEP_SELECTION struct sweep_selection found =
            select_id(c, json_array_get(ids, i), cells);
        for (size_t k = 0; k < found.keys.len; k++) {
            vec_push(out, found.keys.ptr[k]);
        }
    }
}

static json_t *named_sweeps(const struct coordinator *c, const struct hold *hold)
{
    json_t *rows = json_array();
    for (size_t i = 0; i < json_array_size(hold->sweeps); i++) {
        AUTO_SWEEP_SELECTION struct sweep_selection found =
            select_id(c, json_array_get(hold->sweeps, i), hold->cells);
        if (found.keys.len > 0) {
            json_t *row = json_object();
            put_summary(&found, row);
            AUTO_FREE char *reason =
                engine_wait_reason(c->engine, NULL, found.summary.sweep);
            json_put_optional(row, "waiting", reason);
            json_push(rows, row);
        }
    }
    return rows;
}

/* The running ones. */
static json_t *adopted_sweeps(const struct coordinator *c, const struct hold *hold)
{
    json_t *ids = json_array();
    size_t len = engine_sweeps_active(c->engine, NULL, 0);
    AUTO_FREE uint32_t *keys = mem_alloc_array(len, sizeof *keys);
    engine_sweeps_active(c->engine, keys, len);
    for (size_t i = 0; i < len; i++) {
        struct sweep_summary summary;
        engine_summary(c->engine, keys[i], &summary);
        if (summary.holder == hold->holder && summary.is_adopted
            && summary.state == SWEEP_RUNNING) {
            json_push(ids, json_string(summary.run_id.hex));
        }
    }
    return ids;
}

/* In a home with users, the agent of a command runs only the owner's code. */
static const char *other_user(const struct coordinator *c, uint32_t sweep)
{
    return policy_has_users(coordinator_policy(c))
               ? engine_sweep_owner(c->engine, sweep)
               : NULL;
}

static json_t *interrupted_sweeps(const struct coordinator *c)
{
    json_t *rows = json_array();
    size_t len = engine_sweeps_active(c->engine, NULL, 0);
    AUTO_FREE uint32_t *keys = mem_alloc_array(len, sizeof *keys);
    engine_sweeps_active(c->engine, keys, len);
    for (size_t i = 0; i < len; i++) {
        struct sweep_summary summary;
        engine_summary(c->engine, keys[i], &summary);
        if (summary.is_unheld && summary.state == SWEEP_RUNNING && !summary.is_internal
            && engine_matrix_id(c->engine, keys[i]) == NULL
            && engine_spec(c->engine, keys[i])->command != NULL
            && other_user(c, keys[i]) == NULL) {
            json_t *row = json_object_with("id", summary.run_id.hex);
            uint32_t newest = 0;
            json_put_str(row, "name", summary.name);
            json_put_bool(row, "replaced",
                          engine_find_sweep(c->engine, summary.name, &newest, NULL)
                                  == ERR_OK
                              && newest != keys[i]);
            json_push(rows, row);
        }
    }
    return rows;
}

static struct holder_status
put_holder(const struct coordinator *c, uint64_t holder, json_t *out)
{
    struct holder_status status = engine_holder_status(c->engine, holder);
    json_put_bool(out, "present", status.is_present);
    json_put_i64(out, "live", (int64_t)status.live);
    json_put_i64(out, "agents", (int64_t)status.agents);
    json_put_i64(out, "jobs", (int64_t)status.jobs);
    json_put_i64(out, "pending_jobs", (int64_t)status.pending_jobs);
    json_put_bool(out, "calling", status.is_calling);
    json_put_optional(out, "stuck", status.stuck);
    json_put_i64(out, "unreachable_jobs", (int64_t)status.unreachable_jobs);
    json_put_bool(out, "awaits_agent", status.awaits_agent);
    return status;
}

void hold_respond(struct coordinator *c, struct hold *hold)
{
    AUTO_JSON json_t *response = json_object();
    struct holder_status status = put_holder(c, hold->holder, response);
    json_put(response, "sweeps", named_sweeps(c, hold));
    json_put(response, "adopted", adopted_sweeps(c, hold));
    hold_put_warnings(hold, response);
    if (hold->tasks != NULL) {
        json_object_set(response, "tasks", hold->tasks);
    }
    json_put_i64(response, "commands", (int64_t)c->holds.list.len);
    json_put_bool(response, "receiving", uploads_are_active(c->uploads, clock_mono()));
    /* A collected file follows the report that ends its sweep. */
    bool expects_files = status.has_lost_agent || collector_is_collecting(c->collector);
    staging_put_progress(c->staging, hold, expects_files, response);
    json_put_bool(response, "disk_full", c->disk != DISK_OK);
    json_put_bool(response, "unsaved", c->disk == DISK_BLOCKED);
    const struct pending pending = { .peer = hold->peer, .id = hold->request };
    hold->is_waiting = false;
    requests_reply_when_written(c, &pending, response);
}

/* ---- the steps of a hold ---- */

static json_t *read_setting(struct json_reader *r)
{
    static const char *const keys[] = { "programs", "winnow", "key", "access",
                                        "job_lines" };
    json_t *strings = json_object();
    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        const char *value = NULL;
        json_read_opt_str(r, keys[i], &value);
        json_put_optional(strings, keys[i], value);
    }
    return strings;
}

static enum err_code attach(const struct request *request, struct json_reader *r)
{
    struct coordinator *c = request->c;
    const char *http = NULL;
    const char *listen = NULL;
    const char *endpoint = NULL;
    const char *page = NULL;
    bool any_port = false;
    uint64_t command = (uint64_t)json_read_i64(r, "command");
    AUTO_JSON json_t *strings = read_setting(r);
    json_read_opt_str(r, "http", &http);
    json_read_opt_str(r, "listen", &listen);
    json_read_opt_bool(r, "any_port", &any_port);
    int64_t quota = 0;
    json_read_opt_i64(r, "quota", &quota);
    if (request->data.len == 0 || request->data.ptr[request->data.len - 1] != '\0') {
        json_reader_fail(r, ERR_INVALID, "expected a directory and variables as data");
    }
    bool wants_page = c->http_ops != NULL && strcmp(text_or(http, ""), "none") != 0;
    if (json_reader_end(r) != ERR_OK) {
        return r->code;
    }
    /* First, so that a coordinator on demand exits with a command that fails here. */
    struct hold *hold =
        holds_take(c, request->session,
                   &(struct ev_hold){ .holder = command, .command = command });
    hold->quota_bytes = (uint64_t)quota;
    if ((listen != NULL && links_add(c, listen, any_port, &endpoint, r->err) != ERR_OK)
        || (wants_page
            && coordinator_add_page(c, http, holds_quota(c, hold), &page, r->err)
                   != ERR_OK)) {
        return r->err->code;
    }
    AUTO_FREE char *connect = host_connect_address(endpoint);
    json_put_optional(strings, "connect", connect);
    mem_free(hold->shell);
    hold->shell = mem_dup(request->data.ptr, request->data.len);
    hold->setting.shell = (struct str){ hold->shell, request->data.len };
    hold_set_strings(hold, mem_take(&strings));
    if (hold->setting.access != NULL) {
        collector_add(c, hold->setting.access);
    }
    AUTO_JSON json_t *response = json_object();
    json_put_i64(response, "pid", getpid());
    json_put_bool(response, "gives_tasks", true);
    json_put_bool(response, "on_demand", c->holds.is_on_demand);
    json_put_optional(response, "http", page);
    json_put(response, "interrupted", interrupted_sweeps(c));
    json_put_bool(response, "shared_pools",
                  pools_first_shared(engine_pools(c->engine)) != NULL);
    json_put_optional(response, "connect", connect);
    request_reply(request, response);
    return ERR_OK;
}

static enum err_code poll_hold(const struct request *request, struct json_reader *r)
{
    struct coordinator *c = request->c;
    AUTO_VEC sweep_list keys = {};
    const char *pool = NULL;
    const json_t *report = NULL;
    bool waits = false;
    int64_t undelivered = 0;
    const char *name = json_read_str(r, "holder");
    struct ev_hold ev = { .command = (uint64_t)json_read_i64(r, "command"),
                          .holder = holder_id(name) };
    const json_t *sweeps = json_read_array(r, "sweeps");
    const json_t *cells = NULL;
    json_read_opt_object(r, "cells", &cells);
    find_sweeps(c, sweeps, cells, &keys);
    size_t named_len = keys.len;
    find_sweeps(c, json_read_array(r, "adopted"), NULL, &keys);
    ev.sweeps = keys.ptr;
    ev.sweeps_len = keys.len;
    ev.adopted_len = keys.len - named_len;
    json_read_opt_bool(r, "shared", &ev.is_shared);
    json_read_opt_bool(r, "primary", &ev.is_primary);
    json_read_opt_bool(r, "draining", &ev.is_draining);
    json_read_opt_bool(r, "unattended", &ev.is_unattended);
    json_read_opt_bool(r, "cancel", &ev.cancels_jobs);
    json_read_opt_bool(r, "wait", &waits);
    json_read_opt_str(r, "pool", &pool);
    json_read_opt_i64(r, "undelivered", &undelivered);
    json_read_opt_object(r, "report", &report);
    if (holds_find(c, request->session->peer) == NULL) {
        json_reader_fail(r, ERR_CLOSED, "the command has been silent for too long");
    }
    if (json_reader_end(r) != ERR_OK
        || engine_check_hold(c->engine, &ev, r->err) != ERR_OK) {
        return r->err->code;
    }
    struct hold *hold = holds_take(c, request->session, &ev);
    if (report != NULL) {
        hold_tasks_report(c, hold, report);
    }
    if (pool != NULL) {
        struct event event = coordinator_event(c, EV_POOL, 0);
        event.as.pool = (struct ev_pool){ .text = pool,
                                          .holder = ev.holder,
                                          .undelivered = (uint32_t)undelivered };
        coordinator_step(c, &event);
    }
    mem_free(hold->name);
    hold->name = mem_strdup(name);
    json_decref(hold->sweeps);
    hold->sweeps = json_deep_copy(sweeps);
    json_decref(hold->cells);
    hold->cells = json_deep_copy(cells);
    request->session->requests_open += hold->is_waiting ? 0 : 1; /* or replaces that */
    hold->request = request->id;
    hold->is_waiting = true;
    if (!waits || json_array_size(hold->tasks) > 0) {
        hold_respond(c, hold);
    }
    return ERR_OK;
}

static enum err_code report_tasks(const struct request *request, struct json_reader *r)
{
    struct hold *hold = holds_find(request->c, request->session->peer);
    const json_t *report = NULL;
    json_read_opt_object(r, "report", &report);
    if (hold == NULL) {
        return err_set(r->err, ERR_CLOSED, "the command has been silent for too long");
    }
    if (json_reader_end(r) == ERR_OK) {
        hold_tasks_report(request->c, hold, report);
        AUTO_JSON json_t *response = json_pack("{s:O}", "tasks", hold->tasks);
        request_reply(request, response);
    }
    return r->code;
}

static enum err_code set_project(const struct request *request, struct json_reader *r)
{
    AUTO_ORIGIN_ARGS struct origin_args held = { .tags = NULL };
    const struct home_caller caller = request_caller(request);
    struct ev_steer steer = { .verb = STEER_PROJECT,
                              .sweep = json_read_str(r, "sweep"),
                              .cause = json_read_str(r, "cause") };
    origin_read(r, &caller, &held, &steer.origin);
    if (json_reader_end(r) == ERR_OK) {
        struct pending pending = request_pending(request);
        requests_steer(request->c, &steer, &pending);
    }
    return r->code;
}

static enum err_code release(const struct request *request, struct json_reader *r)
{
    struct coordinator *c = request->c;
    struct hold *hold = holds_find(c, request->session->peer);
    AUTO_JSON json_t *response = json_object();
    bool yields = false;
    json_read_opt_bool(r, "yield", &yields);
    if (json_reader_end(r) != ERR_OK) {
        return r->code;
    }
    if (hold != NULL) {
        hold_put_warnings(hold, response);
    }
    holds_end(c, request->session->peer);
    if (yields) {
        holds_give_up_home(c);
    }
    json_put_bool(response, "last", c->phase != PHASE_RUN);
    request_reply(request, response);
    return ERR_OK;
}

/* ---- before a hold ---- */

static bool holds_selection(const struct coordinator *c, uint64_t holder)
{
    for (size_t i = 0; i < c->holds.list.len; i++) {
        if (c->holds.list.ptr[i]->holder == holder) {
            return c->holds.list.ptr[i]->cells != NULL;
        }
    }
    return false;
}

/* A command that runs some cells of a matrix does not serve the others. */
static enum sweep_service find_service(const struct coordinator *c,
                                       const struct sweep_selection *selection)
{
    const struct sweep_summary *summary = &selection->summary;
    if (!selection->is_matrix || !holds_selection(c, summary->holder)) {
        return engine_service(c->engine, summary->sweep);
    }
    return engine_holder_status(c->engine, holder_id(summary->run_id.hex)).is_present
               ? SERVICE_COMMAND
               : SERVICE_NONE;
}

static void describe_sweep(const struct coordinator *c,
                           const struct sweep_selection *selection,
                           json_t *out)
{
    const struct sweep_summary summary = selection->summary;
    enum sweep_service service = find_service(c, selection);
    put_summary(selection, out);
    const char *user = NULL;
    for (size_t i = 0; user == NULL && i < selection->keys.len; i++) {
        user = other_user(c, selection->keys.ptr[i]);
    }
    json_put_optional(out, "other_user", user);
    json_put_bool(out, "has_agents",
                  service >= SERVICE_ACTIVE && summary.state == SWEEP_RUNNING);
    json_put_bool(out, "has_command", service == SERVICE_COMMAND);
    json_put_bool(out, "leaving",
                  service != SERVICE_NONE
                      && engine_holder_status(c->engine, summary.holder).is_draining);
}

static enum err_code describe(const struct request *request, struct json_reader *r)
{
    struct coordinator *c = request->c;
    const char *ref = NULL;
    const char *holder = NULL;
    uint32_t sweep = 0;
    json_read_opt_str(r, "sweep", &ref);
    json_read_opt_str(r, "holder", &holder);
    if (json_reader_end(r) != ERR_OK
        || (ref != NULL
            && engine_find_sweep(c->engine, ref, &sweep, r->err) != ERR_OK)) {
        return r->err->code;
    }
    AUTO_SWEEP_SELECTION struct sweep_selection found = { .is_matrix = false };
    if (ref != NULL) {
        found = engine_select(c->engine, sweep, ref);
    }
    AUTO_JSON json_t *value = json_object();
    json_put_bool(value, "needs_agent", find_service(c, &found) == SERVICE_NONE);
    if (ref != NULL) {
        describe_sweep(c, &found, value);
    } else if (holder != NULL) {
        put_holder(c, holder_id(holder), value);
    }
    json_put_bool(value, "users", policy_has_users(coordinator_policy(c)));
    json_put_bool(value, "on_demand", c->holds.is_on_demand);
    json_put_bool(value, "runs_matrices", true);
    json_put_bool(value, "relabels_cells", true);
    json_put_optional(value, "primary", holds_primary_name(c));
    json_put_optional(value, "http", coordinator_http_address(c));
    struct pending pending = request_pending(request);
    requests_reply_when_written(c, &pending, value);
    return ERR_OK;
}

enum err_code on_hold(const struct request *request, struct err *err)
{
    static const struct {
        const char *name;
        enum err_code (*run)(const struct request *request, struct json_reader *r);
    } steps[] = { { "attach", attach },       { "poll", poll_hold },
                  { "report", report_tasks }, { "project", set_project },
                  { "changed", set_project }, { "release", release } };
    struct json_reader r = json_reader(request->args, err);
    const char *name =
        strcmp(request->verb, "guest") == 0 ? "describe" : json_read_str(&r, "do");
    if (strcmp(name, "describe") == 0) {
        return describe(request, &r);
    }
    if (!request_may_hold(request)) {
        return err_set(err, ERR_DENIED, "only the home's owner can hold sweeps");
    }
    for (size_t i = 0; i < ARRAY_LEN(steps); i++) {
        if (strcmp(name, steps[i].name) == 0) {
            return steps[i].run(request, &r);
        }
    }
    return err_set(err, ERR_INVALID,
                   "do: expected attach, poll, report, project, release or describe");
}
