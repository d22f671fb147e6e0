/* SPDX-License-Identifier: Apache-2.0 */
/* store.h – everything winnow keeps: one SQLite database and the logs beside it.
 *
 * A home is a folder:
 *
 *   store.db (+ -wal, -shm)   events, runs, params, tags, metrics
 *   artifacts/ab/abcd…        files that runs left, named by the SHA-256 of their bytes
 *   logs/RUN_ID/ATTEMPT.log   stdout and stderr of an attempt, in order of arrival,
 * from byte 16384 on; what comes before is in store.db lock flock'ed by the one process
 * that writes; holds its pid
 *
 * Writing goes through one `struct store`, used by one thread; it applies whole batches
 * of records, each batch one transaction. Reading goes through any number of `struct
 * store_reader`, each used by one thread, in this process or another; readers never
 * block the writer. All calls block.
 */
#ifndef STORE_STORE_H
#define STORE_STORE_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/json.h"
#include "base/strbuf.h"
#include "base/vec.h"
#include "base/warn.h"
#include "core/access/access.h"
#include "core/record.h"
#include "core/tracking/endpoint.h"

/* What the home's lock says while the disk is full, and so the cause of sweeps. */
#define STORE_NOTE_FULL "disk full"

struct metric_batch; /* core/tracking/metric_batch.h */
struct store;
struct store_reader;
struct sweep_experiments; /* store/sweep_experiments.h */

/* Locks and opens the home for writing, creating and migrating as needed.
 * - ERR_LOCKED: another process holds it; the message gives its pid
 * - ERR_VERSION: the store was written by a newer winnow; the message gives both
 * versions
 * - ERR_UNSUPPORTED: see home_prepare in store/shared_home.h
 * - ERR_CORRUPT, ERR_IO, ERR_DENIED
 */
enum err_code store_open(const char *home, struct store **store_out, struct err *err);
/* The same, but with `dry_run` an older home is left as it is, and changes are lost. */
enum err_code store_open_for(const char *home,
                             bool dry_run,
                             struct store **store_out,
                             struct err *err);
/* Process-wide: gets one line when a home is migrated or has changed its place. Call
 * before threads start.
 */
void store_report_changes(warn_fn *warn);

/* An error once the home was deleted, moved or replaced, or a shared home was taken
 * over or has lost its working copy. A writer that lasts calls it before each write,
 * and every few seconds; any thread. */
enum err_code store_check_held(const struct store *store, struct err *err);
/* Of a shared home, else NULL; borrowed. The first is on this machine and the second in
 * the home; other processes find both by home_holder. They last as long as the lease.
 */
const char *store_local_dir(const struct store *store);
const char *store_holder_dir(const struct store *store);

/* For store/sweep_marks.h; borrowed. All sweeps are marked as interrupted at first. */
int store_marks(const struct store *store);

/* Of attempts that ended so long ago only the beginning of the log stays, and where it
 * did not end well the last LOG_END_BYTES; 0: all stay. */
void store_clean_logs(struct store *store, int64_t age_ms);
/* Longer logs lose their middle; 0: LOG_BYTES_MAX. */
void store_limit_logs(struct store *store, uint64_t bytes);

/* Checkpoints, closes and unlocks. NULL is fine. */
void store_close(struct store *store);

/* 32 hexadecimal digits that name this home; made at creation. Borrowed. */
const char *store_home_id(const struct store *store);

/* The least run key not yet used. */
enum err_code
store_next_run_key(struct store *store, uint64_t *key_out, struct err *err);

/* The least key never given to a sweep. */
enum err_code store_next_sweep(struct store *store, uint32_t *key_out, struct err *err);

/* Applies records in order, in one transaction that is on disk when this returns
 * ERR_OK. Log bytes are written (not synced) before the commit; a piece or a point that
 * is already there is skipped, so resending them is harmless.
 * - ERR_FULL: no space; nothing of the batch is applied; may be tried again as it is
 * - otherwise fatal: the caller must stop and restart from the store
 */
enum err_code store_apply(struct store *store,
                          struct record *const *records,
                          size_t len,
                          struct err *err);

