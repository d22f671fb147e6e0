/* SPDX-License-Identifier: Apache-2.0 */
/* query_importance.c – the `importance` and `effects` queries, which pass a sweep's
 * trials to analysis/. `importance` returns:
 *
 *     {"method": "forest", "metric": "loss", "trials": 140, "counted": 120,
 *      "stopped": 32, "unfinished": 16, "diverged": 4, "rest": 0.01,
 *      "parameters": [{"parameter": "lr", "importance": 0.6, …}, …]}
 *
 * With several objectives and no `metric` argument, this is the result for the first
 * objective, and `objectives` has one such result for each. `effects` returns:
 *
 *     {"trials": 88, "axes": [{"parameter": "lr", "scale": "log", "values": […]}],
 *      "mean": […], "count": […], "points": {"number": […], "value": […], "x": [[…]]}}
 */
#include "store/query/query.h"

#include <math.h>

#include "analysis/importance.h"
#include "core/spec/expr.h"
#include "core/states.h"
#include "store/query/internal.h"

/* Points of an answer; of more trials some, and always the best and the worst. */
#define POINTS_MAX 2000

/* Digits beyond these are chance, and differ between mathematical libraries. */
static json_t *share_json(double share)
{
    return json_real(nearbyint(share * 1e4) / 1e4);
}

/* `with`: what the parameter does only together with others. */
static void put_pairs(json_t *row,
                      const struct importance *found,
                      const struct space *space,
                      size_t param)
{
    json_t *with = json_object();
    for (size_t i = 0; i < found->pairs_len; i++) {
        const size_t *pair = found->pairs[i].params;
        if (pair[0] == param || pair[1] == param) {
            size_t other = pair[0] == param ? pair[1] : pair[0];
            json_put(with, space->params[other].name,
                     share_json(found->pairs[i].share));
        }
    }
    if (json_object_size(with) > 0) {
        json_put(row, "with", json_incref(with));
    }
    json_decref(with);
}

/* A small share of the variance does not rule out an effect on the good results. */
static const char *reason_of(enum effect_verdict verdict, bool negligible)
{
    return verdict_name(verdict == VERDICT_UNSEEN && !negligible ? VERDICT_UNCLEAR
                                                                 : verdict);
}

static json_t *
weight_json(const struct weight *weight, const struct trials *trials, bool fast)
{
    const struct param *param = &trials->space->params[weight->param];
    json_t *row = json_object();
    bool seen = weight->verdict == VERDICT_SEEN;
    bool none = weight->verdict == VERDICT_FIXED;
    json_put_str(row, "parameter", param->name);
    json_put(row, "importance",
             seen || none ? share_json(weight->share.mean) : json_null());
    if (seen && !fast) {
        json_put(row, "low", share_json(weight->share.low));
        json_put(row, "high", share_json(weight->share.high));
    }
    json_put_i64(row, "trials", (int64_t)weight->trials);
    if (weight->some && param->when != NULL) {
        json_put_str(row, "when", expr_text(param->when));
    } else if (weight->some && trials->inferred) {
        json_put_str(row, "when", "it is logged");
    } else if (weight->some && trials->space->open) {
        json_put_str(row, "when", "it is asked for");
    }
    if (!seen) {
        json_put_str(row, "reason", reason_of(weight->verdict, weight->negligible));
    }
    if (weight->important) {
        json_put_bool(row, "important", true);
    }
    if (weight->negligible) {
        json_put_bool(row, "negligible", true);
    }
    if (weight->headline > 0) {
        json_put_i64(row, "headline", (int64_t)weight->headline);
    }
    return row;
}

static bool read_method(struct json_reader *args)
{
    const char *method = "forest";
    json_read_opt_str(args, "method", &method);
    if (strcmp(method, "forest") != 0 && strcmp(method, "fast") != 0) {
        json_reader_fail(args, ERR_USAGE, "method is '%s', expected forest or fast",
                         method);
    }
    return strcmp(method, "fast") == 0;
}

