/* SPDX-License-Identifier: Apache-2.0 */
/* query.h – reads sweeps, trials and runs. */
#ifndef STORE_QUERY_QUERY_H
#define STORE_QUERY_QUERY_H

#include "base/base.h"
#include "base/json.h"
#include "base/json_reader.h"
#include "base/map.h"
#include "core/spec/space.h"
#include "core/spec/sweep_spec.h"
#include "store/source.h"
#include "store/stmt.h"
#include "store/store.h"
#include "store/store_internal.h"
#include "store/track/search.h"
#include "store/track/track.h"

struct trial_ranking;

/* ---- reader.c: declarations shared by the query files. Private to store/query/. */

struct store_reader {
    struct db db;
    char *home;
    char *logs_dir; /* HOME/logs */
    struct source source;
    const struct store_text
        *to;       /* receives long responses row by row; NULL: no text is wanted */
    bool as_typed; /* the query asks for parameters in their spelling */
    bool spilled;  /* some rows are there already */
    struct cache *cache;             /* NULL: the reader serves a single query */
    struct members *members;         /* of the last subject that had any; NULL: none */
    struct browse_cache *browse;     /* NULL: none yet */
    struct influence_model *effects; /* of the last such query; NULL: none */
    struct reader_caller *caller;    /* NULL: the home's owner */
    json_t *interrupted; /* booleans by sweep key, of this query only; NULL: none */
};

/* See visibility.h. */
void reader_caller_destroy(struct reader_caller *caller);
void visible_views_create(struct db *db);
/* Whether the caller may control the sweep with this run key. */
bool reader_may_control(struct store_reader *reader, uint64_t run);
/* The same for EDIT on any run. */
bool reader_may_edit(struct store_reader *reader, uint64_t run);

/* Between these two the reader sees one state of the store. The end gives the first
 * failure since the beginning. */
enum err_code reader_begin(struct store_reader *reader, struct err *err);
enum err_code reader_end(struct store_reader *reader, struct err *err);

/* As store_audit; the invariants hold for the current schema only. */
enum err_code
audit_db(struct db *db, bool invariants, struct strbuf *findings, struct err *err);

/* Calls fn for each stored input of each sweep revision, with a name for messages.
 * Errors are the connection's. */
typedef void (*input_blob_fn)(void *ctx, const char *hash, const char *name);
void input_blobs_each(struct db *db, input_blob_fn fn, void *ctx);

/* A resolved reference. */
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
    /* Set for a logged run found as PARENT/N, with N in `number`; else NULL. */
    const char *state;
    bool is_matrix;
    bool shares_name; /* it was found by a name that other active runs have too */
};

void ref_fini(struct ref *ref);
#define AUTO_REF CLEANUP(ref_fini)

/* What `text` names; NULL names nothing. ERR_NOTFOUND, or ERR_INVALID when a prefix
 * or a run's name fits several. */
struct ref ref_find(struct store_reader *reader, const char *text);
/* … ERR_INVALID when it is not a sweep. */
struct ref ref_find_sweep(struct store_reader *reader, const char *text);

/* ---- the verbs ----
 *
 * Each reads all of its arguments first and returns a new reference. All errors,
 * including invalid arguments, are recorded on the connection (store/stmt.h). A verb
 * need not handle them: its result is discarded after an error. */

typedef json_t *(*query_fn)(struct store_reader *reader, struct json_reader *args);

#define INTERNAL_QUERY(name)                                                           \
    json_t *query_##name(struct store_reader *reader, struct json_reader *args);
#define QUERY(name, ...) INTERNAL_QUERY(name)
#include "core/requests.def"

/* For an array that is the whole response: lets its rows so far leave memory. */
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
/* `smooth`: the weight of curve_smooth, as a string; 0 without it. */
double arg_smoothing(struct json_reader *args);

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

/* A stored parameter with its declared type; a text that does not parse stays text. */
json_t *typed_value(int64_t kind, const char *text) MUST_USE;
/* Members `params`, `tags` and `metrics` (see results/run_results.h) of a run. */
void put_params(struct store_reader *reader, json_t *object, uint64_t run);
/* `params` without what a trial's program has logged. */
void put_chosen_params(struct store_reader *reader, json_t *trial, uint64_t run);
void put_tags(struct store_reader *reader, json_t *object, uint64_t run);
/* `starred`, if it is. */
void put_star(struct db *db, json_t *object, uint64_t run);
/* Also `repeated_params`, the names of those that views leave out, if there are any. */
void put_metrics(struct store_reader *reader, json_t *object, uint64_t run);
/* Takes the value. A name that is not UTF-8 is left out. */
void put_named(json_t *object, const char *name, json_t *value);

