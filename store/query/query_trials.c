/* SPDX-License-Identifier: Apache-2.0 */
/* query_trials.c – the `trials` and `best` queries, and `show` of a trial. Rows are
 * streamed once, with one lookup of params per trial. */
#include "analysis/findings/findings.h"
#include "core/spec/results.h"
#include "store/query/code_versions.h"
#include "store/query/internal.h"
#include "store/query/population.h"
#include "store/query/results/run_results.h"

#include <math.h>

#include "core/states.h"

/* Columns of SQL_TRIAL_COLUMNS. */
enum trial_column {
    COL_RUN,
    COL_NUMBER,
    COL_STATE,
    COL_PHASE,
    COL_HAS_VALUE,
    COL_VALUE,
    COL_STEP,
    COL_ATTEMPTS,
    COL_UUID,
    COL_AGENT,
    COL_CAUSE,
    COL_START,
    COL_END,
    COL_RUNS,
    COL_SPREAD,
    COL_STUDY_NUMBER,
    COL_SOURCE,
};

static const char *state_text(int64_t state)
{
    return state >= 0 && state < TRIAL_STATE_NR
               ? trial_state_name((enum trial_state)state)
               : "unknown";
}

/* SQL_JOB_COLUMNS, from that column on; nothing for an attempt outside of a job. */
static void put_job(json_t *object, struct stmt *row, int column)
{
    struct str gpus;
    struct str node;
    if (col_is_null(row, column)) {
        return;
    }
    struct str rest = str_from(col_text(row, column));
    if (!str_split_next(&rest, '\t', &gpus) || !str_split_next(&rest, '\t', &node)) {
        return;
    }
    uint64_t unused = 0;
    AUTO_FREE char *node_name = mem_strndup(node.ptr, node.len);
    AUTO_FREE char *job = mem_strndup(rest.ptr, rest.len);
    json_put_str(object, "node", node_name);
    json_put_str(object, "job", job);
    if (col_u64(row, column + 1) == 0 && num_parse_u64(gpus, &unused) == ERR_OK
        && unused > 0) {
        json_put_i64(object, "unused_gpus", (int64_t)unused);
    }
}

/* The job of its newest attempt, and what its ended attempts have used. */
static void
put_usage(struct store_reader *reader, json_t *trial, uint64_t run, int64_t attempt)
{
    struct stmt *row = stmt_of(&reader->db, SQL_ATTEMPT_USAGE, run);
    bind_i64(row, attempt);
    if (stmt_next(row)) {
        put_col_i64(trial, "cpu_ms", row, 0);
        put_col_i64(trial, "memory_bytes", row, 1);
        put_job(trial, row, 2);
        stmt_end(row);
    }
    if (attempt > 1) {
        put_joined_usage(&reader->db, trial, run);
    }
}

void put_exclusion(struct db *db, json_t *trial, uint64_t run)
{
    struct stmt *reason = stmt_of(db, SQL_TAG_ONE, run);
    bind_text(reason, TAG_EXCLUDED);
    json_put_bool(trial, "excluded", true);
    if (stmt_next(reason)) {
        put_col_text(trial, "exclusion_reason", reason, 0);
        stmt_end(reason);
    } else if (stmt_i64(stmt_of(db, SQL_RUN_IS_DELETED, run), 0) != 0) {
        json_put_str(trial, "exclusion_reason", "deleted");
    }
}

static void push_trial(struct store_reader *reader, struct stmt *row, json_t *array)
{
    json_t *trial = json_object();
    json_push(array, trial);
    json_put_i64(trial, "number", col_i64(row, COL_NUMBER));
    put_col_i64(trial, "study_number", row, COL_STUDY_NUMBER);
    put_col_text(trial, "continues", row, COL_SOURCE);
    json_put_str(trial, "state", state_text(col_i64(row, COL_STATE)));
    put_interrupted(reader, trial, col_u64(row, COL_RUN));
    uint32_t phase = col_u32(row, COL_PHASE);
    if (phase != PHASE_NONE && phase < PHASE_EXCLUDED) {
        json_put_str(trial, "phase", trial_phase_name((enum trial_phase)phase));
    }
    put_chosen_params(reader, trial, col_u64(row, COL_RUN));
    if (col_i64(row, COL_HAS_VALUE) != 0) {
        put_col_f64(trial, "value", row, COL_VALUE);
        put_col_i64(trial, "step", row, COL_STEP);
        put_results(reader, trial, col_u64(row, COL_RUN));
    }
    if (col_i64(row, COL_STATE) == TRIAL_RUNNING) {
        put_latest(&reader->db, trial, col_u64(row, COL_RUN), NULL);
    }
    put_col_i64(trial, "runs", row, COL_RUNS);
    if (!col_is_null(row, COL_SPREAD)) {
        put_col_f64(trial, "spread", row, COL_SPREAD);
    }
    put_col_i64(trial, "attempts", row, COL_ATTEMPTS);
    put_col_uuid(trial, "run_id", row, COL_UUID);
    put_col_text(trial, "agent", row, COL_AGENT);
    put_col_text(trial, "cause", row, COL_CAUSE);
    put_col_i64(trial, "start_time", row, COL_START);
    put_col_i64(trial, "end_time", row, COL_END);
    put_usage(reader, trial, col_u64(row, COL_RUN), col_i64(row, COL_ATTEMPTS));
    if (phase == PHASE_EXCLUDED) {
        put_exclusion(&reader->db, trial, col_u64(row, COL_RUN));
    }
}

