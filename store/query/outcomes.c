/* SPDX-License-Identifier: Apache-2.0 */
/* outcomes.c – reads the values of trials, and the learning curves that forecasts need.
 */
#include "store/query/internal.h"

#include <math.h>

#include "analysis/importance.h"
#include "base/minmax.h"
#include "base/rng.h"
#include "base/yaml.h"
#include "core/states.h"
#include "store/query/population.h"

size_t outcomes_objectives(const struct outcome_source *source)
{
    const struct trial_ranking *ranking = source->subject->ranking;
    return ranking != NULL ? objectives_len(ranking->spec) : 1;
}

static bool has_outcome(const struct columns *columns, size_t row)
{
    return columns->states[row] == TRIAL_FINISHED
           || columns->states[row] == TRIAL_PRUNED;
}

/* Whether the values in the columns are all that analyses need. */
static bool is_plain(const struct outcome_source *source, const struct columns *columns)
{
    return outcomes_objectives(source) == 1 && !has_population(source->subject)
           && memchr(columns->states, TRIAL_PRUNED, columns->rows) == NULL;
}

/* The rows that analyses would pick from the first objective's final values. */
static void
want_counted(const struct columns *columns, bool only_ends, bool *wanted_out)
{
    const struct trials trials = { .len = columns->rows,
                                   .states = columns->states,
                                   .values = columns->values };
    struct counted counted = count_trials(&trials);
    counted_thin(&counted, &trials);
    for (size_t i = 0; i < counted.len && !only_ends; i++) {
        wanted_out[counted.rows[i]] = true;
    }
    for (size_t i = 0; i < 2 && counted.len > 0; i++) {
        wanted_out[counted.ends[i]] = true;
    }
    counted_fini(&counted);
}

/* Curves take time to read, so of many trials a sample is drawn beforehand. */
static void want_sample(const struct columns *columns, bool *wanted_out)
{
    AUTO_FREE size_t *rows = mem_alloc_array(columns->rows + 1, sizeof *rows);
    size_t all = 0;
    for (size_t row = 0; row < columns->rows; row++) {
        rows[all] = row;
        all += has_outcome(columns, row) ? 1 : 0;
    }
    size_t parts = MIN_OF(all, COUNTED_MAX);
    struct rng rng = rng_stream(0, all, str_from("outcomes"), RNG_ORDER);
    for (size_t part = 0; part < parts; part++) {
        size_t begin = part * all / parts;
        size_t end = (part + 1) * all / parts;
        wanted_out[rows[begin + rng_below(&rng, end - begin)]] = true;
    }
}

void outcomes_want(void *ctx, const struct columns *columns, bool *wanted_out)
{
    bool plain = is_plain(ctx, columns);
    want_counted(columns, !plain, wanted_out);
    if (!plain) {
        want_sample(columns, wanted_out);
    }
}

/* ---- curves ---- */

/* Sets out->stopped from the curves of `metric`, and returns the number of forecasts.
 * Finished trials are read only as far as the longest stopped one. */
static size_t extrapolate(const struct outcome_source *source,
                          const bool *rows,
                          const char *metric,
                          enum objective_read read,
                          struct outcomes *out)
{
    const struct columns *columns = source->columns;
    int64_t key = search_name(&source->subject->reader->db, metric);
    AUTO_FREE struct learning_curve *curves =
        mem_alloc_array(columns->rows + 1, sizeof *curves);
    AUTO_FREE size_t *starts = mem_alloc_array(columns->rows + 1, sizeof *starts);
    AUTO_VEC report_list reports = {};
    size_t longest = 0;
    for (size_t i = 0; i < columns->rows; i++) {
        curves[i].stopped = columns->states[i] == TRIAL_PRUNED;
        curves[i].final = out->values[i];
        if (rows[i] && curves[i].stopped) {
            starts[i] = reports.len;
            curves[i].len = reports_read(source->subject, columns->runs[i], key,
                                         INT32_MAX, &reports);
            longest = MAX_OF(curves[i].len, longest);
        }
    }
    for (size_t i = 0; i < columns->rows && longest > 0; i++) {
        if (!isnan(out->values[i])) {
            starts[i] = reports.len;
            curves[i].len =
                reports_read(source->subject, columns->runs[i], key, longest, &reports);
        }
    }
    for (size_t i = 0; i < columns->rows && longest > 0; i++) {
        curves[i].reports = reports.ptr + starts[i];
    }
    extrapolate_curves(curves, columns->rows, read, strcmp(metric, out->metric) != 0,
                       out->stopped);
    size_t forecasts = 0;
    for (size_t i = 0; i < columns->rows; i++) {
        forecasts += curves[i].stopped && !isnan(out->stopped[i].value) ? 1 : 0;
    }
    return forecasts;
}

/* `stop.metric` of the sweep file; NULL: it names none. */
static char *stop_metric(const struct outcome_source *source)
{
    AUTO_YAML struct yaml_node *root = NULL;
    struct stmt *row =
        stmt_of(&source->subject->reader->db, SQL_SWEEP_TEXT_OF, source->subject->run);
    if (!stmt_next(row)) {
        return NULL;
    }
    const char *text = col_text(row, 0);
    bool parsed =
        text != NULL && yaml_parse(text, strlen(text), "", &root, NULL) == ERR_OK;
    stmt_end(row);
    const struct yaml_node *stop = parsed ? yaml_get(root, "stop") : NULL;
    const struct yaml_node *metric = stop != NULL ? yaml_get(stop, "metric") : NULL;
    return metric != NULL && metric->text != NULL ? mem_strdup(metric->text) : NULL;
}