/* What a client of the tracking interface wants (core/tracking/endpoint.h). */
struct track_op {
    enum endpoint_id endpoint;
    json_t *request;              /* owned; endpoint_check was content with it */
    struct metric_batch *metrics; /* owned; see track_op_metrics */
    char *user;                   /* owned; who asks, for the record; NULL: not known */
    struct principal who;         /* the verified caller */
    int64_t time_ms;
    struct run_id run_id; /* EP_RUN_CREATE: of the new run … */
    uint64_t run_key;     /* … and its key, not in use */
    /* the outcome: */
    struct run_id
        model_run;         /* that the changed version of a model is of; empty: none */
    int64_t model_version; /* … that version */
    enum err_code code;
    char *text; /* owned; the answer's JSON, or the error's words */
};
void track_op_destroy(struct track_op *op);
/* What EP_RUN_LOG_METRIC or EP_RUN_LOG_BATCH logs: as its reader took it out of the
 * request already, else read from there now. Borrowed from op. */
const struct metric_batch *track_op_metrics(struct track_op *op);
/* From {"endpoint": NAME, "request": {…}, "user"?: NAME} that somebody sent: checks it
 * all. */
enum err_code track_op_parse(json_t *args, struct track_op **out, struct err *err);

/* A run that is removed for good, with all below it and their files: a sweep that has
 * ended, or a client's run. Or an experiment that was deleted and has no run left. */
struct removal {
    struct run_id run_id; /* empty: an experiment … */
    int64_t experiment;   /* … this one */
    bool reclaims; /* it removes nothing, and returns the space of earlier removals */
    struct principal who; /* for the audit log */
    /* the outcome: */
    enum err_code code;
    struct err err;
    uint64_t runs; /* that were removed */
};
/* Whether a matrix goes with its cells. Other users need a permission for each one. */
bool removal_takes_cells(const struct removal *removal);

/* As store_apply; behind the records it carries out requests that write, in order, in
 * the same transaction. Each has an outcome of its own, which counts once this returned
 * ERR_OK. */
struct store_batch {
    struct record *const *records;
    size_t records_len;
    struct track_op *const *ops;
    size_t ops_len;
    struct removal *removal;           /* carried out last; NULL: none */
    struct sweep_experiments *created; /* receives those of new sweeps; may be NULL */
    struct policy **policy; /* a reference, replaced by the current one; may be NULL */
};
enum err_code
store_write(struct store *store, const struct store_batch *batch, struct err *err);

/* Carries out a request that only reads; appends the answer's JSON. */
enum err_code store_read(struct store_reader *reader,
                         struct track_op *op,
                         struct strbuf *out,
                         struct err *err);

/* Gives back, in order, every record that is kept as an event: all kinds but
 * REC_POINTS, REC_NOTES and REC_LOG. Then, for each attempt that has not ended, its
 * points as REC_POINTS (ascending sequence numbers, cut where they jump) and one
 * REC_MARK with the last sequence number and the log's length. A REC_TRIAL_CREATED
 * comes back without `params`: they say in words what x says. Records are borrowed for
 * the call. A callback error ends the replay and is returned. The callback must not use
 * the store. */
typedef enum err_code (*store_replay_fn)(void *ctx,
                                         const struct record *record,
                                         struct err *err);
enum err_code
store_replay(struct store *store, store_replay_fn fn, void *ctx, struct err *err);

/* Whether the WAL is worth a checkpoint; asked after a batch, on the writer's thread.
 */
enum store_due {
    STORE_DUE_NOT,
    STORE_DUE_IDLE, /* when nothing is to be written anyway */
    STORE_DUE_NOW   /* before the next batch */
};
enum store_due store_checkpoint_due(const struct store *store);
/* Moves committed pages from the WAL into the database, on the writer's thread between
 * two batches. What a reader holds up or store_checkpoint_cut ends is left for the next
 * time; that is no error. */
enum err_code store_checkpoint(struct store *store, struct err *err);
/* Ends a checkpoint under way soon, if there is one; from any thread, but not while a
 * batch may be under way. */
void store_checkpoint_cut(struct store *store);

/* Opens a home for reading, also while it is being written. One of an older version is
 * read through a migrated copy. ERR_NOTFOUND: no store
 * there, or one that is being made this moment; ERR_VERSION and ERR_CORRUPT as
 * store_open. */
enum err_code
store_reader_open(const char *home, struct store_reader **out, struct err *err);
/* For a reader that answers many questions: from now on it keeps the trials of the
 * sweep that was asked about last, up to KEPT_BYTES_MAX. */
void store_reader_keep(struct store_reader *reader);
void store_reader_close(struct store_reader *reader);
/* Whether the reader will miss changes because it reads a copy, as of a shared or older
 * home, that has changed since. Then open another one. */
