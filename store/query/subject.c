/* SPDX-License-Identifier: Apache-2.0 */
/* subject.c – opens a subject, and reads its trials from the sweep's own tables or from
 * its members. */
#include "store/query/subject.h"

#include <math.h>

#include "base/minmax.h"
#include "core/states.h"
#include "store/query/internal.h"
#include "store/query/results/run_results.h"

/* Runs of an experiment whose metrics are candidates for the objective. */
#define SAMPLE_RUNS 64
/* Candidates that an error searches for a similar name, and lists otherwise. */
#define CANDIDATES_SEARCHED 1000
#define CANDIDATES_LISTED   3

struct subject_args subject_read_args(struct json_reader *args)
{
    struct subject_args out = { .text = json_read_str(args, "sweep") };
    json_read_opt_str(args, "metric", &out.metric);
    json_read_opt_str(args, "goal", &out.goal);
    if (out.goal != NULL && strcmp(out.goal, "min") != 0
        && strcmp(out.goal, "max") != 0) {
        json_reader_fail(args, ERR_USAGE, "goal is '%s', expected min or max",
                         out.goal);
    }
    return out;
}

/* ---- finding it ---- */

static void read_sweep(struct subject *subject)
{
    struct store_reader *reader = subject->reader;
    struct stmt *row = stmt_of(&reader->db, SQL_SWEEP_OBJECTIVE, subject->run);
    if (stmt_next(row)) {
        subject->name = mem_strdup(col_text(row, 0));
        subject->choice.metric = mem_strdup(col_text(row, 1));
        stmt_end(row);
    }
    subject->objective = sweep_objective(reader, subject->run);
    subject->objective.metric = subject->choice.metric;
    subject->choice.goal = subject->objective.goal;
    subject->choice.metric_source = CHOICE_FILE;
    subject->choice.goal_source = CHOICE_FILE;
    subject->ranking = cache_ranking(reader, subject->run, &subject->own_ranking);
    subject->limits = subject->ranking;
}

/* Leaves no string NULL, so that queries need no checks after an error. */
static void fill_defaults(struct subject *subject)
{
    static char no_metric[] = "";
    subject->id = subject->id != NULL ? subject->id : mem_strdup("");
    subject->name = subject->name != NULL ? subject->name : mem_strdup("");
    subject->objective.metric =
        subject->choice.metric != NULL ? subject->choice.metric : no_metric;
}

/* Returns whether it is deleted. */
static bool read_identity(struct subject *subject, const struct subject_ref *ref)
{
    struct db *db = &subject->reader->db;
    bool experiment = subject->kind == SUBJECT_EXPERIMENT;
    struct stmt *row =
        experiment ? stmt_of(db, SQL_SUBJECT_EXPERIMENT, (uint64_t)ref->experiment)
                   : stmt_of(db, SQL_SUBJECT_RUN, subject->run);
    if (!stmt_next(row)) {
        return false;
    }
    subject->experiment = experiment ? ref->experiment : col_i64(row, 0);
    subject->id = experiment ? mem_printf(REF_EXPERIMENT_PREFIX "%lld",
                                          (long long)ref->experiment)
                             : mem_strdup(ref->run.run_id.hex);
    if (subject->kind != SUBJECT_SWEEP) {
        subject->name = mem_strdup(experiment ? col_text(row, 0) : ref->run.name);
    }
    bool deleted = col_i64(row, 1) != 0;
    stmt_end(row);
    return deleted;
}

static void
find_subject(struct store_reader *reader, const char *text, struct subject *out)
{
    struct subject_ref CLEANUP(subject_ref_fini) ref = ref_find_subject(reader, text);
    *out = (struct subject){ .reader = reader, .kind = ref.kind, .run = ref.run.run };
    bool deleted = read_identity(out, &ref);
    if (out->kind == SUBJECT_SWEEP) {
        read_sweep(out);
    } else {
        out->members = members_get(reader, out->kind, subject_ref_key(&ref));
        if (deleted && out->members->columns.rows == 0) {
            db_fail(&reader->db, ERR_NOTFOUND,
                    "%s '%s' is deleted; restore it to analyse its runs",
                    out->kind == SUBJECT_RUN ? "run" : "experiment", out->name);
        }
    }
    fill_defaults(out);
}

/* ---- its objective ---- */

