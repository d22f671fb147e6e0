/* SPDX-License-Identifier: Apache-2.0 */
/* query_findings.c – the `findings` query: caveats about the best trial of a sweep.
 * Converts columns, constraints and repeats to the input of analysis/findings/, using
 * at most a few hundred trials however large the sweep is. */
#include "store/query/query.h"

#include <math.h>
#include <stdlib.h>

#include "analysis/findings/findings.h"
#include "analysis/forecast.h"
#include "core/spec/guess.h"
#include "store/query/code_versions.h"
#include "store/query/internal.h"
#include "store/query/population.h"
#include "store/query/study_note.h"
#include "store/query/trial_repeats.h"

/* The sample has so many of the best trials, of the first ones (which include the
 * guess), of the latest, and of all, evenly. */
#define SAMPLE_BEST   32u
#define SAMPLE_FIRST  32u
#define SAMPLE_LATEST 100u
#define SAMPLE_EVEN   200u
/* Repeats of further trials are pooled until they have so many degrees of freedom. */
#define POOLED_FREEDOM 8u
/* Events have no index by sweep, so imported results are sought among so many after the
 * sweep's start. */
#define IMPORT_EVENTS_MAX 50000
#define NO_ROW            SIZE_MAX

struct inquiry {
    struct store_reader *reader;
    struct subject *subject;
    const struct trial_ranking
        *ranking; /* spec NULL: one objective and no constraint */
    const struct columns *columns;
    size_t best[SAMPLE_BEST]; /* rows of the columns, in the order of `winnow best` */
    size_t best_len;
    /* The sample. Its values are those of one result at a time: select_result. */
    struct trials trials;
    bool *wanted; /* for each row of the columns: it is in the sample */
    size_t *rows; /* of the columns, ascending */
    uint8_t *states;
    double *values, *x;
    const struct ranked_trial **results; /* NULL entries: the trial has none */
    struct noise noise;
    struct noise_pool pool;
    struct learnt learnt; /* the sample then has its scales */
};

static void inquiry_fini(struct inquiry *inquiry)
{
    mem_free(inquiry->wanted);
    mem_free(inquiry->rows);
    mem_free(inquiry->states);
    mem_free(inquiry->values);
    mem_free(inquiry->x);
    mem_free(inquiry->results);
    learnt_fini(&inquiry->learnt);
}

/* ---- the sample ---- */

static int by_row(const void *a, const void *b)
{
    size_t x = *(const size_t *)a;
    size_t y = *(const size_t *)b;
    return (x > y) - (x < y);
}

static size_t row_of(const struct columns *columns, const struct ranked_trial *trial)
{
    size_t row = columns_row(columns, (uint32_t)trial->number);
    return row < columns->rows ? row : NO_ROW;
}

/* Where a row of the columns is in the sample. */
static size_t sampled(const struct inquiry *inquiry, size_t row)
{
    const size_t *found =
        bsearch(&row, inquiry->rows, inquiry->trials.len, sizeof row, by_row);
    return found != NULL ? (size_t)(found - inquiry->rows) : NO_ROW;
}

/* Trials that miss a constraint are not among the best. */
static void rank_trials(struct inquiry *inquiry, const struct columns *columns)
{
    AUTO_STANDINGS struct standings standings =
        subject_standings(inquiry->subject, columns, SAMPLE_BEST);
    inquiry->best_len = 0;
    for (size_t i = 0; i < standings.ranked && i < SAMPLE_BEST; i++) {
        size_t row = columns_row(columns, standings.trials.ptr[i].number);
        if (standings.trials.ptr[i].merit.missed == 0 && row < columns->rows) {
            inquiry->best[inquiry->best_len++] = row;
        }
    }
}

/* The row of the trial on the Pareto front that is best in one objective. */
static size_t
best_in(const struct inquiry *inquiry, const struct columns *columns, size_t objective)
{
    const struct trial_ranking *ranking = inquiry->ranking;
    const struct ranked_trial *best = ranking->trials.ptr;
    if (objective == 0) {
        return inquiry->best[0];
    }
    for (size_t i = 1; i < ranking->pareto_len; i++) {
        const struct ranked_trial *trial = &ranking->trials.ptr[i];
        best = trial->losses[objective] < best->losses[objective] ? trial : best;
    }
    size_t row = row_of(columns, best);
    return row != NO_ROW ? row : inquiry->best[0];
}