bool store_reader_is_outdated(const struct store_reader *reader);
/* A number that changes when another connection commits. */
enum err_code
store_reader_data_version(struct store_reader *reader, int64_t *out, struct err *err);
/* Whether some process writes the home. */
bool store_reader_is_held(const struct store_reader *reader);
/* As store_home_id; owned. */
enum err_code
store_reader_home_id(struct store_reader *reader, char **out, struct err *err);

/* Points of one metric of one attempt, of a range of its entries, in their order. */
struct curve_ref {
    uint64_t run_key;
    uint32_t attempt;
    const char *metric;
    uint64_t behind, upto; /* entries numbered above, up to; 0, INT64_MAX: all */
};
struct curve_points {
    VEC(int64_t) steps;
    VEC(double) values;
};
enum err_code store_curve(struct store *store,
                          const struct curve_ref *ref,
                          struct curve_points *out,
                          struct err *err);
enum err_code store_reader_curve(struct store_reader *reader,
                                 const struct curve_ref *ref,
                                 struct curve_points *out,
                                 struct err *err);
void curve_points_fini(struct curve_points *points);

/* As store_replay, from one snapshot, also while the home is being written. */
enum err_code store_reader_replay(struct store_reader *reader,
                                  store_replay_fn fn,
                                  void *ctx,
                                  struct err *err);

/* A trial's place among those of its sweep. */
struct siblings {
    uint64_t trial, sweep; /* run keys; trial 0: none */
    int64_t last_ms;       /* of the newest event in the home */
    enum trial_state state;
    uint32_t counts[TRIAL_STATE_NR]; /* of all of them */
    uint32_t waiting;                /* of those that run, not begun at their agents */
    bool has_best;
    double best_value;
    uint32_t best_number;
    VEC(int64_t) failed_ms, ended_ms; /* when they ended, but for cancelled ones */
    /* Those that matter to it, by number: all that are queued when it is, else it
     * alone.
     */
    VEC(uint64_t) runs;
    VEC(uint32_t) numbers;
    int64_t since_ms; /* when the first of these was made */
    bool depends; /* it is queued, and attempts wait at agents for others to end: only
                     all events tell which have begun */
};
/* number NULL: the sweep itself is asked about, and to that none of them matters. */
enum err_code store_siblings(struct store_reader *reader,
                             const char *sweep,
                             const uint32_t *number,
                             bool alone,
                             struct siblings *out,
                             struct err *err);
void siblings_fini(struct siblings *siblings);
/* As store_reader_replay, but of trials that do not matter nothing is given back except
 * what was the last event before a coordinator. */
enum err_code store_reader_replay_trial(struct store_reader *reader,
                                        const struct siblings *siblings,
                                        store_replay_fn fn,
                                        void *ctx,
                                        struct err *err);

