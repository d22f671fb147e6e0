/* SPDX-License-Identifier: Apache-2.0 */
/* remove.c – removes runs and experiments permanently.
 *
 * All rows are deleted in the batch's transaction, so a crash leaves all or nothing;
 * files and metric points (reclaim.c) are deleted after the commit. Other writes wait
 * meanwhile: a sweep of 10,000 trials takes about a second.
 *
 * The runs to delete are collected in the temporary table `gone`. A trigger records in
 * `meta` when a run was marked deleted. Stores of any version may lack the trigger, so
 * it is not part of the schema. */
#include "store/store.h"

#include "base/mem.h"
#include "store/access/access.h"
#include "store/matrix.h"
#include "store/spared_runs.h"
#include "store/store_internal.h"

#define NOW_MS "CAST((julianday('now') - 2440587.5) * 86400000 AS INTEGER)"

static const char gone_table[] = "CREATE TEMP TABLE gone (id INTEGER PRIMARY KEY)";

/* Fails when it is there. What was deleted before counts from today on. */
static const char marks[] =
    "BEGIN;"
    "CREATE TRIGGER runs_deleted AFTER UPDATE OF lifecycle ON runs WHEN new.kind <> 2"
    " AND new.lifecycle <> old.lifecycle BEGIN"
    " DELETE FROM meta WHERE key = 'deleted ' || new.id;"
    " INSERT INTO meta SELECT 'deleted ' || new.id, " NOW_MS " WHERE new.lifecycle = 1;"
    " END;"
    "INSERT INTO meta SELECT 'deleted ' || id, " NOW_MS " FROM runs"
    " WHERE lifecycle = 1 AND kind <> 2;"
    "COMMIT";

void removal_open(struct db *db)
{
    int64_t there = 0;
    DB_TRY(db, db_exec(db, gone_table, &db->failure));
    DB_TRY(db, db_number(
                   db, "SELECT count(*) FROM sqlite_schema WHERE name = 'runs_deleted'",
                   &there, &db->failure));
    if (db_ok(db) && there == 0 && db_exec(db, marks, NULL) != ERR_OK) {
        IGNORE_ERR(db_exec(db, "ROLLBACK", NULL), "it may not have begun");
    }
}

bool removal_takes_cells(const struct removal *removal)
{
    return removal->who.kind == PRINCIPAL_OWNER;
}

/* ---- what may not go ---- */

static struct err *refuse(struct removal *removal, enum err_code code)
{
    removal->code = code;
    return &removal->err;
}

/* A refusal may name only what the caller can read. `sql` finds the experiment or model
 * that `name` belongs to. */
static bool is_readable(struct store *store,
                        const struct removal *removal,
                        enum policy_scope scope,
                        const char *sql,
                        const char *name)
{
    AUTO_STMT struct stmt row = { .raw = NULL };
    DB_TRY(&store->db, stmt_open(&row, &store->db, sql, &store->db.failure));
    if (!db_ok(&store->db)) {
        return false;
    }
    bind_text(&row, name);
    const struct policy_target target = { .scope = scope, .id = stmt_i64(&row, 0) };
    return policy_may(store_policy(store), &removal->who, MAY_READ, target);
}

/* Replaces the refusal that was just written, unless the caller can read its object. */
static void hide_unless(bool readable, struct removal *removal)
{
    if (!readable) {
        IGNORE_ERR(err_set(refuse(removal, ERR_STATE), ERR_STATE,
                           "something that you cannot read depends on it: ask an admin "
                           "to remove it"),
                   "it is the outcome");
    }
}

static void check_below(struct store *store, uint64_t root, struct removal *removal)
{
    static const char model[] = "SELECT id FROM models WHERE name = ?";
    static const char nested[] = "SELECT experiment FROM runs WHERE id IN gone"
                                 " AND kind = 1 AND name = ? AND parent IN gone";
    struct stmt *row = stmt_of(&store->db, SQL_GONE_SWEEPS, root);
    bind_i64(row, removal_takes_cells(removal));
    if (stmt_next(row)) {
        IGNORE_ERR(err_set(refuse(removal, ERR_STATE), ERR_STATE,
                           "sweep '%s' is nested under it: remove that sweep first",
                           col_text(row, 0)),
                   "it is the outcome");
        hide_unless(
            is_readable(store, removal, SCOPE_EXPERIMENT, nested, col_text(row, 0)),
            removal);
        stmt_end(row);
    }
    row = stmt_use(&store->db, SQL_GONE_VERSION);
    if (stmt_next(row)) {
        IGNORE_ERR(err_set(refuse(removal, ERR_STATE), ERR_STATE,
                           "version %lld of model '%s' was registered from one of "
                           "these runs: delete that version first",
                           (long long)col_i64(row, 1), col_text(row, 0)),
                   "it is the outcome");
        hide_unless(is_readable(store, removal, SCOPE_MODEL, model, col_text(row, 0)),
                    removal);
        stmt_end(row);
    }
}

