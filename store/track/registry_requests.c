/* SPDX-License-Identifier: Apache-2.0 */
/* registry_requests.c – requests for an alias or a stage, and the check results that
 * are shown with them.
 *
 *   open ─▶ approved | rejected | withdrawn | superseded
 *
 * Approvals are counted again whenever a request is read, so those of people who have
 * lost the right no longer count. */
#include <strings.h>

#include "core/model_origin.h"
#include "core/step_tags.h"
#include "store/track/registry.h"
#include "store/track/track.h"

#define CHECK_BYTES_MAX ((size_t)64 * 1024)
/* Of a version. Beyond it, the oldest passes are dropped first. */
#define CHECKS_MAX 100

enum decision {
    DECISION_APPROVE,
    DECISION_REJECT,
    DECISION_WITHDRAW,
    DECISION_NR
};

struct request {
    int64_t id, model;
    json_t *json;          /* as SQL_REQUEST makes it; owned; NULL: there is none */
    json_t *protection;    /* owned; NULL: none */
    struct policy *policy; /* owned */
};

static void request_fini(struct request *self)
{
    json_decref(self->json);
    json_decref(self->protection);
    policy_unref(self->policy);
}
#define AUTO_REQUEST CLEANUP(request_fini)

static struct request request_of_row(struct stmt *row, struct policy *policy)
{
    struct request self = { .json = approvals_row_json(row),
                            .id = col_i64(row, 1),
                            .model = col_i64(row, 2),
                            .policy = policy_ref(policy) };
    self.protection = protection_find(row->db, self.model, col_text(row, 3));
    return self;
}

static struct request request_newest(struct track *t, const struct assignment *wanted)
{
    AUTO_POLICY struct policy *policy = track_policy(t);
    struct stmt *row =
        registry_stmt(t->db, SQL_REQUEST_NEWEST, wanted->model, wanted->version);
    bind_text(row, wanted->target);
    struct request self =
        stmt_next(row) ? request_of_row(row, policy) : (struct request){};
    stmt_end(row);
    return self;
}

static bool has_state(const struct request *self, const char *state)
{
    return strcmp(json_text(self->json, "state"), state) == 0;
}

/* Owned; empty if the version has none. */
static char *step_key_of(struct db *db, int64_t model, int64_t version)
{
    struct stmt *row = registry_stmt(db, SQL_MODEL_TAG_ONE, model, version);
    bind_text(row, TAG_STEP_KEY);
    char *key = mem_strdup(stmt_next(row) ? col_text(row, 0) : "");
    stmt_end(row);
    return key;
}

/* The newest approved or rejected request for any version of the same model. */
static struct request last_decision(struct track *t, const struct assignment *wanted)
{
    AUTO_POLICY struct policy *policy = track_policy(t);
    AUTO_FREE char *key = step_key_of(t->db, wanted->model, wanted->version);
    const struct model_origin own = { track_text(t, "files"), key };
    struct stmt *row = stmt_of(t->db, SQL_REQUESTS_DECIDED, (uint64_t)wanted->model);
    bind_text(row, wanted->target);
    while (stmt_next(row)) {
        struct request found = request_of_row(row, policy);
        AUTO_FREE char *other_key = step_key_of(t->db, wanted->model, col_i64(row, 4));
        const struct model_origin other = { json_text(found.json, "pinned_digest"),
                                            other_key };
        if (model_is_same(own, other)) {
            stmt_end(row);
            return found;
        }
        request_fini(&found);
    }
    return (struct request){};
}

/* The newest request. A check (which sends `files`) is bound by a rejection of the same
 * model, unless a person has asked again. */
static struct request request_in_force(struct track *t, const struct assignment *wanted)
{
    struct request own = request_newest(t, wanted);
    if (track_text(t, "files") == NULL) {
        return own;
    }
    struct request last = last_decision(t, wanted);
    bool binds =
        has_state(&last, "rejected") && !(has_state(&own, "open") && own.id > last.id);
    request_fini(binds ? &own : &last);
    return binds ? last : own;
}

bool request_is_rejected(struct track *t, const struct assignment *wanted)
{
    AUTO_REQUEST struct request last = request_in_force(t, wanted);
    return has_state(&last, "rejected");
}

