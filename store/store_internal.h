/* SPDX-License-Identifier: Apache-2.0 */
/* store_internal.h – what the files of store/ share. Not for other folders; tests may
 * include it to reach the connection. */
#ifndef STORE_STORE_INTERNAL_H
#define STORE_STORE_INTERNAL_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/map.h"
#include "base/strbuf.h"
#include "base/sys/dir.h"
#include "base/vec.h"
#include "core/record.h"
#include "store/stmt.h"
#include "store/wal_room.h"

struct policy;
struct store;
struct sweep_experiments;
struct track_op;

/* Rows of `runs.kind`. */
enum run_kind {
    RUN_CLIENT = 0,
    RUN_SWEEP = 1,
    RUN_TRIAL = 2,
    RUN_REPEAT = 3 /* a further run of a trial, below it */
};

/* MLflow's RunStatus numbers. */
enum run_status {
    STATUS_RUNNING = 1,
    STATUS_SCHEDULED = 2,
    STATUS_FINISHED = 3,
    STATUS_FAILED = 4,
    STATUS_KILLED = 5,
};

/* MLflow's experiment "0", which has the sweeps whose file names none. */
#define EXPERIMENT_DEFAULT 0

/* A small number as a value of a map. */
static inline void *map_number(uintptr_t number)
{
    return (void *)number; /* NOLINT(performance-no-int-to-ptr) */
}

/* Migrates the database and adds what has no schema version. Errors are the
 * connection's. */
void store_prepare_schema(struct db *db);

/* ---- migrate.c ---- */

/* Makes or moves the schema up to ours. ERR_VERSION when it is newer. */
enum err_code migrate_up(struct db *db, struct err *err);
/* Its part that applies core/spec/former_defaults.h, in its transaction. */
void migrate_sweep_files(struct db *db);
/* Checks that the file is a store of our schema or, *old_out, an earlier one; changes
 * nothing. */
enum err_code migrate_check(struct db *db, bool *old_out, struct err *err);
/* The schema version this program writes. */
int64_t migrate_version(void);

/* ---- logs.c: captured output ---- */

#define LOG_ENDS_KNOWN 64

/* Bytes of a log that are not there any more; both 0: none. */
struct log_cut {
    uint64_t from, to;
};

/* Where an attempt's log ends, and its file while it is open. */
struct log_end {
    uint64_t run; /* 0: slot is free */
    uint32_t attempt;
    int fd;        /* -1: not open */
    uint64_t size; /* bytes of head and file together */
    bool unsynced;
    struct log_cut cut;
    uint64_t used; /* tick of last use */
};

/* Of a log's file, to be made after the commit. */
struct log_hole {
    char *path;
    struct log_cut cut;
};

struct logs {
    struct db *db;
    uint64_t limit; /* bytes of one log */
    VEC(struct log_hole) holes;
    bool sync;     /* files are synced before the commit that acknowledges them */
    bool no_holes; /* the file system has none: long logs are not continued */
    char *dir;     /* HOME/logs */
    uint64_t tick;
    struct log_end ends[LOG_ENDS_KNOWN];
};

void logs_init(struct logs *logs, struct db *db, const char *home);
void logs_fini(struct logs *logs);
/* A batch was rolled back: pieces that seemed written are not. */
void logs_forget(struct logs *logs);
/* Writes what is not there yet. A piece behind the end is left out. */
void logs_write(struct logs *logs,
                const struct run_id *run_id,
                const struct record *record);

/* With `sync`: makes what was written durable. Before the commit. */
void logs_sync(struct logs *logs);

/* One attempt's log, for reading it. */
struct log_ref {
    struct db *db;
    const char *dir; /* HOME/logs */
    const struct run_id *run_id;
    uint64_t run;
    uint32_t attempt;
};

/* The file with the bytes from LOG_HEAD_BYTES on; mem_free. */
char *log_file_path(const struct log_ref *log) MUST_USE;

/* ---- log_cut.c ---- */

struct log_cut log_cut_find(const struct log_ref *log);
/* Cuts the log if it is longer than it may be. */
void log_cut_make(struct logs *logs, const struct log_ref *log, struct log_end *end);
/* Takes out what is between the head and `to`, unless that was done. */
void log_cut_old(struct logs *logs, const struct log_ref *log, uint64_t to);
/* What is known of its end does not hold any more. */
void logs_forget_end(struct logs *logs, const struct log_ref *log);
/* After the commit, and after a rollback. */
void log_holes_make(struct logs *logs);
void log_holes_forget(struct logs *logs);

/* ---- log_clean.c ---- */

struct log_clean {
    int64_t age_ms;  /* of logs that go; 0: none do */
    int64_t next_ms; /* when a walk begins */
    struct dir dir;  /* open during a walk */
};