/* A workflow's run names the sweeps that it reused in tags. The sweep's own parent does
 * not count, because it can only be removed after the sweep. */
static void check_reused(struct store *store, uint64_t sweep, struct removal *removal)
{
    static const char sql[] =
        "SELECT lower(hex(c.uuid)), count(*) OVER (), c.experiment FROM runs c"
        " CROSS JOIN tags t ON t.run = c.id JOIN names n ON n.id = t.key"
        " WHERE c.kind = 0 AND c.lifecycle = 0"
        " AND c.id IS NOT (SELECT parent FROM runs WHERE id = ?1)"
        " AND n.name GLOB 'winnow.workflow.step.*' AND instr(t.value, ?2) > 0"
        " AND EXISTS (SELECT 1 FROM tags s JOIN names k ON k.id = s.key"
        " WHERE s.run = ?1 AND k.name = 'winnow.step') ORDER BY c.id DESC LIMIT 1";
    AUTO_STMT struct stmt row = { .raw = NULL };
    DB_TRY(&store->db, stmt_open(&row, &store->db, sql, &store->db.failure));
    if (!db_ok(&store->db)) {
        return;
    }
    bind_u64(&row, sweep);
    bind_text(&row, removal->run_id.hex);
    if (stmt_next(&row)) {
        IGNORE_ERR(err_set(refuse(removal, ERR_STATE), ERR_STATE,
                           "%lld later workflow run%s reused this sweep: remove %s "
                           "first with winnow rm %s",
                           (long long)col_i64(&row, 1),
                           col_i64(&row, 1) == 1 ? "" : "s",
                           col_i64(&row, 1) == 1 ? "it" : "them, the newest",
                           col_text(&row, 0)),
                   "it is the outcome");
        const struct policy_target target = { .scope = SCOPE_EXPERIMENT,
                                              .id = col_i64(&row, 2) };
        hide_unless(policy_may(store_policy(store), &removal->who, MAY_READ, target),
                    removal);
    }
}

static void check_continued(struct store *store, struct removal *removal)
{
    static const char sql[] =
        "SELECT experiment FROM runs WHERE kind = 1 AND lower(hex(uuid)) = ?";
    AUTO_FREE char *id = source_needed_by(&store->db, 0);
    if (id != NULL) {
        IGNORE_ERR(err_set(refuse(removal, ERR_STATE), ERR_STATE,
                           "the unfinished sweep %.8s continues its trials: resume or "
                           "remove that sweep first",
                           id),
                   "it is the outcome");
        hide_unless(is_readable(store, removal, SCOPE_EXPERIMENT, sql, id), removal);
    }
}

/* Key of the run, whose parts are then in `gone`; 0: it stays. */
static uint64_t
find(struct store *store, struct removal *removal, struct spared_runs *spared)
{
    uint8_t uuid[16];
    uuid_from_hex(removal->run_id.hex, uuid);
    struct stmt *row = stmt_use(&store->db, SQL_GONE_ROOT);
    bind_blob(row, uuid, sizeof uuid);
    if (!stmt_next(row)) {
        IGNORE_ERR(err_set(refuse(removal, ERR_NOTFOUND), ERR_NOTFOUND,
                           "no sweep or MLflow run '%s'", removal->run_id.hex),
                   "it is the outcome");
        return 0;
    }
    uint64_t run = col_u64(row, 0);
    bool open = col_i64(row, 1) == RUN_SWEEP
                && !sweep_state_is_final((enum sweep_state)col_u32(row, 2));
    stmt_end(row);
    if (open) {
        IGNORE_ERR(
            err_set(refuse(removal, ERR_STATE), ERR_STATE,
                    "the sweep has not ended: stop it first with winnow stop %.8s",
                    removal->run_id.hex),
            "it is the outcome");
        return 0;
    }
    spare_runs(store, &removal->who, run, true, spared);
    stmt_do(stmt_of(&store->db, SQL_GONE_RUNS, run));
    removal->runs = (uint64_t)db_changes(&store->db);
    check_below(store, run, removal);
    check_reused(store, run, removal);
    check_continued(store, removal);
    return removal->code == ERR_OK ? run : 0;
}

