/* SPDX-License-Identifier: Apache-2.0 */
/* track_runs.c – the endpoints for runs that clients create, and the changes that
 * clients may make to sweeps and trials.
 *
 * Nesting is stored as a column and exposed as the tag mlflow.parentRunId. Deleting a
 * run also deletes its descendants, and restoring it restores exactly those. Only the
 * engine sets the state of a sweep or trial: a client that ends its run does not end
 * the trial. */
#include "store/track/track.h"

#include "core/tracking/run_name.h"
#include "store/spared_runs.h"
#include "store/track/search.h"

/* The tag that is a run's name. */
#define NAME_TAG "mlflow.runName"

/* ---- answers ---- */

static void answer_run(struct track *t, uint64_t run)
{
    strbuf_adds(t->out, "{\"run\": ");
    render_run(t->db, run, false, t->out);
    strbuf_addc(t->out, '}');
}

static void get(struct track *t)
{
    answer_run(t, track_run(t).run);
}

/* ---- making ---- */

/* What the new run is called: run_name and the tag must not contradict each other.
 * Owned. */
static char *name_of_new(const struct track *t)
{
    const char *name = json_text(t->request, "run_name");
    const char *tag = track_tag_value(json_object_get(t->request, "tags"), NAME_TAG);
    if (name[0] != '\0' && tag != NULL && strcmp(name, tag) != 0) {
        db_fail(t->db, ERR_INVALID,
                "Both 'run_name' argument and 'mlflow.runName' tag are specified, "
                "but with different values (run_name='%.60s', "
                "mlflow.runName='%.60s').",
                name, tag);
    }
    return name[0] != '\0' ? mem_strdup(name)
           : tag != NULL   ? mem_strdup(tag)
                           : run_name_invent(&t->op->run_id);
}

static void insert(struct track *t, int64_t experiment, const char *name)
{
    uint8_t uuid[16];
    struct stmt *stmt = stmt_of(t->db, SQL_RUN_CLIENT_INSERT, t->op->run_key);
    uuid_from_hex(t->op->run_id.hex, uuid);
    bind_blob(stmt, uuid, sizeof uuid);
    bind_i64(stmt, experiment);
    bind_text(stmt, name);
    bind_text(stmt, track_text(t, "user_id"));
    bind_i64(stmt, t->op->time_ms);
    bind_i64(stmt, track_i64(t, "start_time"));
    bind_text(stmt, principal_sweep_owner(&t->op->who));
    stmt_do(stmt);
    nesting_adopt(t->db, t->op->run_key, t->op->run_id.hex);
}

/* The active run that has the request's window key; 0: none. */
static uint64_t find_window(struct track *t, int64_t experiment)
{
    static const char sql[] =
        "SELECT r.id FROM tags t CROSS JOIN runs r ON r.id = t.run WHERE t.key = "
        "(SELECT"
        " id FROM names WHERE name = '" MONITORING_KEY_TAG "') AND t.value = ?"
        " AND r.experiment = ? AND r.lifecycle = 0 ORDER BY r.id LIMIT 1";
    const char *key =
        track_tag_value(json_object_get(t->op->request, "tags"), MONITORING_KEY_TAG);
    AUTO_STMT struct stmt stmt = { .raw = NULL };
    if (key != NULL) {
        DB_TRY(t->db, stmt_open(&stmt, t->db, sql, &t->db->failure));
    }
    if (stmt.raw == NULL) {
        return 0;
    }
    bind_text(&stmt, key);
    bind_i64(&stmt, experiment);
    return stmt_u64(&stmt);
}

static void create(struct track *t)
{
    struct track_run run = { .run = t->op->run_key, .run_id = t->op->run_id };
    struct track_experiment experiment = track_active_experiment(t);
    uint64_t window = find_window(t, experiment.id);
    if (window != 0) {
        answer_run(t, window);
        return;
    }
    AUTO_FREE char *name = name_of_new(t);
    insert(t, experiment.id, name);
    track_put_tags(t, &run);
    track_put_tag(t, &run, NAME_TAG, name);
    answer_run(t, run.run);
}

/* ---- changing ---- */

static void update(struct track *t)
{
    const char *name = json_text(t->request, "run_name");
    const json_t *status = json_object_get(t->request, "status");
    const json_t *end = json_object_get(t->request, "end_time");
    struct track_run run = track_active_run(t);
    if (run.kind == RUN_CLIENT && (status != NULL || end != NULL)) {
        struct stmt *stmt = stmt_of(t->db, SQL_RUN_CLIENT_UPDATE, run.run);
        bind_i64(stmt, json_integer_value(status));
        bind_i64(stmt, json_integer_value(end));
        stmt_do(stmt);
    }
    if (name[0] != '\0') {
        track_put_tag(t, &run, NAME_TAG, name);
    }
    strbuf_adds(t->out, "{\"run_info\": ");
    render_run(t->db, run.run, true, t->out);
    strbuf_addc(t->out, '}');
}