/* ---- who may decide ---- */

/* NULL: unknown. Only the owner's keys and token can claim a name. */
static const char *caller_name(const struct track *t)
{
    const struct principal *who = &t->op->who;
    bool is_user = who->kind == PRINCIPAL_USER || who->kind == PRINCIPAL_TRIAL;
    return is_user && who->name[0] != '\0' ? who->name : t->op->user;
}

static bool is_callers(const struct track *t, const json_t *object)
{
    return strcasecmp(json_text(object, "user_id"), text_or(caller_name(t), "")) == 0;
}

static int64_t required_approvals(const struct request *self)
{
    return self->protection != NULL ? json_int(self->protection, "required_approvals")
                                    : 1;
}

/* The approvals of people whom the protection still names; owned. Groups from a proxy
 * are known only during a request, so they are kept with the approval. */
static json_t *approvals_for(const struct request *self, const json_t *protection)
{
    const json_t *all = json_object_get(self->json, "approvals");
    json_t *valid = json_array();
    for (size_t i = 0; i < json_array_size(all) && protection != NULL; i++) {
        json_t *approval = json_array_get(all, i);
        const json_t *groups = json_object_get(approval, "proxy_groups");
        struct principal who =
            policy_user(self->policy, json_text(approval, "user_id"), NULL);
        for (size_t k = 0; k < PRINCIPAL_GROUPS_MAX; k++) {
            who.groups[k] = (uint32_t)json_integer_value(json_array_get(groups, k));
        }
        if (protection_names(self->policy, protection, self->model, &who)) {
            json_push(valid, json_incref(approval));
        }
    }
    return valid;
}

static json_t *valid_approvals(const struct request *self)
{
    return approvals_for(self, self->protection);
}

static bool has_approved(const struct track *t, const json_t *approvals)
{
    bool found = false;
    for (size_t i = 0; i < json_array_size(approvals); i++) {
        found = found || is_callers(t, json_array_get(approvals, i));
    }
    return found;
}

static enum err_code
check_approver(const struct track *t, const struct request *self, struct err *err)
{
    const struct principal *who = &t->op->who;
    if (who->kind == PRINCIPAL_USER && is_callers(t, self->json)) {
        return err_set(err, ERR_DENIED,
                       "you cannot approve your own request: ask another approver");
    }
    if (self->protection == NULL) {
        return ERR_OK;
    }
    if (!protection_names(self->policy, self->protection, self->model, who)) {
        return err_set(err, ERR_DENIED,
                       "only approvals by the users named for '%.60s' count: as an "
                       "administrator, assign it with `winnow models alias` or `stage`",
                       json_text(self->protection, "target"));
    }
    /* A second approval completes a request whose required number was lowered. */
    AUTO_JSON json_t *valid = valid_approvals(self);
    int64_t missing = required_approvals(self) - (int64_t)json_array_size(valid);
    return has_approved(t, valid) && missing > 0
               ? err_set(err, ERR_EXISTS,
                         "you have already approved this request: it needs %lld more "
                         "from others",
                         (long long)missing)
               : ERR_OK;
}

static enum err_code check_decision(const struct track *t,
                                    const struct request *self,
                                    enum decision decision,
                                    struct err *err)
{
    const struct principal *who = &t->op->who;
    const struct policy *policy = self->policy;
    const struct policy_target model = { .scope = SCOPE_MODEL, .id = self->model };
    if (decision == DECISION_WITHDRAW) {
        bool is_author = is_callers(t, self->json) && !who->read_only
                         && who->kind != PRINCIPAL_READER;
        return is_author
                       || policy_may(policy, who, MAY_OPERATE,
                                     (struct policy_target){ .id = 0 })
                   ? ERR_OK
                   : err_set(err, ERR_DENIED,
                             "only its author can withdraw a request; approvers can "
                             "reject it");
    }
    enum err_code code =
        self->protection != NULL
            ? protection_check(t, policy, self->protection, self->model, err)
            : policy_check(policy, who, MAY_APPROVE, model, "the model", err);
    return code == ERR_OK && decision == DECISION_APPROVE ? check_approver(t, self, err)
                                                          : code;
}

/* ---- reading ---- */