/* ---- removing ---- */

/* A logged model can be in another experiment than its source run. */
static void spare_models(struct store *store, const struct removal *removal)
{
    static const char sql[] =
        "SELECT DISTINCT experiment FROM logged_models WHERE id IN gone"
        " EXCEPT SELECT experiment FROM runs WHERE id IN gone";
    struct db *db = &store->db;
    AUTO_STRBUF struct strbuf ids = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_STMT struct stmt row = { .raw = NULL };
    DB_TRY(db, stmt_open(&row, db, sql, &db->failure));
    while (db_ok(db) && policy_has_users(store_policy(store)) && stmt_next(&row)) {
        const struct policy_target target = { .scope = SCOPE_EXPERIMENT,
                                              .id = col_i64(&row, 0) };
        if (!policy_may(store_policy(store), &removal->who, MAY_DELETE, target)) {
            strbuf_addf(&ids, "%s%lld", ids.len > 0 ? "," : "", (long long)target.id);
        }
    }
    if (ids.len > 0) {
        AUTO_FREE char *keep = mem_printf("DELETE FROM gone WHERE id IN (SELECT id FROM"
                                          " logged_models WHERE experiment IN (%s))",
                                          strbuf_cstr(&ids));
        DB_TRY(db, db_exec(db, keep, &db->failure));
    }
}

static void remove_rows(struct store *store)
{
    static const enum sql_id steps[] = {
        SQL_GONE_LAST_SWEEP, SQL_GONE_LAST_RUN, SQL_GONE_EVENTS, SQL_GONE_REVISIONS,
        SQL_GONE_1,          SQL_GONE_2,        SQL_GONE_3,      SQL_GONE_4,
        SQL_GONE_5,          SQL_GONE_6,        SQL_GONE_7,      SQL_GONE_8,
        SQL_GONE_9,          SQL_GONE_10,       SQL_GONE_11,     SQL_GONE_12,
        SQL_GONE_13,         SQL_GONE_14,       SQL_GONE_15,     SQL_GONE_16,
        SQL_GONE_17,         SQL_GONE_SELECTED, SQL_GONE_18,     SQL_GONE_MARKS,
        SQL_GONE_RECEIPTS,
    };
    for (size_t i = 0; i < ARRAY_LEN(steps); i++) {
        stmt_do(stmt_use(&store->db, steps[i]));
    }
}

static void remove_experiment(struct store *store, struct removal *removal)
{
    AUTO_FREE char *object = audit_experiment_object(&store->db, removal->experiment);
    stmt_do(stmt_of(&store->db, SQL_GONE_EXPERIMENT, (uint64_t)removal->experiment));
    if (db_changes(&store->db) == 0) {
        IGNORE_ERR(err_set(refuse(removal, ERR_STATE), ERR_STATE,
                           "experiment %lld is in use", (long long)removal->experiment),
                   "it is the outcome");
        return;
    }
    audit_removal(&store->db, removal, object);
    stmt_do(
        stmt_of(&store->db, SQL_GONE_EXPERIMENT_TAGS, (uint64_t)removal->experiment));
    stmt_do(stmt_of(&store->db, SQL_GONE_DATASETS, (uint64_t)removal->experiment));
}

void removal_write(struct store *store, struct removal *removal)
{
    if (removal == NULL || !db_ok(&store->db)) {
        return;
    }
    removal->code = ERR_OK;
    if (removal->reclaims) {
        return;
    }
    if (removal->run_id.hex[0] == '\0') {
        remove_experiment(store, removal);
        return;
    }
    AUTO_SPARED_RUNS struct spared_runs spared = { .db = NULL };
    uint64_t run = find(store, removal, &spared);
    if (run != 0) {
        uint64_t matrix = matrix_of_cell(&store->db, run);
        audit_removal(&store->db, removal, NULL);
        stmt_do(stmt_use(&store->db, SQL_GONE_MODELS));
        spare_models(store, removal);

        artifacts_release_gone(store);
        remove_rows(store);
        matrix_update_status(&store->db, matrix);
        sweeps_forget(store);
    }
    stmt_do(stmt_use(&store->db, SQL_GONE_CLEAR));
}
