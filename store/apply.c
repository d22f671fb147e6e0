/* SPDX-License-Identifier: Apache-2.0 */
/* apply.c – one batch of records, one transaction.
 *
 * Events are inserted in order; effects on runs, attempts and metrics are gathered and
 * written once at the end. Owns the transaction and what happens when it fails. Knows
 * every kind of record. Does not know why a record was made.
 */
#include "store/store.h"

#include <string.h>

#include "base/assert.h"
#include "base/mem.h"
#include "base/sys/fsx.h"
#include "core/project_tags.h"
#include "core/work_files.h"
#include "store/access/access.h"
#include "store/journal/journal.h"
#include "store/reclaim.h"
#include "store/reserve.h"
#include "store/store_internal.h"

/* Data of one event; a sweep file of YAML_BYTES_MAX with its MLproject fits. */
#define EVENT_BYTES_MAX (4 * YAML_BYTES_MAX)

void batch_init(struct batch *batch)
{
    *batch = (struct batch){ .blob = STRBUF_INIT(EVENT_BYTES_MAX) };
    map_u64_init(&batch->run_index);
}

static void batch_reset(struct batch *batch)
{
    if (map_u64_len(&batch->run_index) > 0) {
        map_u64_fini(&batch->run_index);
        map_u64_init(&batch->run_index);
    }
    vec_reset(&batch->runs);
    vec_reset(&batch->attempts);
    vec_reset(&batch->points);
}

void batch_fini(struct batch *batch)
{
    map_u64_fini(&batch->run_index);
    vec_fini(&batch->runs);
    vec_fini(&batch->attempts);
    vec_fini(&batch->points);
    vec_fini(&batch->rows);
    vec_fini(&batch->sorted);
    vec_fini(&batch->keys);
    vec_fini(&batch->dense);
    vec_fini(&batch->starts);
    strbuf_fini(&batch->blob);
}

static void
put_param(struct store *store, enum sql_id sql, uint64_t run, struct rec_param param)
{
    int64_t key = names_key(store, param.name);
    struct stmt *stmt = stmt_of(&store->db, sql, run);
    bind_i64(stmt, key);
    bind_i64(stmt, (int64_t)param.kind);
    bind_text(stmt, param.text == NULL ? "" : param.text);
    stmt_do(stmt);
}

static void put_tag(struct store *store, uint64_t run, const struct rec_note *tag)
{
    const char *value = tag->value == NULL ? "" : tag->value;
    if (track_put_computed(store, run, tag->name, value)) {
        return;
    }
    int64_t key = names_key(store, tag->name);
    struct stmt *stmt = stmt_of(&store->db, SQL_TAG_PUT, run);
    bind_i64(stmt, key);
    bind_text(stmt, value);
    stmt_do(stmt);
}

static void put_params(struct store *store, const struct record *record)
{
    const struct rec_trial_created *created = &record->as.trial_created;
    for (size_t i = 0; i < created->params_len; i++) {
        put_param(store, SQL_PARAM_INSERT, record->run_key, created->params[i]);
    }
}

static void delete_param(struct store *store, uint64_t run, const char *name)
{
    int64_t key = names_key(store, name);
    struct stmt *stmt = stmt_of(&store->db, SQL_PARAM_DELETE, run);
    bind_i64(stmt, key);
    stmt_do(stmt);
}

static void put_taken(struct store *store, const struct record *record)
{
    const struct rec_taken *taken = &record->as.taken;
    for (size_t i = 0; i < taken->len; i++) {
        if (taken->notes[i].value[0] == '\0') { /* only an earlier attempt used it */
            delete_param(store, record->run_key, taken->notes[i].name);
        } else {
            put_param(store, SQL_PARAM_REPLACE, record->run_key, taken->params[i]);
        }
    }
}

static void put_exclusion_reason(struct store *store, const struct record *record)
{
    bool has_reason = record->cause != NULL && !record->as.excluded.undo;
    int64_t key = names_key(store, TAG_EXCLUDED);
    struct stmt *stmt =
        stmt_of(&store->db, has_reason ? SQL_TAG_PUT : SQL_TAG_DELETE, record->run_key);
    bind_i64(stmt, key);
    if (has_reason) {
        bind_text(stmt, record->cause);
    }
    stmt_do(stmt);
}

