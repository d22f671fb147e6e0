/* SPDX-License-Identifier: Apache-2.0 */
/* result_set.c – chooses the objective, and decides which runs are results. */
#include "core/tracking/tracking.h"
#include "store/query/cell_labels.h"
#include "store/query/logged/logged.h"
#include "store/query/results/results.h"
#include "store/query/results/run_results.h"
#include "store/track/search_names.h"

#include <math.h>

/* Runs whose metrics are candidates for the objective. */
#define SAMPLE_RUNS    64
#define METRICS_LISTED 200

/* ---- the objective ---- */

/* `sample` has room for SAMPLE_RUNS. */
static struct choice_scope sample_runs(const struct result_set *set, uint64_t *sample)
{
    const run_list *runs = &set->results.runs;
    struct choice_scope scope = set->scope;
    scope.runs = sample;
    for (size_t i = runs->len; i-- > 0 && scope.runs_len < SAMPLE_RUNS;) {
        if (runs->ptr[i]->counts
            && (runs->ptr[i]->outcome == OUTCOME_RESULT || i < SAMPLE_RUNS)) {
            sample[scope.runs_len++] = runs->ptr[i]->key;
        }
    }
    return scope;
}

json_t *result_set_metrics(const struct result_set *set)
{
    uint64_t sample[SAMPLE_RUNS];
    const struct choice_scope scope = sample_runs(set, sample);
    return objective_candidates(&set->reader->db, &scope, METRICS_LISTED);
}

static struct objective_choice guess_objective(const struct result_set *set,
                                               const char *metric)
{
    uint64_t sample[SAMPLE_RUNS];
    const struct choice_scope scope = sample_runs(set, sample);
    return objective_choose(&set->reader->db, &scope, metric, NULL);
}

/* That of the first sweep with this metric, or with any if it is NULL. */
static const struct objective *objective_of_file(const struct result_set *set,
                                                 const char *metric)
{
    for (size_t i = 0; i < set->sweeps.len; i++) {
        const struct objective *objective = &set->sweeps.ptr[i].objective;
        if (objective->metric != NULL
            && strcmp(objective->metric, text_or(metric, objective->metric)) == 0) {
            return objective;
        }
    }
    return NULL;
}

static void choose_objective(struct result_set *set,
                             const struct result_request *request)
{
    struct db *db = &set->reader->db;
    struct objective_choice *choice = &set->choice;
    *choice = guess_objective(set, request->metric);
    set->has_objective =
        request->metric != NULL || choice->metric_source == CHOICE_REMEMBERED;
    const struct objective *of_file =
        objective_of_file(set, set->has_objective ? choice->metric : NULL);
    if (of_file != NULL) {
        objective_choice_fini(choice);
        *choice = (struct objective_choice){ mem_strdup(of_file->metric), of_file->goal,
                                             CHOICE_FILE, CHOICE_FILE };
        set->has_objective = true;
    } else if (!set->has_objective && request->shown != NULL && request->read == NULL) {
        objective_choice_fini(choice);
        *choice = guess_objective(set, request->shown);
    }
    if (request->goal != NULL
        && !str_list_has(STR_LIT("min max"), ' ', request->goal)) {
        db_fail(db, ERR_USAGE, "goal is '%.50s', expected min or max", request->goal);
    } else if (request->goal != NULL) {
        choice->goal = strcmp(request->goal, "max") == 0 ? GOAL_MAX : GOAL_MIN;
        choice->goal_source = CHOICE_GIVEN;
    }
    struct objective wanted = { .goal = choice->goal,
                                .read = of_file != NULL ? objective_reads(of_file)
                                                        : READ_LAST };
    if (request->read != NULL && !objective_read_parse(request->read, &wanted.read)) {
        db_fail(db, ERR_USAGE, "read is '%.50s', expected " READ_CHOICES,
                request->read);
    }
    set->read = objective_reads(&wanted);
    set->reads_as_trials = of_file == NULL && request->read == NULL;
    set->key = search_name(db, text_or(choice->metric, ""));
    set->results.maximize = choice->goal == GOAL_MAX;
}

static struct run_reading result_reading(const struct result_set *set,
                                         const struct result_run *run)
{
    struct db *db = &set->reader->db;
    if (run->objective == NULL) {
        return (struct run_reading){ db, set->choice.metric, set->key,
                                     .read = set->read };
    }
    struct objective own = *run->objective;
    IGNORE_ERR(objective_read_parse(text_or(set->given_read, ""), &own.read),
               "without one, its own applies");
    return (struct run_reading){ db, own.metric, search_name(db, own.metric),
                                 .read = objective_reads(&own) };
}