static size_t objectives_of(const struct inquiry *inquiry)
{
    return inquiry->ranking->spec != NULL ? objectives_len(inquiry->ranking->spec) : 1;
}

static void want_sample(void *ctx, const struct columns *columns, bool *wanted_out)
{
    struct inquiry *inquiry = ctx;
    size_t rows = columns->rows;
    rank_trials(inquiry, columns);
    for (size_t i = 0; i < inquiry->best_len; i++) {
        wanted_out[inquiry->best[i]] = true;
    }
    for (size_t k = 1; k < objectives_of(inquiry) && inquiry->best_len > 0; k++) {
        wanted_out[best_in(inquiry, columns, k)] = true;
    }
    columns_want_evenly(columns, SAMPLE_EVEN, wanted_out);
    bool all = rows <= SAMPLE_FIRST + SAMPLE_LATEST + SAMPLE_EVEN;
    for (size_t row = 0; row < rows; row++) {
        wanted_out[row] =
            wanted_out[row] || all || row < SAMPLE_FIRST || row + SAMPLE_LATEST >= rows;
    }
}

/* The importance has a sample of its own. */
static void want_points(void *ctx, const struct columns *columns, bool *wanted_out)
{
    struct inquiry *inquiry = ctx;
    want_sample(inquiry, columns, wanted_out);
    outcomes_want(&(struct outcome_source){ .subject = inquiry->subject }, columns,
                  wanted_out);
}

/* Final values of finished trials, and forecasts for stopped ones: a last value depends
 * on when the trial was stopped. `best` is a row of the sample, and keeps its value. */
static void select_result(struct inquiry *inquiry, size_t result, size_t best)
{
    const struct columns *columns = inquiry->columns;
    const struct outcome_source source = { .subject = inquiry->subject,
                                           .columns = columns };
    const struct objective *objective = result > 0
                                            ? results_at(inquiry->ranking->spec, result)
                                            : &inquiry->subject->objective;
    AUTO_OUTCOMES struct outcomes outcomes = { .metric = NULL };
    bool forecasts = memchr(inquiry->states, TRIAL_PRUNED, inquiry->trials.len) != NULL
                     && outcomes_read(&source, result, inquiry->wanted, &outcomes);
    inquiry->trials.maximize = objective->goal == GOAL_MAX;
    for (size_t i = 0; i < inquiry->trials.len; i++) {
        const struct ranked_trial *trial = inquiry->results[i];
        size_t row = inquiry->rows[i];
        if (inquiry->states[i] == TRIAL_PRUNED && i != best) {
            inquiry->values[i] = forecasts ? outcomes.trials.values[row] : (double)NAN;
        } else {
            inquiry->values[i] = result == 0     ? columns->values[row]
                                 : trial != NULL ? trial->results[result]
                                                 : (double)NAN;
        }
    }
}

static void take_sample(struct inquiry *inquiry)
{
    const struct columns *columns = inquiry->columns;
    size_t width = columns->space->len;
    size_t len = 0;
    bool *wanted = mem_alloc_array(columns->rows + 1, sizeof *wanted);
    inquiry->wanted = wanted;
    want_sample(inquiry, columns, wanted);
    for (size_t row = 0; row < columns->rows; row++) {
        len += wanted[row];
    }
    inquiry->rows = mem_alloc_array(len + 1, sizeof *inquiry->rows);
    inquiry->states = mem_alloc_array(len + 1, sizeof *inquiry->states);
    inquiry->values = mem_alloc_array(len + 1, sizeof *inquiry->values);
    inquiry->x = mem_alloc_array(len * width + 1, sizeof *inquiry->x);
    inquiry->results = mem_alloc_array(len + 1, sizeof(void *));
    inquiry->trials =
        (struct trials){ .space = columns->space,
                         .states = inquiry->states,
                         .values = inquiry->values,
                         .x = inquiry->x,
                         .inferred = subject_is_logged(inquiry->subject) };
    for (size_t row = 0; row < columns->rows; row++) {
        if (wanted[row]) {
            size_t at = inquiry->trials.len++;
            inquiry->rows[at] = row;
            inquiry->states[at] = columns->states[row];
            memcpy(inquiry->x + at * width, columns->x + row * width,
                   width * sizeof(double));
        }
    }
    for (size_t i = 0; i < inquiry->ranking->trials.len; i++) {
        const struct ranked_trial *trial = &inquiry->ranking->trials.ptr[i];
        size_t at = sampled(inquiry, row_of(columns, trial));
        if (at != NO_ROW) {
            inquiry->results[at] = trial;
        }
    }
}

