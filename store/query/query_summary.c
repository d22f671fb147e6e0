/* SPDX-License-Identifier: Apache-2.0 */
/* query_summary.c – the `summary` query, which the page polls, and the `subject` query,
 * which is the part of it that needs no pass over a sweep's trials. */
#include "store/query/subject.h"

#include "base/mem.h"
#include "base/minmax.h"
#include "core/states.h"
#include "store/query/budget.h"
#include "store/query/query_matrix.h"
#include "store/query/results/results.h"
#include "store/query/study_note.h"

#define METRICS_LISTED 200

static void put_subject(struct subject *subject, bool params, json_t *result)
{
    static const char *const kinds[] = { [SUBJECT_SWEEP] = "sweep",
                                         [SUBJECT_RUN] = "run",
                                         [SUBJECT_EXPERIMENT] = "experiment" };
    AUTO_FREE char *experiment = mem_printf("%lld", (long long)subject->experiment);
    json_put_str(result, "id", subject->id);
    json_put_str(result, "name", subject->name);
    if (subject->choice.metric != NULL) {
        json_put_str(result, "goal", goal_name(subject->objective.goal));
        json_put_str(result, "metric", subject->choice.metric);
        json_put_str(result, "metric_source",
                     choice_source_name(subject->choice.metric_source));
        json_put_str(result, "goal_source",
                     choice_source_name(subject->choice.goal_source));
    }
    json_put_str(result, "kind", kinds[subject->kind]);
    json_put_str(result, "experiment_id", experiment);
    json_put(result, "metrics", subject_metrics(subject, METRICS_LISTED));
    json_put(result, "notes", subject_notes(subject, params));
    subject_put_best_mean(subject, result);
    subject_put_study_note(subject, result);
    if (subject->ranking != NULL && subject->ranking->spec->more_len > 0) {
        json_put_i64(result, "front_size", (int64_t)subject->ranking->pareto_len);
    }
}

static void put_best(const struct subject *subject, json_t *result)
{
    AUTO_STANDINGS struct standings standings = subject_standings(subject, NULL, 1);
    if (standings_best(&standings) != nullptr) {
        json_put_f64(result, "best", standings.trials.ptr[0].value);
    }
}

/* Returns whether any trial is running. */
static bool put_counts(const struct columns *columns, json_t *result)
{
    int64_t counts[COLUMNS_EXCLUDED + 1] = {};
    int64_t first_ms = 0;
    int64_t last_ms = 0;
    for (size_t i = 0; i < columns->rows; i++) {
        int64_t start = columns->starts[i];
        counts[columns->states[i] % ARRAY_LEN(counts)]++;
        first_ms = start > 0 && (first_ms == 0 || start < first_ms) ? start : first_ms;
        last_ms = MAX_OF(columns->ends[i], last_ms);
    }
    json_t *trials = json_object();
    json_put(result, "trials", trials);
    for (int i = 0; i < TRIAL_STATE_NR; i++) {
        json_put_i64(trials, trial_state_name((enum trial_state)i), counts[i]);
    }
    if (counts[COLUMNS_EXCLUDED] > 0) {
        json_put_i64(result, "excluded", counts[COLUMNS_EXCLUDED]);
    }
    if (first_ms > 0) {
        json_put_i64(result, "start_time", first_ms);
        json_put_i64(result, "first_start_time", first_ms);
    }
    if (last_ms > 0) {
        json_put_i64(result, "last_end_time", last_ms);
    }
    return counts[TRIAL_RUNNING] > 0;
}

/* A parent has a status and times of its own; an experiment has those of its runs. */
static void put_state(const struct subject *subject, bool any_running, json_t *result)
{
    int64_t status = any_running ? STATUS_RUNNING : STATUS_FINISHED;
    struct stmt *row = stmt_of(&subject->reader->db, SQL_SUBJECT_RUN, subject->run);
    if (stmt_next(row)) {
        status = col_i64(row, 2);
        put_col_i64(result, "start_time", row, 3);
        put_col_i64(result, "end_time", row, 4);
        stmt_end(row);
    } else if (!any_running) {
        json_copy_member(result, "last_end_time", result, "end_time");
    }
    json_put_str(result, "state",
                 sweep_state_name(status == STATUS_FINISHED ? SWEEP_FINISHED
                                  : status == STATUS_FAILED ? SWEEP_FAILED
                                  : status == STATUS_KILLED ? SWEEP_STOPPED
                                                            : SWEEP_RUNNING));
}

static uint64_t hash_more(uint64_t hash, const void *items, size_t size)
{
    return hash * 31 + str_hash64(str_from_n(items, size));
}

/* Tells the page that its rows and plots are outdated although no count has changed. */
static void put_version(const struct columns *columns, json_t *result)
{
    size_t rows = columns->rows;
    uint64_t hash = 0;
    if (rows > 0) {
        hash = hash_more(hash, columns->runs, rows * sizeof *columns->runs);
        hash = hash_more(hash, columns->numbers, rows * sizeof *columns->numbers);
        hash = hash_more(hash, columns->states, rows * sizeof *columns->states);
        hash = hash_more(hash, columns->values, rows * sizeof *columns->values);
        hash = hash_more(hash, columns->ends, rows * sizeof *columns->ends);
    }
    AUTO_FREE char *text = mem_printf("%016llx", (unsigned long long)hash);
    json_put_str(result, "version", text);
}

/* These describe the sweep's objective, not the chosen metric. */
static void drop_objective(json_t *summary)
{
    static const char *const keys[] = { "best", "forecast", "objectives", "front" };
    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        IGNORE_ERR(json_object_del(summary, keys[i]), "it may be absent");
    }
}

json_t *query_summary(struct store_reader *reader, struct json_reader *args)
{
    const struct subject_args given = subject_read_args(args);
    int64_t plotted = 0;
    json_read_opt_i64(args, "plotted", &plotted);
    uint64_t matrix = ref_find_matrix(reader, given.text);
    if (matrix != 0) {
        json_t *summary = matrix_summary(reader, matrix);
        json_put_str(summary, "kind", "matrix");
        return summary;
    }
    AUTO_SUBJECT struct subject subject;
    subject_open(reader, &given, &subject);
    if (plotted != 0) {
        subject_use_reported(&subject, &given);
    }
    json_t *result = subject_is_logged(&subject) ? json_object()
                                                 : sweep_summary(reader, subject.run);
    put_subject(&subject, true, result);
    if (subject_is_logged(&subject)) {
        put_state(&subject, put_counts(subject_runs(&subject), result), result);
    } else {
        summary_put_budget(&subject, result);
    }
    if (subject.members != NULL) {
        drop_objective(result);
        put_best(&subject, result);
        put_version(subject_runs(&subject), result);
    }
    if (subject.kind == SUBJECT_RUN) {
        put_mean_of_folds(&reader->db, subject.run, subject.choice.metric, result);
    }
    return result;
}

json_t *query_subject(struct store_reader *reader, struct json_reader *args)
{
    const struct subject_args given = subject_read_args(args);
    bool params = false;
    json_read_opt_bool(args, "params", &params);
    AUTO_SUBJECT struct subject subject;
    subject_open(reader, &given, &subject);
    json_t *result = json_object();
    put_subject(&subject, params, result);
    json_put_bool(result, "search",
                  subject.kind != SUBJECT_RUN
                      || siblings_are_rivals(&reader->db, subject.members->columns.runs,
                                             subject.members->columns.rows));
    return result;
}