/* `runs` has room for SAMPLE_RUNS. Finished runs are preferred, newest first. */
static struct choice_scope scope_of(const struct subject *subject, uint64_t *runs)
{
    struct choice_scope scope = { .parent = subject->run,
                                  .experiment = subject->experiment };
    if (subject->kind != SUBJECT_EXPERIMENT) {
        return scope;
    }
    const struct columns *columns = &subject->members->columns;
    AUTO_VEC VEC(uint64_t) usable = {};
    bool any_finished = memchr(columns->states, TRIAL_FINISHED, columns->rows) != NULL;
    for (size_t i = columns->rows; i-- > 0;) {
        if (columns->states[i] == TRIAL_FINISHED || !any_finished) {
            vec_push(&usable, columns->runs[i]);
        }
    }
    scope.runs = runs;
    scope.runs_len = MIN_OF(usable.len, SAMPLE_RUNS);
    for (size_t i = 0; i < scope.runs_len; i++) {
        runs[i] = usable.ptr[i * usable.len / scope.runs_len];
    }
    return scope;
}

json_t *subject_metrics(const struct subject *subject, size_t max)
{
    uint64_t runs[SAMPLE_RUNS];
    const struct choice_scope scope = scope_of(subject, runs);
    return objective_candidates(&subject->reader->db, &scope, max);
}

/* The index of the sweep's objective with that metric; SIZE_MAX: none. */
static size_t find_objective(const struct subject *subject, const char *metric)
{
    if (subject_is_logged(subject)) {
        return SIZE_MAX;
    }
    if (metric == NULL || strcmp(metric, subject->objective.metric) == 0) {
        return 0;
    }
    const struct sweep_spec *spec =
        subject->ranking != NULL ? subject->ranking->spec : NULL;
    for (size_t i = 1; spec != NULL && i < objectives_len(spec); i++) {
        if (strcmp(results_at(spec, i)->metric, metric) == 0) {
            return i;
        }
    }
    return SIZE_MAX;
}

static const struct objective *objective_at(const struct subject *subject, size_t index)
{
    return index == 0 ? &subject->objective : results_at(subject->ranking->spec, index);
}

static void fail_unknown_metric(const struct subject *subject)
{
    AUTO_JSON json_t *candidates = subject_metrics(subject, CANDIDATES_SEARCHED);
    size_t len = json_array_size(candidates);
    AUTO_FREE const char **names = mem_alloc_array(len + 1, sizeof *names);
    AUTO_STRBUF struct strbuf remedy = STRBUF_INIT(ERR_MSG_SIZE);
    for (size_t i = 0; i < len; i++) {
        names[i] = json_string_value(json_array_get(candidates, i));
    }
    AUTO_FREE char *near = did_you_mean(subject->objective.metric, names, len);
    strbuf_adds(&remedy, near);
    for (size_t i = 0; i < len && i < CANDIDATES_LISTED && near[0] == '\0'; i++) {
        if (i == 0 || !str_starts(str_from(names[i]), STR_LIT(SYSTEM_METRICS))) {
            strbuf_addf(&remedy, "%s'%.50s'", i == 0 ? "; use " : " or ", names[i]);
        }
    }
    db_fail(&subject->reader->db, ERR_NOTFOUND,
            "no run of '%.50s' has the metric '%.50s'%s", subject->name,
            subject->objective.metric, strbuf_cstr(&remedy));
}

/* A trial's result may be the best value of its curve, or the mean of its repeats. */
static void use_results_of_trials(struct subject *subject)
{
    struct columns *columns = &subject->columns;
    struct stmt *row = stmt_of(&subject->reader->db, SQL_RESULTS_IN_EXPERIMENT,
                               (uint64_t)subject->experiment);
    bind_text(row, subject->objective.metric);
    while (stmt_next(row)) {
        size_t at = columns_row_of_run(columns, col_u64(row, 0));
        if (at < columns->rows && !isnan(columns->values[at])) {
            columns->values[at] = col_f64(row, 1);
        }
    }
}

/* As in a sweep, only finished and pruned trials have a value, unless none ever ends.
 * Returns whether any member has the metric. */
static bool read_member_values(struct subject *subject)
{
    struct columns *columns = &subject->columns;
    const struct member_key *metric = members_metric(
        &subject->reader->db, subject->members, subject->objective.metric);
    bool any = false;
    bool ranks_running = members_never_end(subject->members);
    for (size_t i = 0; i < columns->rows; i++) {
        const struct logged_cell *cell = &metric->column.cells.ptr[i];
        bool ended = columns->states[i] == TRIAL_FINISHED
                     || columns->states[i] == TRIAL_PRUNED
                     || (ranks_running && columns->states[i] == TRIAL_RUNNING);
        double value = metric->searches[i] ? best_child_value(
                           &subject->reader->db, columns->runs[i], &subject->objective)
                                           : cell->number;
        columns->values[i] = ended ? value : (double)NAN;
        any = any || cell->label != 0 || !isnan(value);
    }
    if (subject->kind == SUBJECT_EXPERIMENT) {
        use_results_of_trials(subject);
    }
    return any;
}

