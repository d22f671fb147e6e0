/* SPDX-License-Identifier: Apache-2.0 */
/* sweeps.c – sweeps: their row, their run, and the writer's cache from key to run.
 * Knows REC_SWEEP_CREATED, REC_SWEEP_STATE, REC_SWEEP_EDITED and REC_PROJECT. Does not
 * know trials.
 */
#include "store/store_internal.h"

#include <string.h>

#include "base/assert.h"
#include "base/json.h"
#include "base/mem.h"
#include "base/owned.h"
#include "base/text.h"
#include "base/yaml.h"
#include "core/gpu_share.h"
#include "store/matrix.h"

static enum run_status sweep_status(enum sweep_state state)
{
    switch (state) {
    case SWEEP_RUNNING:
    case SWEEP_PAUSED:
        return STATUS_RUNNING;
    case SWEEP_FINISHED:
        return STATUS_FINISHED;
    case SWEEP_STOPPED:
        return STATUS_KILLED;
    case SWEEP_FAILED:
        return STATUS_FAILED;
    case SWEEP_STATE_NR:
        break;
    }
    UNREACHABLE();
}

void matrix_update_status(struct db *db, uint64_t matrix)
{
    if (matrix == 0) {
        return;
    }
    bool has_ended = stmt_u64(stmt_of(db, SQL_CELL_OPEN, matrix)) == 0;
    enum sweep_state state = has_ended ? SWEEP_FINISHED : SWEEP_RUNNING;
    struct stmt *cell = stmt_of(db, SQL_CELLS_BY_AGE, matrix);
    while (has_ended && stmt_next(cell)) {
        state = matrix_state_add(state, (enum sweep_state)col_u32(cell, CELL_STATE));
    }
    struct stmt *stmt = stmt_of(db, SQL_MATRIX_STATUS, matrix);
    bind_i64(stmt, (int64_t)sweep_status(state));
    bind_i64(stmt, has_ended);
    stmt_do(stmt);
}

static void insert_run(struct store *store, const struct record *record)
{
    const struct rec_sweep_created *sweep = &record->as.sweep_created;
    int64_t experiment = sweep_experiments_choose(store, record);
    uint8_t uuid[16];
    uuid_from_hex(sweep->run_id.hex, uuid);
    struct stmt *stmt = stmt_of(&store->db, SQL_RUN_SWEEP_INSERT, record->run_key);
    bind_blob(stmt, uuid, sizeof uuid);
    bind_text(stmt, text_or(sweep->name, ""));
    bind_text(stmt, record->cause);
    bind_i64(stmt, record->time.ms);
    bind_i64(stmt, experiment);
    stmt_do(stmt);
    sweep_links_inputs(&store->db, record, experiment);
}

void sweeps_place_artifacts(struct store *store, struct sweep_ref sweep, uint64_t run)
{
    if (sweep.has_location) {
        stmt_do(stmt_of(&store->db, SQL_RUN_ARTIFACTS_IN_HOME, run));
    }
}

/* A sweep that starts or runs again needs an active experiment. Submitting to a deleted
 * one is rejected earlier; this covers commands on its old sweeps, such as retry. */
static void restore_experiment(struct db *db, int64_t experiment, struct wall time)
{
    if (stmt_i64(stmt_of(db, SQL_TRACK_EXPERIMENT, (uint64_t)experiment), 0) != 0) {
        track_experiment_mark(db, experiment, false, time.ms);
    }
}

/* As parameters of its run, a cell's values are visible to filters and MLflow clients.
 */
static void put_cell_params(struct store *store, uint64_t run, const char *text)
{
    AUTO_JSON json_t *values = json_loads(text, 0, NULL);
    const char *name = NULL;
    json_t *value = NULL;
    stmt_do(stmt_of(&store->db, SQL_CELL_PARAMS_DELETE, run));
    json_object_foreach(values, name, value)
    {
        int64_t key = names_key(store, name);
        struct stmt *stmt = stmt_of(&store->db, SQL_PARAM_INSERT, run);
        bind_i64(stmt, key);
        bind_i64(stmt, VALUE_NONE);
        bind_text(stmt, text_or(json_string_value(value), ""));
        stmt_do(stmt);
    }
}