void push_trials(struct store_reader *reader, struct stmt *row, json_t *array)
{
    while (stmt_next(row)) {
        push_trial(reader, row, array);
    }
}

void push_trials_measured(struct store_reader *reader, struct stmt *row, json_t *array)
{
    while (stmt_next(row)) {
        push_trial(reader, row, array);
        put_metrics(reader, json_array_get(array, json_array_size(array) - 1),
                    col_u64(row, COL_RUN));
    }
}

/* -1 when the argument is absent. */
static int64_t arg_state(struct json_reader *args)
{
    const char *names[COLUMNS_EXCLUDED + 1];
    const char *text = NULL;
    json_read_opt_str(args, "state", &text);
    for (int i = 0; i <= COLUMNS_EXCLUDED; i++) {
        names[i] = columns_state_name((uint8_t)i);
        if (text != NULL && strcmp(names[i], text) == 0) {
            return i;
        }
    }
    if (text != NULL) {
        AUTO_FREE char *near = did_you_mean(text, names, ARRAY_LEN(names));
        json_reader_fail(args, ERR_INVALID,
                         "no trial state '%s'%s (queued, running, finished, pruned, "
                         "failed, cancelled, excluded)",
                         text, near);
    }
    return -1;
}

static void
push_members(struct subject *subject, int64_t state, struct page page, json_t *trials)
{
    const struct columns *columns = subject_runs(subject);
    int64_t matched = 0;
    for (size_t i = 0; i < columns->rows && matched - page.offset < page.limit; i++) {
        if ((state < 0 || columns->states[i] == state) && matched++ >= page.offset) {
            subject_push_trial(subject, columns->runs[i], trials);
            reader_spill(subject->reader, trials);
        }
    }
}

json_t *query_trials(struct store_reader *reader, struct json_reader *args)
{
    const struct subject_args given = subject_read_args(args);
    int64_t state = arg_state(args);
    struct page page = arg_page(args);
    AUTO_SUBJECT struct subject subject;
    subject_open(reader, &given, &subject);
    json_t *trials = json_array();
    if (subject.members != NULL) {
        push_members(&subject, state, page, trials);
        return trials;
    }
    struct stmt *row = stmt_of(&reader->db, SQL_TRIALS, subject.run);
    bind_i64(row, state);
    bind_i64(row, page.limit);
    bind_i64(row, page.offset);
    while (stmt_next(row)) {
        push_trial(reader, row, trials);
        reader_spill(reader, trials);
    }
    return trials;
}

static void measure(const struct subject *subject, json_t *trials)
{
    struct members *cache = nullptr;
    for (size_t i = 0; i < json_array_size(trials); i++) {
        json_t *trial = json_array_get(trials, i);
        uint64_t run = subject_trial_key(subject, (uint64_t)json_int(trial, "number"));
        put_metrics(subject->reader, trial, run);
        put_fold_means(&subject->reader->db, subject->members, &cache, trial, run);
    }
    members_destroy(cache);
}

static json_t *best_trials(struct subject *subject, size_t count)
{
    AUTO_STANDINGS struct standings standings = subject_standings(subject, NULL, count);
    json_t *best = json_array();
    for (size_t i = 0; i < standings.ranked && i < count; i++) {
        subject_push_trial(subject, standings.trials.ptr[i].run, best);
        if (standings.trials.ptr[i].confirmed && json_array_size(best) > i) {
            json_put_bool(json_array_get(best, i), "confirmed", true);
        }
    }
    pareto_flags_put_rows(subject, best);
    return best;
}

/* The options of a request for a sweep's best trials. */
struct best_ask {
    int64_t count; /* 0: a single trial, or the Pareto front with several objectives */
    bool metrics;
    bool expected; /* where results are noisy, by what is expected, not by value */
    const char *prefer;
};

/* The model takes a rough objective for noise. Further runs of the best trial measure
 * the noise, and may show that the expected one is worse. */