void result_metrics_each(const struct result_set *set,
                         const struct result_run *run,
                         run_metric_fn *visit,
                         void *ctx)
{
    const struct run_reading reading = result_reading(set, run);
    if (!set->reads_as_trials || run->repeat == 0
        || !run_own_results_each(reading.db, run->key, 0, visit, ctx)) {
        run_metrics_each(&reading, run, visit, ctx);
    }
}

const char *result_set_criterion(const struct result_set *set)
{
    return set->uses_own_objectives ? "each cell's own objective"
                                    : text_or(set->choice.metric, "");
}

/* ---- trials ---- */

static bool is_as_in_file(const struct result_set *set,
                          const struct result_sweep *sweep)
{
    const struct objective *objective = &sweep->objective;
    if (set->uses_own_objectives) {
        return objective->metric != NULL && set->given_read == NULL;
    }
    return objective->metric != NULL
           && strcmp(objective->metric, text_or(set->choice.metric, "")) == 0
           && objective->goal == set->choice.goal
           && objective_reads(objective) == set->read;
}

static void judge_trials(const struct result_set *set, const struct result_sweep *sweep)
{
    struct db *db = &set->reader->db;
    AUTO_VEC confirmed_list confirmed = confirmed_read(db, sweep->run->key);
    AUTO_TRIAL_RANKING struct trial_ranking ranking = { .spec = NULL };
    CLEANUP(map_u64_fini) struct map_u64 infeasible = {};
    (void)trial_ranking_read(db, sweep->run->key, &ranking);
    for (size_t i = 0; i < ranking.trials.len; i++) {
        if (ranking.trials.ptr[i].missed != 0) {
            map_u64_set(&infeasible, ranking.trials.ptr[i].run, NULL);
        }
    }
    for (size_t i = sweep->first; i < sweep->end; i++) {
        struct result_run *trial = set->results.runs.ptr[i];
        const struct confirmed *repeats = confirmed_find(&confirmed, trial->number);
        trial->is_confirmed = repeats != NULL;
        trial->rank =
            repeats != NULL && is_as_in_file(set, sweep) ? repeats->rank : trial->rank;
        if (trial->outcome == OUTCOME_RESULT && map_u64_has(&infeasible, trial->key)) {
            trial->outcome = ranking.spec->fidelity.name != NULL
                                 ? OUTCOME_LOWER_FIDELITY
                                 : OUTCOME_INFEASIBLE;
        }
    }
}

static bool covers_children(enum run_outcome outcome)
{
    return outcome == OUTCOME_EXCLUDED || outcome == OUTCOME_INFEASIBLE
           || outcome == OUTCOME_LOWER_FIDELITY || outcome == OUTCOME_PRUNED;
}

/* A trial is repeated only after its first run has ended, whatever becomes of it. */
static void judge_repeat(struct result_run *run, bool is_first, bool is_extra)
{
    struct result_run *trial = run->parent;
    trial->outcome = covers_children(trial->outcome) ? trial->outcome
                     : trial->has_failed             ? OUTCOME_FAILED
                                                     : OUTCOME_RESULT;
    run->is_confirmed = trial->is_confirmed && !is_first;
    run->is_extra = is_extra;
    run->rank = trial->rank;
}

static void take_value(void *ctx, const char *, double value, bool)
{
    *(double *)ctx = value;
}

static void read_value(const struct result_set *set, struct result_run *run)
{
    struct run_reading how = result_reading(set, run);
    if (run_metric_read(how.db, run, how.key, how.read, &run->value)
        && set->reads_as_trials) {
        (void)run_own_results_each(how.db, run->key, how.key, take_value, &run->value);
    }
}

