/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of store/query/ use. */
#ifndef STORE_QUERY_INTERNAL_H
#define STORE_QUERY_INTERNAL_H

#include <stddef.h>

#include "analysis/importance.h"
#include "base/json.h"
#include "store/query/query.h"
#include "store/query/subject.h"
#include "store/track/track.h"

/* ---- downsample.c: selects a subset of trials that looks the same in a plot. Adjacent
 * rows share a bucket, and each bucket keeps its first and last row, its minimum and
 * maximum, and its first row without a value. The best value so far is therefore
 * preserved. */

/* Sets keep[i] for at most `max` of n rows (at least 5 when max is less); all when they
 * fit. A value is NaN when there is none. */
void downsample(const double *values, size_t n, size_t max, bool *keep);

/* ---- findings_text.c: the findings of a sweep as sentences, so that the terminal, the
 * web page and reports show the same ones. */

/* Adds `notes`, a list of {kind, text}, to a response of the query `findings`. */
void findings_put_notes(json_t *findings);

/* ---- outcomes.c: the values of one objective as input for analyses: final values of
 * finished trials, and forecasts for pruned ones. */

/* All borrowed. */
struct outcome_source {
    const struct subject *subject;
    const struct columns *columns;
};

struct outcomes {
    struct trials trials; /* borrows from the columns, and from the arrays below */
    char *metric;
    size_t copies; /* in a population, which have no value here */
    /* private: */
    double *values;
    struct extrapolation *stopped;
};

size_t outcomes_objectives(const struct outcome_source *source);

/* A columns_wanted_fn for the trials that analyses use; `ctx` is an outcome_source,
 * whose columns need not be set. */
void outcomes_want(void *ctx, const struct columns *columns, bool *wanted_out);

/* The outcomes of the objective with that index, for the `rows` that are true; NULL:
 * those of outcomes_want. Returns false after an error of the connection; `out` must be
 * finalized in any case. */
bool outcomes_read(const struct outcome_source *source,
                   size_t objective,
                   const bool *rows,
                   struct outcomes *out) MUST_USE;
void outcomes_fini(struct outcomes *outcomes);
#define AUTO_OUTCOMES CLEANUP(outcomes_fini)

/* At most `most` names of parameters: the important ones by their shares, then the
 * others in the order of the file. New reference. */
json_t *outcomes_important(const struct outcome_source *source, size_t most) MUST_USE;

/* The importance of each parameter, in the order of the space; owned. */
struct weight *outcomes_weights(const struct outcome_source *source,
                                size_t objective) MUST_USE;

/* ---- pareto_flags.c: annotates tables and plots of a sweep with several objectives or
 * constraints: the Pareto front and violated constraints. */

/* Adds `front` and `missed` (the violated constraints) to trial objects. */
void pareto_flags_put_rows(const struct subject *subject, json_t *rows);

/* For plots, `ranking` is NULL if the sweep has a single objective and no
 * constraint. */

/* Like downsample(), but keeps the Pareto front and each best-so-far feasible trial. */
void pareto_flags_downsample(const struct trial_ranking *ranking,
                             const struct columns *columns,
                             size_t max,
                             bool *keep);

/* Adds the arrays `missed` and, with several objectives, `front`, with a boolean for
 * each kept row. */
void pareto_flags_put_columns(const struct subject *subject,
                              const struct columns *columns,
                              const bool *keep,
                              json_t *result);

/* ---- query_results.c: renders ranked trials (store/track/trial_ranking.c) as JSON. */

/* `objectives`, each with its metric and goal. */
void put_objectives(const struct sweep_spec *spec, json_t *object);
/* `values` of a trial besides `value`, if it has any. */
void put_results(struct store_reader *reader, json_t *trial, uint64_t run);

/* Adds `missed`, and `level` if that is a lower fidelity. */
void put_missed(const struct sweep_spec *spec,
                const struct ranked_trial *ranking,
                json_t *trial);
/* Adds `front` if the trial is on the Pareto front, and `missed` with the constraints
 * that it violates. */
void put_ranked_trial(const struct trial_ranking *ranking, size_t i, json_t *trial);

/* The best `count` trials as `best` lists them, with violated constraints in `missed`.
 * 0: the Pareto front. `prefer`: a condition that filters the front, see
 * docs/guides/results.md; NULL: none. */
json_t *ranking_best(struct store_reader *reader,
                     const struct trial_ranking *ranking,
                     int64_t count,
                     const char *prefer);

/* ---- reports.c: the stored curves of trials, and their results under another `read`.
 */

typedef VEC(double) report_list;

/* Appends at most `limit` reports of the trial's metric, and returns how many. */
size_t reports_read(const struct subject *subject,
                    uint64_t run,
                    int64_t key,
                    size_t limit,
                    report_list *reports);

/* A run's steps and values in the order of the steps, and optionally their times. */
struct stmt *curve_stmt(struct db *db, uint64_t run, int64_t key, bool with_times);
/* `len`, or one less if the last point is no part of the curve; see
 * metric_ends_with_result. */
size_t curve_len_without_result(
    struct db *db, uint64_t run, int64_t key, const int64_t *steps, size_t len);

/* Adds `read` to findings if another `read` than `last` clearly prefers another of
 * these trials than the first. `rows` index the columns, the most promising first;
 * `noise` is the standard deviation of results, or 0. */
void reports_put_finding(const struct subject *subject,
                         const struct columns *columns,
                         const row_list *rows,
                         double noise,
                         json_t *findings);

/* ---- findings_learnt.c */

struct learnt;

/* Adds `scales` and `divergence`, if there are any. */
void findings_put_learnt(const struct trials *trials,
                         const struct learnt *learnt,
                         json_t *findings);

/* ---- resumed.c */

/* Sets `cpu_ms`, `memory_bytes` and `duration_ms`. */
void put_joined_usage(struct db *db, json_t *trial, uint64_t run);
/* If the trial was resumed, adds `resumed_at`: the steps at which the metric's curve
 * passes to a later attempt. */
void put_resumed_at(struct db *db, json_t *object, uint64_t run, const char *metric);

/* ---- query_metrics.c */

/* The step, value and time of each point of a run's curve. */
struct stmt *metric_history(struct db *db, uint64_t run, const char *name);

/* ---- trial_model.c */

/* Adds `model`, if the run has one among its artifacts or in its `output_dir`. */
void put_model(struct db *db,
               json_t *trial,
               uint64_t run,
               const struct sweep_spec *spec);

/* ---- trial_command.c */

/* Adds `command`, or the reason in `no_command`, and `fetch_config` if there is a
 * config file. Also `output_dir` and `model`. */
void put_command(struct store_reader *reader, json_t *trial, uint64_t run);

/* query_warnings.c. Owned; NULL if the sweep has all points of its trials. */
char *thinning_warning(struct db *db, uint64_t sweep) MUST_USE;

#endif