/* Opens the subject and reads its columns. Returns the index of the objective. */
static size_t open_source(struct store_reader *reader,
                          const struct subject_args *given,
                          struct subject *subject,
                          struct outcome_source *out)
{
    size_t objective = subject_open_objectives(reader, given, subject);
    subject_use_reported(subject, given);
    (void)subject_require_metric(subject);
    *out = (struct outcome_source){ .subject = subject };
    out->columns = subject_columns(subject, outcomes_want, out);
    return objective;
}

/* `stopped`: how many of these rows have a forecast instead of a final value. */
static void put_stopped(json_t *result,
                        const struct trials *trials,
                        const uint32_t *rows,
                        size_t len)
{
    int64_t stopped = 0;
    for (size_t i = 0; i < len; i++) {
        stopped += trials->states[rows[i]] == TRIAL_PRUNED ? 1 : 0;
    }
    json_put_i64(result, "stopped", stopped);
}

/* `missing`: those of `unfinished` that did finish, but without a value of the metric.
 */
static void put_missing(json_t *result, const struct columns *columns)
{
    int64_t missing = 0;
    for (size_t i = 0; i < columns->rows; i++) {
        missing +=
            columns->states[i] == TRIAL_FINISHED && isnan(columns->values[i]) ? 1 : 0;
    }
    json_put_i64(result, "missing", missing);
}

/* `grid`: the exact shares of a complete grid, if the model finds nothing to report. */
static void
put_grid(json_t *result, const struct trials *trials, const struct importance *found)
{
    const struct space *space = trials->space;
    AUTO_FREE double *shares = mem_alloc_array(space->len + 1, sizeof *shares);
    for (size_t i = 0; i < found->len; i++) {
        if (found->weights[i].verdict == VERDICT_SEEN) {
            return;
        }
    }
    if (!grid_shares(trials, &found->counted, shares)) {
        return;
    }
    json_t *grid = json_object();
    json_put(result, "grid", grid);
    for (size_t i = 0; i < space->len; i++) {
        if (shares[i] > 0) {
            json_put(grid, space->params[i].name, share_json(shares[i]));
        }
    }
}

static size_t count_excluded(const struct columns *columns)
{
    size_t count = 0;
    for (size_t i = 0; i < columns->rows; i++) {
        count += columns->states[i] == COLUMNS_EXCLUDED ? 1 : 0;
    }
    return count;
}

static json_t *
importance_json(const struct outcome_source *source, size_t objective, bool fast)
{
    json_t *result = json_object();
    AUTO_OUTCOMES struct outcomes outcomes = { .metric = NULL };
    if (!outcomes_read(source, objective, NULL, &outcomes)) {
        return result;
    }
    const struct trials *trials = &outcomes.trials;
    struct importance found;
    importance_find(&found, trials, fast);
    if (!fast && source->subject->choice.goal_source != CHOICE_UNKNOWN) {
        importance_find_negligible(&found, trials);
    }
    json_put_str(result, "method", fast ? "fast" : "forest");
    json_put_str(result, "metric", outcomes.metric);
    json_put_i64(result, "trials", (int64_t)trials->len);
    json_put_i64(result, "counted", (int64_t)found.counted.all);
    if (found.counted.len < found.counted.all) {
        json_put_i64(result, "sample", (int64_t)found.counted.len);
    }
    put_stopped(result, trials, found.counted.rows, found.counted.len);
    size_t excluded = count_excluded(source->columns);
    size_t left_out = excluded + outcomes.copies;
    size_t others =
        found.counted.unfinished > left_out ? found.counted.unfinished - left_out : 0;
    json_put_i64(result, "unfinished", (int64_t)others);
    if (excluded > 0) {
        json_put_i64(result, "excluded", (int64_t)excluded);
    }
    if (outcomes.copies > 0) {
        json_put_i64(result, "copies", (int64_t)outcomes.copies);
    }
    json_put_i64(result, "diverged", (int64_t)found.counted.diverged);
    if (!fast && found.rest > 0) {
        json_put(result, "rest", share_json(found.rest));
    }
    json_t *rows = put_array(result, "parameters");
    for (size_t i = 0; i < found.len; i++) {
        json_t *row = weight_json(&found.weights[i], trials, fast);
        put_pairs(row, &found, trials->space, found.weights[i].param);
        if (outcomes_objectives(source) > 1) {
            json_put_str(row, "metric", outcomes.metric);
        }
        json_push(rows, row);
    }
    put_grid(result, trials, &found);
    if (source->subject->members != NULL) {
        put_missing(result, source->columns);
    }
    importance_fini(&found);
    return result;
}

