/* SPDX-License-Identifier: Apache-2.0 */
/* replay.c – gives the engine back what happened.
 *
 * First every event in order; attempts that were assigned and have not ended are noted
 * on the way. Then, for each of these, its points as REC_POINTS (cut where sequence
 * numbers jump) and one REC_MARK; points also for ended attempts from whose checkpoint
 * a later one may go on. Works on the writer's connection or on a reader's,
 * and writes nothing. Knows which events begin and end an attempt. Does not know what
 * the receiver does with them.
 */
#include "store/store.h"

#include "base/assert.h"
#include "base/mem.h"
#include "base/owned.h"
#include "core/continuation.h"
#include "store/query/query.h"
#include "store/store_internal.h"

/* One attempt that was assigned. */
struct live {
    uint64_t run;
    struct attempt_key key;
    bool over;
    bool joined;   /* later ones may go on from its checkpoint */
    size_t before; /* joined: index + 1 of the run's joined attempt before; 0: none */
};

/* Points of one attempt, gathered for one record. */
struct point_columns {
    VEC(const char *) names; /* owned by the store's cache of names */
    VEC(uint32_t) name;
    VEC(int64_t) step;
    VEC(int64_t) time_ms;
    VEC(double) value;
    struct map_str index; /* name → index + 1 in names */
    uint64_t first_seq;
};

struct replay {
    struct db *db;
    const char *logs_dir; /* HOME/logs */
    store_replay_fn fn;
    void *ctx;
    const struct siblings *of; /* of other trials nothing; NULL: everything */
    struct map_u64 sweeps;     /* sweep key → struct run_id, owned */
    VEC(struct live) live;
    struct map_u64 live_index; /* run and attempt → index + 1 in live */
    struct map_u64 joined; /* run → index + 1 in live of its newest joined attempt */
    struct event_scratch scratch;
    struct point_columns points;
};

static uint64_t live_key(const struct record *record)
{
    static_assert(ATTEMPTS_MAX < 1u << 12, "an attempt's number fits 12 bits");
    return record->run_key << 12 | (record->key.attempt & 0xfffu);
}

/* The newest attempt of a run that may go on from the ones before. */
static void join(struct replay *replay, struct live *live)
{
    void *at = map_number((uintptr_t)(live - replay->live.ptr) + 1);
    live->joined = true;
    live->before = (uintptr_t)map_u64_set(&replay->joined, live->run, at);
}

/* The run never goes on. */
static void unjoin(struct replay *replay, uint64_t run)
{
    for (size_t at = (uintptr_t)map_u64_del(&replay->joined, run); at != 0;
         at = replay->live.ptr[at - 1].before) {
        replay->live.ptr[at - 1].joined = false;
    }
}

static void revive(struct replay *replay, const struct record *record)
{
    for (size_t at = replay->live.len; at > 0; at--) {
        struct live *live = &replay->live.ptr[at - 1];
        if (attempt_key_eq(live->key, record->key)) {
            live->over = false;
            map_u64_set(&replay->live_index, live_key(record), map_number(at));
            return;
        }
    }
}

static void track(struct replay *replay, const struct record *record)
{
    uint64_t key = live_key(record);
    if (record->kind == REC_ASSIGNED) {
        struct live live = { .run = record->run_key, .key = record->key };
        vec_push(&replay->live, live);
        void *at = map_number(replay->live.len);
        IGNORE_ERR(map_u64_set(&replay->live_index, key, at) != NULL,
                   "the newest assignment counts");
        if (record->as.assigned.checkpoint) {
            join(replay, &replay->live.ptr[replay->live.len - 1]);
        }
    } else if (record->kind == REC_ENDED) {
        uintptr_t at = (uintptr_t)map_u64_del(&replay->live_index, key);
        if (at != 0) {
            struct live *live = &replay->live.ptr[at - 1];
            live->over = true;
            if (!live->joined && ended_is_interruption(&record->as.ended)) {
                join(replay, live);
            }
        }
        const struct rec_ended *ended = &record->as.ended;
        if (ended->state == TRIAL_FINISHED || ended->state == TRIAL_RUNNING
            || (ended->state == TRIAL_PRUNED && !ended->standby)) {
            unjoin(replay, record->run_key);
        }
    } else if (record_revives_attempt(record)) {
        revive(replay, record);
    } else if (record_replaces_member(record)) {
        unjoin(replay, record->run_key);
    }
}

