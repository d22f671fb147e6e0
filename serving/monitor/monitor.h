/* SPDX-License-Identifier: Apache-2.0 */
/* monitor.h – samples a model's inputs and predictions, and detects drift. */
#ifndef SERVING_MONITOR_MONITOR_H
#define SERVING_MONITOR_MONITOR_H

#include "base/base.h"
#include "base/heap.h"
#include "base/json.h"
#include "base/map.h"
#include "client/connection/where.h"
#include "package/blob.h"
#include "serving/deploy/deploy.h"
#include "serving/model/model.h"
#include "serving/registry/registry.h"

/* ---- row.c: one representation of a row and its prediction, whatever the format of
 * its request and the kind of its model. References and windows both use it. Pure. */

/* Further cells of a row are ignored. */
#define ROW_INPUTS_MAX      1000u
#define ROW_PREDICTIONS_MAX 100u
#define ROW_CUT_WARNING                                                                \
    "only the first 1,000 inputs and 100 predictions of a row are checked for drift"

/* Parses the head of a `struct work`, for row_add_input; the signature may be NULL.
 * NULL: the request has no lines (Parquet). */
json_t *row_format(const struct signature *signature, const char *head) MUST_USE;
/* Appends a line of that work, given without its newline, as one JSON value: an object
 * if the columns have names, and otherwise a list or a single value. Infinity is 1e999,
 * so read it with base/json_view.h. */
void row_add_input(const json_t *format, struct str line, struct strbuf *out);

/* The id that a JSON value stands for; empty: none. Points into the value or `room`. */
struct str row_id(struct str value, struct strbuf *room);
/* Appends that id as a JSON string: 12, 12.0 and "12" are
 * one id, and long numbers keep all digits. Appends nothing for null and "". */
void row_add_id(struct str value, struct strbuf *out);

/* Borrowed during the callback. */
struct row_cell {
    /* "age", "address.city" or "pixels[17]"; "[0]" without a name; "prediction",
     * "prediction[1]" or "prediction.label". An input whose name starts like these is
     * "input.prediction…". Nested lists count as one flat list. */
    struct str name;
    enum row_cell_kind {
        ROW_MISSING, /* null, NaN or "" */
        ROW_NUMBER,  /* finite: infinity is DBL_MAX. Also times, and inputs that are
                        booleans or spell one or a number */
        ROW_TEXT
    } kind;
    double number;
    struct str text;
    bool is_prediction;
    bool is_time; /* the number is seconds since 1970 */
};
typedef void row_cell_fn(void *ctx, const struct row_cell *cell);

/* A layout, which is part of a reference, says how the model finds its inputs, so that
 * they have the reference's names in any request. All fields are optional:
 *
 *   "inputs": [NAME, …]        the reference's columns in the model's order
 *   "unnamed": true            they have no names
 *   "by_position": true        the model ignores other names than those of "features"
 *   "features": {NAME: INDEX}  the model's own names of "inputs"
 *   "underscores": true        these have underscores in place of spaces
 *   "strings": {NAME: true}    declared as strings, so "7" is not a number
 *   "ignored": {NAME: true}    columns that the model does not read
 *   "excluded": {NAME: true}   cells that the user leaves out
 *   "times": {NAME: true}      inputs that are times
 *   "cut": true                some cells exceed the limits
 *
 * Adds what a row of the reference shows. The signature may be NULL. */
void row_learn_layout(json_t *layout,
                      const struct signature *signature,
                      struct str input,
                      struct str prediction);

/* Calls `fn` for each cell of a result of row_add_input, and then of its prediction. A
 * column that the row lacks gets no call. Text that is not JSON has no cells. The
 * layout may be NULL. False: there were too many cells. */
bool row_cells(const json_t *layout,
               struct str input,
               struct str prediction,
               row_cell_fn *fn,
               void *ctx);

/* ---- sample.c: a bounded uniform sample: all rows whose key is below a limit. A key
 * is the hash of a row's id, or a random number. The limit falls to the key of each
 * evicted row and never rises, so short rows are no likelier to be kept than long ones.
 * Pure. */

#define SAMPLE_ROWS_MAX  10000u
#define SAMPLE_BYTES_MAX ((size_t)64 * 1024 * 1024)

/* The texts are JSON, for base/json_view.h, and point into `line`. */
struct sample_row {
    struct heap_node node; /* private, like `refs` */
    size_t refs;
    int64_t key;
    int64_t time_ms;
    struct str id; /* from row_add_id, with its quotes; empty: none */
    struct str input;
    struct str prediction;
    size_t len;
    char line[]; /* as stored, without its newline */
};

