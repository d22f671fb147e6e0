/* SPDX-License-Identifier: Apache-2.0 */
/* query_columns.c – the `columns` query: all trials of a sweep as arrays, for plots and
 * long tables.
 *
 *     {"rows": 3, "number": [0, 1, 2], "state": ["finished", …],
 *      "value": [0.5, null, …], "start_time": […], "end_time": […],
 *      "params": ["lr", "opt"], "x": [[…], […]]}
 *
 * `rank` is from 1 for trials with a final value, and else null. Excluded trials are
 * left out. `x` has an array for each parameter, and `about` its kind, scale, and
 * bounds or items. `trials` is the total number of trials, with the
 * `excluded` ones. With several objectives or
 * constraints, `missed` and `front` have a flag for each row (pareto_flags.c).
 * Arguments:
 *
 *   limit      downsample to at most this many rows, keeping extremes
 *   points     0 omits the parameters, which is faster
 *   params     an array of names; `x` has only these parameters
 *   important  return this many of the most important parameters (outcomes.c) in
 *              `important`, and their values in `x`
 *   forecast   1 adds `forecast`: the predicted final values of pruned trials
 *   ids        1 adds `run_id`
 *
 * Logged runs also have a `name`. */
#include "store/query/query.h"

#include <math.h>

#include "core/states.h"
#include "store/query/internal.h"

static void push_number(json_t *array, double value)
{
    json_push(array, isfinite(value) ? json_real(value) : json_null());
}

json_t *columns_value(const struct space *space, size_t i, double x)
{
    return value_json(space_value(space, i, x));
}

static json_t *about(const struct space *space, size_t i)
{
    static const char *const kinds[PARAM_KIND_NR] = { "float", "int", "choice" };
    const struct param *param = &space->params[i];
    json_t *object = json_object();
    json_put_str(object, "kind", kinds[param->kind]);
    if (param->kind != PARAM_CHOICE) {
        json_put_bool(object, "log", param->log);
        json_put_f64(object, "low", param->low);
        json_put_f64(object, "high", param->high);
        return object;
    }
    json_t *items = put_array(object, "items");
    for (size_t k = 0; k < param->items_len; k++) {
        json_push(items, columns_value(space, i, (double)k));
    }
    return object;
}

/* Whether the parameter's values are asked for: NULL asks for all. */
static bool is_named(const json_t *names, const char *name)
{
    bool named = names == NULL;
    for (size_t i = 0; i < json_array_size(names) && !named; i++) {
        const char *text = json_string_value(json_array_get(names, i));
        named = text != NULL && strcmp(text, name) == 0;
    }
    return named;
}

static void put_points(const struct columns *columns,
                       const bool *keep,
                       bool points,
                       const json_t *asked,
                       json_t *result)
{
    json_t *names = put_array(result, "params");
    json_t *abouts = put_array(result, "about");
    json_t *x = put_array(result, "x");
    size_t len = points && columns->space != NULL ? columns->space->len : 0;
    for (size_t i = 0; i < len; i++) {
        json_t *column = json_array();
        json_push(names, json_string(columns->space->params[i].name));
        json_push(abouts, about(columns->space, i));
        json_push(x, column);
        bool named = is_named(asked, columns->space->params[i].name);
        for (size_t row = 0; row < columns->rows && named; row++) {
            if (keep[row]) {
                json_push(column,
                          columns_value(columns->space, i, columns->x[row * len + i]));
            }
        }
    }
}

/* Gives the number of rows. */
static size_t put_runs(const struct columns *columns, const bool *keep, json_t *result)
{
    json_t *numbers = put_array(result, "number");
    json_t *states = put_array(result, "state");
    json_t *values = put_array(result, "value");
    json_t *starts = put_array(result, "start_time");
    json_t *ends = put_array(result, "end_time");
    for (size_t i = 0; i < columns->rows; i++) {
        enum trial_state state = (enum trial_state)columns->states[i];
        int64_t start = columns->starts[i];
        int64_t end = columns->ends[i];
        if (keep[i]) {
            json_push(numbers, json_integer(columns->numbers[i]));
            json_push(states, json_string(trial_state_name(state)));
            push_number(values, columns->values[i]);
            json_push(starts, start > 0 ? json_integer(start) : json_null());
            json_push(ends, end > 0 ? json_integer(end) : json_null());
        }
    }
    return json_array_size(numbers);
}

/* Selects the rows to return, and gives their ranks. The caller frees both arrays. */
static bool *choose_rows(const struct subject *subject,
                         const struct columns *columns,
                         size_t limit,
                         uint32_t **ranks_out)
{
    bool *keep = mem_alloc_array(columns->rows + 1, sizeof *keep);
    AUTO_STANDINGS struct standings standings =
        subject_standings(subject, columns, SIZE_MAX);
    uint32_t *ranks = standings_ranks(&standings, columns);
    pareto_flags_downsample(subject->limits, columns, limit, keep);
    for (size_t i = 0; i < columns->rows; i++) {
        keep[i] = ranks[i] == 1 || (keep[i] && columns->states[i] != COLUMNS_EXCLUDED);
    }
    *ranks_out = ranks;
    return keep;
}

static int64_t count_excluded(const struct columns *columns)
{
    int64_t count = 0;
    for (size_t i = 0; i < columns->rows; i++) {
        count += columns->states[i] == COLUMNS_EXCLUDED;
    }
    return count;
}