/* ---- noise ---- */

static struct repeats read_repeats(const struct inquiry *inquiry, size_t row)
{
    return trial_repeats_read(inquiry->subject, inquiry->columns, row);
}

static void push_erratic(const struct inquiry *inquiry, size_t row, json_t *list)
{
    const struct repeats repeats = read_repeats(inquiry, row);
    json_t *item = json_object();
    json_put_i64(item, "trial", inquiry->columns->numbers[row]);
    json_put_f64(item, "low", repeats.low);
    json_put_f64(item, "high", repeats.high);
    json_push(list, item);
}

static void put_noise(struct inquiry *inquiry, json_t *result)
{
    struct run_summary runs[SAMPLE_BEST] = { { .len = 0 } };
    json_t *erratic = NULL;
    size_t len = 0;
    for (uint32_t freedom = 0;
         len < inquiry->best_len && (len < 2 || freedom < POOLED_FREEDOM); len++) {
        runs[len] = read_repeats(inquiry, inquiry->best[len]).runs;
        freedom += runs[len].len - 1;
    }
    inquiry->pool = noise_pool_make(runs, len);
    for (size_t i = 0; i < len; i++) {
        if (noise_is_erratic(&inquiry->pool, &runs[i])) {
            erratic = erratic != NULL ? erratic : put_array(result, "erratic");
            push_erratic(inquiry, inquiry->best[i], erratic);
        }
    }
    inquiry->noise = noise_find(&inquiry->trials, sampled(inquiry, inquiry->best[0]),
                                &inquiry->pool.steady);
    if (inquiry->noise.source != NOISE_UNKNOWN && inquiry->noise.source != NOISE_REPEATS
        && trials_hide_differences(&inquiry->reader->db, &inquiry->trials,
                                   inquiry->columns, inquiry->rows)) {
        inquiry->noise = (struct noise){ .source = NOISE_UNKNOWN };
    }
    if (inquiry->noise.source != NOISE_UNKNOWN) {
        json_t *noise = json_object();
        json_put_str(noise, "source", noise_source_name(inquiry->noise.source));
        json_put_f64(noise, "deviation", inquiry->noise.deviation);
        json_put(result, "noise", noise);
    }
}

static double gap_to(const struct inquiry *inquiry, size_t row)
{
    return fabs(inquiry->columns->values[row]
                - inquiry->columns->values[inquiry->best[0]]);
}

/* Possible only if the best trial was chosen by its repeats. */
static bool has_better_value(const struct inquiry *inquiry, size_t row)
{
    const double *values = inquiry->columns->values;
    return objective_better(&inquiry->subject->objective, values[row],
                            values[inquiry->best[0]]);
}

/* Whether the noise, and `luck` on top of it, explains the gap to the best trial. */
static void
put_within_noise(const struct inquiry *inquiry, size_t row, double luck, json_t *object)
{
    const struct run_summary best = read_repeats(inquiry, inquiry->best[0]).runs;
    const struct run_summary other = read_repeats(inquiry, row).runs;
    const struct noise noise =
        noise_between(&inquiry->noise, &inquiry->pool, &best, &other);
    json_put_bool(object, "within_noise",
                  gap_to(inquiry, row)
                      < noise_margin(&noise, best.len, other.len) + luck);
    if (noise.deviation != inquiry->noise.deviation) {
        json_put_f64(object, "deviation", noise.deviation);
    }
}