struct sample {
    struct map_u64 rows; /* struct sample_row by key; iterate with map_u64_next */
    uint64_t seen;       /* predicted rows, also those with a repeated id */
    uint64_t skipped;    /* rows that could not be matched with a prediction */
    uint64_t repeated;   /* rows below the limit whose id was in the sample already */
    uint64_t without_id; /* rows that had no id */
    int64_t limit;
    size_t bytes;
    uint64_t counter;    /* the key of the next row without an id derives from it */
    struct heap largest; /* private, like the rest */
    char *head;          /* of the latest request with a kept row, and its row_format */
    json_t *format;
};

/* The seed determines the keys of rows without an id. */
void sample_init(struct sample *sample, uint64_t seed);
void sample_fini(struct sample *sample);
#define AUTO_SAMPLE CLEANUP(sample_fini)
/* The probability with which a row was kept. */
double sample_rate(const struct sample *sample);

/* Offers the rows of a request with the model's response. */
void sample_add(struct sample *sample,
                const struct signature *signature,
                const struct work *work,
                struct str response,
                int64_t time_ms);
/* A copy that shares the rows. Another thread may read it, but only this one may free
 * it. */
void sample_share(const struct sample *sample, struct sample *out);

/* Appends the stored form: a line of counts, and then, if `with_rows`, a line per row.
 */
void sample_print(const struct sample *sample, bool with_rows, struct strbuf *out);
/* Merges a stored sample into this one. Of rows with one id the earliest stays. */
enum err_code sample_merge(struct sample *sample, struct str text, struct err *err);

/* ---- window.c: stores the samples of a model version as runs, one per window, and
 * reads them. Each process writes files of its own into the run, and readers merge
 * them. Blocking. */

#define WINDOW_TAG "winnow.window."
/* Rows are deleted this many window lengths after the end of their window. */
#define WINDOW_RETENTION 90

/* All owned. */
struct window {
    char *model;
    int64_t version;
    int64_t start_ms;  /* since the epoch */
    int64_t length_ms; /* 0: a scored file */
    char *id_column;   /* NULL: none. It is not a drift column */
    char *run;         /* NULL: not stored, as for a window without rows */
    json_t *stored;    /* the run as MLflow returns it; only from window_list */
};
void window_fini(struct window *window);

struct windows {
    VEC(struct window) all; /* by start, oldest first */
};
void windows_fini(struct windows *windows);
#define AUTO_WINDOWS CLEANUP(windows_fini)

struct window_query {
    const char *model;
    int64_t version;          /* 0: all */
    int64_t since_ms;         /* only windows that end after this time */
    const int64_t *length_ms; /* only windows of this length; NULL: all */
    size_t newest;            /* only that many of the newest; 0: all */
    bool by_end;              /* order by end: a scored file ends at its latest save */
};
/* Finds none if the version was never monitored, or the caller may not see them. */
enum err_code window_list(struct look *look,
                          const struct window_query *query,
                          struct windows *out,
                          struct err *err);

/* Merges what all processes have saved; `out` needs no sample_init, and sample_fini
 * also after an error. It has no rows once they have expired. Processes that keep no
 * rows add to its counts, and push {"rows", "rate", "profile"} to `profiles`, which may
 * be NULL. */
enum err_code window_read(struct look *look,
                          const struct window *window,
                          struct sample *out,
                          json_t *profiles,
                          struct err *err);

/* What one process saves. */
struct window_part {
    const char *writer; /* names the process; a later save replaces its files */
    const char *source; /* identifies a scored file; NULL: served rows */
    const struct blob_hash *files; /* of the version, as in model_identity */
    const struct sample *sample;
    bool keeps_rows;
    json_t *profile; /* stored in place of the rows; may be NULL */
    bool is_ended;
};
/* Finds or creates the run, which it sets in the window, and updates its metrics.
 * ERR_NOTFOUND: the version or the model is gone. */
enum err_code window_save(const struct where *where,
                          struct window *window,
                          const struct window_part *part,
                          struct err *err);
/* Replaces the error of a save if its model is gone, which any of its requests may be
 * the first to notice. */
enum err_code window_explain_error(const struct where *where,
                                   const struct window *window,
                                   struct err *err);
/* Stores or replaces an artifact of a run. */
enum err_code window_put_file(const struct where *where,
                              const char *run,
                              const char *path,
                              struct str content,
                              struct err *err);
/* Appends an artifact's content. ERR_NOTFOUND: the run does not have it. */
enum err_code window_get_file(struct look *look,
                              const char *run,
                              const char *path,
                              struct strbuf *out,
                              struct err *err);

/* A JSON artifact of a trial that evaluated a version. */
struct window_result {
    const char *model;
    int64_t version;
    const char *kind; /* "reference" or "importance" */
    const char *run;
    const char *path;
    const json_t *content;
};
/* Copies it to the monitoring experiment, where the model's editors can read it, and
 * where it outlives the trial. Returns the copy's run, or after a warning the trial's;
 * owned. */