static void read_trials(const struct result_set *set)
{
    CLEANUP(map_u64_fini) struct map_u64 sweeps = {};
    uint32_t counted = 0;   /* runs of one trial so far; its repeats are adjacent */
    bool has_first = false; /* one of them is its first run, as in confirmed_read */
    for (size_t i = 0; i < set->sweeps.len; i++) {
        judge_trials(set, &set->sweeps.ptr[i]);
        map_u64_set(&sweeps, set->sweeps.ptr[i].run->key, &set->sweeps.ptr[i]);
    }
    for (size_t i = 0; i < set->results.runs.len; i++) {
        struct result_run *run = set->results.runs.ptr[i];
        const struct result_run *trial = run->repeat > 1 ? run->parent : run;
        const struct result_sweep *sweep =
            trial != NULL && trial->parent != NULL
                ? map_u64_get(&sweeps, trial->parent->key)
                : NULL;
        run->uses_median = sweep != NULL && sweep->uses_median;
        if (sweep != NULL && run != trial) {
            counted = (run->repeat == 2 ? trial->counts : counted) + run->counts;
            has_first = run->repeat == 2 ? trial->counts : has_first;
            bool is_first = !has_first && run->counts && run->outcome == OUTCOME_RESULT
                            && !isnan(run->value);
            has_first |= is_first;
            judge_repeat(run, is_first, counted > sweep->usual_runs);
        }
        if (sweep != NULL && set->uses_own_objectives
            && sweep->objective.metric != NULL) {
            run->objective = &sweep->objective;
            run->has_opposite_goal = sweep->objective.goal != set->choice.goal;
        }
        if (run->repeat > 0
            && (sweep == NULL || !is_as_in_file(set, sweep) || isnan(run->value))) {
            read_value(set, run);
        }
    }
}

/* ---- logged runs ---- */

/* The results are the deepest runs that have the metric. A parent's own value only
 * summarizes them. */
static void read_logged(const struct result_set *set)
{
    struct db *db = &set->reader->db;
    const run_list *runs = &set->results.runs;
    CLEANUP(map_u64_fini) struct map_u64 above_results = {};
    for (size_t i = runs->len; i-- > 0;) {
        struct result_run *run = runs->ptr[i];
        bool has_results = run->name == NULL || map_u64_has(&above_results, run->key);
        bool has_metric =
            !has_results && run_metric_read(db, run, set->key, set->read, &run->value);
        if (run->name != NULL) {
            run->has_children &= !has_metric;
            run->counts = !run->has_children;
        }
        if (run->parent != NULL && (has_results || has_metric)) {
            map_u64_set(&above_results, run->parent->key, NULL);
        }
    }
    enum data_phase split = DATA_PHASE_NONE;
    for (size_t i = 0; i < runs->len; i++) {
        struct result_run *run = runs->ptr[i];
        if (run->name == NULL || run->parent == NULL) {
            continue;
        }
        if (runs->ptr[i - 1]->parent != run->parent) {
            split = children_split(db, run->parent->key, set->key);
        }
        const struct result_param *named =
            map_str_get(&set->results.params, STR_LIT("split"));
        bool is_other_split = split != DATA_PHASE_NONE
                              && (named == NULL || !named->is_compared)
                              && stmt_u64(stmt_of(db, SQL_SPLIT_OF, run->key)) != split;
        run->has_children &= run->parent->has_children;
        run->counts &= run->parent->has_children && !is_other_split;
    }
}

/* ---- matrices ---- */

/* By default datasets come last, as columns. */
static void compare_keys(struct result_set *set)
{
    bool by_default = json_array_size(set->by) == 0;
    AUTO_JSON json_t *datasets = json_array();
    for (size_t i = 0; i < json_array_size(set->keys); i++) {
        json_t *key = json_array_get(set->keys, i);
        struct result_param *param =
            run_table_param(&set->results, json_string_value(key));
        /* Cells are tuned separately, and may have different settings. */
        if (param->is_averaged && !param->is_compared
            && param->role == PARAM_ROLE_SETTING) {
            param->is_averaged = false;
            param->is_compared = true;
            json_push(set->merged, json_incref(key));
        } else if (by_default && !param->is_averaged) {
            param->is_compared = true;
            json_push(param_names_dataset(param->name) ? datasets : set->by,
                      json_incref(key));
        }
    }
    IGNORE_ERR(json_array_extend(set->by, datasets), "both are arrays");
}

/* Among all cells, or among those that compete for one entry of the table. */
static bool objectives_differ(const struct result_set *set, bool among_rivals)
{
    CLEANUP(map_str_fini) struct map_str seen = {};
    for (size_t i = 0; i < set->sweeps.len; i++) {
        struct objective *own = &set->sweeps.ptr[i].objective;
        const value_list *labels = &set->sweeps.ptr[i].run->values;
        AUTO_STRBUF struct strbuf entry = STRBUF_INIT(SIZE_MAX / 2);
        for (size_t k = 0; k < labels->len && among_rivals; k++) {
            strbuf_addf(&entry, "%s\n",
                        labels->ptr[k]->param->is_compared ? labels->ptr[k]->text : "");
        }
        const struct objective *other =
            own->metric != NULL ? map_str_set(&seen, str_from(strbuf_cstr(&entry)), own)
                                : NULL;
        if (other != NULL
            && (strcmp(own->metric, other->metric) != 0 || own->goal != other->goal
                || (set->given_read == NULL
                    && objective_reads(own) != objective_reads(other)))) {
            return true;
        }
    }
    return false;
}