/* Adds `by_objective` to a parameter's row: its share in each of the results. */
static void put_by_objective(json_t *row, const json_t *results)
{
    json_t *shares = json_object();
    json_put(row, "by_objective", shares);
    for (size_t k = 0; k < json_array_size(results); k++) {
        const json_t *result = json_array_get(results, k);
        const json_t *others = json_object_get(result, "parameters");
        for (size_t i = 0; i < json_array_size(others); i++) {
            const json_t *other = json_array_get(others, i);
            if (strcmp(json_text(other, "parameter"), json_text(row, "parameter"))
                == 0) {
                json_put(shares, json_text(result, "metric"),
                         json_incref(json_object_get(other, "importance")));
            }
        }
    }
}

static void
add_objectives(json_t *first, const struct outcome_source *source, bool fast)
{
    json_t *results = json_array();
    json_push(results, json_deep_copy(first));
    for (size_t k = 1; k < outcomes_objectives(source); k++) {
        json_push(results, importance_json(source, k, fast));
    }
    const json_t *rows = json_object_get(first, "parameters");
    for (size_t i = 0; i < json_array_size(rows); i++) {
        put_by_objective(json_array_get(rows, i), results);
    }
    json_put(first, "objectives", results);
}

json_t *query_importance(struct store_reader *reader, struct json_reader *args)
{
    const struct subject_args given = subject_read_args(args);
    bool fast = read_method(args);
    AUTO_SUBJECT struct subject subject;
    struct outcome_source source;
    size_t objective = open_source(reader, &given, &subject, &source);
    if (fast) { /* it describes the best trials */
        (void)subject_require_goal(&subject);
    }
    json_t *result = importance_json(&source, objective, fast);
    if (given.metric == NULL && outcomes_objectives(&source) > 1) {
        add_objectives(result, &source, fast);
    }
    return result;
}

/* ---- effects ---- */

static void
put_axes(json_t *result, const struct influence *effect, const struct space *space)
{
    json_t *axes = put_array(result, "axes");
    for (size_t a = 0; a < effect->axes_len; a++) {
        const struct influence_axis *axis = &effect->axes[a];
        const struct param *param = &space->params[axis->param];
        json_t *row = json_object();
        json_put_str(row, "parameter", param->name);
        json_put_str(row, "scale",
                     param->kind == PARAM_CHOICE ? "choice"
                     : param->log                ? "log"
                                                 : "linear");
        json_t *values = put_array(row, "values");
        for (size_t i = 0; i < axis->cells; i++) {
            json_push(values, columns_value(space, axis->param, axis->values[i]));
        }
        json_push(axes, row);
    }
}

static void put_points(json_t *result,
                       const struct influence *effect,
                       const struct columns *columns,
                       const double *outcomes,
                       const size_t params[2])
{
    json_t *points = json_object();
    json_t *numbers = put_array(points, "number");
    json_t *values = put_array(points, "value");
    json_t *x = put_array(points, "x");
    json_t *stopped = put_array(points, "stopped");
    size_t least = 0;
    size_t most = 0;
    ASSERT(effect->axes_len <= 2);
    size_t stride = (effect->rows_len + POINTS_MAX - 1) / POINTS_MAX;
    for (size_t a = 0; a < effect->axes_len; a++) {
        json_push(x, json_array());
    }
    for (size_t i = 0; i < effect->rows_len; i++) {
        double value = outcomes[effect->rows[i]];
        least = value < outcomes[effect->rows[least]] ? i : least;
        most = value > outcomes[effect->rows[most]] ? i : most;
    }
    for (size_t i = 0; i < effect->rows_len; i++) {
        size_t row = effect->rows[i];
        if (isinf(outcomes[row]) || (i % stride != 0 && i != least && i != most)) {
            continue;
        }
        json_push(numbers, json_integer(columns->numbers[row]));
        json_push(values, json_real(outcomes[row]));
        json_push(stopped, json_boolean(columns->states[row] == TRIAL_PRUNED));
        for (size_t a = 0; a < effect->axes_len; a++) {
            double at = columns->x[row * columns->space->len + params[a]];
            json_push(json_array_get(x, a),
                      columns_value(columns->space, params[a], at));
        }
    }
    json_put(result, "points", points);
}

