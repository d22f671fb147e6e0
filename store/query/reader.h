/* SPDX-License-Identifier: Apache-2.0 */
/* reader.h – declarations shared by the query files. Private to store/query/. */
#ifndef STORE_QUERY_READER_H
#define STORE_QUERY_READER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "base/json_reader.h"
#include "core/spec/sweep_spec.h"
#include "store/source.h"
#include "store/stmt.h"
#include "store/store.h"
#include "store/store_internal.h"

struct store_reader {
    struct db db;
    char *home;
    char *logs_dir; /* HOME/logs */
    struct source source;
    const struct store_text
        *to;       /* receives long responses row by row; NULL: no text is wanted */
    bool as_typed; /* the query asks for parameters in their spelling */
    bool spilled;  /* some rows are there already */
    struct cache *cache;          /* NULL: the reader serves a single query */
    struct members *members;      /* of the last subject that had any; NULL: none */
    struct browse_cache *browse;  /* NULL: none yet */
    struct reader_caller *caller; /* NULL: the home's owner */
};

/* See visibility.h. */
void reader_caller_destroy(struct reader_caller *caller);
void visible_views_create(struct db *db);
/* Whether the caller may control the sweep with this run key. */
bool reader_may_control(struct store_reader *reader, uint64_t run);

/* Between these two the reader sees one state of the store. The end gives the first
 * failure since the beginning. */
enum err_code reader_begin(struct store_reader *reader, struct err *err) MUST_USE;
enum err_code reader_end(struct store_reader *reader, struct err *err) MUST_USE;

/* As store_audit; the invariants hold for the current schema only. */
enum err_code audit_db(struct db *db,
                       bool invariants,
                       struct strbuf *findings,
                       struct err *err) MUST_USE;

/* Calls fn for each stored input of each sweep revision, with a name for messages.
 * Errors are the connection's. */
typedef void (*input_blob_fn)(void *ctx, const char *hash, const char *name);
void input_blobs_each(struct db *db, input_blob_fn fn, void *ctx);

/* What a reference turned out to name. */
struct ref {
    uint64_t run; /* key */
    enum run_kind kind;
    struct run_id run_id;
    uint32_t number;         /* trials only; of a further run its trial's … */
    uint32_t repeat;         /* … and which run of that it is, from 2; else 0 */
    uint32_t attempts;       /* newest attempt, 0: none */
    uint64_t parent;         /* the sweep, also of a further run; 0: none */
    struct run_id parent_id; /* empty: none */
    char *name;              /* owned: "digits" or "digits/17"; "" when it has none,
                              * NULL when nothing was found */
    /* Of a logged run that was found as PARENT/N, with N in `number`; else NULL. */
    const char *state;
    bool shares_name; /* it was found by a name that other active runs have too */
};

void ref_fini(struct ref *ref);
#define AUTO_REF CLEANUP(ref_fini)

/* What `text` names; NULL names nothing. ERR_NOTFOUND, or ERR_INVALID when a prefix
 * or a run's name fits several. */
struct ref ref_find(struct store_reader *reader, const char *text);
/* … ERR_INVALID when it is not a sweep. */
struct ref ref_find_sweep(struct store_reader *reader, const char *text);

/* A statement over all trials of a sweep, by number; TRIALS in sql_read.def makes the
 * two that it is. Further values may be bound from the fourth on. */
struct stmt *trials_of(struct store_reader *reader,
                       enum sql_id by_index,
                       enum sql_id by_pass,
                       uint64_t sweep_run);

/* ---- the verbs ----
 *
 * Each reads all of its arguments first and gives a new reference. Its errors are the
 * connection's (store/stmt.h), those of arguments too, so it does nothing for them;
 * what it gives after one is thrown away. */

typedef json_t *(*query_fn)(struct store_reader *reader, struct json_reader *args);

#define INTERNAL_QUERY(name)                                                           \
    json_t *query_##name(struct store_reader *reader, struct json_reader *args);
#define QUERY(name, ...) INTERNAL_QUERY(name)
#include "core/requests.def"

/* Of an answer that is this array: rows so far need not stay in memory. */
void reader_spill(struct store_reader *reader, json_t *rows);

/* ---- arguments ---- */

/* Rows that are asked for; `limit` (default: all) and `offset` (default: 0). */
struct page {
    int64_t limit, offset;
};
struct page arg_page(struct json_reader *args);
/* `attempt`: a number, "all", or absent. */
enum {
    ATTEMPT_ALL = -1,
    ATTEMPT_NONE = -2
};
int64_t arg_attempt(struct json_reader *args);

/* ---- names that are meant ---- */