/* The program was told that the request is taken, so its run has to tell if it is not.
 */
static void put_request(struct store *store,
                        const struct record *record,
                        const struct rec_note *note)
{
    AUTO_FREE char *refusal = track_note(store, record, note);
    if (refusal != NULL) {
        struct rec_note tag = { .kind = NOTE_TAG,
                                .name = TAG_REFUSED,
                                .value = refusal };
        put_tag(store, record->run_key, &tag);
    }
}

static void put_code_files(struct store *store,
                           const struct record *record,
                           const struct rec_note *note)
{
    struct stmt *stmt = stmt_of(&store->db, SQL_CODE_FILES_PUT,
                                sweeps_ref(store, record->key.sweep).run);
    bind_text(stmt, note->name + strlen(TAG_CODE_FILES));
    bind_text(stmt, text_or(note->value, ""));
    stmt_do(stmt);
}

/* joined_write removes the tag if the attempt turns out to have started over. */
static void keep_earlier_code(struct store *store,
                              const struct record *record,
                              const struct rec_note *note)
{
    if (record->key.attempt <= 1 || strcmp(note->name, TAG_CODE_VERSION) != 0) {
        return;
    }
    struct stmt *row = stmt_of(&store->db, SQL_TAG_REPLACED, record->run_key);
    bind_text(row, TAG_CODE_VERSION);
    bind_text(row, note->value);
    bind_text(row, TAG_CODE_RESUMED_FROM);
    if (stmt_next(row)) {
        AUTO_FREE char *digest = mem_strdup(col_text(row, 0));
        const struct rec_note tag = { .kind = NOTE_TAG,
                                      .name = TAG_CODE_RESUMED_FROM,
                                      .value = digest };
        stmt_end(row);
        put_tag(store, record->run_key, &tag);
    }
}

static void put_notes(struct store *store, const struct record *record)
{
    const struct rec_notes *notes = &record->as.notes;
    bool has_new_files = artifacts_note_receipt(store, record);
    for (size_t i = 0; i < notes->len; i++) {
        const struct rec_note *note = &notes->notes[i];
        if (note->kind == NOTE_REQUEST) {
            put_request(store, record, note);
        } else if (note->kind == NOTE_FILE && has_new_files) {
            artifacts_put(store, record, note);
        } else if (note->kind == NOTE_TAG
                   && str_starts(str_from(note->name), STR_LIT(TAG_CODE_FILES))) {
            put_code_files(store, record, note);
        } else if (note->kind == NOTE_TAG) {
            keep_earlier_code(store, record, note);
            put_tag(store, record->run_key, note);
        } else if (note->kind == NOTE_PARAM) { /* NOTE_TAKEN has its own record */
            struct rec_param param = { note->name, VALUE_NONE, note->value };
            put_param(store, SQL_PARAM_INSERT, record->run_key, param);
        }
    }
}

static void put_log(struct store *store, const struct record *record)
{
    struct sweep_ref sweep = sweeps_ref(store, record->key.sweep);
    if (db_ok(&store->db)) {
        struct run_id run_id = run_id_of_trial(&sweep.run_id, record->key.trial);
        logs_write(&store->logs, &run_id, record);
    }
}

/* Remembers points for the end of the batch. */
static void note_points(struct store *store, const struct record *record)
{
    struct points_ref ref = { record->run_key, store->batch.points.len, record, false };
    vec_push(&store->batch.points, ref);
}

static bool ends_standby(const struct record *record)
{
    return (record->kind == REC_SWEEP_STATE && record->as.sweep_state.ends_standby)
           || (record->kind == REC_SWEEP_EDITED
               && record->as.sweep_edited.ends_standby);
}

/* Every repeat has such a record, whether or not it wrote files, and no replay needs
 * it.
 */