/* The results of an objective of the sweep, which need not be last values. */
static void read_results(struct subject *subject, size_t objective)
{
    struct columns *columns = &subject->columns;
    for (size_t i = 0; i < columns->rows; i++) {
        columns->values[i] = (double)NAN;
    }
    if (objective == 0) {
        AUTO_COLUMNS struct columns own =
            columns_read_runs(subject->reader, subject->run);
        for (size_t i = 0; i < own.rows && i < columns->rows; i++) {
            columns->values[i] = own.values[i];
        }
    }
    for (size_t i = 0; objective > 0 && i < subject->ranking->trials.len; i++) {
        const struct ranked_trial *trial = &subject->ranking->trials.ptr[i];
        /* The spare element takes a trial that has no row. */
        columns->values[columns_row(columns, (uint32_t)trial->number)] =
            trial->results[objective];
    }
}

static struct objective_choice
choose(const struct subject *subject, const struct subject_args *args, size_t objective)
{
    uint64_t runs[SAMPLE_RUNS];
    enum goal goal = str_eq_c(str_from(args->goal), "max") ? GOAL_MAX : GOAL_MIN;
    if (objective == SIZE_MAX) {
        const struct choice_scope scope = scope_of(subject, runs);
        return objective_choose(&subject->reader->db, &scope, args->metric,
                                args->goal != NULL ? &goal : NULL);
    }
    const struct objective *of_file = objective_at(subject, objective);
    return (struct objective_choice){
        .metric = mem_strdup(of_file->metric),
        .metric_source = args->metric != NULL ? CHOICE_GIVEN : CHOICE_FILE,
        .goal = args->goal != NULL ? goal : of_file->goal,
        .goal_source = args->goal != NULL ? CHOICE_GIVEN : CHOICE_FILE,
    };
}

/* Ranks the members by the chosen metric, in place of a sweep's own ranking. */
static void
rank_members(struct subject *subject, const struct subject_args *args, size_t objective)
{
    struct objective_choice choice = choose(subject, args, objective);
    enum objective_read read = objective != SIZE_MAX
                                   ? objective_reads(objective_at(subject, objective))
                                   : READ_LAST;
    objective_choice_fini(&subject->choice);
    subject->choice = choice;
    subject->objective = (struct objective){ .goal = choice.goal, .read = read };
    fill_defaults(subject);
    if (subject->members == NULL) {
        subject->members = members_get(subject->reader, SUBJECT_SWEEP, subject->run);
    }
    subject->columns = subject->members->columns;
    subject->columns.x = NULL;
    subject->columns.values =
        mem_alloc_array(subject->columns.rows + 1, sizeof(double));
    if (objective != SIZE_MAX) {
        read_results(subject, objective);
    } else if (!read_member_values(subject) && args->metric != NULL) {
        fail_unknown_metric(subject);
    }
    subject->ranking = NULL;
}

void subject_reread(struct subject *subject, enum objective_read read)
{
    const struct subject_args as_in_file = { .text = subject->id };
    const struct objective wanted = { .goal = subject->objective.goal, .read = read };
    struct db *db = &subject->reader->db;
    if (!db_ok(db)
        || (subject->members == NULL
            && objective_reads(&wanted) == objective_reads(&subject->objective))) {
        return;
    }
    if (subject->ranking != NULL) {
        db_fail(db, ERR_INVALID,
                "another 'read' needs a sweep with one objective, and no constraints "
                "or fidelity");
        return;
    }
    if (subject->members == NULL) {
        rank_members(subject, &as_in_file, 0);
    }
    subject->objective.read = read;
    subject->is_reread = true;
    struct columns *columns = &subject->columns;
    int64_t key = search_name(db, subject->objective.metric);
    for (size_t i = 0; i < columns->rows; i++) {
        if (columns->states[i] == TRIAL_FINISHED
            || columns->states[i] == TRIAL_PRUNED) {
            columns->values[i] =
                run_result_reread(&subject->reader->db, columns->runs[i], key,
                                  objective_reads(&subject->objective));
        }
    }
}

/* Whether the arguments specify what the sweep's file does for that objective. */
static bool is_as_in_file(const struct subject *subject,
                          const struct subject_args *args,
                          size_t objective)
{
    return objective != SIZE_MAX
           && (args->goal == NULL
               || strcmp(args->goal, goal_name(objective_at(subject, objective)->goal))
                      == 0);
}

void subject_open(struct store_reader *reader,
                  const struct subject_args *args,
                  struct subject *out)
{
    size_t objective = subject_open_objectives(reader, args, out);
    if (objective > 0) {
        rank_members(out, args, objective);
    }
}

size_t subject_open_objectives(struct store_reader *reader,
                               const struct subject_args *args,
                               struct subject *out)
{
    find_subject(reader, args->text, out);
    size_t objective = find_objective(out, args->metric);
    if (is_as_in_file(out, args, objective)) {
        return objective;
    }
    rank_members(out, args, objective);
    return 0;
}