/* ", did you mean '…'?", or "" when none of the names is near. Owned. */
char *did_you_mean(const char *text, const char *const *names, size_t len);
/* The same for the names that a statement gives; `none` when it gives none. */
char *nearest_name(struct stmt *row, const char *text, const char *none);

/* ---- parts of responses ---- */

/* Members that are left out when the column is NULL. */
void put_col_text(json_t *object, const char *name, struct stmt *row, int column);
void put_col_i64(json_t *object, const char *name, struct stmt *row, int column);
void put_col_uuid(json_t *object, const char *name, struct stmt *row, int column);
/* A number, also NaN for NULL. */
void put_col_f64(json_t *object, const char *name, struct stmt *row, int column);
/* A new array as a member; borrowed. */
json_t *put_array(json_t *object, const char *name);

/* A parameter's value as JSON, lists too; null if it has none. New reference. */
json_t *value_json(struct value value) MUST_USE;

/* Members `params`, `tags` and `metrics` (latest values) of a run. */
void put_params(struct store_reader *reader, json_t *object, uint64_t run);
/* `params` without what a trial's program has logged. */
void put_chosen_params(struct store_reader *reader, json_t *trial, uint64_t run);
void put_tags(struct store_reader *reader, json_t *object, uint64_t run);
void put_metrics(struct store_reader *reader, json_t *object, uint64_t run);

/* `rungs` and `saved` of a sweep with pruned trials; query_stop.c. */
struct stopped_of {
    uint32_t sweep; /* key */
    uint64_t run;
    const char *metric; /* the objective's */
};
void put_stopping(struct store_reader *reader,
                  json_t *sweep,
                  const struct stopped_of *of);

/* `failure` of a sweep that is paused, if it paused itself after trials had failed. */
void put_failure(struct store_reader *reader, json_t *sweep, uint64_t run);

/* `warnings` of a sweep, if it has any: an object that maps kinds to sentences. */
void put_warnings(struct store_reader *reader, json_t *object, uint64_t sweep);

/* When the sweep's command or project was last edited; 0: never. */
int64_t program_edit_time(struct store_reader *reader, uint64_t sweep);

/* Sets a member to captured output: NUL and what is no UTF-8 become U+FFFD. bytes has
 * room for one more than len and is changed. */
void log_put_text(json_t *object, const char *name, char *bytes, size_t len);

/* Appends the end of the output of a run's attempt, as much as `out` can hold. */
void log_put_end(struct store_reader *reader,
                 const struct run_id *run_id,
                 uint64_t run,
                 uint32_t attempt,
                 struct strbuf *out);
/* Bytes read from a log's end: enough for a long line, or for the output after the
 * error. */
#define LOG_WORDS_BYTES ((size_t)16 * 1024)

/* Ids between which all events of a run lie. */
struct event_range {
    int64_t first, last;
};
struct event_range event_range_of(struct db *db, uint64_t run);
/* Id of the first event that is not earlier, as far as times are in order. */
int64_t event_first_since(struct db *db, int64_t time_ms);

/* An event as `history` returns it; `row` has SQL_EVENT_COLUMNS followed by the agent's
 * name and host. New reference. */
json_t *history_event(struct stmt *row, const struct record *record) MUST_USE;

/* Append the trials of a statement with SQL_TRIAL_COLUMNS, the runs of one with
 * SQL_RUN_COLUMNS; bound already. */
void push_trials(struct store_reader *reader, struct stmt *row, json_t *array);
/* Appends a run's artifact `path`, or all below the directory of that name. */
void push_artifacts_below(struct store_reader *reader,
                          uint64_t run,
                          const char *path,
                          json_t *array);
/* With the last value of each metric. */
void push_trials_measured(struct store_reader *reader, struct stmt *row, json_t *array);
void push_runs(struct store_reader *reader, struct stmt *row, json_t *array);
/* Summarizes the children of a run that is shown without them, if it has any: their
 * number by the statement `count` in `children`, and the `best` value of a sweep or
 * logged run. */
void put_children(struct store_reader *reader,
                  json_t *run,
                  uint64_t key,
                  enum sql_id count);
/* Goal and reading of the sweep's objective, without its name. */
struct objective sweep_objective(struct store_reader *reader, uint64_t run);

/* The sweep as `ls` lists it; new reference. */
json_t *sweep_summary(struct store_reader *reader, uint64_t run);

/* Whether further trials of the sweep would be like those so far. */
bool sweep_has_forecast(struct store_reader *reader, uint64_t run);

/* So many trials of the sweep with this key, the best first; new reference. */
json_t *best_trials(struct store_reader *reader, uint64_t sweep, int64_t count);

/* One trial or run with all that `show` gives; new reference. */
json_t *trial_show(struct store_reader *reader, const struct ref *ref);
json_t *run_show(struct store_reader *reader, const struct ref *ref);

#endif