/* Goes on with the walk, in the batch's transaction. */
void logs_clean(struct store *store);

/* Length in bytes; 0 when there is none. */
uint64_t logs_size(const struct log_ref *log);
/* Reads up to `len` bytes from offset; gives how many there were. */
size_t
logs_read(const struct log_ref *log, uint64_t offset, uint8_t *bytes, size_t len);

/* ---- artifacts.c: files of runs ---- */

#define ARTIFACT_HASH_BYTES 32

/* SHA-256 of a file. */
struct artifact_hash {
    uint8_t bytes[ARTIFACT_HASH_BYTES];
};

/* 64 lower-case digits and back. */
bool artifact_hash_parse(const char *hex, struct artifact_hash *out);
void artifact_hash_print(const struct artifact_hash *hash,
                         char hex[2 * ARTIFACT_HASH_BYTES + 1]);
/* Where the bytes lie when they are here; mem_free. */
char *artifact_file(const char *home, const struct artifact_hash *hash) MUST_USE;
/* A run has a file with these bytes. */
bool artifact_is_wanted(struct db *db, const struct artifact_hash *hash);

/* Notes the record's receipt. False if its files have been taken before. */
bool artifacts_note_receipt(struct store *store, const struct record *record);
/* The record's attempt left this file. */
void artifacts_put(struct store *store,
                   const struct record *record,
                   const struct rec_note *file);
/* Takes the file `path` of the run away, or all files below the folder of that name;
 * NULL: all files. */
void artifacts_drop(struct store *store, uint64_t run, const char *path);
/* Calls fn for what lies directly below `folder` ("" or ending in a slash): files with
 * their row (columns of SQL_ARTIFACT_FROM), each folder once without. One look-up an
 * entry, however much is below it. */
typedef void (*artifact_entry_fn)(void *ctx, const char *path, struct stmt *row);
void artifacts_level(
    struct db *db, uint64_t run, const char *folder, artifact_entry_fn fn, void *ctx);
/* Takes away what REC_ARTIFACTS_DROPPED says. */
void artifacts_keep(struct store *store, const struct record *record);
struct artifact_paths {
    VEC(char *) items;
};
/* The id of an unfinished sweep that continues from the run's files; owned, or NULL.
 * 0 stands for the runs in the table `gone`. */
char *source_needed_by(struct db *db, uint64_t run) MUST_USE;
/* Drops the files, except those of registered model versions and of needed sources.
 * Frees the list. */
void artifacts_drop_unregistered(struct store *store,
                                 uint64_t run,
                                 struct artifact_paths *paths);
/* Applies REC_FILES_RANKED; in kept_files.c. */
void kept_files_apply(struct store *store, const struct keep_ranking *ranking);
/* See rec_artifacts_dropped.successor. */
bool kept_files_await_successor(struct store *store, const struct record *record);
bool artifact_rule_covers(const char *pattern, const char *path);
/* Before the batch's commit: stores `released`, in place of an earlier list. */
void artifacts_store_released(struct store *store);
/* Removes bytes that lost their last name in the batch. */
void artifacts_committed(struct store *store);
/* The same for the last batch of a writer that may have been killed after it. */
void artifacts_recover(struct store *store);

/* ---- names.c ---- */

/* The key of a name, made if new. Cached. 0 only after a failure. */
int64_t names_key(struct store *store, const char *name);

/* ---- runs.c: what a batch does to runs and attempts ---- */

/* What became of one attempt within a batch. Records are borrowed from the batch. */
struct attempt_change {
    const struct record *amended; /* see core/continuation.h */
    uint32_t attempt;
    const struct record *assigned;
    const struct record *started;
    const struct record *ended;
    uint64_t seq;    /* greatest seen */
    int32_t suspect; /* -1: unchanged */
    int32_t reason;  /* of a stop; -1: unchanged */
    uint32_t next;   /* index + 1 of the run's next attempt; 0: last */
};

/* What became of one run within a batch. */
struct run_change {
    uint64_t run;
    uint32_t sweep;
    const struct record *created; /* made in this batch */
    bool moved;                   /* the fields below are to be written */
    enum trial_state state;
    enum trial_phase phase;
    uint32_t attempts;           /* newest attempt assigned in this batch; 0: none */
    uint32_t agent;              /* 0: none */
    const struct rec_ended *end; /* with the objective; NULL: none */
    const struct rec_trial_state *over;  /* all runs of the trial are; NULL: not so */
    const struct rec_excluded *excluded; /* the newest; NULL: none */
    const char *replaced; /* why it left its population; NULL: it did not */
    const char *cause;
    int64_t start_ms;       /* 0: unknown */
    int64_t end_ms;         /* 0: not ended */
    uint32_t first;         /* index + 1 of its first attempt change */
    uint32_t ended_attempt; /* the last one that has ended; 0: none */
    bool rejoin;            /* an attempt resumed: its history is that of several now */
};