/* The place of a trial that is behind only because more of its runs failed; 0: none. */
static size_t find_passed_over(const struct inquiry *inquiry)
{
    for (size_t i = 1; i < inquiry->best_len; i++) {
        if (has_better_value(inquiry, inquiry->best[i])
            && read_repeats(inquiry, inquiry->best[i]).failed
                   > read_repeats(inquiry, inquiry->best[0]).failed) {
            return i;
        }
    }
    return 0;
}

/* Over that trial, or else the next best one with another point. */
static void put_lead(const struct inquiry *inquiry, json_t *result)
{
    size_t best = sampled(inquiry, inquiry->best[0]);
    size_t passed_over = find_passed_over(inquiry);
    for (size_t i = passed_over > 0 ? passed_over : 1; i < inquiry->best_len; i++) {
        size_t row = inquiry->best[i];
        if (!trials_agree(&inquiry->trials, best, sampled(inquiry, row), SIZE_MAX)) {
            json_t *lead = json_object();
            json_put_i64(lead, "over", inquiry->columns->numbers[row]);
            json_put_f64(lead, "by", gap_to(inquiry, row));
            put_within_noise(inquiry, row, 0, lead);
            if (has_better_value(inquiry, row)) {
                json_put_bool(lead, "by_repeats", true);
            }
            if (i == passed_over) {
                json_put_bool(lead, "by_failures", true);
            }
            json_put(result, "lead", lead);
            return;
        }
    }
}

static void put_runs(const struct inquiry *inquiry, json_t *result)
{
    const struct repeats repeats = read_repeats(inquiry, inquiry->best[0]);
    if (repeats.failed > 0) {
        json_t *runs = json_object();
        json_put_i64(runs, "total", repeats.total);
        json_put_i64(runs, "failed", repeats.failed);
        json_put(result, "runs", runs);
    }
}

/* With `read: best`, the only run of a pruned trial can beat the means of the others.
 */
static void put_repeated(const struct inquiry *inquiry, json_t *result)
{
    const struct columns *columns = inquiry->columns;
    size_t i = 0;
    while (i < inquiry->best_len && columns->states[inquiry->best[i]] == TRIAL_PRUNED) {
        i++;
    }
    if (i > 0 && i < inquiry->best_len
        && read_repeats(inquiry, inquiry->best[i]).runs.len > 1) {
        json_t *other = json_object();
        json_put_i64(other, "trial", columns->numbers[inquiry->best[i]]);
        json_put_f64(other, "value", columns->values[inquiry->best[i]]);
        json_put(result, "repeated", other);
    }
}

/* Only sweeps with earlier search rules have such trials; in others they fail. */
static void put_infinite(const struct inquiry *inquiry, json_t *result)
{
    const struct columns *columns = inquiry->columns;
    int64_t count = 0;
    size_t first = 0;
    for (size_t row = 0; row < columns->rows; row++) {
        if (objective_diverged(&inquiry->subject->objective, columns->values[row])) {
            first = count++ == 0 ? row : first;
        }
    }
    if (count > 0) {
        json_t *infinite = json_object();
        json_put_i64(infinite, "trial", columns->numbers[first]);
        json_put_i64(infinite, "count", count);
        json_put(result, "infinite", infinite);
    }
}

/* ---- results of other programs ---- */

/* The value of a retried trial comes from its last attempt. */
static bool started_before(const struct inquiry *inquiry, size_t row, int64_t time)
{
    const struct columns *columns = inquiry->columns;
    bool before = columns->starts[row] < time;
    if (!before || columns->attempts[row] < 2) {
        return before;
    }
    struct stmt *last =
        stmt_of(&inquiry->reader->db, SQL_ATTEMPT_ASSIGNED, columns->runs[row]);
    bind_i64(last, columns->attempts[row]);
    if (stmt_next(last)) {
        before = col_i64(last, 0) < time;
        stmt_end(last);
    }
    return before;
}