static bool is_routine(const struct record *record)
{
    return record->kind == REC_ARTIFACTS_DROPPED
           && (strcmp(record->as.artifacts_dropped.path, WORK_FILES_PATTERN) == 0
               || strcmp(record->as.artifacts_dropped.path, CHECKPOINT_FILES_PATTERN)
                      == 0);
}

static void apply_event(struct store *store, const struct record *record)
{
    if (!is_routine(record)) {
        events_insert(store, record);
    }
    if (ends_standby(record)) {
        runs_end_standby(store, record->key.sweep);
    }
    if (record->kind == REC_SWEEP_CREATED) {
        sweeps_insert(store, record);
    } else if (record->kind == REC_SWEEP_STATE) {
        sweeps_state(store, record);
    } else if (record->kind == REC_SWEEP_EDITED) {
        sweeps_edited(store, record);
    } else if (record->kind == REC_PROJECT) {
        sweeps_project(store, record);
    } else if (record->kind == REC_PACKING) {
        sweeps_packing(store, record);
    } else if (record->kind == REC_ARTIFACTS_DROPPED || record->kind == REC_ENDED) {
        artifacts_keep(store, record);
    } else if (record->kind == REC_AGENT) {
        agents_put(store, record);
    } else if (record->kind == REC_TRIAL_CREATED) {
        put_params(store, record);
    } else if (record->kind == REC_TAKEN) {
        put_taken(store, record);
    } else if (record->kind == REC_EXCLUDED) {
        put_exclusion_reason(store, record);
    }
}

static void write_gathered(struct store *store)
{
    runs_write(store);
    metrics_write(store);
    joined_write(store);
    runs_write_judged(store);
    batch_reset(&store->batch);
}

static void apply_record(struct store *store, const struct record *record)
{
    if (record_revives_attempt(record)) {
        write_gathered(store);
        runs_revive(store, record);
    }
    runs_note(&store->batch, record);
    switch (record->kind) {
    case REC_POINTS:
        note_points(store, record);
        return;
    case REC_NOTES:
        put_notes(store, record);
        return;
    case REC_LOG:
        put_log(store, record);
        return;
    case REC_FILES_RANKED:
        kept_files_apply(store, &record->as.files_ranked);
        return;
    case REC_MARK:
        return;
    case REC_SESSION:
    case REC_SWEEP_CREATED:
    case REC_SWEEP_STATE:
    case REC_SWEEP_EDITED:
    case REC_PROJECT:
    case REC_AGENT:
    case REC_TRIAL_CREATED:
    case REC_ASSIGNED:
    case REC_STARTED:
    case REC_STOP_REQUESTED:
    case REC_REQUEUED:
    case REC_ADOPTED:
    case REC_ENDED:
    case REC_LATE_END:
    case REC_TRIAL_STATE:
    case REC_AGENT_STATE:
    case REC_PRIOR:
    case REC_RUNG:
    case REC_TAKEN:
    case REC_ARTIFACTS_DROPPED:
    case REC_MODEL:
    case REC_EXCLUDED:
    case REC_POPULATION:
    case REC_PACKING:
    case REC_POOL:
    case REC_JOB:
        apply_event(store, record);
        return;
    case RECORD_KIND_NR:
        break;
    }
    UNREACHABLE();
}

/* Undoes the batch; caches may name rows that are gone. */
static void roll_back(struct store *store)
{
    struct stmt *stmt = stmt_use(&store->db, SQL_ROLLBACK);
    IGNORE_ERR(stmt_run(stmt, NULL), "SQLite may have rolled back by itself");
    map_str_fini(&store->names);
    map_str_init(&store->names);
    sweeps_forget(store);
    logs_forget(&store->logs);
    vec_reset(&store->released);
    store->policy_stale = true;
}

enum err_code store_commit(struct store *store, struct err *err)
{
    int commits = store->wal.commits;
    stmt_do(stmt_use(&store->db, SQL_COMMIT));
    enum err_code code = db_end(&store->db, err);
    int frames = store->wal.commits != commits ? store->wal.pages : -1;
    if (store->shared != NULL) {
        code = wal_capture_conclude(store->shared->capture, code, frames, err);
    }
    if (code != ERR_OK) {
        roll_back(store);
    }
    return code;
}