/* The name in a cell's file changes with its labels. */
static void follow_name(struct db *db, uint64_t run, const char *text)
{
    static const enum sql_id updates[] = { SQL_CELL_RUNS_RENAME, SQL_CELL_RENAME };
    AUTO_YAML struct yaml_node *root = NULL;
    IGNORE_ERR(yaml_parse(text, strlen(text), "", &root, NULL), "the name then stays");
    const struct yaml_node *name = yaml_get(root, "name");
    for (size_t i = 0; name != NULL && i < ARRAY_LEN(updates); i++) {
        struct stmt *stmt = stmt_of(db, updates[i], run);
        bind_text(stmt, name->text);
        stmt_do(stmt);
    }
}

/* Sets each tag of the run; one without a value is removed. */
static void put_sweep_tags(struct store *store,
                           uint64_t run,
                           const struct rec_note *tags,
                           size_t len)
{
    for (size_t i = 0; i < len; i++) {
        bool removed = tags[i].value == NULL;
        if (!removed && strcmp(tags[i].name, TAG_CELL) == 0) {
            put_cell_params(store, run, tags[i].value);
        }
        int64_t key = names_key(store, tags[i].name);
        struct stmt *stmt =
            stmt_of(&store->db, removed ? SQL_TAG_DELETE : SQL_TAG_PUT, run);
        bind_i64(stmt, key);
        if (!removed) {
            bind_text(stmt, tags[i].value);
        }
        stmt_do(stmt);
        if (strcmp(tags[i].name, TAG_CELL_REMOVED) == 0) {
            matrix_update_status(&store->db, matrix_of_cell(&store->db, run));
        }
        /* Who gave the sweep is a column of its run, too. */
        if (strcmp(tags[i].name, "mlflow.user") == 0) {
            stmt = stmt_of(&store->db, SQL_RUN_USER, run);
            bind_text(stmt, tags[i].value);
            stmt_do(stmt);
        }
    }
}

static void insert_revision(struct store *store,
                            const struct record *record,
                            const struct rec_sweep_edited *revision)
{
    struct stmt *stmt =
        stmt_of(&store->db, SQL_SWEEP_REVISION_INSERT, record->key.sweep);
    bind_i64(stmt, revision->revision);
    bind_i64(stmt, record->time.ms);
    bind_text(stmt, revision->revision == 1 ? NULL : record->cause);
    bind_text(stmt, text_or(revision->text, ""));
    bind_text(stmt, revision->mlproject);
    bind_text(stmt, revision->project);
    stmt_do(stmt);
}

static void remember(struct store *store, uint32_t sweep, struct sweep_ref ref)
{
    struct sweep_ref *owned = mem_dup(&ref, sizeof ref);
    mem_free(map_u64_set(&store->sweeps, sweep, owned));
}

void sweeps_insert(struct store *store, const struct record *record)
{
    const struct rec_sweep_created *sweep = &record->as.sweep_created;
    struct rec_sweep_edited first = { .revision = 1,
                                      .text = sweep->text,
                                      .mlproject = sweep->mlproject,
                                      .project = sweep->project };
    struct stmt *stmt = stmt_of(&store->db, SQL_SWEEP_INSERT, record->key.sweep);
    bind_u64(stmt, record->run_key);
    bind_text(stmt, text_or(sweep->name, ""));
    bind_text(stmt, text_or(sweep->metric, ""));
    bind_i64(stmt, sweep->maximize ? 1 : 0);
    bind_text(stmt, record->cause);
    bind_text(stmt, text_or(sweep->text, ""));
    bind_text(stmt, sweep->mlproject);
    bind_text(stmt, text_or(sweep->directory, ""));
    bind_i64(stmt, record->time.ms);
    bind_text(stmt, sweep->user);
    stmt_do(stmt);
    insert_run(store, record);
    struct sweep_ref ref = sweeps_ref(store, record->key.sweep);
    restore_experiment(&store->db, ref.experiment, record->time);
    sweeps_place_artifacts(store, ref, ref.run);
    put_sweep_tags(store, record->run_key, sweep->tags, sweep->tags_len);
    sweep_links_parent(store, record);
    matrix_update_status(&store->db, matrix_of_cell(&store->db, ref.run));
    insert_revision(store, record, &first);
}