/* Whether the metric's last point is the value that a study was told. It has the step
 * of the last report, and is no part of the learning curve. */
bool metric_ends_with_result(struct db *db, uint64_t run, int64_t key);

/* The keys of a run's metrics that only repeat one of its parameters; never that of an
 * objective. Owned. */
struct map_u64 repeated_params(struct db *db, uint64_t run) MUST_USE;

/* Adds `interrupted` to a sweep's run or a trial that is running, by the `state` or
 * `status` that the object already has, if nothing holds the sweep. */
void put_interrupted(struct store_reader *reader, json_t *object, uint64_t run);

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
/* With their metrics. */
void push_trials_measured(struct store_reader *reader, struct stmt *row, json_t *array);
void push_runs(struct store_reader *reader, struct stmt *row, json_t *array);
/* Adds the child of the run `id` that `winnow best` would print, as `best` and
 * `best_child`, and the mean of its folds; each only if there is one. */
void put_parent_value(struct store_reader *reader, const char *id, json_t *run);
/* Summarizes the children of a run that is shown without them, if it has any: their
 * number by the statement `count` in `children`, the `best` value of a sweep or logged
 * run, and the mean of folds. */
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
/* Adds "gpu_sharing" if the sweep with that run has a level of `gpus: auto`. */
void put_gpu_sharing(struct store_reader *reader, json_t *object, uint64_t run);
/* False if its trials only succeed or fail. */
bool sweep_has_objective(struct store_reader *reader, uint64_t run);

/* Marks a trial as excluded, with the user's reason. */
void put_exclusion(struct db *db, json_t *trial, uint64_t run);

/* One trial or run with all that `show` gives; new reference. */
json_t *trial_show(struct store_reader *reader, const struct ref *ref);
json_t *run_show(struct store_reader *reader, const struct ref *ref);

/* ---- columns.c: the trials of a sweep as arrays, for analyses, plots and large
 * tables. */

/* In place of a state: the trial is excluded. It then has no value. */
#define COLUMNS_EXCLUDED TRIAL_STATE_NR

/* Row i of each array is one trial; ascending by number. All owned. */
struct columns {
    struct space *space; /* of the newest revision; NULL: nothing could be read */
    bool edited;         /* there were others before */
    size_t rows;
    size_t room; /* of the arrays, in rows */
    uint32_t *numbers;
    uint8_t *states;  /* enum trial_state, or COLUMNS_EXCLUDED */
    double *values;   /* of the objective; NaN: none */
    int64_t *starts;  /* ms; 0: not begun */
    int64_t *ends;    /* ms; 0: not ended */
    uint64_t *runs;   /* keys */
    uint64_t *agents; /* keys, of the newest attempt; 0: none */
    uint32_t *attempts;
    uint32_t *by_run; /* the rows in the order of their keys; NULL: they are in it */
    /* Internal values (core/spec/space.h), a row of space->len for each trial: NaN
     * where the parameter was not active, or had a value that the newest space does not
     * know. */
    double *x;
};

/* The sections `space` and `forbid` of a stored file; NULL: unreadable. */
struct space *columns_space_of(const char *text) MUST_USE;
/* The columns of a sweep's run; errors are the connection's. */
struct columns columns_read(struct store_reader *reader, uint64_t sweep_run);
/* Which trials need a point, by what else is known of them. */
typedef void (*columns_wanted_fn)(void *ctx,
                                  const struct columns *columns,
                                  bool *wanted_out);
/* The same, but of trials that are not wanted maybe only number, state, value and run
 * are set: few of many are read one by one. `wanted` sees no more than these. */
struct columns columns_read_some(struct store_reader *reader,
                                 uint64_t sweep_run,
                                 columns_wanted_fn wanted,
                                 void *ctx);