static void put_ranks(const struct columns *columns,
                      const bool *keep,
                      const uint32_t *ranks,
                      json_t *result)
{
    json_t *list = put_array(result, "rank");
    for (size_t i = 0; i < columns->rows; i++) {
        if (keep[i]) {
            json_push(list, ranks[i] > 0 ? json_integer(ranks[i]) : json_null());
        }
    }
}

static void put_identities(const struct subject *subject,
                           const struct columns *columns,
                           const bool *keep,
                           bool with_ids,
                           json_t *result)
{
    json_t *names = subject_is_logged(subject) ? put_array(result, "name") : NULL;
    json_t *ids = with_ids ? put_array(result, "run_id") : NULL;
    AUTO_JSON json_t *run = json_object();
    for (size_t i = 0; i < columns->rows && (names != NULL || ids != NULL); i++) {
        if (!keep[i]) {
            continue;
        }
        json_put_str(run, "name", "");
        json_put_str(run, "run_id", "");
        put_run_identity(&subject->reader->db, columns->runs[i], run);
        if (names != NULL) {
            json_push(names, json_incref(json_object_get(run, "name")));
        }
        if (ids != NULL) {
            json_push(ids, json_incref(json_object_get(run, "run_id")));
        }
    }
}

struct wanted {
    struct outcome_source source;
    size_t limit;     /* of rows */
    size_t important; /* parameters */
};

static void want(void *ctx, const struct columns *columns, bool *wanted_out)
{
    struct wanted *wanted = ctx;
    AUTO_FREE uint32_t *ranks = NULL;
    AUTO_FREE bool *keep =
        choose_rows(wanted->source.subject, columns, wanted->limit, &ranks);
    memcpy(wanted_out, keep, columns->rows * sizeof *keep);
    if (wanted->important > 0) {
        outcomes_want(&wanted->source, columns, wanted_out);
    }
}

/* Member `important`, and the names of all parameters whose values are asked for. */
static json_t *
put_important(const struct wanted *wanted, const json_t *names, json_t *result)
{
    json_t *important = outcomes_important(&wanted->source, wanted->important);
    json_t *all = json_copy(important);
    for (size_t i = 0; i < json_array_size(names); i++) {
        json_push(all, json_incref(json_array_get(names, i)));
    }
    json_put(result, "important", important);
    return all;
}

static void
put_forecasts(const struct outcome_source *source, const bool *keep, json_t *result)
{
    AUTO_OUTCOMES struct outcomes outcomes = { .metric = NULL };
    if (!outcomes_read(source, 0, keep, &outcomes)) {
        return;
    }
    const struct trials *trials = &outcomes.trials;
    json_t *forecasts = put_array(result, "forecast");
    for (size_t i = 0; i < trials->len; i++) {
        if (keep[i]) {
            bool stopped = trials->states[i] == TRIAL_PRUNED;
            push_number(forecasts, stopped ? trials->values[i] : (double)NAN);
        }
    }
}

static const struct columns *
read_columns(struct subject *subject, bool points, struct wanted *wanted)
{
    const struct columns *cached = subject->members != NULL ? NULL
                                   : points
                                       ? cache_columns(subject->reader, subject->run)
                                       : cache_peek(subject->reader, subject->run);
    return cached != NULL ? cached
           : points       ? subject_columns(subject, want, wanted)
                          : subject_runs(subject);
}

json_t *query_columns(struct store_reader *reader, struct json_reader *args)
{
    const struct subject_args given = subject_read_args(args);
    int64_t limit = INT64_MAX;
    int64_t points = 1;
    int64_t important = 0;
    int64_t forecast = 0;
    int64_t ids = 0;
    const json_t *names = NULL;
    json_read_opt_i64(args, "limit", &limit);
    json_read_opt_i64(args, "points", &points);
    json_read_opt_i64(args, "important", &important);
    json_read_opt_i64(args, "forecast", &forecast);
    json_read_opt_i64(args, "ids", &ids);
    json_read_opt_array(args, "params", &names);
    if (limit < 1) {
        json_reader_fail(args, ERR_USAGE, "'limit' must be at least 1");
        limit = 1;
    }
    AUTO_SUBJECT struct subject subject;
    subject_open(reader, &given, &subject);
    subject_use_reported(&subject, &given);
    struct wanted wanted = { .source = { .subject = &subject },
                             .limit = (size_t)limit,
                             .important =
                                 important > 0 && points != 0 ? (size_t)important : 0 };
    const struct columns *columns = read_columns(&subject, points != 0, &wanted);
    AUTO_FREE uint32_t *ranks = NULL;
    AUTO_FREE bool *keep = choose_rows(&subject, columns, wanted.limit, &ranks);
    json_t *result = json_object();
    subject_put_objective(&subject, result);
    if (objective_keeps_best(&subject.objective)) {
        json_put_bool(result, "pruned_ranked", true);
    }
    json_put_i64(result, "trials", (int64_t)columns->rows);
    json_put_i64(result, "rows", (int64_t)put_runs(columns, keep, result));
    json_put_i64(result, "excluded", count_excluded(columns));
    pareto_flags_put_columns(&subject, columns, keep, result);
    wanted.source.columns = columns;
    if (forecast != 0 && points != 0) {
        put_forecasts(&wanted.source, keep, result);
    }
    AUTO_JSON json_t *all = NULL;
    if (wanted.important > 0) {
        all = put_important(&wanted, names, result);
        names = all;
    }
    put_points(columns, keep, points != 0, names, result);
    put_identities(&subject, columns, keep, ids != 0, result);
    put_ranks(columns, keep, ranks, result);
    return result;
}
