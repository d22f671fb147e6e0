/* SPDX-License-Identifier: Apache-2.0 */
/* reports.h – results that are assembled from several queries. */
#ifndef CLIENT_REPORTS_REPORTS_H
#define CLIENT_REPORTS_REPORTS_H

#include "analysis/findings/findings.h"
#include "base/base.h"
#include "base/json.h"
#include "base/map.h"
#include "base/times.h"
#include "client/connection/where.h"
#include "coordinator/engine/replay/replay_check.h"
#include "core/spec/sweep_spec.h"
#include "store/store.h"

/* ---- confirm.c: chooses the trials for `winnow confirm` and collects the results of
 * their repeats. */

struct confirm {
    struct leaderboard leaderboard; /* not sorted yet; the trials' JSON is owned */
    struct sweep_spec *spec;        /* owned; NULL: one objective and no constraint */
    json_int_t edit_time;           /* of the last edit of the program; 0: none */
    json_t *best;                   /* owned; the first trials of `winnow best` */
    json_t *guess;                  /* owned; as in the findings; NULL: not compared */
    json_int_t stopped;             /* pruned trials of the sweep */
    uint32_t wanted;                /* number of trials to compare */
    uint32_t repeats;               /* repeats that the sweep itself gives a trial */
    char *unfinished;               /* owned; why some repeats have not run, or NULL */
};

/* With noisy results the best values are partly chance, so this chooses the trials that
 * a model of all results expects to be best. The best observed trial comes second,
 * because apparent noise may be a rough objective. The second best follows if more than
 * 3 are wanted or the values are means.
 *
 * Returns how many numbers it wrote. Returns 0 without noise or on any error; the
 * coordinator then chooses by value and reports errors itself. */
size_t confirm_choose(const struct where *where,
                      const struct ev_steer *steer,
                      uint32_t numbers[RUNS_MAX]);

/* Adds the trial of the guess to those in `steer`, whose list is `numbers`. */
enum err_code confirm_add_guess(const struct where *where,
                                struct ev_steer *steer,
                                uint32_t numbers[RUNS_MAX],
                                struct confirm *confirm,
                                struct err *err) MUST_USE;

/* Whether there are trials to repeat and no coordinator is running, so that the caller
 * would run them. *since_ms_out is when the oldest of the best trials started. */
bool confirm_runs_here(const struct where *where,
                       const struct ev_steer *steer,
                       int64_t *since_ms_out);

/* Waits for the repeats of the trials in the response to STEER_CONFIRM, and reads them.
 */
enum err_code confirm_read(const struct where *where,
                           const json_t *response,
                           struct confirm *confirm,
                           struct err *err) MUST_USE;

void confirm_fini(struct confirm *confirm);

/* ---- export.c: the columns and rows of `winnow export`. */

struct export_columns {
    VEC(char *) names;    /* owned */
    struct map_str known; /* the same as a set */
};

/* Adds the columns that every export of metric points, or of runs, starts with. */
void export_base_columns(bool points, struct export_columns *columns);
/* Adds the columns that identify a nested run's parent. */
void export_parent_columns(struct export_columns *columns);
/* Collects the names of the params, metrics and tags of `runs` in the object `names`, …
 */
void export_collect_names(const json_t *runs, json_t *names);
/* … and adds their columns. */
void export_add_collected(const json_t *names, struct export_columns *columns);
/* Adds the params, metrics and tags of a run or of a sweep's trials; of all runs if
 * `ref` is NULL. */
enum err_code export_add_columns(struct look *look,
                                 const char *ref,
                                 struct export_columns *columns,
                                 struct err *err) MUST_USE;
void export_columns_fini(struct export_columns *columns);

/* Adds state, objective, value and step to the trials among `runs`: MLflow's status
 * does not distinguish pruned from cancelled, and its metrics do not identify the
 * result. `objectives` caches the metric of each sweep between calls. */
enum err_code export_add_outcomes(struct look *look,
                                  json_t *runs,
                                  json_t *objectives,
                                  struct err *err) MUST_USE;