/* Pruned trials may have reported only the pruner's metric. */
static void add_forecasts(const struct outcome_source *source,
                          size_t objective,
                          enum objective_read read,
                          const bool *rows,
                          struct outcomes *out)
{
    size_t len = source->columns->rows;
    out->stopped = mem_alloc_array(len + 1, sizeof *out->stopped);
    if (extrapolate(source, rows, out->metric, read, out) == 0 && objective == 0
        && source->subject->members == NULL) {
        AUTO_FREE char *proxy = stop_metric(source);
        if (proxy != NULL) {
            extrapolate(source, rows, proxy, READ_LAST, out);
        }
    }
    for (size_t i = 0; i < len; i++) {
        out->values[i] = out->stopped[i].value;
    }
    out->trials.stopped = out->stopped;
}

/* ---- values ---- */

/* The final values of the finished trials among `rows`; NaN for all others. */
static void read_finals(const struct outcome_source *source,
                        size_t objective,
                        const bool *rows,
                        struct outcomes *out)
{
    const struct columns *columns = source->columns;
    for (size_t i = 0; i < columns->rows; i++) {
        out->values[i] = objective == 0 ? columns->values[i] : (double)NAN;
    }
    for (size_t k = 0; objective > 0 && k < source->subject->ranking->trials.len; k++) {
        const struct ranked_trial *trial = &source->subject->ranking->trials.ptr[k];
        size_t row = columns_row(columns, (uint32_t)trial->number);
        out->values[row] = trial->results[objective]; /* or the spare element */
    }
    for (size_t i = 0; i < columns->rows; i++) {
        if (!rows[i] || columns->states[i] != TRIAL_FINISHED) {
            out->values[i] = (double)NAN;
        }
        out->trials.unsampled += !rows[i] && has_outcome(columns, i) ? 1 : 0;
    }
}

bool outcomes_read(const struct outcome_source *source,
                   size_t objective,
                   const bool *rows,
                   struct outcomes *out)
{
    const struct subject *subject = source->subject;
    const struct columns *columns = source->columns;
    *out = (struct outcomes){ .metric = NULL };
    if (!subject_trials(subject, columns, &out->trials)) {
        return false;
    }
    struct objective about = objective == 0
                                 ? subject->objective
                                 : *results_at(subject->ranking->spec, objective);
    out->metric = mem_strdup(about.metric);
    if (is_plain(source, columns)) {
        return true;
    }
    AUTO_FREE bool *sample = mem_alloc_array(columns->rows + 1, sizeof *sample);
    if (rows == NULL) {
        want_counted(columns, true, sample);
        want_sample(columns, sample);
        rows = sample;
    }
    out->values = mem_alloc_array(columns->rows + 1, sizeof *out->values);
    out->trials.values = out->values;
    out->trials.maximize = about.goal == GOAL_MAX;
    read_finals(source, objective, rows, out);
    /* A copy's result is mostly that of its ancestors' parameters. */
    AUTO_FREE bool *own = mem_alloc_array(columns->rows + 1, sizeof *own);
    memcpy(own, rows, columns->rows * sizeof *own);
    clear_copies(subject, columns, own);
    for (size_t i = 0; i < columns->rows; i++) {
        out->values[i] = own[i] ? out->values[i] : (double)NAN;
        out->copies += rows[i] && !own[i] && columns->states[i] != COLUMNS_EXCLUDED;
    }
    add_forecasts(source, objective, objective_reads(&about), own, out);
    return db_ok(&subject->reader->db);
}

void outcomes_fini(struct outcomes *outcomes)
{
    mem_free(outcomes->metric);
    mem_free(outcomes->values);
    mem_free(outcomes->stopped);
}

struct weight *outcomes_weights(const struct outcome_source *source, size_t objective)
{
    struct weight *weights =
        mem_alloc_array(source->columns->space->len + 1, sizeof *weights);
    AUTO_OUTCOMES struct outcomes outcomes = { .metric = NULL };
    if (outcomes_read(source, objective, NULL, &outcomes)) {
        struct importance found;
        importance_find(&found, &outcomes.trials, false);
        for (size_t i = 0; i < found.len; i++) {
            weights[found.weights[i].param] = found.weights[i];
        }
        importance_fini(&found);
    }
    return weights;
}

json_t *outcomes_important(const struct outcome_source *source, size_t most)
{
    json_t *names = json_array();
    AUTO_OUTCOMES struct outcomes outcomes = { .metric = NULL };
    if (!outcomes_read(source, 0, NULL, &outcomes)) {
        return names;
    }
    const struct space *space = outcomes.trials.space;
    AUTO_FREE bool *named = mem_alloc_array(space->len + 1, sizeof *named);
    struct importance found;
    importance_find(&found, &outcomes.trials, false);
    for (size_t i = 0; i < found.len && json_array_size(names) < most; i++) {
        size_t param = found.weights[i].param;
        named[param] = found.weights[i].important;
        if (named[param]) {
            json_push(names, json_string(space->params[param].name));
        }
    }
    for (size_t p = 0; p < space->len && json_array_size(names) < most; p++) {
        if (!named[p]) {
            json_push(names, json_string(space->params[p].name));
        }
    }
    importance_fini(&found);
    return names;
}
