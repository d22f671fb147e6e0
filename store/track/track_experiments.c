/* SPDX-License-Identifier: Apache-2.0 */
/* track_experiments.c – the endpoints for experiments: create, rename, tag, delete and
 * get. A deleted experiment keeps its name reserved, and deleting it also deletes its
 * runs. */
#include "store/track/track.h"

#include "store/track/monitoring.h"

/* ---- looking up ---- */

struct track_experiment track_experiment(struct track *t)
{
    const char *text = track_text(t, "experiment_id");
    int64_t id = 0;
    int64_t deleted = -1;
    if (num_parse_i64(str_from(text != NULL ? text : "0"), &id) == ERR_OK) {
        deleted = stmt_i64(stmt_of(t->db, SQL_TRACK_EXPERIMENT, (uint64_t)id), -1);
    }
    if (deleted < 0) {
        db_fail(t->db, ERR_NOTFOUND, "No Experiment with id=%.64s exists", text);
    }
    return (struct track_experiment){ .id = id, .deleted = deleted > 0 };
}

struct track_experiment track_active_experiment(struct track *t)
{
    struct track_experiment experiment = track_experiment(t);
    if (experiment.deleted) {
        db_fail(t->db, ERR_INVALID,
                "The experiment %lld must be in the 'active' state. Current "
                "state is deleted.",
                (long long)experiment.id);
    }
    return experiment;
}

int64_t track_experiment_named(struct db *db, const char *name)
{
    struct stmt *row = stmt_use(db, SQL_EXPERIMENT_BY_NAME);
    bind_text(row, name);
    return stmt_i64(row, -1);
}

static void answer_experiment(struct track *t, int64_t id)
{
    strbuf_adds(t->out, "{\"experiment\": ");
    render_experiment(t->db, id, t->out);
    strbuf_addc(t->out, '}');
}

static void get(struct track *t)
{
    answer_experiment(t, track_experiment(t).id);
}

static void get_by_name(struct track *t)
{
    const char *name = track_text(t, "experiment_name");
    int64_t id = track_experiment_named(t->db, name);
    if (id < 0) {
        db_fail(t->db, ERR_NOTFOUND, "Could not find experiment with name '%.150s'",
                name);
    }
    answer_experiment(t, id);
}

/* ---- changing ---- */

static void put_tag(struct track *t, int64_t experiment, const json_t *tag)
{
    int64_t name = names_key(t->store, json_str(tag, "key"));
    struct stmt *stmt = stmt_of(t->db, SQL_EXPERIMENT_TAG_PUT, (uint64_t)experiment);
    bind_i64(stmt, name);
    bind_text(stmt, json_text(tag, "value"));
    stmt_do(stmt);
}

void track_put_experiment_tags(struct track *t, int64_t experiment)
{
    const json_t *tags = json_object_get(t->request, "tags");
    for (size_t i = 0; i < json_array_size(tags); i++) {
        put_tag(t, experiment, json_array_get(tags, i));
    }
}

int64_t track_experiment_next(struct db *db)
{
    return stmt_i64(stmt_use(db, SQL_EXPERIMENT_NEXT), 0);
}

static bool is_monitoring_name(const char *name)
{
    return str_starts(str_from(name), STR_LIT(MONITORING_EXPERIMENT_PREFIX));
}

void track_experiment_insert(struct track *t, int64_t id)
{
    struct stmt *stmt = stmt_of(t->db, SQL_EXPERIMENT_INSERT, (uint64_t)id);
    bind_text(stmt, track_text(t, "name"));
    bind_text(stmt, track_text(t, "artifact_location"));
    bind_i64(stmt, t->op->time_ms);
    stmt_do(stmt);
    store_grant_creator(t->store,
                        is_monitoring_name(track_text(t, "name"))
                            ? NULL
                            : principal_sweep_owner(&t->op->who),
                        SCOPE_EXPERIMENT, id);
}

/* Whether it is a private experiment's name. Fails unless it is that of `user`, because
 * whoever took it would receive another user's models. */