char *window_share_result(const struct where *where,
                          const struct window_result *result) MUST_USE;

/* Deletes the expired rows of all versions of the model. Runs and metrics stay. */
enum err_code
window_expire(const struct where *where, const char *model, struct err *err);

/* ---- recorder.c: samples a server's predictions by version and window. Runs on the
 * caller's loop, and saves on its thread pool, one window at a time and oldest first.
 */

struct recorder;
struct uv_loop_s;

/* Called on the thread pool, one at a time; they may block. Each may be NULL. After an
 * error the window is saved again, so they must be idempotent. */
struct recorder_hooks {
    /* Without keeps_rows: what is stored in place of the rows; *out may stay NULL. */
    enum err_code (*profile)(void *ctx,
                             const struct window *window,
                             const struct sample *sample,
                             json_t **out,
                             struct err *err);
    /* After each save. A window without rows has no run, and gets one call at its end,
     * and one when its version becomes active. *result_out, which may stay NULL,
     * replaces the version's recorder_version.result. */
    enum err_code (*saved)(void *ctx,
                           const struct window *window,
                           bool is_ended,
                           json_t **result_out,
                           struct err *err);
    void *ctx;
};

/* Borrowed until recorder_destroy. */
struct recorder_config {
    struct uv_loop_s *loop;
    const struct where *where; /* its `warn` must be set */
    int64_t length_ms;         /* of a window */
    const char *id_column;     /* NULL: none */
    bool keeps_rows;
    struct recorder_hooks hooks;
};

/* Totals since the server started. */
struct recorder_version {
    char *model;
    int64_t version;
    uint64_t seen;
    uint64_t skipped;      /* rows that could not be matched with a prediction */
    uint64_t failed_saves; /* each is retried */
    uint64_t lost_windows; /* dropped unsaved, to bound memory */
    json_t *result;        /* of the `saved` hook; NULL: drift is not evaluated */
};

/* keep: the value of --keep; may be NULL. */
enum err_code
recorder_set_keep(struct recorder_config *config, const char *keep, struct err *err);
/* Makes requests to the model yield their ids. ERR_USAGE: it is not registered; the
 * folder is then closed. */
enum err_code
recorder_prepare(struct model_folder *folder, const char *id_column, struct err *err);

struct recorder *recorder_create(const struct recorder_config *config) MUST_USE;
/* A registered version becomes active. */
void recorder_activate(struct recorder *recorder, const struct model_folder *folder);
/* Offers a completed request to the window of the version that predicted it. */
void recorder_add(struct recorder *recorder,
                  const struct model_folder *folder,
                  const struct work *work,
                  struct str response);
/* The latest versions, oldest first; NULL beyond them. */
const struct recorder_version *recorder_version_at(const struct recorder *recorder,
                                                   size_t i);
/* Saves what is left. The loop runs until that is done. */
void recorder_close(struct recorder *recorder);
/* After the loop has ended. NULL allowed. */
void recorder_destroy(struct recorder *recorder);

/* Saves the sample of a scored file as one ended window, and calls the `saved` hook.
 * An earlier window with the same `source` is replaced. Blocking. */
enum err_code recorder_save_file(const struct recorder_config *config,
                                 const struct model_folder *folder,
                                 const struct sample *sample,
                                 const char *source,
                                 struct err *err);

/* ---- alerts.c: evaluates each saved window for drift, stores the report in its run,
 * and sends alerts. */

/* Takes both arrays. `requirements` are as in report_require, and each target has one
 * key: "url", "command" or "detached". `where` is borrowed and needs its `warn`. The
 * result of `saved` has the reports "open" and "last", if there are such windows, and
 * "alerting", a number of columns. */
struct recorder_hooks
alerts_create(const struct where *where, json_t *requirements, json_t *targets);
/* Tries undelivered notifications once more, which may block. Hooks may be zeroed. */
void alerts_destroy(struct recorder_hooks hooks);

/* ---- labels.c: joins labels to sampled predictions by id. Only labels of sampled ids
 * are kept, so there may be any number of others. Pure.
 *
 * Zero a struct labels, add all windows, then all labels, and call labels_end. */

/* A sampled id. All owned. */
struct labels_id {
    char *label; /* JSON; NULL: none */
    size_t line; /* of the label */
    bool has_conflict;
    char *similar; /* an unknown id that differs only in case or leading zeros */
};

struct labels_row {
    const struct labels_id *id;
    char *prediction; /* JSON; owned */
    char *input;      /* likewise; NULL without `keeps_inputs` */
    double weight;    /* the number of served rows that it stands for */
    json_t *window;   /* borrowed */
};