void subject_use_reported(struct subject *subject, const struct subject_args *args)
{
    if (!db_ok(&subject->reader->db) || args->metric != NULL
        || subject_is_logged(subject)
        || sweep_has_objective(subject->reader, subject->run)) {
        return;
    }
    AUTO_JSON json_t *reported = subject_metrics(subject, 1);
    if (json_array_size(reported) > 0) {
        mem_free(mem_take(&subject->columns.values));
        rank_members(subject, args, SIZE_MAX);
    }
}

/* Frees what the last subject_runs or subject_columns has read. */
static void drop_columns(struct subject *subject)
{
    if (subject->members == NULL) {
        columns_fini(&subject->columns);
    } else {
        space_destroy(mem_take(&subject->columns.space));
        mem_free(mem_take(&subject->columns.x));
    }
}

void subject_fini(struct subject *subject)
{
    drop_columns(subject);
    mem_free(subject->columns.values);
    trial_ranking_fini(&subject->own_ranking);
    objective_choice_fini(&subject->choice);
    mem_free(subject->id);
    mem_free(subject->name);
}

bool subject_require_metric(const struct subject *subject)
{
    if (subject->choice.metric == NULL) {
        db_fail(
            &subject->reader->db, ERR_NOTFOUND,
            subject->columns.rows == 0
                ? "'%s' has no runs to analyse"
                : "found no metric in the runs of '%s'; if only some have one, name "
                  "it with --metric",
            subject->name);
    }
    return db_ok(&subject->reader->db);
}

bool subject_require_goal(const struct subject *subject)
{
    if (subject_require_metric(subject)
        && subject->choice.goal_source == CHOICE_UNKNOWN) {
        db_fail(
            &subject->reader->db, ERR_INVALID,
            "cannot tell from its name whether a higher or lower '%.100s' is better; "
            "specify --goal min or --goal max",
            subject->objective.metric);
    }
    return db_ok(&subject->reader->db);
}

/* ---- its trials ---- */

const struct columns *subject_runs(struct subject *subject)
{
    if (subject->members == NULL) {
        drop_columns(subject);
        subject->columns = columns_read_runs(subject->reader, subject->run);
    }
    return &subject->columns;
}

struct wanted_rows {
    const bool *wanted;
    size_t len;
};

static void copy_wanted(void *ctx, const struct columns *columns, bool *wanted_out)
{
    const struct wanted_rows *rows = ctx;
    memcpy(wanted_out, rows->wanted, MIN_OF(columns->rows, rows->len));
}

/* The members of a sweep are its trials, so the rows are the same. */
static void read_points_of_sweep(struct subject *subject, const bool *wanted)
{
    struct wanted_rows rows = { wanted, subject->columns.rows };
    AUTO_COLUMNS struct columns own =
        columns_read_some(subject->reader, subject->run, copy_wanted, &rows);
    if (own.rows == rows.len) {
        subject->columns.space = mem_take(&own.space);
        subject->columns.x = mem_take(&own.x);
    }
}

const struct columns *
subject_columns(struct subject *subject, columns_wanted_fn wanted, void *ctx)
{
    drop_columns(subject);
    if (subject->members == NULL) {
        subject->columns =
            columns_read_some(subject->reader, subject->run, wanted, ctx);
        return &subject->columns;
    }
    AUTO_FREE bool *rows = mem_alloc_array(subject->columns.rows + 1, sizeof *rows);
    wanted(ctx, &subject->columns, rows);
    if (subject_is_logged(subject)) {
        members_read_points(&subject->reader->db, subject->members, rows,
                            &subject->columns);
    } else {
        read_points_of_sweep(subject, rows);
    }
    return &subject->columns;
}

bool subject_trials(const struct subject *subject,
                    const struct columns *columns,
                    struct trials *out)
{
    if (columns->space == NULL) {
        db_fail(&subject->reader->db, ERR_CORRUPT,
                "the space of the sweep cannot be read");
    }
    *out = (struct trials){ .space = columns->space,
                            .len = columns->rows,
                            .states = columns->states,
                            .values = columns->values,
                            .x = columns->x,
                            .maximize = subject->objective.goal == GOAL_MAX,
                            .inferred = subject_is_logged(subject) };
    return db_ok(&subject->reader->db);
}

void subject_put_objective(const struct subject *subject, json_t *object)
{
    json_put_str(object, "sweep", subject->name);
    if (subject->choice.metric != NULL) {
        json_put_str(object, "metric", subject->choice.metric);
        json_put_str(object, "goal", goal_name(subject->objective.goal));
    }
    if (subject->members != NULL) {
        json_put_str(object, "metric_source",
                     choice_source_name(subject->choice.metric_source));
        json_put_str(object, "goal_source",
                     choice_source_name(subject->choice.goal_source));
    }
}