/* Nothing if only trials without a value ran before, as when a typo was corrected. */
static void
put_change(const struct inquiry *inquiry, const char *key, int64_t time, json_t *result)
{
    const struct columns *columns = inquiry->columns;
    bool mixed = false;
    for (size_t i = 0; i < inquiry->trials.len && !mixed; i++) {
        size_t row = inquiry->rows[i];
        mixed = !isnan(columns->values[row]) && started_before(inquiry, row, time);
    }
    if (mixed) {
        json_t *edit = json_object();
        json_put_i64(edit, "time", time);
        json_put_bool(edit, "best_before",
                      started_before(inquiry, inquiry->best[0], time));
        json_put(result, key, edit);
    }
}

static void put_edit(const struct inquiry *inquiry, json_t *result)
{
    struct db *db = &inquiry->reader->db;
    uint64_t sweep = inquiry->subject->run;
    AUTO_JSON json_t *versions = code_versions_compare(db, &sweep, 1);
    put_change(inquiry, "edit", user_edit_time(inquiry->reader, sweep), result);
    put_change(inquiry, WARNING_CODE_CHANGE,
               versions != NULL ? json_int(versions, "time")
                                : unversioned_change_time(db, sweep),
               result);
}

/* Samplers avoid imported points, so the search itself may never reach their values. */
static void put_imported(const struct inquiry *inquiry, json_t *result)
{
    struct db *db = &inquiry->reader->db;
    struct stmt *sweep = stmt_of(db, SQL_COLUMNS_SWEEP, inquiry->subject->run);
    if (!stmt_next(sweep)) {
        return;
    }
    int64_t key = col_i64(sweep, 0);
    int64_t created_ms = col_i64(sweep, 1);
    stmt_end(sweep);
    int64_t first = event_first_since(db, created_ms);
    struct stmt *row = stmt_use(db, SQL_IMPORTED_BEST);
    bind_i64(row, first);
    bind_i64(row, first + IMPORT_EVENTS_MAX);
    bind_i64(row, key);
    bind_i64(row, inquiry->subject->objective.goal == GOAL_MAX ? -1 : 1);
    while (stmt_next(row)) {
        double value = objective_loss(&inquiry->subject->objective, col_f64(row, 0));
        if (objective_better(&inquiry->subject->objective, value,
                             inquiry->columns->values[inquiry->best[0]])) {
            json_put_f64(result, "imported", value);
        }
    }
}

/* ---- the guess ---- */

static const char *
compare_on_pareto(const struct inquiry *inquiry, size_t at, json_t *guess)
{
    const struct trial_ranking *ranking = inquiry->ranking;
    for (size_t i = 0; i < ranking->pareto_len; i++) {
        const struct ranked_trial *trial = &ranking->trials.ptr[i];
        if (results_beat(ranking->spec, trial->results,
                         inquiry->results[at]->results)) {
            json_put_i64(guess, "by", trial->number);
            return "dominated";
        }
    }
    return "front";
}

/* The best of n noisy trials is lucky by about sqrt(2 ln n) deviations. The margin of
 * two trials covers half of that. */
static double luck_of_best(const struct inquiry *inquiry)
{
    return inquiry->noise.deviation
           * sqrt(log((double)inquiry->columns->rows) / 2
                  / read_repeats(inquiry, inquiry->best[0]).runs.len);
}

