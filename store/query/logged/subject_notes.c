/* SPDX-License-Identifier: Apache-2.0 */
/* subject_notes.c – describes which runs and values represent a subject, so that no run
 * is left out of a result silently. */
#include "store/query/subject.h"

#include <math.h>

#include "base/minmax.h"
#include "core/states.h"
#include "store/query/results/run_results.h"
#include "store/track/search.h"

/* Of more trials, the curves of the best ones are examined. */
#define PEAKS_READ_MAX 5000

/* What became of the chosen metric in the members. */
struct tally {
    size_t have;
    size_t missing, nan, infinite; /* among the finished ones */
    size_t running;
    double best_running; /* NaN: none */
    size_t of_folds, fewer_folds, of_splits, of_searches;
};

static const char *runs_are(size_t count)
{
    return count == 1 ? "run is" : "runs are";
}

static const char *plural(size_t count)
{
    return count == 1 ? "" : "s";
}

/* Takes the text. */
static void add_note(json_t *notes, char *text)
{
    json_push(notes, json_utf8(text));
    mem_free(text);
}

static void
tally_folds(const struct columns *columns, const uint32_t *folds, struct tally *tally)
{
    uint32_t most = 0;
    for (size_t i = 0; i < columns->rows; i++) {
        most = MAX_OF(folds[i], most);
    }
    for (size_t i = 0; i < columns->rows; i++) {
        tally->of_folds += folds[i] > 0 ? 1 : 0;
        tally->fewer_folds +=
            folds[i] > 0 && folds[i] < most && columns->states[i] == TRIAL_FINISHED ? 1
                                                                                    : 0;
    }
}

static struct tally tally_metric(struct subject *subject)
{
    const struct columns *columns = subject_runs(subject);
    const struct member_key *metric = members_metric(
        &subject->reader->db, subject->members, subject->objective.metric);
    struct tally tally = { .best_running = (double)NAN };
    for (size_t i = 0; i < columns->rows; i++) {
        const struct logged_cell *cell = &metric->column.cells.ptr[i];
        bool has = cell->label != 0 || !isnan(cell->number) || metric->searches[i];
        tally.have += has ? 1 : 0;
        tally.of_searches += metric->searches[i] ? 1 : 0;
        if (columns->states[i] == TRIAL_FINISHED) {
            tally.missing += has ? 0 : 1;
            tally.nan += cell->label != 0 ? 1 : 0;
            tally.infinite += isinf(cell->number) ? 1 : 0;
        } else if (columns->states[i] == TRIAL_RUNNING) {
            tally.running++;
            if (objective_better(&subject->objective, cell->number,
                                 tally.best_running)) {
                tally.best_running = cell->number;
            }
        }
    }
    tally_folds(columns, metric->folds, &tally);
    tally.of_splits = metric->of_splits;
    tally.of_folds -= MIN_OF(tally.of_splits, tally.of_folds);
    return tally;
}

static void note_members(const struct members *members, json_t *notes)
{
    size_t rows = members->columns.rows;
    if (members->kind == SUBJECT_EXPERIMENT && members->searches > 0) {
        add_note(
            notes,
            mem_printf("using %zu run%s: the top-level runs of the experiment, with "
                       "%zu search%s replaced by %s child runs",
                       rows, plural(rows), members->searches,
                       members->searches == 1 ? "" : "es",
                       members->searches == 1 ? "its" : "their"));
    } else if (members->kind == SUBJECT_EXPERIMENT) {
        add_note(notes, mem_printf("using the %zu top-level run%s of the experiment",
                                   rows, plural(rows)));
    }
    if (members->internal > 0) {
        add_note(notes,
                 mem_strdup("internal sweeps of serve, score and check are left out"));
    }
    if (members->deleted > 0) {
        add_note(notes, mem_printf("%zu deleted %s left out", members->deleted,
                                   runs_are(members->deleted)));
    }
}

static void
note_unranked(size_t count, const char *metric, const char *why, json_t *notes)
{
    if (count > 0) {
        add_note(notes, mem_printf("'%s' is %s in %zu finished run%s", metric, why,
                                   count, plural(count)));
    }
}