static bool check_private_name(struct track *t, const char *name, const char *user)
{
    bool is_private = str_starts(str_from(name), STR_LIT(PRIVATE_EXPERIMENT_PREFIX))
                      && policy_has_users(store_policy(t->store));
    if (is_private
        && (user == NULL
            || strcmp(name + strlen(PRIVATE_EXPERIMENT_PREFIX), user) != 0)) {
        db_fail(t->db, ERR_DENIED,
                "names that start with '" PRIVATE_EXPERIMENT_PREFIX
                "' are reserved: choose another name");
    }
    return is_private;
}

/* Whether it names a model's monitoring experiment. Whoever took that name would
 * receive the model's requests. */
static bool check_monitoring_name(struct track *t, const char *name)
{
    const struct db_caller by = { t->db, store_policy(t->store), &t->op->who, false };
    bool is_monitoring = is_monitoring_name(name);
    if (is_monitoring && policy_has_users(by.policy)) {
        require_model(&by, MAY_EDIT, name + strlen(MONITORING_EXPERIMENT_PREFIX));
    }
    return is_monitoring;
}

static void hide_from_everybody(struct db *db, int64_t id)
{
    struct stmt *stmt = stmt_use(db, SQL_SUBJECT_FIND);
    bind_text(stmt, POLICY_EVERYBODY);
    stmt = stmt_of(db, SQL_GRANT_PUT, stmt_u64(stmt));
    bind_i64(stmt, SCOPE_EXPERIMENT);
    bind_i64(stmt, id);
    bind_i64(stmt, 0);
    bind_i64(stmt, PERMISSION_NONE);
    stmt_do(stmt);
}

static void create(struct track *t)
{
    const char *name = track_text(t, "name");
    bool is_private =
        check_private_name(t, name, t->op->who.name) || check_monitoring_name(t, name);
    if (track_experiment_named(t->db, name) >= 0) {
        db_fail(t->db, ERR_EXISTS, "Experiment(name=%.150s) already exists.", name);
    }
    int64_t id = track_experiment_next(t->db);
    track_experiment_insert(t, id);
    if (is_private) {
        hide_from_everybody(t->db, id);
    }
    track_put_experiment_tags(t, id);
    strbuf_addf(t->out, "{\"experiment_id\": \"%lld\"}", (long long)id);
}

static void set_name(struct track *t, int64_t id, const char *name)
{
    struct stmt *stmt = stmt_of(t->db, SQL_EXPERIMENT_RENAME, (uint64_t)id);
    bind_text(stmt, name);
    bind_i64(stmt, t->op->time_ms);
    stmt_do(stmt);
}

static void rename_to(struct track *t)
{
    const char *name = track_text(t, "new_name");
    struct track_experiment experiment = track_active_experiment(t);
    int64_t taken = track_experiment_named(t->db, name);
    check_private_name(t, name, NULL);
    struct stmt *row =
        stmt_of(t->db, SQL_REQUIRE_EXPERIMENT_NAME, (uint64_t)experiment.id);
    bool is_monitoring = stmt_next(row) && is_monitoring_name(col_text(row, 0));
    stmt_end(row);
    if (check_monitoring_name(t, name) || is_monitoring) {
        db_fail(
            t->db, ERR_DENIED,
            "an experiment '" MONITORING_EXPERIMENT_PREFIX
            "MODEL' gets its name and permissions from its model: rename the model");
    }
    if (taken >= 0 && taken != experiment.id) {
        db_fail(t->db, ERR_USAGE, "Experiment(name=%.150s) already exists.", name);
    }
    set_name(t, experiment.id, name);
}

void track_experiment_mark(struct db *db, int64_t id, bool deleted, int64_t time_ms)
{
    struct stmt *stmt = stmt_of(db, SQL_EXPERIMENT_LIFECYCLE, (uint64_t)id);
    bind_i64(stmt, deleted ? 1 : 0);
    bind_i64(stmt, time_ms);
    stmt_do(stmt);
    stmt = stmt_of(db, SQL_EXPERIMENT_RUNS_LIFECYCLE, (uint64_t)id);
    bind_i64(stmt, deleted ? 1 : 0);
    stmt_do(stmt);
}