/* The run id of a trial, which follows from its sweep's; empty when the events do not
 * say which sweep that is, and then the receiver refuses the trial. */
static struct run_id trial_run_id(const struct replay *replay, struct attempt_key key)
{
    const struct run_id *sweep = map_u64_get(&replay->sweeps, key.sweep);
    return sweep != NULL ? run_id_of_trial(sweep, key.trial) : (struct run_id){};
}

static void learn_run_ids(struct replay *replay, struct record *record)
{
    if (record->kind == REC_SWEEP_CREATED) {
        const struct run_id *id = &record->as.sweep_created.run_id;
        mem_free(
            map_u64_set(&replay->sweeps, record->key.sweep, mem_dup(id, sizeof *id)));
    } else if (record->kind == REC_TRIAL_CREATED) {
        record->as.trial_created.run_id = trial_run_id(replay, record->key);
    }
}

/* The table has the directory of a project that has moved (store/home_place.h). */
static char *follow_directory(struct replay *replay, struct record *record)
{
    if (record->kind != REC_SWEEP_CREATED
        || record->as.sweep_created.directory == NULL) {
        return NULL;
    }
    char *directory = NULL;
    struct stmt *row = stmt_of(replay->db, SQL_SWEEP_DIRECTORY, record->run_key);
    if (stmt_next(row)) {
        directory = mem_strdup(col_text(row, 0));
        record->as.sweep_created.directory = directory;
        stmt_end(row);
    }
    return directory;
}

static void give(struct replay *replay, const struct record *record)
{
    DB_TRY(replay->db, replay->fn(replay->ctx, record, &replay->db->failure));
}

static struct stmt *events_of(const struct replay *replay)
{
    struct db *db = replay->db;
    const struct siblings *of = replay->of;
    if (of == NULL) {
        return stmt_use(db, SQL_EVENTS);
    }
    if (of->trial != 0 && of->state == TRIAL_QUEUED) {
        int64_t first = event_first_since(db, of->since_ms);
        struct stmt *row = stmt_of(db, SQL_EVENTS_OF_QUEUED, of->sweep);
        bind_i64(row, first);
        return row;
    }
    struct event_range none = { .first = 1, .last = 0 };
    struct event_range range = of->trial != 0 ? event_range_of(db, of->trial) : none;
    struct stmt *row =
        stmt_of(db, SQL_EVENTS_OF_TRIAL, of->trial != 0 ? of->trial : UINT64_MAX);
    bind_i64(row, range.first);
    bind_i64(row, range.last);
    return row;
}

static void replay_events(struct replay *replay)
{
    struct record record;
    struct stmt *row = events_of(replay);
    while (events_next(row, &replay->scratch, &record)) {
        learn_run_ids(replay, &record);
        AUTO_FREE char *directory = follow_directory(replay, &record);
        track(replay, &record);
        give(replay, &record);
    }
}

static void columns_reset(struct point_columns *points)
{
    vec_reset(&points->names);
    vec_reset(&points->name);
    vec_reset(&points->step);
    vec_reset(&points->time_ms);
    vec_reset(&points->value);
    map_str_fini(&points->index);
    map_str_init(&points->index);
}

static void point_columns_fini(struct point_columns *points)
{
    vec_fini(&points->names);
    vec_fini(&points->name);
    vec_fini(&points->step);
    vec_fini(&points->time_ms);
    vec_fini(&points->value);
    map_str_fini(&points->index);
}

static uint32_t column_name(struct point_columns *points, const char *name)
{
    struct str view = str_from(name);
    uintptr_t at = (uintptr_t)map_str_get(&points->index, view);
    if (at != 0) {
        return (uint32_t)(at - 1);
    }
    size_t index = points->names.len;
    vec_push(&points->names, NULL);
    void *old = map_str_set(&points->index, view, map_number(index + 1));
    ASSERT(old == NULL);
    return (uint32_t)index;
}

/* Names are borrowed from the index, which has stopped growing now. */
static void column_names_borrow(struct point_columns *points)
{
    size_t pos = 0;
    const char *name = NULL;
    void *at = NULL;
    while (map_str_next(&points->index, &pos, &name, &at)) {
        points->names.ptr[(uintptr_t)at - 1] = name;
    }
}

static void column_add(struct point_columns *points, struct stmt *row)
{
    if (points->name.len == 0) {
        points->first_seq = col_u64(row, 0);
    }
    vec_push(&points->name, column_name(points, col_text(row, 1)));
    vec_push(&points->step, col_i64(row, 2));
    vec_push(&points->time_ms, col_i64(row, 3));
    vec_push(&points->value, col_f64(row, 4));
}

