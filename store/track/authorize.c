/* SPDX-License-Identifier: Apache-2.0 */
/* authorize.c – checks a tracking write against its row of endpoints.def, and against
 * the other objects that it refers to.
 *
 * Every write passes here, whichever way it came, in the transaction that makes it. So
 * neither the grants nor the objects can change between the check and the write. */

#include "core/internal_sweep.h"
#include "core/step_tags.h"
#include "core/tracking/artifact_path.h"
#include "store/rights.h"
#include "store/track/track.h"

static const struct policy_target HOME = { .scope = SCOPE_HOME };

/* ---- results that checks rely on ---- */

/* Not even managers pass, because they need not be approvers. */
static void
require_sweep_owner(const struct db_caller *by, uint64_t sweep, const char *what)
{
    const char *caller = principal_sweep_owner(by->who);
    struct stmt *row = stmt_of(by->db, SQL_REQUIRE_SWEEP_OWNER, sweep);
    bool is_owner = stmt_next(row)
                    && strcmp(text_or(col_text(row, 0), ""), text_or(caller, "")) == 0;
    stmt_end(row);
    if (!is_owner) {
        db_fail(by->db, ERR_DENIED,
                "only the sweep's owner may change %s: create a run of your own", what);
    }
}

/* A check moves aliases, with its caller's rights, on the word of these files. */
static void check_upload(const struct db_caller *by, const char *holder)
{
    struct track_run run =
        run_id_is_valid(holder) ? track_find_run(by->db, holder) : (struct track_run){};
    if (run.run == 0 || run.kind != RUN_TRIAL) {
        return;
    }
    uint64_t sweep = stmt_u64(stmt_of(by->db, SQL_RUN_PARENT_OF, run.run));
    struct stmt *row = stmt_of(by->db, SQL_SWEEP_NAME_AND_TEXT, sweep);
    bool is_internal =
        stmt_next(row) && internal_sweep_matches(col_text(row, 0), col_text(row, 1));
    stmt_end(row);
    if (is_internal) {
        require_sweep_owner(by, sweep, "the files of a model's evaluation or worker");
    }
}

/* ---- tags ---- */

/* winnow reads results, outputs and the state of workflows from its own tags, and a run
 * is deleted together with its parent. The objective is only a display setting, and
 * the servers of several users share a window. */
static bool is_trusted_tag(struct str key)
{
    return str_eq_c(key, PARENT_TAG)
           || (str_starts(key, STR_LIT("winnow."))
               && !str_starts(key, STR_LIT("winnow.objective."))
               && !str_starts(key, STR_LIT("winnow.window.")));
}

/* `run` has no key if the request creates it. */
static void
check_tag(const struct db_caller *by, const struct track_run *run, const json_t *tag)
{
    const char *key = json_text(tag, "key");
    if (run->run != 0 && is_trusted_tag(str_from(key))
        && !caller_controls_run(by, run)) {
        db_fail(by->db, ERR_DENIED,
                "only the run's creator or a manager of its experiment may change the "
                "tag '%.100s'",
                key);
    }
    if (run->kind == RUN_SWEEP && strcmp(key, TAG_STEP_KEY) == 0) {
        require_sweep_owner(by, run->run, "the key by which workflows reuse it");
    }
    if (run->kind == RUN_SWEEP && strcmp(key, TAG_SOURCE_DIFF) == 0) {
        db_fail(by->db, ERR_DENIED, "the tag '%s' is set when a sweep is submitted",
                key);
    }
    if (strcmp(key, PARENT_TAG) == 0) {
        require_referenced_run(by, MAY_EDIT, json_str(tag, "value"));
    }
}

/* ---- references ---- */

static void check_metric(const struct db_caller *by, const json_t *metric)
{
    const char *model = json_text(metric, "model_id");
    if (model[0] != '\0') {
        require_logged_model(by, MAY_EDIT, model);
    }
}

/* The run or logged model among whose files a URI or path leads, if any. */
static void
check_location(const struct db_caller *by, enum policy_action action, const char *uri)
{
    struct artifact_place place;
    if (artifact_place_of_uri(uri, &place, NULL) == ERR_OK
        || artifact_place_parse(uri, &place, NULL) == ERR_OK) {
        AUTO_FREE char *holder = mem_strndup(place.run.ptr, place.run.len);
        require_files(by, action, holder);
    }
}

/* models:/m-ID, models:/NAME/VERSION, models:/NAME/STAGE or models:/NAME@ALIAS. */
static void check_model_uri(const struct db_caller *by, const char *rest)
{
    const char *end =
        strrchr(rest, '/') != NULL ? strrchr(rest, '/') : strrchr(rest, '@');
    AUTO_FREE char *name = mem_strndup(rest, end != NULL ? (size_t)(end - rest) : 0);
    if (end == NULL) {
        require_logged_model(by, MAY_READ, rest);
    } else {
        require_model(by, MAY_READ, name);
    }
}

/* A copy of a version repeats its run id, but takes no files from the run. */
static bool is_copy(const struct track *t)
{
    struct stmt *row = stmt_use(t->db, SQL_VERSION_HAS_RUN);
    bind_text(row, json_text(t->request, "source"));
    bind_text(row, json_text(t->request, "run_id"));
    return stmt_u64(row) != 0 && t->op->endpoint == EP_VERSION_CREATE;
}