/* The parameter of that name; the connection's error when there is none. */
static bool find_param(struct store_reader *reader,
                       const struct trials *trials,
                       const char *name,
                       size_t *out)
{
    const struct space *space = trials->space;
    int32_t param = space_find(space, name);
    if (param < 0) {
        AUTO_FREE const char **names = mem_alloc_array(space->len + 1, sizeof *names);
        for (size_t i = 0; i < space->len; i++) {
            names[i] = space->params[i].name;
        }
        AUTO_FREE char *near = did_you_mean(name, names, space->len);
        db_fail(&reader->db, ERR_NOTFOUND, "the %s parameter '%s'%s",
                trials->inferred ? "runs vary no" : "sweep has no", name, near);
        return false;
    }
    *out = (size_t)param;
    return true;
}

/* The states of the trials, in which those of a lower fidelity have no result, unless
 * the fidelity is one of the `names`. Owned. */
static uint8_t *states_of_one_level(const struct outcome_source *source,
                                    const char *const names[2])
{
    const struct columns *columns = source->columns;
    const struct trial_ranking *limits = source->subject->limits;
    const char *fidelity = limits != nullptr ? limits->spec->fidelity.name : nullptr;
    uint8_t *states = mem_alloc_array(columns->rows + 1, sizeof *states);
    memcpy(states, columns->states, columns->rows);
    if (fidelity == nullptr || strcmp(fidelity, names[0]) == 0
        || strcmp(fidelity, text_or(names[1], "")) == 0) {
        return states;
    }
    for (size_t i = 0; i < limits->trials.len; i++) {
        const struct ranked_trial *trial = &limits->trials.ptr[i];
        if (trial->missed > 0) { /* the spare element takes a trial without a row */
            states[columns_row(columns, (uint32_t)trial->number)] = TRIAL_CANCELLED;
        }
    }
    return states;
}

json_t *query_effects(struct store_reader *reader, struct json_reader *args)
{
    const struct subject_args given = subject_read_args(args);
    const char *names[2] = { json_read_str(args, "parameter"), NULL };
    json_read_opt_str(args, "with", &names[1]);
    AUTO_SUBJECT struct subject subject;
    struct outcome_source source;
    size_t objective = open_source(reader, &given, &subject, &source);
    json_t *result = json_object();
    AUTO_OUTCOMES struct outcomes outcomes = { .metric = NULL };
    size_t params[2] = { 0, 0 };
    size_t len = names[1] != NULL ? 2 : 1;
    if (!outcomes_read(&source, objective, NULL, &outcomes)) {
        return result;
    }
    AUTO_FREE uint8_t *states = states_of_one_level(&source, names);
    outcomes.trials.states = states;
    const struct trials trials = outcomes.trials;
    for (size_t i = 0; i < len; i++) {
        if (!find_param(reader, &trials, names[i], &params[i])) {
            return result;
        }
    }
    len = len == 2 && params[0] == params[1] ? 1 : len;
    struct influence effect;
    influence_find(&effect, &trials, params, len, &reader->effects);
    json_put_i64(result, "trials", (int64_t)effect.rows_len);
    put_stopped(result, &trials, effect.rows, effect.rows_len);
    json_put_str(result, "metric", outcomes.metric);
    json_put_i64(result, "objective_count", (int64_t)outcomes_objectives(&source));
    if (effect.verdict != VERDICT_SEEN) {
        json_put_str(result, "reason", reason_of(effect.verdict, false));
    }
    json_put_bool(result, "observed", effect.observed);
    put_axes(result, &effect, trials.space);
    json_t *means = put_array(result, "mean");
    json_t *counts = put_array(result, "count");
    for (size_t i = 0; i < effect.cells; i++) {
        json_push(means, json_real(effect.means[i]));
        json_push(counts, json_integer(effect.trials[i]));
    }
    put_points(result, &effect, source.columns, trials.values, params);
    influence_fini(&effect);
    return result;
}