/* Hands over what has been gathered, if anything. */
static void flush_points(struct replay *replay, const struct live *live)
{
    struct point_columns *points = &replay->points;
    size_t len = points->name.len;
    if (len == 0) {
        return;
    }
    column_names_borrow(points);
    struct record record = { .kind = REC_POINTS,
                             .time.ms = points->time_ms.ptr[len - 1],
                             .key = live->key,
                             .run_key = live->run,
                             .seq = points->first_seq + len - 1 };
    record.as.points = (struct rec_points){
        .first_seq = points->first_seq,
        .len = len,
        .names = points->names.ptr,
        .names_len = points->names.len,
        .name = points->name.ptr,
        .step = points->step.ptr,
        .time_ms = points->time_ms.ptr,
        .value = points->value.ptr,
    };
    give(replay, &record);
    columns_reset(points);
}

static void replay_points(struct replay *replay, const struct live *live)
{
    struct point_columns *points = &replay->points;
    columns_reset(points);
    struct stmt *row = stmt_of(replay->db, SQL_ATTEMPT_POINTS, live->run);
    bind_i64(row, live->key.attempt);
    while (stmt_next(row)) {
        size_t len = points->name.len;
        bool jump = len > 0 && col_u64(row, 0) != points->first_seq + len;
        if (jump || len >= BATCH_POINTS_MAX) {
            flush_points(replay, live);
        }
        column_add(points, row);
    }
    flush_points(replay, live);
}

static void replay_mark(struct replay *replay, const struct live *live)
{
    struct run_id run_id = trial_run_id(replay, live->key);
    struct record record = { .kind = REC_MARK, .key = live->key, .run_key = live->run };
    struct log_ref log = { .db = replay->db,
                           .dir = replay->logs_dir,
                           .run_id = &run_id,
                           .run = live->run,
                           .attempt = live->key.attempt };
    record.as.mark.log_bytes = logs_size(&log);
    struct stmt *row = stmt_of(replay->db, SQL_ATTEMPT_SEQ, live->run);
    bind_i64(row, live->key.attempt);
    record.seq = stmt_u64(row);
    give(replay, &record);
}

static void replay_fini(struct replay *replay)
{
    map_u64_destroy_all(&replay->sweeps, mem_free);
    point_columns_fini(&replay->points);
    event_scratch_fini(&replay->scratch);
    vec_fini(&replay->live);
    map_u64_fini(&replay->live_index);
    map_u64_fini(&replay->joined);
}

static void replay_run(struct replay *replay)
{
    map_u64_init(&replay->sweeps);
    map_u64_init(&replay->live_index);
    map_u64_init(&replay->joined);
    map_str_init(&replay->points.index);
    replay_events(replay);
    for (size_t i = 0; i < replay->live.len && db_ok(replay->db); i++) {
        const struct live *live = &replay->live.ptr[i];
        if (!live->over || live->joined) {
            replay_points(replay, live);
        }
        if (!live->over) {
            replay_mark(replay, live);
        }
    }
    replay_fini(replay);
}

enum err_code
store_replay(struct store *store, store_replay_fn fn, void *ctx, struct err *err)
{
    struct replay replay = {
        .db = &store->db, .logs_dir = store->logs.dir, .fn = fn, .ctx = ctx
    };
    replay_run(&replay);
    return db_end(&store->db, err);
}

static enum err_code
replay_snapshot(struct store_reader *reader, struct replay *replay, struct err *err)
{
    enum err_code code = reader_begin(reader, err);
    if (code != ERR_OK) {
        return code;
    }
    replay->db = &reader->db;
    replay->logs_dir = reader->logs_dir;
    replay_run(replay);
    return reader_end(reader, err);
}

enum err_code store_reader_replay(struct store_reader *reader,
                                  store_replay_fn fn,
                                  void *ctx,
                                  struct err *err)
{
    struct replay replay = { .fn = fn, .ctx = ctx };
    return replay_snapshot(reader, &replay, err);
}

enum err_code store_reader_replay_trial(struct store_reader *reader,
                                        const struct siblings *siblings,
                                        store_replay_fn fn,
                                        void *ctx,
                                        struct err *err)
{
    struct replay replay = { .fn = fn, .ctx = ctx, .of = siblings };
    return replay_snapshot(reader, &replay, err);
}