static void apply_matrix(struct result_set *set, const struct result_request *request)
{
    compare_keys(set);
    set->given_read = request->read;
    set->objectives_differ = request->metric == NULL && request->goal == NULL
                             && objectives_differ(set, false);
    set->uses_own_objectives = set->objectives_differ && !objectives_differ(set, true);
    size_t merged = json_array_size(set->merged);
    set->results.has_over &= merged == 0 || merged < json_array_size(request->over);
}

static void move_to_end(json_t *names, const char *name)
{
    for (size_t i = json_array_size(names); i-- > 0;) {
        if (strcmp(json_string_value(json_array_get(names, i)), name) == 0) {
            json_array_remove(names, i);
        }
    }
    json_push(names, json_utf8(name));
}

/* ---- all runs ---- */

/* As members_never_end. */
static bool none_has_ended(const run_list *runs)
{
    bool none = true;
    for (size_t i = 0; i < runs->len && none; i++) {
        const struct result_run *run = runs->ptr[i];
        none =
            run->name != NULL
            && (!run->counts
                || (run->outcome != OUTCOME_RESULT && run->outcome != OUTCOME_PRUNED));
    }
    return none;
}

static void judge_values(struct result_set *set)
{
    double too_good = set->results.maximize ? HUGE_VAL : -HUGE_VAL;
    set->counts_running = none_has_ended(&set->results.runs);
    for (size_t i = 0; i < set->results.runs.len; i++) {
        struct result_run *run = set->results.runs.ptr[i];
        if (run->repeat != 1 && run->parent != NULL
            && covers_children(run->parent->outcome)) {
            run->outcome = run->parent->outcome;
        }
        if (set->counts_running && run->outcome == OUTCOME_UNFINISHED
            && !isnan(run->value)) {
            run->outcome = OUTCOME_RESULT;
        }
        if (set->has_objective && run->outcome == OUTCOME_RESULT
            && (isnan(run->value)
                || run->value == (run->has_opposite_goal ? -too_good : too_good))) {
            run->outcome = OUTCOME_NO_VALUE;
        }
    }
}

/* A repeat is tested as its trial is, and a parameter in the run that logged it. */
static const struct result_run *tested_run(const struct result_run *run,
                                           const struct result_param *param)
{
    for (const struct result_run *at = run; param != NULL && at != NULL;
         at = at->parent) {
        if (value_list_find(&at->values, param) != NULL) {
            return at;
        }
    }
    return run->repeat > 1 && run->parent != NULL ? run->parent : run;
}

/* Whether a bare name is a parameter of these runs; see search_names.h. */
static bool names_param(struct result_set *set, const struct filter_clause *clause)
{
    const struct result_param *param = run_table_param(&set->results, clause->key.name);
    bool found = false;
    for (size_t i = 0; param != NULL && i < set->results.runs.len && !found; i++) {
        const struct result_value *value = value_list_find(
            &tested_run(set->results.runs.ptr[i], param)->values, param);
        double number = 0;
        found = value != NULL
                && (!filter_is_numeric(clause)
                    || num_parse_f64(str_from(value->text), &number) == ERR_OK);
    }
    return found;
}

/* Empty unless the clause compares a metric whose result is not the last value. */
static struct run_results compared_results(struct db *db,
                                           const struct result_run *run,
                                           const struct filter_clause *clause)
{
    int64_t key = clause->key.entity == FILTER_METRIC && filter_is_numeric(clause)
                      ? search_name(db, clause->key.name)
                      : 0;
    return key != 0 ? run_results_read(db, run->key, key, REPEATS_COMBINED)
                    : (struct run_results){ .read = READ_LAST };
}

/* The last parent that was tested; siblings are adjacent. */
struct parent_test {
    const struct result_run *parent;
    bool decides, matches;
    struct members *cache;
};

static void parent_test_fini(struct parent_test *test)
{
    members_destroy(test->cache);
}

/* A fold is tested by its parent's metric. Testing it alone would keep the lucky folds,
 * and raise their mean. */