/* Returns the outcome, and adds what belongs to it. */
static const char *judge_guess(const struct inquiry *inquiry, size_t at, json_t *guess)
{
    size_t row = inquiry->rows[at];
    uint8_t state = inquiry->states[at];
    bool several = objectives_of(inquiry) > 1;
    if (state != TRIAL_FINISHED && row != inquiry->best[0]) {
        return state == TRIAL_PRUNED   ? "pruned"
               : state == TRIAL_FAILED ? "failed"
                                       : "open";
    }
    if (!isfinite(inquiry->values[at])) {
        return "diverged";
    }
    json_put_f64(guess, "value", inquiry->values[at]);
    if (inquiry->ranking->spec != NULL
        && (inquiry->results[at] == NULL || inquiry->results[at]->missed != 0.0)) {
        return inquiry->ranking->spec->fidelity.name != NULL ? "lower_fidelity"
                                                             : "infeasible";
    }
    if (several || row == inquiry->best[0]) {
        return several ? compare_on_pareto(inquiry, at, guess) : "best";
    }
    if (has_better_value(inquiry, row)) {
        return "outranked";
    }
    json_put_f64(guess, "gain", gap_to(inquiry, row));
    put_within_noise(inquiry, row, luck_of_best(inquiry), guess);
    return "compared";
}

static bool has_other_result(const struct inquiry *inquiry, size_t at)
{
    bool found = false;
    for (size_t i = 0; i < inquiry->trials.len; i++) {
        uint8_t state = inquiry->states[i];
        bool is_cheap =
            inquiry->ranking->spec != NULL
            && inquiry->ranking->spec->fidelity.name != NULL
            && (inquiry->results[i] == NULL || inquiry->results[i]->missed != 0.0);
        found |=
            i != at && !is_cheap && (state == TRIAL_FINISHED || state == TRIAL_PRUNED);
    }
    return found;
}

static void put_guess(const struct inquiry *inquiry, json_t *result)
{
    const struct trials *trials = &inquiry->trials;
    const struct space *space = trials->space;
    size_t at = 0;
    while (at < trials->len
           && (trials->states[at] == COLUMNS_EXCLUDED
               || !guess_matches(space, trials_point(trials, at)))) {
        at++;
    }
    if (at == trials->len
        || (inquiry->rows[at] == inquiry->best[0] && !has_other_result(inquiry, at))) {
        return;
    }
    json_t *guess = json_object();
    json_put_i64(guess, "trial", inquiry->columns->numbers[inquiry->rows[at]]);
    json_put_str(guess, "outcome", judge_guess(inquiry, at, guess));
    json_t *drawn = put_array(guess, "drawn");
    for (size_t p = 0; p < space->len; p++) {
        if (!space->params[p].has_guess && !space->params[p].is_fidelity
            && !isnan(trials_point(trials, at)[p])
            && space_cardinality(space, p) != 1) {
            json_push(drawn, json_string(space->params[p].name));
        }
    }
    json_put(result, "guess", guess);
}

/* ---- bounds, forecast and ranges ---- */

static struct weight *read_weights(const struct inquiry *inquiry, size_t objective)
{
    const struct outcome_source source = { .subject = inquiry->subject,
                                           .columns = inquiry->columns };
    return outcomes_weights(&source, objective);
}

/* Appends those of one objective; true when its best trial is cornered. The values of
 * the first objective are already selected. */
static bool push_bounds(struct inquiry *inquiry, size_t objective, json_t *list)
{
    size_t best = sampled(inquiry, best_in(inquiry, inquiry->columns, objective));
    if (objective > 0) {
        select_result(inquiry, objective, best);
    }
    struct bounds bounds = bounds_find(&inquiry->trials, best);
    size_t len = bounds.len + bounds.early_len;
    AUTO_FREE struct weight *weights =
        bounds.early_len > 0 ? read_weights(inquiry, objective) : NULL;
    for (size_t i = 0; i < len; i++) {
        const struct bound *bound = &bounds.all[i];
        const struct param *param = &inquiry->trials.space->params[bound->param];
        double x = trials_point(&inquiry->trials, best)[bound->param];
        json_t *item = json_object_with("parameter", param->name);
        json_put_str(item, "side", side_name(bound->side));
        json_put_f64(item, "bound", limits_bound(param, bound->side));
        json_put_f64(item, "value", limits_number(param, x));
        json_put_bool(item, "exact", bound->exact);
        json_put_bool(item, "natural", bound->natural);
        if (i >= bounds.len && !weights[bound->param].important) {
            json_put_bool(item, "early", true);
        }
        if (inquiry->trials.inferred) {
            json_put_bool(item, "observed", true);
        }
        if (!bound->natural && param->step > 0
            && limits_widened(param, bound->side) == limits_bound(param, bound->side)) {
            json_put_bool(item, "last_step", true);
        }
        if (objectives_of(inquiry) > 1) {
            json_put_str(item, "objective",
                         results_at(inquiry->ranking->spec, objective)->metric);
        }
        json_push(list, item);
    }
    bounds_fini(&bounds);
    return bounds.cornered;
}