/* One record of points, to be sorted by run. */
struct points_ref {
    uint64_t run;
    size_t index; /* order of arrival */
    const struct record *record;
    bool behind; /* of an older attempt than the run's newest in this batch */
};

struct point_row {
    uint32_t key; /* index into the keys of the run at hand */
    uint32_t attempt;
    int64_t step;
    uint64_t seq;
    int64_t time_ms;
    double value;
    bool fenced;
    bool joined; /* the run's newest attempt resumed */
};

/* One metric of one run. */
struct metric_of {
    uint64_t run;
    int64_t key;
    int64_t experiment; /* of the run */
};

/* Work space of store_apply, emptied for each batch, memory kept. */
struct batch {
    struct map_u64 run_index; /* run key → index + 1 in runs */
    VEC(struct run_change) runs;
    VEC(struct attempt_change) attempts;
    VEC(struct points_ref) points;
    VEC(struct point_row) rows;
    VEC(struct point_row) sorted;
    VEC(int64_t) keys;
    VEC(uint32_t) dense;
    VEC(size_t) starts;
    struct strbuf blob;
};

void batch_init(struct batch *batch);
void batch_fini(struct batch *batch);

/* The run's change, made if there is none yet. Valid until the next call. */
struct run_change *runs_change(struct batch *batch, uint64_t run);
/* Takes a record's effect on runs and attempts into the batch. */
void runs_note(struct batch *batch, const struct record *record);
/* Trials of the sweep that were pruned and might have gone on never will. */
void runs_end_standby(struct store *store, uint32_t sweep);
/* For record_revives_attempt, once all earlier records of the batch are written. */
void runs_revive(struct store *store, const struct record *record);
/* Writes the runs and attempts of the batch. */
void runs_write(struct store *store);
/* A trial whose point ran several times shows as its latest metrics what it was judged
 * by, not those of its first run. After the batch's metrics. */
void runs_write_judged(struct store *store);

/* ---- metrics.c ---- */

/* One row of `latest`, or what a batch adds to it. */
struct latest_sum {
    struct point_row last;
    double min; /* NaN: none yet */
    double max;
    uint64_t count;
};

/* Takes the value into min, max and count. */
void latest_count(struct latest_sum *sum, double value);
/* Merges it into the row (SQL_LATEST_PUT) or takes its place (SQL_LATEST_REPLACE). */
void latest_put(struct store *store,
                enum sql_id how,
                struct metric_of of,
                const struct latest_sum *sum);

/* Puts batch->rows, whose keys are indexes into batch->keys, into batch->sorted: by
 * key, and the rows of a key in the table's order. Those of key k are batch->starts[k]
 * up to batch->starts[k + 1]. */
void points_sort(struct batch *batch);

/* Writes the points of the batch, sorted, and the latest values. */
void metrics_write(struct store *store);

/* ---- point_table.c ---- */

/* Rows that SQL reads as the table `points`. */
struct point_source {
    const struct point_row *rows;
    size_t len;
    const int64_t *keys; /* by `key` of the rows */
};

/* Gives the writer's connection that table; `source` says what is in it. */
enum err_code
point_table_open(struct db *db, struct point_source *source, struct err *err);
/* Inserts points of one run, best in the order of points_sort. One that is there
 * already (by key, step, attempt and seq) stays as it is. Gives the number of others.
 */
size_t points_insert(struct store *store, uint64_t run, struct point_source source);

/* ---- joined.c: runs whose newest attempt resumed from a checkpoint ---- */

/* The attempts whose points are the run's history: from the first to the newest. */
struct joined_range {
    uint32_t from, newest;
};
struct joined_range joined_range(struct db *db, uint64_t run);
/* After points of the metric were written, the sum of those in force: brings `latest`
 * up to date, from the whole history unless they only go on from there. */
void joined_latest(struct store *store,
                   struct metric_of of,
                   const struct latest_sum *sum,
                   int64_t least_step);
/* `latest` of the runs of the batch in which an attempt resumed. */
void joined_write(struct store *store);

/* ---- events.c ---- */

void events_insert(struct store *store, const struct record *record);

/* Room for what a replayed record points to. */
struct event_scratch {
    VEC(double) x;
    VEC(struct rec_note) tags;
    VEC(struct rec_result) results;
};

void event_scratch_fini(struct event_scratch *scratch);

/* The next row of a statement with SQL_EVENT_COLUMNS, as stmt_next gives it, and its
 * record, which points into the row and the scratch. */
bool events_next(struct stmt *row,
                 struct event_scratch *scratch,
                 struct record *record_out);

/* ---- remove.c ---- */