/* Nothing is written after the first failure, and then nothing is committed. */
static enum err_code
apply_all(struct store *store, const struct store_batch *batch, struct err *err)
{
    struct db *db = &store->db;
    ASSERT(db_ok(db)); /* somebody did not ask for the last failure */
    stmt_do(stmt_use(db, SQL_BEGIN));
    for (size_t i = 0; i < batch->records_len && db_ok(db); i++) {
        const struct record *record = batch->records[i];
        apply_record(store, record);
        if (record->kind == REC_SWEEP_CREATED && batch->created != NULL) {
            sweep_experiments_read(db, record->key.sweep, batch->created);
        }
    }
    write_gathered(store);
    track_write(store, batch->ops, batch->ops_len);
    logs_clean(store);
    removal_write(store, batch->removal);
    store_policy(store); /* a failure to load it must fail the batch */
    artifacts_store_released(store);
    logs_sync(&store->logs);
    return store_commit(store, err);
}

/* Readers learn from the lock that the disk is full. */
static void note_space(struct store *store, bool full)
{
    if (full != store->full) {
        store->full = full;
        int fd = store->shared != NULL ? store->shared->work.lock_fd : store->lock_fd;
        IGNORE_ERR(fsx_lock_note(fd, full ? STORE_NOTE_FULL : "", NULL),
                   "then they are not told");
    }
}

bool store_is_full(const struct store *store)
{
    return store->full;
}

void store_check_space(struct store *store)
{
    note_space(store, !reserve_restore(store->home));
}

enum err_code store_conclude(enum err_code code, const struct err *why, struct err *err)
{
    return code == ERR_OK ? code
                          : err_set(err, code, "%s%s", why->msg,
                                    code == ERR_FULL ? "; " FULL_REMEDY : "");
}

static enum err_code
write_once(struct store *store, const struct store_batch *batch, struct err *err)
{
    if (batch->records_len + batch->ops_len == 0 && batch->removal == NULL) {
        return ERR_OK;
    }
    batch_reset(&store->batch);
    enum err_code code = apply_all(store, batch, err);
    if (code == ERR_OK) {
        wal_room_make(&store->wal);
        artifacts_committed(store);

        log_holes_make(&store->logs);
        if (batch->policy != NULL) {
            policy_unref(*batch->policy);
            *batch->policy = policy_ref(store->policy);
        }
    }
    return code;
}

/* A removal that is too large for the reserve must not hold up all other writes. */
static enum err_code write_without_removal(struct store *store,
                                           const struct store_batch *batch,
                                           struct err *err)
{
    struct store_batch rest = *batch;
    rest.removal = NULL;
    batch->removal->code =
        err_set(&batch->removal->err, ERR_FULL,
                "%s; delete other files or a smaller sweep first", err->msg);
    return write_once(store, &rest, err);
}

enum err_code
store_write(struct store *store, const struct store_batch *batch, struct err *err)
{
    struct err why = {};
    enum reserve_use use =
        batch->removal != NULL ? RESERVE_FOR_REMOVAL : RESERVE_FOR_WRITES;
    enum err_code code = write_once(store, batch, &why);
    note_space(store, store->full || code == ERR_FULL);
    while (code == ERR_FULL && reserve_release(store->home, use)) {
        code = write_once(store, batch, &why);
    }
    if (code == ERR_FULL && batch->removal != NULL) {
        code = write_without_removal(store, batch, &why);
    }
    if (code == ERR_OK && batch->removal != NULL && batch->removal->code == ERR_OK) {
        code = reclaim_after(store, batch->removal, &why);
    }
    return store_conclude(code, &why, err);
}

enum err_code store_apply(struct store *store,
                          struct record *const *records,
                          size_t len,
                          struct err *err)
{
    struct store_batch batch = { .records = records, .records_len = len };
    return store_write(store, &batch, err);
}