/* A stored report is the newest result, with the others in `earlier`, newest first.
 * Removes that member, and returns a new array of all results, failures first. */
static json_t *unpack_checks(json_t *report)
{
    AUTO_JSON json_t *all = report != NULL ? json_pack("[O]", report) : json_array();
    AUTO_JSON json_t *rest = json_array();
    json_t *sorted = json_array();
    (void)json_array_extend(all, json_object_get(report, "earlier"));
    json_object_del(report, "earlier");
    for (size_t i = 0; i < json_array_size(all); i++) {
        json_t *check = json_array_get(all, i);
        json_push(json_is_false(json_object_get(check, "passed")) ? sorted : rest,
                  json_incref(check));
    }
    (void)json_array_extend(sorted, rest);
    return sorted;
}

static json_t *read_checks(struct db *db, int64_t model, int64_t version)
{
    struct stmt *row = registry_stmt(db, SQL_CHECK_ONE, model, version);
    AUTO_JSON json_t *report = stmt_next(row) ? approvals_row_json(row) : NULL;
    stmt_end(row);
    return unpack_checks(report);
}

void checks_render(struct db *db, int64_t model, int64_t version, struct strbuf *out)
{
    AUTO_JSON json_t *checks = read_checks(db, model, version);
    if (json_array_size(checks) > 0) {
        strbuf_adds(out, ", \"checks\": ");
        json_emit(checks, out, false);
    }
}

static void render_request(struct track *t, const struct request *self)
{
    static const char *const keys[DECISION_NR] = { "can_approve", "can_reject",
                                                   "can_withdraw" };
    AUTO_JSON json_t *checks = unpack_checks(json_object_get(self->json, "check"));
    const char *digest = json_str(self->json, "pinned_digest");
    if (self->json == NULL) {
        return;
    }
    json_put_bool(self->json, "protected", self->protection != NULL);
    json_put_i64(self->json, "required_approvals", required_approvals(self));
    json_copy_member(self->protection, "approvers", self->json, "approvers");
    json_put(self->json, "approvals", valid_approvals(self));
    for (size_t i = 0; digest != NULL && i < json_array_size(checks); i++) {
        json_t *check = json_array_get(checks, i);
        if (strcmp(json_text(check, "files"), digest) != 0) {
            json_put_bool(check, "other_files", true);
        }
    }
    if (json_array_size(checks) > 0) {
        json_put(self->json, "checks", json_incref(checks));
    }
    for (enum decision i = 0; i < DECISION_NR; i++) {
        json_put_bool(self->json, keys[i],
                      has_state(self, "open")
                          && check_decision(t, self, i, NULL) == ERR_OK);
    }
    json_emit(self->json, t->out, false);
}

static void render_requests(struct track *t, struct stmt *row)
{
    AUTO_POLICY struct policy *policy = NULL;
    bool any = false;
    for (; stmt_next(row); any = true) {
        policy = any ? policy : track_policy(t);
        AUTO_REQUEST struct request self = request_of_row(row, policy);
        strbuf_adds(t->out, any ? ", " : "{\"requests\": [");
        render_request(t, &self);
    }
    strbuf_adds(t->out, any ? "]}" : "");
}

static void list(struct track *t)
{
    struct registry_model model = registry_version(t);
    render_requests(
        t, registry_stmt(t->db, SQL_REQUESTS_OF_VERSION, model.id, model.version));
}

static void search(struct track *t)
{
    int64_t model = track_text(t, "name") != NULL ? registry_model(t).id : 0;
    render_requests(t, stmt_of(t->db, SQL_REQUESTS_OPEN, (uint64_t)model));
}

static void respond(struct track *t, const struct assignment *wanted)
{
    AUTO_REQUEST struct request self = request_in_force(t, wanted);
    strbuf_adds(t->out, "{\"model_version\": ");
    render_version(t->db, wanted->model, wanted->version, t->out);
    strbuf_adds(t->out, ", \"request\": ");
    render_request(t, &self);
    strbuf_addc(t->out, '}');
}

/* ---- writing ---- */

/* "stage Production" or "alias champion"; owned. */
static char *describe_target(const struct assignment *wanted)
{
    return wanted->alias != NULL ? mem_printf("alias %.80s", wanted->alias)
                                 : mem_printf("stage %s", wanted->target);
}