struct removal; /* store.h */
/* What the writer's connection needs for it. */
void removal_open(struct db *db);
/* In the batch's transaction, and behind it; NULL: nothing. */
void removal_write(struct store *store, struct removal *removal);

/* track/audit/append.c */
/* "experiment:NAME", owned; NULL if there is none. */
char *audit_experiment_object(struct db *db, int64_t id) MUST_USE;

/* Logs the removal of a run before its rows are deleted, or that of an experiment, with
 * the result of audit_experiment_object from before. */
void audit_removal(struct db *db,
                   const struct removal *removal,
                   const char *experiment);

/* Notes the bytes of the files of all runs in the table `gone`. */
void artifacts_release_gone(struct store *store);

/* ---- sweeps.c, agents.c ---- */

/* A sweep's run, cached for the writer. */
struct sweep_ref {
    uint64_t run;
    struct run_id run_id;
    int64_t experiment;
    bool has_location; /* the experiment has its own place for artifacts */
    bool has_inputs;   /* its trials get its datasets */
};

void sweeps_insert(struct store *store, const struct record *record);
void sweeps_edited(struct store *store, const struct record *record);
void sweeps_project(struct store *store, const struct record *record);
void sweeps_packing(struct store *store, const struct record *record);
void sweeps_state(struct store *store, const struct record *record);
/* ERR_NOTFOUND when there is no such sweep. */
struct sweep_ref sweeps_ref(struct store *store, uint32_t sweep);
void sweeps_forget(struct store *store);
/* Agents send the artifacts of a sweep's own runs to the home, also if its experiment
 * has another location. Call it after inserting such a run. */
void sweeps_place_artifacts(struct store *store, struct sweep_ref sweep, uint64_t run);

void agents_put(struct store *store, const struct record *record);

/* ---- sweep_experiments.c ---- */

/* The experiment for a REC_SWEEP_CREATED; it is created if necessary. */
int64_t sweep_experiments_choose(struct store *store, const struct record *created);
/* Adds the entries of the sweeps whose key is at least `first`. */
void sweep_experiments_read(struct db *db,
                            uint32_t first,
                            struct sweep_experiments *out);

/* ---- track_experiments.c ---- */

/* Marks an experiment and all its runs as deleted, or as active. */
void track_experiment_mark(struct db *db, int64_t id, bool deleted, int64_t time_ms);

/* ---- sweep_links.c ---- */

/* Logs the inputs of a new sweep as datasets of its run. */
void sweep_links_inputs(struct db *db,
                        const struct record *created,
                        int64_t experiment);
/* Nests a workflow's step under the run that its tag names; after its tags are stored.
 */
void sweep_links_parent(struct store *store, const struct record *created);

/* ---- track.c ---- */

/* Carries out requests inside the open transaction. What is their fault is an outcome
 * of theirs, no failure. */
void track_write(struct store *store, struct track_op *const *ops, size_t len);
/* Carries out a request that a trial's agent took. Gives why it cannot be, for its run
 * (mem_free), or NULL. */
char *track_note(struct store *store,
                 const struct record *record,
                 const struct rec_note *note) MUST_USE;
/* Takes a tag of a sweep or trial that follows from its row, where only the name can be
 * changed. False: it is another tag. */
bool track_put_computed(struct store *store,
                        uint64_t run,
                        const char *key,
                        const char *value) MUST_USE;
enum err_code
track_read(struct db *db, struct track_op *op, struct strbuf *out, struct err *err);

/* ---- the writer ---- */

struct store {
    struct db db;
    char *home;
    struct shared_store *shared; /* NULL: a local home */
    struct anchor *anchor;       /* NULL: a dry run on a copy */
    int lock_fd;                 /* -1: not locked */
    int marks;                   /* see store_marks */
    bool full;                   /* the last batch found no space; the lock says so */
    char home_id[33];
    struct map_str names;  /* name → key, as a pointer-sized integer */
    struct map_u64 sweeps; /* sweep key → struct sweep_ref, owned */
    struct logs logs;
    struct log_clean log_clean;
    struct batch batch;
    struct point_source points; /* being inserted */
    struct wal_room wal;
    struct policy *policy; /* see store_policy */
    bool policy_stale;
    VEC(struct artifact_hash) released; /* by the running batch, perhaps for good */
};

/* 16 bytes from 32 digits, and back. */
void uuid_from_hex(const char *hex, uint8_t bytes[16]);
/* A column with an id as digits; false: it has none, and they stay as they are. */
bool col_uuid(struct stmt *row, int column, char hex[33]);

/* For a home that gets a new database: its files may belong to one that was lost. */
void store_warn_of_artifacts(const char *home);

/* Commits the open transaction, or rolls it back after any failure. */
enum err_code store_commit(struct store *store, struct err *err);

#endif