/* The same without points and space, which take most of the time. */
struct columns columns_read_runs(struct store_reader *reader, uint64_t sweep_run);
/* Updates columns from columns_read with the changes after that event. False: the sweep
 * was edited, so they must be read again. */
bool columns_follow(struct store_reader *reader,
                    uint64_t sweep_run,
                    int64_t event,
                    struct columns *columns) MUST_USE;
/* Resizes all arrays to `room` rows. */
void columns_reserve(struct columns *columns, size_t room);
void columns_fini(struct columns *columns);
#define AUTO_COLUMNS CLEANUP(columns_fini)

/* The row of the trial with that number; `rows` if there is none. */
size_t columns_row(const struct columns *columns, uint32_t number);

/* The same by the key of its run. */
size_t columns_row_of_run(const struct columns *columns, uint64_t run);

const char *columns_state_name(uint8_t state);
bool columns_have_excluded(const struct columns *columns);

/* Marks at most `count` rows, spread over all of them. */
void columns_want_evenly(const struct columns *columns, size_t count, bool *wanted_out);

/* The keys of the runs in `rows` (NULL: all) as a JSON array, for json_each. Owned. */
char *columns_runs_json(const struct columns *columns, const bool *rows) MUST_USE;

/* A value as JSON has it, lists too; null for NaN. New reference. */
json_t *columns_value(const struct space *space, size_t i, double x) MUST_USE;

/* ---- cache.c: caches the trials of one sweep in memory, for repeated queries over all
 * trials, such as those of the web page. */

/* Maximum cache size per reader. */
#define CACHE_BYTES_MAX ((size_t)64 * 1024 * 1024)

struct cache;

struct cache *cache_create(void);
void cache_destroy(struct cache *cache);

/* The current trials of the sweep; borrowed until the next query. NULL: the reader has
 * no cache, or there are too many trials; query the store instead. */
const struct columns *cache_columns(struct store_reader *reader, uint64_t sweep_run);
/* The same, but only if that sweep is kept already. */
const struct columns *cache_peek(struct store_reader *reader, uint64_t sweep_run);

/* The ranking of the trials, borrowed like the columns; NULL: the sweep has a single
 * objective and no constraint. It is stored in `own` if the reader does not cache
 * it. */
const struct trial_ranking *cache_ranking(struct store_reader *reader,
                                          uint64_t sweep_run,
                                          struct trial_ranking *own);

/* Appends the numbers of the matching trials, in the search's order; numeric parameters
 * sort numerically. False: the search needs more than the columns, and nothing was
 * appended. */
bool cache_search(struct store_reader *reader,
                  const struct columns *columns,
                  const struct search *search,
                  json_t *numbers);

/* ---- objective_choice.c: selects the metric and goal by which logged runs are ranked:
 * as given, else as remembered in tags, else guessed from the names of their metrics.
 */

enum choice_source {
    CHOICE_UNKNOWN, /* no run has a metric; or the goal is unclear, and GOAL_MIN is set
                     */
    CHOICE_FILE,
    CHOICE_GIVEN,
    CHOICE_REMEMBERED,
    CHOICE_GUESSED,
    CHOICE_SOURCE_NR
};
const char *choice_source_name(enum choice_source source);

struct objective_choice {
    char *metric; /* owned; NULL: none */
    enum goal goal;
    enum choice_source metric_source, goal_source;
};

void objective_choice_fini(struct objective_choice *choice);
#define AUTO_OBJECTIVE_CHOICE CLEANUP(objective_choice_fini)

/* The runs for which an objective is chosen. */
struct choice_scope {
    uint64_t parent;      /* a run or sweep; 0: the experiment */
    int64_t experiment;   /* used if `parent` is 0 */
    const uint64_t *runs; /* a sample of the runs; NULL: some children of `parent` */
    size_t runs_len;
};

/* `metric` and `goal` are the user's choice, or NULL. Reads only a few runs. No best
 * run may be claimed if goal_source is CHOICE_UNKNOWN. Errors are the connection's. */
struct objective_choice objective_choose(struct db *db,
                                         const struct choice_scope *scope,
                                         const char *metric,
                                         const enum goal *goal);

/* At most `max` names of metrics, the most likely objective first. New reference. */
json_t *objective_candidates(struct db *db,
                             const struct choice_scope *scope,
                             size_t max) MUST_USE;

#endif