/* clang-format off */
/* Answers one look-up as JSON in the shapes of docs/reference/json.md. `args` is an
 * object (NULL: empty); unknown members are errors. Verbs and their arguments:
 *
 *   ls       {}                                array of sweeps, newest first
 *   show     {"ref": REF}                      sweep or trial with attempts_list
 *   revisions {"sweep": REF}                   its files, oldest first
 *   trials   {"sweep": REF, "state"?: NAME, "limit"?: N, "offset"?: N}
 *   best     {"sweep": REF, "count"?: N, "metrics"?: bool}
 *            one trial, with count an array; ERR_NOTFOUND when none; metrics as below
 *   runs     {"sweep"?: REF, "parent"?: REF, "limit"?: N, "offset"?: N}
 *            runs with params, metrics, tags; `sweep` gives it and all below it, `parent`
 *            its children only
 *   descendants {"run": REF, "root"?: true, "depth"?: N, "filter"?, "max_results"?,
 *            "page_token"?}
 *            as `search`: the run and all below it, depth first, with parent_name and depth
 *   metrics  {"run": REF, "key"?: NAME, "attempt"?: N or "all", "limit"?: N, "offset"?: N}
 *            with key: points, so many of them; without: the latest of every key
 *   log      {"run": REF, "attempt"?: N, "offset"?: N, "limit"?: N}
 *            {"attempt", "offset", "size", "data", "next", "ended"}; data is text, invalid
 *            UTF-8 replaced; next is the offset to go on from
 *   logs     {"sweep": REF, "offset"?: N, "limit"?: N, "bytes"?: N, "end"?: bool}
 *            for each trial from that number on that has an attempt, one piece as `log`
 *            gives it, of at most so many bytes, with its "number"; end: the last bytes
 *   artifacts {"run": REF, "path"?: PATH, "level"?: bool}
 *            files of the run or logged model (m-…), or of all trials of a sweep; with path: that one, or those
 *            below that folder; with level: what lies directly in the folder
 *   progress {"sweep": REF}  one `ls` object plus started and ended times and the running
 *            trials
 *   resolve  {"ref": REF}    {"run_id", "kind", "sweep_id", "number"}
 *   history  {"ref": REF}    of a sweep or trial: what `show` gives, its events, since when
 *            it is in its state, the last lines of an attempt that went wrong
 *
 *   events   {"after"?: N, "sweep"?: REF, "limit"?: N}
 *            {"events": [{"id", "sweep", "trial", "kind", …}], "last": id to go on from};
 *            without `after` just where the newest is
 *   search   {"filter"?: TEXT, "order_by"?: TEXT or array of them, "max_results"?: 1000,
 *             "page_token"?: TOKEN, "view"?: "active", "deleted" or "all",
 *             "experiment_ids"?: array, "parent"?: REF, "below"?: REF}
 *            {"runs", "next_page_token"?}: core/tracking/filter.h has the grammar; newest first
 *            without order_by; a token belongs to the same search
 *   search_trials {"sweep": REF, "filter"?, "order_by"?, "max_results"?, "page_token"?,
 *             "metrics"?: bool}
 *            the same for {"trials", "next_page_token"?}, by number without order_by; with
 *            metrics each trial has the last value of its own
 *   names    {"of"?: REF, "some"?: N, "among"?: TEXT}
 *            {"params", "metrics", "tags"}: names that a sweep's trials, one run, or all runs
 *            have; some: only of so many trials, which is quick; among: params and metrics
 *            that stand in the text between commas
 *   deleted  {"before"?: MS}    runs and experiments that clients deleted, up to then:
 *            [{"run" or "experiment": ID, "kind": "run", "sweep" or "experiment", "name"?}]
 *
 * REF is an id, a unique prefix of 6 or more digits, a sweep's name (the newest of it),
 * `last`, or SWEEP/NUMBER. ERR_NOTFOUND names what was not found and the nearest name. */
/* clang-format on */
enum err_code store_query(struct store_reader *reader,
                          const char *verb,
                          const json_t *args,
                          json_t **result_out,
                          struct err *err);

/* Where an answer goes as text. */
struct store_text {
    struct strbuf *out; /* behind what it has */
    /* Called with `out` each time a long list has added STORE_PIECE_BYTES, and may take
     * them away; an error ends the query. NULL: nobody does. */
    enum err_code (*take)(void *ctx, struct strbuf *out, struct err *err);
    void *ctx;
};
#define STORE_PIECE_BYTES ((size_t)1024 * 1024)

/* As store_query, as JSON text; a long list is never in memory as a tree. ERR_TOOBIG:
 * it does not fit. After an error `out` may hold a part. */
enum err_code store_query_text(struct store_reader *reader,
                               const char *verb,
                               const json_t *args,
                               const struct store_text *to,
                               struct err *err);

/* Some run has a file with these bytes (64 hex digits of their SHA-256). */
enum err_code store_artifact_wanted(struct store_reader *reader,
                                    const char *hash,
                                    bool *wanted_out,
                                    struct err *err);
/* `quotas` is {sweep id: bytes}, or NULL. The largest value among the sweeps whose runs
 * or logged models have these bytes; 0: there is none. */
uint64_t store_artifact_quota(struct store_reader *reader,
                              const char *hash,
                              const json_t *quotas);

/* Calls for the hash of each file in HOME/blobs that a sweep names; some may come
 * twice. */
typedef void (*store_blob_fn)(void *ctx, const char *hash);
enum err_code store_named_blobs(struct store_reader *reader,
                                store_blob_fn fn,
                                void *ctx,
                                struct err *err);

/* PRAGMA integrity_check and our own invariants (doctor). Appends one line a finding.
 */
enum err_code
store_audit(struct store_reader *reader, struct strbuf *findings, struct err *err);

/* Appends one line for each agent that is set aside: its name and why. */
enum err_code
store_agents_aside(struct store_reader *reader, struct strbuf *lines, struct err *err);

#endif