static void close_request(struct track *t, int64_t id, const char *state)
{
    struct stmt *stmt = stmt_of(t->db, SQL_REQUEST_CLOSE, (uint64_t)id);
    bind_text(stmt, state);
    bind_text(stmt, caller_name(t));
    stmt_do(stmt);
}

void requests_supersede(struct track *t,
                        int64_t model,
                        const char *target,
                        bool any_spelling)
{
    for (;;) {
        struct stmt *row = stmt_of(t->db, SQL_REQUEST_TO_SUPERSEDE, (uint64_t)model);
        bind_text(row, target);
        bind_i64(row, any_spelling);
        if (!stmt_next(row)) {
            return;
        }
        int64_t id = col_i64(row, 0);
        int64_t version = col_i64(row, 1);
        const char *wanted = col_text(row, 2);
        AUTO_JSON json_t *details = wanted[0] == '@'
                                        ? json_object_with("alias", wanted + 1)
                                        : json_object_with("stage", wanted);
        stmt_end(row);
        close_request(t, id, "superseded");
        registry_log(t, track_text(t, "name"), version, "transition-requests/supersede",
                     details);
    }
}

static void create(struct track *t)
{
    AUTO_ASSIGNMENT struct assignment wanted = assignment_read(t);
    AUTO_REQUEST struct request last = request_in_force(t, &wanted);
    AUTO_FREE char *target = describe_target(&wanted);
    assignment_check_version(t, &wanted);
    if (json_flag(t->request, "if_new")
        && (has_state(&last, "open") || has_state(&last, "rejected"))) {
        respond(t, &wanted);
        return;
    }
    if (has_state(&last, "open")) {
        db_fail(t->db, ERR_EXISTS, "a request for %s is already open", target);
    }
    if ((wanted.alias != NULL || wanted.protection != NULL)
        && assignment_is_current(t, &wanted)) {
        db_fail(t->db, ERR_EXISTS, "version %lld already has the %s",
                (long long)wanted.version, target);
    }
    if (wanted.protection != NULL) {
        pin_write(t, wanted.model, wanted.version);
    }
    struct stmt *stmt =
        registry_stmt(t->db, SQL_REQUEST_INSERT, wanted.model, wanted.version);
    bind_text(stmt, wanted.target);
    bind_text(stmt, caller_name(t));
    bind_text(stmt, track_text(t, "comment"));
    bind_i64(stmt, t->op->time_ms);
    stmt_do(stmt);
    registry_note(t, wanted.version);
    respond(t, &wanted);
}

/* The open request, on which the caller must be allowed to make the decision. */
static struct request request_to_decide(struct track *t,
                                        const struct assignment *wanted,
                                        enum decision decision)
{
    struct request self = request_newest(t, wanted);
    AUTO_FREE char *target = describe_target(wanted);
    if (self.json == NULL) {
        db_fail(t->db, ERR_NOTFOUND, "no request for %s is open", target);
    } else if (!has_state(&self, "open")) {
        db_fail(t->db, ERR_NOTFOUND,
                "no request for %s is open: the last one was %s by %s", target,
                json_text(self.json, "state"),
                text_or(json_str(self.json, "closed_by"), "a client"));
    }
    DB_TRY(t->db, check_decision(t, &self, decision, &t->db->failure));
    return self;
}

static json_t *new_approval(const struct track *t)
{
    const uint32_t *ids = t->op->who.groups;
    json_t *approval = json_object();
    AUTO_JSON json_t *groups = json_array();
    json_put_optional(approval, "user_id", caller_name(t));
    json_put_i64(approval, "timestamp", t->op->time_ms);
    json_put_optional(approval, "comment", track_text(t, "comment"));
    for (size_t i = 0; i < PRINCIPAL_GROUPS_MAX && ids[i] != 0; i++) {
        json_push(groups, json_integer(ids[i]));
        json_put(approval, "proxy_groups", json_incref(groups));
    }
    return approval;
}

