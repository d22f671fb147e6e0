/* SPDX-License-Identifier: Apache-2.0 */
/* query_results.c – the `results` query, and the best trials of a sweep with several
 * objectives or constraints. */
#include "store/query/internal.h"

#include <math.h>

void put_objectives(const struct sweep_spec *spec, json_t *object)
{
    json_t *list = put_array(object, "objectives");
    for (size_t i = 0; i < objectives_len(spec); i++) {
        const struct objective *objective = results_at(spec, i);
        json_t *one = json_object();
        json_push(list, one);
        json_put_str(one, "metric", objective->metric);
        json_put_str(one, "goal", goal_name(objective->goal));
    }
}

void put_results(struct store_reader *reader, json_t *trial, uint64_t run)
{
    struct stmt *row = stmt_of(&reader->db, SQL_RESULTS_OF_RUN, run);
    json_t *values = NULL;
    while (stmt_next(row)) {
        if (values == NULL) {
            values = json_object();
            json_put(trial, "values", values);
        }
        json_put_f64(values, col_text(row, 0), col_f64(row, 1));
    }
}

/* Larger sweeps are sampled, but the Pareto front is always complete. */
#define RESULTS_SHOWN_MAX 5000u

json_t *query_results(struct store_reader *reader, struct json_reader *args)
{
    const char *text = json_read_str(args, "sweep");
    AUTO_REF struct ref sweep = ref_find_sweep(reader, text);
    AUTO_TRIAL_RANKING struct trial_ranking ranking;
    if (!trial_ranking_read(&reader->db, sweep.run, &ranking)
        || ranking.spec->more_len == 0) {
        db_fail(&reader->db, ERR_INVALID, "sweep '%s' has one objective", sweep.name);
        return NULL;
    }
    json_t *found = json_object();
    size_t len = ranking.trials.len;
    bool good = len > 0 && ranking.trials.ptr[0].missed == 0.0;
    size_t pareto_len = good ? ranking.pareto_len : 0;
    size_t stride = 1 + (len - pareto_len) / RESULTS_SHOWN_MAX;
    json_t *numbers = put_array(found, "numbers");
    json_t *missed = put_array(found, "missed");
    json_t *values = put_array(found, "values");
    json_put_i64(found, "front", (int64_t)pareto_len);
    put_objectives(ranking.spec, found);
    for (size_t k = 0; k < objectives_len(ranking.spec); k++) {
        json_push(values, json_array());
    }
    for (size_t i = 0; i < len; i += i < pareto_len ? 1 : stride) {
        const struct ranked_trial *trial = &ranking.trials.ptr[i];
        json_push(numbers, json_integer(trial->number));
        json_push(missed, json_boolean(trial->missed > 0.0));
        for (size_t k = 0; k < objectives_len(ranking.spec); k++) {
            bool known = isfinite(trial->results[k]);
            json_push(json_array_get(values, k),
                      known ? json_real(trial->results[k]) : json_null());
        }
    }
    return found;
}

void put_missed(const struct sweep_spec *spec,
                const struct ranked_trial *ranking,
                json_t *trial)
{
    json_t *list = NULL;
    if (spec->fidelity.name != NULL && ranking->missed > 0) {
        json_push(put_array(trial, "missed"),
                  json_sprintf("%s = %g", spec->fidelity.name, spec->fidelity.full));
        json_put_f64(trial, "level", ranking->level);
    }
    for (size_t i = 0; i < spec->constraints_len; i++) {
        const struct constraint *constraint = &spec->constraints[i];
        double missed =
            constraint_missed(constraint, ranking->results[objectives_len(spec) + i]);
        if (missed <= 0.0) {
            continue;
        }
        AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
        constraint_print(constraint, &text);
        list = list != NULL ? list : put_array(trial, "missed");
        json_push(list, json_string(strbuf_cstr(&text)));
    }
}

void put_ranked_trial(const struct trial_ranking *ranking, size_t i, json_t *trial)
{
    const struct ranked_trial *one = &ranking->trials.ptr[i];
    if (ranking->spec->more_len > 0 && i < ranking->pareto_len && one->missed == 0.0) {
        json_put_bool(trial, "front", true);
    }
    if (one->confirmed) {
        json_put_bool(trial, "confirmed", true);
    }
    put_missed(ranking->spec, one, trial);
}

static void push_ranking(struct store_reader *reader,
                         const struct trial_ranking *ranking,
                         size_t i,
                         json_t *list)
{
    const struct ranked_trial *trial = &ranking->trials.ptr[i];
    push_trials(reader, stmt_of(&reader->db, SQL_TRIAL_ONE, trial->run), list);
    put_ranked_trial(ranking, i, json_array_get(list, json_array_size(list) - 1));
}

/* All conditions hold, of which `wanted` has the metrics' results. */
static bool is_preferred(const struct sweep_spec *wanted,
                         const struct ranked_trial *trial,
                         const int32_t *from)
{
    bool good = true;
    for (size_t i = 0; i < wanted->constraints_len; i++) {
        good = good
               && constraint_missed(&wanted->constraints[i], trial->results[from[i]])
                      <= 0.0;
    }
    return good;
}

/* Finds each constraint's result by name; false if the sweep lacks one of them. */
static bool find_wanted(struct store_reader *reader,
                        const struct sweep_spec *spec,
                        const struct sweep_spec *wanted,
                        int32_t *from)
{
    for (size_t i = 0; i < wanted->constraints_len; i++) {
        const char *metric = wanted->constraints[i].of.metric;
        from[i] = -1;
        for (size_t k = 0; k < results_len(spec) && from[i] < 0; k++) {
            from[i] =
                strcmp(results_at(spec, k)->metric, metric) == 0 ? (int32_t)k : -1;
        }
        if (from[i] < 0) {
            db_fail(&reader->db, ERR_INVALID,
                    "'%s' is neither an objective nor a constraint of the sweep",
                    metric);
            return false;
        }
    }
    return true;
}

static void push_preferred(struct store_reader *reader,
                           const struct trial_ranking *ranking,
                           const char *prefer,
                           json_t *list)
{
    int32_t from[CONSTRAINTS_MAX];
    struct err err = {};
    struct sweep_spec *wanted = sweep_spec_conditions(prefer, &err);
    if (wanted == NULL) {
        db_fail(&reader->db, ERR_INVALID, "%s", err.msg);
        return;
    }
    bool found = find_wanted(reader, ranking->spec, wanted, from);
    size_t len =
        ranking->spec->more_len > 0 ? ranking->pareto_len : ranking->trials.len;
    for (size_t i = 0; found && i < len; i++) {
        if (is_preferred(wanted, &ranking->trials.ptr[i], from)) {
            push_ranking(reader, ranking, i, list);
        }
    }
    sweep_spec_destroy(wanted);
}

json_t *ranking_best(struct store_reader *reader,
                     const struct trial_ranking *ranking,
                     int64_t count,
                     const char *prefer)
{
    json_t *list = json_array();
    if (prefer != NULL) {
        push_preferred(reader, ranking, prefer, list);
        return list;
    }
    size_t len = count > 0 ? (size_t)count : ranking->pareto_len;
    for (size_t i = 0; i < len && i < ranking->trials.len; i++) {
        push_ranking(reader, ranking, i, list);
    }
    return list;
}