struct labels {
    bool keeps_inputs;
    VEC(struct labels_row) rows; /* after labels_end, only those with a label */
    double served;               /* estimated rows of all windows */
    double coverage;             /* after labels_end: the share of them with a label */
    json_t *warnings;            /* strings; NULL: none */
    /* Of the labels. */
    size_t read, empty, unknown, duplicate, conflicting;
    /* Private. */
    struct map_str ids;
    struct map_u64 similar;
    char *first_unknown;
    size_t repeated;       /* rows whose id is in an earlier window too */
    bool has_long_ids;     /* a spreadsheet would round them */
    size_t rounded, exact; /* long ids of the labels */
};
void labels_fini(struct labels *labels);
void labels_warn(struct labels *labels, const char *fmt, ...) PRINTF_LIKE(2, 3);

/* Adds the rows from since_ms on. The window gets "sampling_rate" and "rows_sampled",
 * and from labels_end "rows_labelled". Returns how many of these rows have no id. */
size_t labels_add_window(struct labels *labels,
                         const struct sample *sample,
                         int64_t since_ms,
                         json_t *window);
/* id and label are JSON values. */
void labels_add(struct labels *labels, struct str id, struct str label, size_t line);
void labels_end(struct labels *labels);

/* ---- profile.c: the distribution of each column of a sample, as counts in the bins of
 * drift.c. A reference defines the bins:
 *
 *   {"id", "rows", "layout": as in row.c,
 *    "columns": [{"name", "edges" or "categories", COUNTS}, …]}
 *
 * The profile of a window only counts in them, and contains no value of any row:
 *
 *   {"reference": ID, "rows", "unmatched", "new_columns": {NAME: true},
 *    "columns": [{COUNTS}, …]}
 *
 * A column with values outside its categories also counts them by hash, in "hashed".
 * COUNTS are "counts" (the last bin: missing values), "seen" (rows that have the
 * column) and "texts" (in a numeric column; they count in the last bin). `unmatched`
 * rows have none of the reference's inputs, which count as missing. Pure. */

/* New; NULL: the sample has no cells. is_classifier: integer predictions are
 * categories. */
json_t *profile_reference(const struct sample *sample,
                          json_t *layout,
                          bool is_classifier) MUST_USE;
/* New. */
json_t *profile_count(const json_t *reference, const struct sample *sample) MUST_USE;

/* Of a column of a reference: from 2 to DRIFT_BINS_MAX. */
size_t profile_bins(const json_t *column);

/* ---- reference.c: reads the reference profile that `models check` has left with a
 * model version. Blocking. */

/* The run with the reference of the version's latest check. It stays when the
 * version is evaluated as a baseline, which is often on data that has drifted. */
#define CHECK_TAG_REFERENCE CHECK_TAG "reference"
/* The artifact of that run whose field "reference" is the profile. */
#define REFERENCE_FILE "evaluation.json"

/* A tag of the model: columns to leave out of its references, separated by commas. */
#define REFERENCE_TAG_IGNORE "drift.ignore"

/* ERR_NOTFOUND with the remedy: it has none. The field "id" changes with its content.
 */
enum err_code reference_read(struct look *look,
                             const char *model,
                             int64_t version,
                             json_t **out,
                             struct err *err);

/* Parses a JSON artifact, such as a reference or a report. */
enum err_code reference_read_file(struct look *look,
                                  const char *run,
                                  const char *path,
                                  json_t **out,
                                  struct err *err);

/* ---- report.c: the drift report of a window, which the command, the page, /metrics
 * and alerts all show. docs/reference/json.md describes its fields. Pure. */

/* New. parts: [{"rows", "rate", "profile"}, …], profiles of profile.c with their
 * sampling rates. id_column is left out; it may be NULL. */
json_t *report_make(const json_t *reference,
                    const json_t *parts,
                    const char *id_column) MUST_USE;

/* texts: conditions such as "missing < 0.01", for every column. A column that fails one
 * lists it in "failed" and counts as drifting. report NULL: only parses them. */
enum err_code report_require(json_t *report, const json_t *texts, struct err *err);

/* ---- report_window.c: the drift reports of stored windows. Blocking. */

/* The artifact in which a window keeps its report. */
#define REPORT_FILE "drift.json"

/* Compares all that has been saved of the window with the reference. If that is not
 * possible, as after its rows have expired, it returns the stored report. */
enum err_code report_of_window(struct look *look,
                               const json_t *reference,
                               const struct window *window,
                               json_t **out,
                               struct err *err);

/* Appends at least one report, newest first, each with "model", "version" and "window".
 * id: the beginning of a window's run id; NULL: all windows of the query. */
enum err_code report_list(struct look *look,
                          const struct window_query *query,
                          const char *id,
                          const json_t *requirements,
                          json_t *reports,
                          struct err *err);

#endif