static void change_tree(struct track *t, enum sql_id sql, uint64_t root)
{
    AUTO_SPARED_RUNS struct spared_runs spared = { .db = NULL };
    spare_runs(t->store, &t->op->who, root, false, &spared);
    stmt_do(stmt_of(t->db, sql, root));
    stmt_do(stmt_use(t->db, SQL_COUNT_DELETION));
}

static void delete_run(struct track *t)
{
    struct track_run run = track_run(t);
    if (!run.deleted) {
        change_tree(t, SQL_RUN_DELETE, run.run);
    }
}

static void restore(struct track *t)
{
    struct track_run run = track_run(t);
    if (run.deleted) {
        change_tree(t, SQL_RUN_RESTORE, run.run);
    }
}

/* ---- tags ---- */

/* Names the run, if that is what the tag means. */
static void set_name(struct db *db, uint64_t run, const char *key, const char *value)
{
    if (strcmp(key, NAME_TAG) == 0) {
        struct stmt *stmt = stmt_of(db, SQL_RUN_NAME, run);
        bind_text(stmt, value);
        stmt_do(stmt);
    }
}

static void
follow_parent_tag(struct track *t, const struct track_run *run, const char *key)
{
    if (run->kind == RUN_CLIENT && strcmp(key, PARENT_TAG) == 0) {
        nesting_update(t->db, run->run);
    }
}

bool track_put_computed(struct store *store,
                        uint64_t run,
                        const char *key,
                        const char *value)
{
    set_name(&store->db, run, key, value);
    return search_tag_is_computed(key);
}

void track_put_tag(struct track *t,
                   const struct track_run *run,
                   const char *key,
                   const char *value)
{
    const char *text = value != NULL ? value : "";
    if (run->kind != RUN_CLIENT) {
        if (track_put_computed(t->store, run->run, key, text)) {
            return;
        }
    } else {
        set_name(t->db, run->run, key, text);
    }
    int64_t name = names_key(t->store, key);
    struct stmt *stmt = stmt_of(t->db, SQL_TAG_PUT, run->run);
    bind_i64(stmt, name);
    bind_text(stmt, text);
    stmt_do(stmt);
    follow_parent_tag(t, run, key);
}

void track_put_tags(struct track *t, const struct track_run *run)
{
    const json_t *tags = json_object_get(t->request, "tags");
    for (size_t i = 0; i < json_array_size(tags); i++) {
        const json_t *tag = json_array_get(tags, i);
        track_put_tag(t, run, json_str(tag, "key"), json_str(tag, "value"));
    }
}

static void set_tag(struct track *t)
{
    struct track_run run = track_active_run(t);
    track_put_tag(t, &run, track_text(t, "key"), track_text(t, "value"));
}

static void delete_tag(struct track *t)
{
    const char *key = track_text(t, "key");
    struct track_run run = track_active_run(t);
    if (run.kind == RUN_TRIAL && strcmp(key, NAME_TAG) == 0) {
        set_name(t->db, run.run, key, NULL); /* again what follows from its number */
        return;
    }
    int64_t name = names_key(t->store, key);
    struct stmt *stmt = stmt_of(t->db, SQL_TAG_DELETE, run.run);
    bind_i64(stmt, name);
    stmt_do(stmt);
    if (db_changes(t->db) == 0) {
        db_fail(t->db, ERR_NOTFOUND, "No tag with name: %.100s in run with id %s", key,
                run.run_id.hex);
    }
    follow_parent_tag(t, &run, key);
}

track_fn track_runs_fn(enum endpoint_id id)
{
    static const track_fn fns[EP_NR] = {
        [EP_RUN_CREATE] = create,         [EP_RUN_GET] = get,
        [EP_RUN_UPDATE] = update,         [EP_RUN_DELETE] = delete_run,
        [EP_RUN_RESTORE] = restore,       [EP_RUN_SET_TAG] = set_tag,
        [EP_RUN_DELETE_TAG] = delete_tag,
    };
    return fns[id];
}

const char *track_tag_value(const json_t *tags, const char *key)
{
    const char *value = NULL;
    for (size_t i = 0; i < json_array_size(tags); i++) {
        const json_t *tag = json_array_get(tags, i);
        if (strcmp(json_str(tag, "key"), key) == 0) {
            value = json_str(tag, "value");
        }
    }
    return value;
}