static void
note_running(const struct subject *subject, const struct tally *tally, json_t *notes)
{
    if (tally->running == 0 || !subject_is_logged(subject)) {
        return;
    }
    if (members_never_end(subject->members)) {
        add_note(notes, mem_strdup("no run has finished, so the RUNNING ones are "
                                   "ranked by their latest values"));
        return;
    }
    AUTO_FREE char *best =
        isnan(tally->best_running) || subject->choice.goal_source == CHOICE_UNKNOWN
            ? mem_strdup("")
            : mem_printf(" (best so far: %g)", tally->best_running);
    add_note(notes,
             mem_printf("%zu %s still RUNNING and not ranked%s; a script that was "
                        "killed leaves its run in that state",
                        tally->running, runs_are(tally->running), best));
}

static void
note_splits(const struct subject *subject, const struct tally *tally, json_t *notes)
{
    struct db *db = &subject->reader->db;
    const char *metric = subject->objective.metric;
    if (tally->of_splits > 0) {
        add_note(
            notes,
            mem_printf("in %zu run%s the child runs are data splits, so '%s' is that "
                       "of the validation split, or else of the test split",
                       tally->of_splits, plural(tally->of_splits), metric));
    }
    if (subject->kind == SUBJECT_RUN
        && children_split(db, subject->run, search_name(db, metric))
               != DATA_PHASE_NONE) {
        add_note(notes,
                 mem_strdup("these runs are data splits, so only the validation split "
                            "is ranked, or else the test split"));
    }
}

static void note_values(struct subject *subject, json_t *notes)
{
    const char *metric = subject->objective.metric;
    const struct tally tally = tally_metric(subject);
    if (tally.have == 0) {
        add_note(notes, mem_printf("no run has the metric '%s'", metric));
        return;
    }
    note_splits(subject, &tally, notes);
    if (tally.of_folds > 0) {
        add_note(notes,
                 mem_printf("in %zu run%s, '%s' is the mean of the child runs, such "
                            "as folds",
                            tally.of_folds, plural(tally.of_folds), metric));
    }
    if (tally.of_searches > 0) {
        add_note(notes,
                 mem_printf("in %zu run%s, '%s' is that of the best child run; to "
                            "average folds, log their index as the parameter 'fold'",
                            tally.of_searches, plural(tally.of_searches), metric));
    }
    if (tally.fewer_folds > 0) {
        add_note(notes,
                 mem_printf("in %zu finished run%s, that mean has fewer child runs "
                            "than in the others",
                            tally.fewer_folds, plural(tally.fewer_folds)));
    }
    note_unranked(tally.missing, metric, "missing", notes);
    note_unranked(tally.nan, metric, "NaN", notes);
    note_unranked(tally.infinite, metric, "infinite", notes);
    note_running(subject, &tally, notes);
}

static void note_ties(struct subject *subject, json_t *notes)
{
    AUTO_STANDINGS struct standings standings =
        subject_standings(subject, NULL, SIZE_MAX);
    const struct standing *trials = standings.trials.ptr;
    size_t tied = 0;
    while (tied < standings.ranked && !trials[tied].merit.partial
           && trials[tied].merit.loss == trials[0].merit.loss) {
        tied++;
    }
    if (tied > 1) {
        add_note(notes, mem_printf("%zu runs share the best value of '%s'", tied,
                                   subject->objective.metric));
    }
}

/* scikit-learn's autologging keeps only the best candidates of a search as children. */
static void note_autologging(const struct subject *subject, json_t *notes)
{
    struct db *db = &subject->reader->db;
    struct stmt *row = stmt_of(db, SQL_HISTORY_COUNT, subject->run);
    bind_text(row, "best_cv_score");
    if (stmt_i64(row, 0) > 0 && subject->members->columns.rows == 5) {
        add_note(notes,
                 mem_strdup("mlflow.sklearn.autolog logs only the best 5 candidates "
                            "unless it is called with max_tuning_runs=None"));
    }
}