/* Serving and pinning a version read its files with more rights than its creator's. */
static void check_version_origin(const struct db_caller *by, const struct track *t)
{
    const json_t *request = t->request;
    static const char scheme[] = "models:/";
    const char *source = json_text(request, "source");
    const char *model = json_text(request, "model_id");
    if (model[0] != '\0') {
        require_logged_model(by, MAY_READ, model);
    }
    if (strncmp(source, scheme, strlen(scheme)) == 0) {
        check_model_uri(by, source + strlen(scheme));
    } else {
        check_location(by, MAY_READ, source);
    }
    if (db_ok(t->db) && !is_copy(t)) {
        require_referenced_run(by, MAY_READ, json_str(request, "run_id"));
    }
}

/* MLflow's set_experiment takes "already exists" for a lost race, and then continues
 * silently in the previous experiment. */
static void check_experiment_name(const struct db_caller *by, const char *name)
{
    const struct policy_target target = { .scope = SCOPE_EXPERIMENT,
                                          .id = track_experiment_named(by->db, name) };
    if (target.id >= 0 && !policy_may(by->policy, by->who, MAY_READ, target)) {
        db_fail(by->db, ERR_DENIED,
                "you have no access to experiment '%.100s': use another name, or ask "
                "for a grant",
                name);
    }
}

static void check_references(const struct db_caller *by, struct track *t)
{
    enum endpoint_id id = t->op->endpoint;
    const json_t *tags = json_object_get(t->request, "tags");
    const json_t *metrics = json_object_get(t->request, "metrics");
    for (size_t i = 0; i < json_array_size(metrics); i++) {
        check_metric(by, json_array_get(metrics, i));
    }
    if (id == EP_RUN_LOG_METRIC) {
        check_metric(by, t->request);
    } else if (id == EP_RUN_SET_TAG || id == EP_RUN_DELETE_TAG) {
        check_tag(by, &t->run, t->request);
    } else if (id == EP_RUN_CREATE || id == EP_RUN_LOG_BATCH) {
        for (size_t i = 0; i < json_array_size(tags); i++) {
            check_tag(by, &t->run, json_array_get(tags, i));
        }
    } else if (id == EP_ARTIFACT_KEEP) {
        check_upload(by, json_text(t->request, "run_id"));
    } else if (id == EP_LOGGED_MODEL_CREATE) {
        /* `model: register` takes the newest logged model of the best trial. */
        require_referenced_run(by, MAY_EDIT, track_text(t, "source_run_id"));
    } else if (id == EP_EXPERIMENT_CREATE) {
        check_experiment_name(by, json_text(t->request, "name"));
        check_location(by, MAY_EDIT, json_text(t->request, "artifact_location"));
    } else if (id == EP_EXPERIMENT_UPDATE
               && track_experiment(t).id == EXPERIMENT_DEFAULT) {
        /* Whoever then creates "Default" would get the grants that are meant for it. */
        require_experiment(by, MAY_GRANT, NULL);
    } else if (id == EP_VERSION_CREATE || id == EP_VERSION_BEST) {
        check_version_origin(by, t);
    }
}

/* ---- the declared object ---- */

static void check_object(const struct db_caller *by, struct track *t)
{
    const struct endpoint *endpoint = endpoint_get(t->op->endpoint);
    enum policy_action action = endpoint->action;
    switch (endpoint->object) {
    case ENDPOINT_ON_HOME:
        require_target(by, action, HOME);
        break;
    case ENDPOINT_ON_EXPERIMENT:
        require_experiment(by, action, track_text(t, "experiment_id"));
        break;
    case ENDPOINT_ON_RUN:
        t->run = require_run(by, action, json_text(t->request, "run_id"));
        break;
    case ENDPOINT_ON_FILES:
        require_files(by, action, json_text(t->request, "run_id"));
        break;
    case ENDPOINT_ON_LOGGED_MODEL:
        require_logged_model(by, action, json_text(t->request, "model_id"));
        break;
    case ENDPOINT_ON_MODEL:
        require_model(by, action, json_text(t->request, "name"));
        break;
    case ENDPOINT_ON_MODEL_OR_NEW:
        require_model_or_create(by, action, json_text(t->request, "name"));
        break;
    }
    if (action == MAY_READ) { /* its handler decides, but it is still a write */
        require_target(by, MAY_CREATE, HOME);
    }
}

/* Clients state any name. It is recorded only if no verified name is known, and if it
 * cannot be mistaken for one. */
static void verify_user(const struct policy *policy, struct track_op *op)
{
    const struct principal *who = &op->who;
    bool is_user = who->kind == PRINCIPAL_USER
                   || (who->kind == PRINCIPAL_TRIAL && who->name[0] != '\0'
                       && policy_has_users(policy));
    if (is_user
        || (who->kind != PRINCIPAL_OWNER && op->user != NULL && policy_has_users(policy)
            && policy_has_subject(policy, op->user))) {
        mem_free(op->user);
        op->user = is_user ? mem_strdup(who->name) : NULL;
    }
}

void track_authorize(struct track *t)
{
    struct db_caller by = { t->db, store_policy(t->store), &t->op->who, false };
    verify_user(by.policy, t->op);
    if (endpoint_get(t->op->endpoint)->action != MAY_ADMIN
        && policy_may(by.policy, by.who, MAY_OPERATE, HOME)) {
        return;
    }
    check_object(&by, t);
    if (db_ok(t->db) && policy_has_users(by.policy)) {
        by.allows_absent = policy_reads_all(by.policy, by.who);
        check_references(&by, t);
    }
}