typedef enum err_code export_rows_fn(void *ctx, const json_t *rows, struct err *err);

/* Passes all metric points of a run to `fn`, one page at a time. */
enum err_code export_points(struct look *look,
                            const json_t *run,
                            export_rows_fn *fn,
                            void *ctx,
                            struct err *err) MUST_USE;

/* ---- html_report.c: builds a self-contained HTML report of a sweep, a parent run or
 * an experiment. */

#define HTML_REPORT_BYTES_MAX ((size_t)512 * 1024 * 1024)

/* Appends the page to `out`, whose limit should be HTML_REPORT_BYTES_MAX.
 * `subject` has the arguments `sweep`, `metric` and `goal` of its queries.
 * ERR_UNSUPPORTED in a build without the web page. */
enum err_code html_report(struct look *look,
                          const json_t *subject,
                          struct strbuf *out,
                          struct err *err) MUST_USE;

/* ---- live_warnings.c: reports each warning of a running sweep once. */

/* Zeroed at first. */
struct live_warnings {
    json_t *reported;        /* their kinds, as keys */
    struct mono first, last; /* polls */
};

/* Returns the text of the warnings that are new, as an owned array, or NULL. Call it
 * often: it reads the home at growing intervals. */
json_t *live_warnings_poll(struct live_warnings *live,
                           const char *home,
                           const char *sweep_id,
                           struct mono now) MUST_USE;
/* The same, regardless of the interval. */
json_t *live_warnings_read(struct live_warnings *live,
                           const char *home,
                           const char *sweep_id) MUST_USE;

/* Marks a kind of warning as reported in another way. */
void live_warnings_skip(struct live_warnings *live, const char *kind);

void live_warnings_fini(struct live_warnings *live);

/* ---- replay.c: reads the event log of a sweep, and recomputes its sampler and pruner
 * decisions. */

/* Appends a row {time, kind, trial, attempt, agent, end, state, cause} for each event
 * of the sweep. */
enum err_code replay_list_events(struct store_reader *reader,
                                 const char *run_id,
                                 json_t *rows,
                                 struct err *err) MUST_USE;

/* Appends a row {what, trial, attempt, parameter, stored, derived} for each of the
 * first 1000 differences. The summary counts all of them. */
enum err_code replay_find_differences(struct store_reader *reader,
                                      const char *run_id,
                                      json_t *rows,
                                      struct replay_summary *summary_out,
                                      struct err *err) MUST_USE;

/* ---- run_diff.c: compares a trial with its reproduction. A `trial` is the result of
 * the query `show`. */

/* Borrowed; NULL if the trial has not run. */
const json_t *trial_last_attempt(const json_t *trial);

/* The revision of the sweep file that the trial's last attempt ran with. Owned. */
json_t *trial_revision(const json_t *revisions, const json_t *trial);

/* Fills `report` (docs/reference/json.md) by comparing `trial` with the only trial of
 * the sweep `new_sweep`. Its `files` stay empty. */
enum err_code run_diff(struct look *look,
                       const json_t *trial,
                       const char *new_sweep,
                       json_t *report,
                       struct err *err) MUST_USE;

struct package_filter;
/* Adds the files that differ between two project directories to that report. `filter`
 * applies to the current one. */
enum err_code run_diff_files(const char *original,
                             const char *current,
                             const struct package_filter *filter,
                             json_t *report,
                             struct err *err) MUST_USE;

/* ---- stop_warning.c: warns when a sweep's pruner gets no learning curve to judge. */

/* `metrics` are those of a trial that ran to its end, as the look-up `metrics` returns
 * them. The caller frees the warning; NULL: there is none. */
char *stop_warning(const struct sweep_spec *spec, const json_t *metrics) MUST_USE;

/* Adds that warning to the notes of a sweep's findings, judging by its best trial. */
void stop_warning_add_note(struct look *look, const char *sweep_id, json_t *findings);

#endif