static bool is_refuted(const json_t *expected, const json_t *best)
{
    const json_t *spread = json_object_get(best, "spread");
    uint32_t runs = (uint32_t)json_int(best, "runs");
    if (runs < 2 || !json_is_number(spread)) {
        return false;
    }
    const struct noise noise = { .source = NOISE_REPEATS,
                                 .deviation = json_number_value(spread),
                                 .freedom = runs - 1 };
    return fabs(json_num(expected, "value") - json_num(best, "value"))
           > noise_margin(&noise, runs, 1);
}

static json_t *best_by_one(struct subject *subject, const struct best_ask *ask)
{
    int64_t count = ask->count > 0 ? ask->count : 1;
    AUTO_JSON json_t *expected = ask->expected ? expected_best(subject, count) : NULL;
    AUTO_JSON json_t *best = best_trials(subject, (size_t)count);
    bool by_model =
        json_array_size(expected) > 0
        && !is_refuted(json_array_get(expected, 0), json_array_get(best, 0));
    return json_incref(by_model ? expected : best);
}

static json_t *
find_best(struct subject *subject, const struct best_ask *ask, bool *list_out)
{
    struct store_reader *reader = subject->reader;
    const struct trial_ranking *ranking = subject->ranking;
    *list_out = ask->count > 0;
    if (ranking == NULL) {
        if (ask->prefer != NULL) {
            db_fail(&reader->db, ERR_INVALID,
                    "a preference requires several objectives or a constraint, but "
                    "%s'%s' has a single objective",
                    subject_is_logged(subject) ? "" : "sweep ", subject->name);
        }
        return best_by_one(subject, ask);
    }
    *list_out = ask->prefer == NULL && (ask->count > 0 || ranking->spec->more_len > 0);
    json_t *best = ranking_best(reader, ranking, ask->count, ask->prefer);
    if (ask->prefer != NULL && json_array_size(best) == 0 && ranking->trials.len > 0) {
        db_fail(&reader->db, ERR_NOTFOUND, "no trial %swith %s",
                ranking->spec->more_len > 0 ? "on the Pareto front " : "", ask->prefer);
    }
    return best;
}

static void fail_without_best(struct subject *subject)
{
    if (subject_is_logged(subject)) {
        db_fail(&subject->reader->db, ERR_NOTFOUND,
                "'%s' has no finished run with a value of '%s'", subject->name,
                subject->objective.metric);
    } else {
        db_fail(&subject->reader->db, ERR_NOTFOUND,
                "sweep '%s' has no finished trial with a value%s", subject->name,
                columns_have_excluded(subject_runs(subject)) ? " that is not excluded"
                                                             : "");
    }
}

json_t *query_best(struct store_reader *reader, struct json_reader *args)
{
    const struct subject_args given = subject_read_args(args);
    struct best_ask ask = { .count = 0 };
    bool list = false;
    json_read_opt_i64(args, "count", &ask.count);
    json_read_opt_bool(args, "metrics", &ask.metrics);
    json_read_opt_str(args, "prefer", &ask.prefer);
    json_read_opt_bool(args, "expected", &ask.expected);
    const char *read_text = NULL;
    enum objective_read read = READ_LAST;
    json_read_opt_str(args, "read", &read_text);
    if (read_text != NULL && !objective_read_parse(read_text, &read)) {
        json_reader_fail(args, ERR_USAGE, "read is '%s', expected " READ_CHOICES,
                         read_text);
    }
    if (ask.count < 0) {
        json_reader_fail(args, ERR_INVALID, "count: expected 1 or more");
    }
    AUTO_SUBJECT struct subject subject;
    subject_open(reader, &given, &subject);
    if (!subject_require_goal(&subject)) {
        return NULL;
    }
    if (read_text != NULL) {
        subject_reread(&subject, read);
    }
    AUTO_JSON json_t *best = find_best(&subject, &ask, &list);
    if (json_array_size(best) == 0) {
        fail_without_best(&subject);
    }
    if (ask.metrics) {
        measure(&subject, best);
    }
    for (size_t i = 0; i < json_array_size(best) && !subject_is_logged(&subject); i++) {
        json_t *trial = json_array_get(best, i);
        uint64_t run = subject_trial_key(&subject, (uint64_t)json_int(trial, "number"));
        put_command(reader, trial, run);
        put_resumed_at(&reader->db, trial, run, subject.objective.metric);
        put_schedule(reader, trial, run);
    }
    return json_incref(list ? best : json_array_get(best, 0));
}

/* ---- show ---- */