static void approve(struct track *t)
{
    AUTO_ASSIGNMENT struct assignment wanted = assignment_read(t);
    AUTO_REQUEST struct request self = request_to_decide(t, &wanted, DECISION_APPROVE);
    AUTO_JSON json_t *approvals = valid_approvals(&self);
    if (!has_approved(t, approvals)) {
        json_push(approvals, new_approval(t));
    }
    int64_t count = (int64_t)json_array_size(approvals);
    bool is_final = count >= required_approvals(&self);
    if (is_final) {
        AUTO_JSON json_t *left = assignment_leaves(t, &wanted);
        AUTO_JSON json_t *consents = approvals_for(&self, left);
        wanted.may_leave = json_array_size(consents) > 0;
        assignment_check(t, &wanted);
    }
    AUTO_FREE char *text = json_dump_line(approvals);
    struct stmt *stmt = stmt_of(t->db, SQL_REQUEST_APPROVALS, (uint64_t)self.id);
    bind_text(stmt, text);
    stmt_do(stmt);
    if (self.protection != NULL) { /* for the log */
        json_put_i64(t->request, "approvals", count);
        json_put_i64(t->request, "required_approvals", required_approvals(&self));
    }
    registry_note(t, wanted.version);
    if (is_final) {
        close_request(t, self.id, "approved");
        assignment_apply(t, &wanted);
    }
    json_put_bool(t->request, "assigned", is_final); /* for the sweep's `notify` */
    respond(t, &wanted);
}

static void reject_or_withdraw(struct track *t)
{
    bool rejects = t->op->endpoint == EP_REQUEST_REJECT;
    AUTO_ASSIGNMENT struct assignment wanted = assignment_read(t);
    AUTO_REQUEST struct request self =
        request_to_decide(t, &wanted, rejects ? DECISION_REJECT : DECISION_WITHDRAW);
    close_request(t, self.id, rejects ? "rejected" : "withdrawn");
    registry_note(t, wanted.version);
    respond(t, &wanted);
}

/* Unlike a version's tags, the report carries a name that the caller cannot choose. */
static void record_check(struct track *t)
{
    static const char *const keys[] = { "result", "passed", "data",
                                        "run_id", "files",  "check_key" };
    struct registry_model model = registry_version(t);
    const json_t *list = json_object_get(t->request, "metrics");
    AUTO_JSON json_t *report = json_object();
    json_t *metrics = json_object();
    json_put_optional(report, "user_id",
                      t->op->who.name[0] != '\0' ? t->op->who.name : NULL);
    json_put_i64(report, "timestamp", t->op->time_ms);
    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        json_copy_member(t->request, keys[i], report, keys[i]);
    }
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *metric = json_array_get(list, i);
        if (json_is_number(json_object_get(metric, "value"))) {
            json_copy_member(metric, "value", metrics, json_text(metric, "key"));
        }
    }
    json_put(report, "metrics", metrics);
    AUTO_FREE char *text = json_dump_line(report);
    if (strlen(text) > CHECK_BYTES_MAX) {
        db_fail(t->db, ERR_TOOBIG, "the result of a check exceeds %zu bytes",
                CHECK_BYTES_MAX);
    }
    AUTO_JSON json_t *stored = read_checks(t->db, model.id, model.version);
    json_t *earlier = json_array();
    for (size_t i = 0; i < json_array_size(stored) && i + 1 < CHECKS_MAX; i++) {
        json_t *check = json_array_get(stored, i);
        if (strcmp(json_text(check, "check_key"), json_text(report, "check_key"))
            != 0) {
            json_push(earlier, json_incref(check));
        }
    }
    json_put(report, "earlier", earlier);
    AUTO_FREE char *all = json_dump_line(report);
    struct stmt *stmt = registry_stmt(t->db, SQL_CHECK_PUT, model.id, model.version);
    bind_text(stmt, all);
    stmt_do(stmt);
}

track_fn registry_requests_fn(enum endpoint_id id)
{
    static const track_fn fns[EP_NR] = {
        [EP_REQUEST_CREATE] = create,
        [EP_REQUEST_LIST] = list,
        [EP_REQUEST_SEARCH] = search,
        [EP_REQUEST_APPROVE] = approve,
        [EP_REQUEST_REJECT] = reject_or_withdraw,
        [EP_REQUEST_WITHDRAW] = reject_or_withdraw,
        [EP_VERSION_CHECK] = record_check,
    };
    return fns[id];
}