static void put_forecast(const struct inquiry *inquiry, bool cornered, json_t *result)
{
    const struct columns *columns = inquiry->columns;
    bool maximize = inquiry->subject->objective.goal == GOAL_MAX;
    struct forecast_basis basis = { .done = 0 };
    struct forecast forecast;
    for (size_t row = 0; row < columns->rows; row++) {
        double loss =
            objective_loss(&inquiry->subject->objective, columns->values[row]);
        if (columns->states[row] == TRIAL_FINISHED) {
            forecast_add(&basis, isfinite(loss) ? loss : (double)NAN);
        } else if (columns->states[row] == TRIAL_PRUNED) {
            forecast_add(&basis, (double)NAN);
        }
    }
    if (!forecast_make(&basis, &forecast)) {
        return;
    }
    forecast_correct(&forecast, &basis, cornered, inquiry->noise.deviation);
    json_t *object = forecast_to_json(&forecast, maximize);
    if (inquiry->noise.deviation > 0) {
        json_put_f64(object, "noise", inquiry->noise.deviation);
    }
    if (cornered) {
        json_put_bool(object, "on_bounds", true);
    }
    json_put(result, "forecast", object);
}

/* A parameter is flat when it is in all results. With several of them the best
 * trade-off may lie anywhere, so no range is narrowed. */
static void put_ranges(struct inquiry *inquiry, json_t *result)
{
    const struct space *space = inquiry->trials.space;
    const struct sweep_spec *spec = inquiry->ranking->spec;
    struct range *AUTO_FREE ranges = mem_alloc_array(space->len + 1, sizeof *ranges);
    bool *AUTO_FREE matters = mem_alloc_array(space->len + 1, sizeof *matters);
    bool *AUTO_FREE lasting = mem_alloc_array(space->len + 1, sizeof *lasting);
    AUTO_FREE struct weight *weights = read_weights(inquiry, 0);
    for (size_t p = 0; p < space->len; p++) {
        lasting[p] = weights[p].important;
    }
    for (size_t k = 0; k < (spec != NULL ? results_len(spec) : 1); k++) {
        size_t best = sampled(inquiry, inquiry->best[0]);
        select_result(inquiry, k, best);
        ranges_find(&inquiry->trials, best, lasting, ranges);
        for (size_t p = 0; p < space->len; p++) {
            matters[p] = matters[p] || !ranges[p].flat;
        }
    }
    json_t *all = json_object();
    for (size_t p = 0; p < space->len; p++) {
        json_t *range = json_object();
        json_put_bool(range, "flat", !matters[p]);
        if (spec == NULL && !isnan(ranges[p].low)) {
            json_put_f64(range, "low", ranges[p].low);
            json_put_f64(range, "high", ranges[p].high);
        }
        json_put(all, space->params[p].name, range);
    }
    json_put(result, "ranges", all);
}

/* Any `read` but the default is a deliberate choice. With repeats, no single curve has
 * decided the ranking. */
static void put_read(const struct inquiry *inquiry, json_t *result)
{
    if (inquiry->subject->objective.read != READ_LAST
        || read_repeats(inquiry, inquiry->best[0]).runs.len > 1) {
        return;
    }
    AUTO_VEC row_list rows = {};
    AUTO_FREE bool *listed = mem_alloc_array(inquiry->trials.len, sizeof *listed);
    for (size_t i = 0; i < inquiry->best_len; i++) {
        vec_push(&rows, (uint32_t)inquiry->best[i]);
        listed[sampled(inquiry, inquiry->best[i])] = true;
    }
    for (size_t i = 0; i < inquiry->trials.len; i++) {
        if (!listed[i] && inquiry->states[i] == TRIAL_FINISHED) {
            vec_push(&rows, (uint32_t)inquiry->rows[i]);
        }
    }
    reports_put_finding(inquiry->subject, inquiry->columns, &rows,
                        inquiry->noise.deviation, result);
}