void sweeps_edited(struct store *store, const struct record *record)
{
    const struct rec_sweep_edited *edited = &record->as.sweep_edited;
    struct stmt *stmt = stmt_of(&store->db, SQL_SWEEP_TEXT, record->key.sweep);
    bind_text(stmt, text_or(edited->text, ""));
    bind_text(stmt, edited->mlproject);
    stmt_do(stmt);
    insert_revision(store, record, edited);
    put_sweep_tags(store, record->run_key, edited->tags, edited->tags_len);
    if (matrix_of_cell(&store->db, record->run_key) != 0) {
        follow_name(&store->db, record->run_key, text_or(edited->text, ""));
    }
}

void sweeps_project(struct store *store, const struct record *record)
{
    const struct rec_project *project = &record->as.project;
    struct stmt *stmt = stmt_of(&store->db, SQL_SWEEP_PROJECT, record->key.sweep);
    bind_text(stmt, project->project);
    stmt_do(stmt);
    put_sweep_tags(store, record->run_key, project->tags, project->tags_len);
}

void sweeps_packing(struct store *store, const struct record *record)
{
    const struct rec_note tag = { .name = TAG_GPUS_SHARING, .value = record->cause };
    put_sweep_tags(store, record->run_key, &tag, 1);
}

void sweeps_state(struct store *store, const struct record *record)
{
    struct sweep_ref ref = sweeps_ref(store, record->key.sweep);
    enum sweep_state state = record->as.sweep_state.state;
    struct stmt *stmt = stmt_of(&store->db, SQL_SWEEP_STATE, record->key.sweep);
    bind_i64(stmt, (int64_t)state);
    bind_i64(stmt, record->as.sweep_state.by_user ? 1 : 0);
    bind_text(stmt, record->cause);
    bind_i64(stmt, record->time.ms);
    stmt_do(stmt);
    stmt = stmt_of(&store->db, SQL_RUN_SWEEP_STATE, ref.run);
    bind_i64(stmt, (int64_t)state);
    bind_i64(stmt, (int64_t)sweep_status(state));
    bind_text(stmt, record->cause);
    if (sweep_state_is_final(state)) {
        bind_i64(stmt, record->time.ms);
    } else {
        bind_null(stmt);
    }
    stmt_do(stmt);
    matrix_update_status(&store->db, matrix_of_cell(&store->db, ref.run));
    if (state == SWEEP_RUNNING) {
        restore_experiment(&store->db, ref.experiment, record->time);
    }
}

struct sweep_ref sweeps_ref(struct store *store, uint32_t sweep)
{
    const struct sweep_ref *known = map_u64_get(&store->sweeps, sweep);
    struct sweep_ref ref = {};
    if (known != NULL) {
        return *known;
    }
    struct stmt *row = stmt_of(&store->db, SQL_SWEEP_RUN, sweep);
    if (stmt_next(row)) {
        ref.run = col_u64(row, 0);
        col_uuid(row, 1, ref.run_id.hex);
        ref.experiment = col_i64(row, 2);
        ref.has_location = col_i64(row, 3) != 0;
        ref.has_inputs = col_i64(row, 4) != 0;
        stmt_end(row);
        remember(store, sweep, ref);
    } else {
        db_fail(&store->db, ERR_NOTFOUND, "no sweep with key %u", (unsigned)sweep);
    }
    return ref;
}

void sweeps_forget(struct store *store)
{
    map_u64_destroy_all(&store->sweeps, mem_free);
    map_u64_init(&store->sweeps);
}