void monitoring_delete(struct track *t, const char *model)
{
    AUTO_FREE char *name = mem_printf(MONITORING_EXPERIMENT_PREFIX "%s", model);
    int64_t id = track_experiment_named(t->db, name);
    if (id >= 0) {
        AUTO_FREE char *unique =
            mem_printf("%s" MONITORING_DELETED_MARK "%lld-%lld)", name, (long long)id,
                       (long long)t->op->time_ms);
        set_name(t, id, unique);
        track_experiment_mark(t->db, id, true, t->op->time_ms);
        t->store->policy_stale = true;
    }
}

void monitoring_rename(struct track *t, const char *model, const char *new_model)
{
    AUTO_FREE char *name = mem_printf(MONITORING_EXPERIMENT_PREFIX "%s", model);
    AUTO_FREE char *new_name = mem_printf(MONITORING_EXPERIMENT_PREFIX "%s", new_model);
    int64_t id = track_experiment_named(t->db, name);
    monitoring_delete(t, new_model); /* one without a model, as after an import */
    if (id >= 0) {
        set_name(t, id, new_name);
    }
}

/* The trials of a sweep that continued could not log to a deleted experiment. */
static void check_deletable(struct db *db, int64_t id)
{
    if (id == EXPERIMENT_DEFAULT) {
        db_fail(db, ERR_INVALID, "the experiment 'Default' cannot be deleted");
    }
    struct stmt *row = stmt_of(db, SQL_EXPERIMENT_OPEN_SWEEP, (uint64_t)id);
    if (stmt_next(row)) {
        db_fail(db, ERR_INVALID,
                "experiment %lld cannot be deleted while its sweep '%s' has not ended: "
                "stop the sweep first with winnow stop",
                (long long)id, col_text(row, 0));
        stmt_end(row);
    }
}

static void move(struct track *t, bool to_deleted)
{
    struct track_experiment experiment = track_experiment(t);
    if (experiment.deleted == to_deleted) {
        db_fail(t->db, ERR_NOTFOUND, "No %s experiment with id=%lld exists",
                to_deleted ? "active" : "deleted", (long long)experiment.id);
    }
    if (to_deleted) {
        check_deletable(t->db, experiment.id);
    }
    track_experiment_mark(t->db, experiment.id, to_deleted, t->op->time_ms);
}

static void delete_experiment(struct track *t)
{
    move(t, true);
}

static void restore(struct track *t)
{
    move(t, false);
}

static void set_tag(struct track *t)
{
    put_tag(t, track_active_experiment(t).id, t->request);
}

static void delete_tag(struct track *t)
{
    const char *key = track_text(t, "key");
    struct track_experiment experiment = track_active_experiment(t);
    int64_t name = names_key(t->store, key);
    struct stmt *stmt =
        stmt_of(t->db, SQL_EXPERIMENT_TAG_DELETE, (uint64_t)experiment.id);
    bind_i64(stmt, name);
    stmt_do(stmt);
    if (db_changes(t->db) == 0) {
        db_fail(t->db, ERR_NOTFOUND, "No tag with name: %.150s in experiment %lld", key,
                (long long)experiment.id);
    }
}

track_fn track_experiments_fn(enum endpoint_id id)
{
    static const track_fn fns[EP_NR] = {
        [EP_EXPERIMENT_CREATE] = create,
        [EP_EXPERIMENT_GET] = get,
        [EP_EXPERIMENT_GET_BY_NAME] = get_by_name,
        [EP_EXPERIMENT_UPDATE] = rename_to,
        [EP_EXPERIMENT_DELETE] = delete_experiment,
        [EP_EXPERIMENT_RESTORE] = restore,
        [EP_EXPERIMENT_SET_TAG] = set_tag,
        [EP_EXPERIMENT_DELETE_TAG] = delete_tag,
    };
    return fns[id];
}