/* Ray Tune ends the trials that it stops early as FINISHED. */
static void note_lengths(const struct subject *subject, json_t *notes)
{
    const struct columns *columns = &subject->members->columns;
    AUTO_FREE double *lengths = mem_alloc_array(columns->rows + 1, sizeof *lengths);
    uint8_t ranked =
        members_never_end(subject->members) ? TRIAL_RUNNING : TRIAL_FINISHED;
    double longest = 0;
    size_t shorter = 0;
    metric_read_last(&subject->reader->db, columns, "training_iteration", lengths,
                     NULL);
    for (size_t i = 0; i < columns->rows; i++) {
        longest = fmax(longest, lengths[i]);
    }
    for (size_t i = 0; i < columns->rows; i++) {
        shorter += columns->states[i] == ranked && lengths[i] < longest ? 1 : 0;
    }
    if (shorter > 0) {
        add_note(
            notes,
            mem_printf("%zu %s ranked with fewer than %g iterations; to leave out runs "
                       "that stopped early, filter by metrics.training_iteration",
                       shorter, runs_are(shorter), longest));
    }
}

static void note_other_metric(const struct subject *subject, json_t *notes)
{
    struct db *db = &subject->reader->db;
    struct stmt *row = stmt_of(db, SQL_SWEEP_TEXT_OF, subject->run);
    bool is_at_step =
        stmt_next(row) && db_sweep_facts(db, col_text(row, 0)).read != READ_LAST;
    stmt_end(row);
    add_note(notes,
             mem_printf(is_at_step
                            ? "trials are ranked by '%s' alone, by default at the step "
                              "that the sweep's objective selects"
                            : "trials are ranked by '%s' alone, without the "
                              "sweep's own objective",
                        subject->objective.metric));
}

json_t *subject_notes(struct subject *subject, bool params)
{
    json_t *notes = json_array();
    if (subject->members == NULL) {
        return notes;
    }
    note_members(subject->members, notes);
    if (subject->choice.metric != NULL) {
        note_values(subject, notes);
        note_ties(subject, notes);
    }
    if (!subject_is_logged(subject)) {
        note_other_metric(subject, notes);
        return notes;
    }
    note_autologging(subject, notes);
    note_lengths(subject, notes);
    const json_t *inferred =
        params ? members_param_notes(&subject->reader->db, subject->members) : NULL;
    for (size_t i = 0; i < json_array_size(inferred); i++) {
        json_push(notes, json_incref(json_array_get(inferred, i)));
    }
    return notes;
}

/* Otherwise no single curve's end has decided the ranking. */
static bool has_last_values(const struct subject *subject, uint64_t run)
{
    AUTO_RUN_RESULTS struct run_results results =
        run_results_read(&subject->reader->db, run, 0, REPEATS_COMBINED);
    return results.read == READ_LAST && !results.is_repeated;
}

/* The best value of a run's curve; NaN: none. */
static double read_peak(const struct subject *subject, uint64_t run, int64_t key)
{
    double peak = (double)NAN;
    struct stmt *row = stmt_of(&subject->reader->db, SQL_METRIC_OF_RUN, run);
    bind_i64(row, key);
    if (stmt_next(row)) {
        peak = col_f64(row, subject->objective.goal == GOAL_MAX ? 2 : 1);
        stmt_end(row);
    }
    return isfinite(peak) ? peak : (double)NAN;
}

void subject_put_peak(struct subject *subject, size_t best_row, json_t *findings)
{
    const struct columns *columns = subject_runs(subject);
    AUTO_STANDINGS struct standings standings =
        subject_standings(subject, columns, PEAKS_READ_MAX);
    int64_t key = search_name(&subject->reader->db, subject->objective.metric);
    double best = has_last_values(subject, columns->runs[best_row])
                      ? read_peak(subject, columns->runs[best_row], key)
                      : (double)NAN;
    uint32_t peak_trial = columns->numbers[best_row];
    for (size_t i = 0; i < standings.ranked && i < PEAKS_READ_MAX && !isnan(best);
         i++) {
        double peak = read_peak(subject, standings.trials.ptr[i].run, key);
        if (standings.trials.ptr[i].merit.missed == 0
            && objective_better(&subject->objective, peak, best)) {
            best = peak;
            peak_trial = standings.trials.ptr[i].number;
        }
    }
    if (peak_trial != columns->numbers[best_row]) {
        json_t *peak = json_object();
        json_put_i64(peak, "trial", peak_trial);
        json_put_f64(peak, "value", best);
        json_put(findings, "peak", peak);
    }
}