static bool parent_decides(struct db *db,
                           const struct result_run *run,
                           const struct filter_clause *clause,
                           struct parent_test *test)
{
    const struct result_run *parent = run->parent;
    if (clause->key.entity != FILTER_METRIC || !filter_is_numeric(clause)
        || run->name == nullptr || parent == nullptr || parent->name == nullptr) {
        return false;
    }
    if (test->parent != parent) {
        const char *metric = clause->key.name;
        double value = (double)NAN;
        test->parent = parent;
        test->decides =
            run_metric_read(db, parent, search_name(db, metric), READ_LAST, &value)
                ? run_has_folds(db, parent->key)
                : fold_mean_read(db, &test->cache, parent->key, metric, &value);
        test->matches = !isnan(value) && filter_matches_number(clause, value);
    }
    return test->decides;
}

static void apply_clause(struct result_set *set, const struct filter_clause *clause)
{
    const struct result_param *param =
        clause->key.entity == FILTER_PARAM
            ? run_table_param(&set->results, clause->key.name)
            : NULL;
    AUTO_SQL struct sql sql;
    sql_init(&sql);
    sql_add(&sql, "SELECT 1 FROM runs r WHERE (");
    search_add_clause(&set->reader->db, &sql, clause);
    sql_add(&sql, ") AND r.id = ?");
    AUTO_STMT struct stmt test = sql_open(&sql, &set->reader->db);
    CLEANUP(parent_test_fini) struct parent_test above = {};
    for (size_t i = 0; i < set->results.runs.len && db_ok(&set->reader->db); i++) {
        struct result_run *run = set->results.runs.ptr[i];
        if (!run->counts) {
            continue;
        }
        if (parent_decides(&set->reader->db, run, clause, &above)) {
            run->counts = above.matches;
            continue;
        }
        const struct result_run *tested = tested_run(run, param);
        bool is_sweep = tested->repeat == 0 && tested->name == NULL;
        const struct result_value *label =
            is_sweep && param != NULL ? value_list_find(&tested->values, param) : NULL;
        AUTO_RUN_RESULTS struct run_results results =
            compared_results(&set->reader->db, tested, clause);
        if (label != NULL) {
            run->counts = cell_label_matches(&set->reader->db, label->text, clause);
        } else if (results.metrics.len > 0) {
            run->counts =
                filter_matches_number(clause, results.metrics.ptr[0].runs.value);
        } else {
            stmt_again(&test);
            sql_bind(&sql, &test);
            bind_u64(&test, tested->key);
            run->counts = stmt_i64(&test, 0) != 0;
        }
    }
}

struct result_set result_set_read(struct store_reader *reader,
                                  const struct result_request *request)
{
    struct result_set set = { .reader = reader,
                              .by = request->by != NULL ? json_deep_copy(request->by)
                                                        : json_array(),
                              .merged = json_array(),
                              .results.has_over = request->over != NULL };
    for (size_t i = 0; i < json_array_size(request->by); i++) {
        run_table_param(&set.results, json_string_value(json_array_get(request->by, i)))
            ->is_compared = true;
    }
    for (size_t i = 0; i < json_array_size(request->over); i++) {
        run_table_param(&set.results,
                        json_string_value(json_array_get(request->over, i)))
            ->is_averaged = true;
    }
    if (request->last != NULL) {
        run_table_param(&set.results, request->last)->is_compared = true;
    }
    result_runs_read(&set, request);
    choose_objective(&set, request);
    if (set.keys != NULL) {
        apply_matrix(&set, request);
    }
    if (request->last != NULL) {
        move_to_end(set.by, request->last);
    }
    read_trials(&set);
    read_logged(&set);
    judge_values(&set);
    for (size_t i = 0; request->filter != NULL && i < request->filter->clauses.len;
         i++) {
        struct filter_clause clause = request->filter->clauses.ptr[i];
        if (clause.key.entity == FILTER_ATTRIBUTE && clause.key.field == FIELD_VALUE
            && set.choice.metric != NULL && set.choice.metric_source != CHOICE_FILE) {
            clause.key =
                (struct filter_key){ FILTER_METRIC, .name = set.choice.metric };
        }
        if (clause.if_unknown != NULL) {
            search_resolve_name(&reader->db, &clause, names_param(&set, &clause));
        }
        apply_clause(&set, &clause);
    }
    run_table_group(&set.results);
    return set;
}

void result_set_fini(struct result_set *set)
{
    for (size_t i = 0; i < set->sweeps.len; i++) {
        mem_free(set->sweeps.ptr[i].objective.metric);
    }
    vec_fini(&set->sweeps);
    json_decref(set->keys);
    json_decref(set->by);
    json_decref(set->merged);
    objective_choice_fini(&set->choice);
    run_table_fini(&set->results);
}