static void put_findings(struct inquiry *inquiry, json_t *result)
{
    struct subject *subject = inquiry->subject;
    bool as_in_file = subject->members == NULL;
    bool cornered = false;
    select_result(inquiry, 0, sampled(inquiry, inquiry->best[0]));
    json_put_i64(result, "trial", inquiry->columns->numbers[inquiry->best[0]]);
    if (!as_in_file && subject->objective.read == READ_LAST) {
        subject_put_peak(subject, inquiry->best[0], result);
    }
    if (subject_is_logged(subject) && inquiry->trials.space->len == 0) {
        return;
    }
    put_edit(inquiry, result);
    /* Logged runs have no typed ranges, and an edit may explain far worse results. */
    if (!inquiry->trials.inferred && json_object_get(result, "edit") == NULL) {
        inquiry->learnt = learnt_find(&inquiry->trials);
        inquiry->trials.space = &inquiry->learnt.space;
        findings_put_learnt(&inquiry->trials, &inquiry->learnt, result);
    }
    if (objectives_of(inquiry) == 1) {
        put_noise(inquiry, result);
        put_lead(inquiry, result);
        put_runs(inquiry, result);
        put_repeated(inquiry, result);
    }
    put_resumed_at(&inquiry->reader->db, result,
                   inquiry->columns->runs[inquiry->best[0]], subject->objective.metric);
    if (as_in_file && inquiry->ranking->spec == NULL) {
        put_imported(inquiry, result);
        put_read(inquiry, result);
    }
    put_guess(inquiry, result);
    for (size_t k = 0; k < objectives_of(inquiry); k++) {
        cornered = push_bounds(inquiry, k, json_object_get(result, "bounds"));
    }
    if (as_in_file && inquiry->ranking->spec == NULL
        && sweep_has_forecast(inquiry->reader, inquiry->subject->run)) {
        put_forecast(inquiry, cornered, result);
    }
}

static void put_all(struct inquiry *inquiry, bool ranges, json_t *result)
{
    take_sample(inquiry);
    if (inquiry->best_len > 0 && has_population(inquiry->subject)) {
        put_best_member(inquiry->reader, inquiry->columns, inquiry->best[0], result);
    } else if (inquiry->trials.len > 0 && inquiry->best_len > 0
               && isfinite(inquiry->columns->values[inquiry->best[0]])) {
        put_findings(inquiry, result);
        if (ranges && json_object_get(result, "edit") == NULL) {
            put_ranges(inquiry, result);
        }
    }
    put_infinite(inquiry, result);
}

json_t *query_findings(struct store_reader *reader, struct json_reader *args)
{
    static const struct trial_ranking no_ranking = { .spec = NULL };
    const struct subject_args given = subject_read_args(args);
    bool ranges = false;
    json_read_opt_bool(args, "ranges", &ranges);
    AUTO_SUBJECT struct subject subject;
    subject_open(reader, &given, &subject);
    struct inquiry CLEANUP(inquiry_fini)
        inquiry = { .reader = reader,
                    .subject = &subject,
                    .ranking =
                        subject.ranking != NULL ? subject.ranking : &no_ranking };
    json_t *result = json_object();
    json_put(result, "bounds", json_array());
    inquiry.columns = subject_columns(&subject, want_points, &inquiry);
    /* All findings are about the best trial, which needs a goal. */
    if (db_ok(&reader->db) && inquiry.columns->space != NULL
        && subject.choice.goal_source != CHOICE_UNKNOWN) {
        put_all(&inquiry, ranges, result);
    }
    if (subject.kind == SUBJECT_SWEEP) {
        put_warnings(reader, result, subject.run);
        subject_put_study_note(&subject, result);
    }
    findings_put_notes(result);
    return result;
}