/* Columns of SQL_ATTEMPTS_OF. */
static void push_attempt(struct stmt *row, json_t *array)
{
    json_t *attempt = json_object();
    json_push(array, attempt);
    put_col_i64(attempt, "number", row, 0);
    put_col_text(attempt, "agent", row, 1);
    put_col_text(attempt, "host", row, 2);
    uint32_t end = col_u32(row, 3);
    if (end != END_NONE && end < ATTEMPT_END_NR) {
        json_put_str(attempt, "end", attempt_end_name((enum attempt_end)end));
    }
    put_col_text(attempt, "cause", row, 4);
    put_col_i64(attempt, "start_time", row, 5);
    put_col_i64(attempt, "end_time", row, 6);
    put_col_i64(attempt, "exit_status", row, 7);
    if (col_i64(row, 8) != 0) {
        put_col_i64(attempt, "signal", row, 8);
    }
    put_col_i64(attempt, "assigned_time", row, 9);
    put_col_i64(attempt, "user_cpu_ms", row, 10);
    put_col_i64(attempt, "system_cpu_ms", row, 11);
    put_col_i64(attempt, "max_rss_bytes", row, 12);
    if (!col_is_null(row, 10) && !col_is_null(row, 11)) {
        json_put_i64(attempt, "cpu_ms", col_i64(row, 10) + col_i64(row, 11));
    }
    put_col_i64(attempt, "points_thinned", row, 13);
    put_col_i64(attempt, "names_refused", row, 14);
    if (end == END_NONE && col_i64(row, 15) == 1) {
        json_put_bool(attempt, "suspect", true);
    }
    uint32_t reason = col_u32(row, 16);
    if (reason != STOP_NONE && reason < STOP_REASON_NR) {
        json_put_str(attempt, "stop_reason",
                     stop_reason_name((enum stop_reason)reason));
    }
    if (col_i64(row, 17) == 1) {
        json_put_bool(attempt, "resumed", true);
    }
    put_job(attempt, row, 18);
}

static void put_attempts(struct store_reader *reader, json_t *trial, uint64_t run)
{
    json_t *list = put_array(trial, "attempts_list");
    struct stmt *row = stmt_of(&reader->db, SQL_ATTEMPTS_OF, run);
    while (stmt_next(row)) {
        push_attempt(row, list);
    }
}

/* Adds what its program has logged to `params`, and the names of that as
 * `logged_params`, if there is any. */
static void put_logged(struct store_reader *reader, json_t *trial, uint64_t run)
{
    AUTO_JSON json_t *chosen = json_incref(json_object_get(trial, "params"));
    const char *name = NULL;
    const json_t *value = NULL;
    json_t *logged = NULL;
    put_params(reader, trial, run);
    json_object_foreach(json_object_get(trial, "params"), name, value)
    {
        if (json_object_get(chosen, name) == NULL) {
            logged = logged != NULL ? logged : put_array(trial, "logged_params");
            json_push(logged, json_string(name));
        }
    }
}

/* Each run of a trial that has several, its own first. */
static void put_runs(struct store_reader *reader, json_t *trial, uint64_t run)
{
    struct stmt *row = stmt_of(&reader->db, SQL_RUNS_OF_TRIAL, run);
    json_t *list = NULL;
    while (stmt_next(row)) {
        list = list != NULL ? list : put_array(trial, "runs_list");
        json_t *one = json_object();
        json_push(list, one);
        put_col_i64(one, "repeat", row, 0);
        json_put_str(one, "state", state_text(col_i64(row, 1)));
        if (!col_is_null(row, 2)) {
            put_col_f64(one, "value", row, 2);
        }
        put_col_uuid(one, "run_id", row, 3);
        put_col_text(one, "cause", row, 4);
        if (col_i64(row, 5) == 0) {
            json_put_bool(one, "removed", true);
        }
    }
}

static void
put_objective_name(struct store_reader *reader, json_t *trial, uint64_t sweep)
{
    struct stmt *row = stmt_of(&reader->db, SQL_SWEEP_OBJECTIVE, sweep);
    if (sweep_has_objective(reader, sweep) && stmt_next(row)) {
        put_col_text(trial, "objective", row, 1);
    }
    stmt_end(row);
}

json_t *trial_show(struct store_reader *reader, const struct ref *ref)
{
    AUTO_JSON json_t *found = json_array();
    push_trials(reader, stmt_of(&reader->db, SQL_TRIAL_ONE, ref->run), found);
    json_t *trial = json_array_get(found, 0);
    if (trial == NULL) {
        db_fail(&reader->db, ERR_CORRUPT, "trial has no row");
        return NULL;
    }
    json_put_str(trial, "name", ref->name);
    json_put_str(trial, "sweep_id", ref->parent_id.hex);
    if (ref->repeat > 0) {
        json_put_i64(trial, "number", ref->number);
        json_put_i64(trial, "repeat", ref->repeat);
    }
    put_runs(reader, trial, ref->run);
    put_logged(reader, trial, ref->run);
    put_metrics(reader, trial, ref->run);
    put_objective_name(reader, trial, ref->parent);
    put_tags(reader, trial, ref->run);
    put_libraries(&reader->db, trial, ref->parent);
    put_attempts(reader, trial, ref->run);
    put_schedule(reader, trial, ref->run);
    put_command(reader, trial, ref->run);
    return json_incref(trial);
}
