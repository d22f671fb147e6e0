/* SPDX-License-Identifier: Apache-2.0 */
/* query_sweeps.c – the `ls`, `progress`, `show`, `revisions` and `resolve`
 * queries. Counting trials takes one pass over the sweep's runs. */
#include "core/gpu_share.h"
#include "core/spec/results.h"
#include "store/query/internal.h"

#include <math.h>

#include "analysis/forecast.h"
#include "base/sys/fsx.h"
#include "core/cause.h"
#include "core/notify/notify.h"
#include "core/spec/next_command.h"
#include "core/spec/spec_secret.h"
#include "core/states.h"
#include "store/query/query_matrix.h"
#include "store/query/results/run_results.h"

/* `progress` names at most so many running trials. */
#define RUNNING_SHOWN_MAX 1000

/* Columns of SQL_SWEEP_COLUMNS. */
enum sweep_column {
    COL_KEY,
    COL_RUN,
    COL_UUID,
    COL_NAME,
    COL_STATE,
    COL_CAUSE,
    COL_METRIC,
    COL_MAXIMIZE,
    COL_CREATED,
    COL_END,
    COL_DIRECTORY,
    COL_TEXT,
    COL_REVISION,
    COL_PROJECT,
    COL_BY_USER,
    COL_EXPERIMENT_ID,
    COL_EXPERIMENT,
    COL_INTERNAL,
    COL_OWNER,
    COL_DELETED,
};

/* Columns of SQL_SWEEP_COUNTS. */
enum {
    COL_TRIAL_RUN,
    COL_TRIAL_NUMBER,
    COL_TRIAL_COUNTED_STATE,
    COL_TRIAL_VALUE,
    COL_TRIAL_START,
    COL_TRIAL_END,
    COL_TRIAL_STATE,
};

/* For a fact that has its default unless the file contains `word`. This is only a
 * shortcut: parsing every file would double the cost of listing sweeps. */
static struct sweep_facts facts_about(struct stmt *row, const char *word)
{
    const char *text = col_text(row, COL_TEXT);
    return db_sweep_facts(row->db,
                          text != NULL && strstr(text, word) != NULL ? text : NULL);
}

/* Goal and, if asked for, reading of the sweep of the current row; a long file takes a
 * while to read. */
static struct objective objective_of(struct stmt *row, bool with_read)
{
    bool maximize = col_i64(row, COL_MAXIMIZE) != 0;
    return (struct objective){ .goal = maximize ? GOAL_MAX : GOAL_MIN,
                               .read = with_read ? facts_about(row, "read").read
                                                 : READ_LAST };
}

struct objective sweep_objective(struct store_reader *reader, uint64_t run)
{
    struct objective objective = { .goal = GOAL_MIN };
    struct stmt *row = stmt_of(&reader->db, SQL_SWEEP_ONE, run);
    if (stmt_next(row)) {
        objective = objective_of(row, true);
        stmt_end(row);
    }
    return objective;
}

/* Totals over all trials. */
struct counts {
    int64_t states[TRIAL_STATE_NR];
    int64_t excluded;
    int64_t first_start_ms, last_end_ms; /* 0: none */
    struct forecast_basis basis;
    struct standings standings; /* of the best trial, if there is a single objective */
};

struct counted_trial {
    uint64_t run;
    uint32_t number;
    uint32_t state;
    bool excluded;
    double value;
    int64_t start_ms, end_ms;
};

static void
count(struct counts *counts, const struct counted_trial *trial, enum goal goal)
{
    if (trial->state < TRIAL_STATE_NR) {
        counts->states[trial->state]++;
    }
    if (trial->start_ms > 0
        && (counts->first_start_ms == 0 || trial->start_ms < counts->first_start_ms)) {
        counts->first_start_ms = trial->start_ms;
    }
    if (trial->end_ms > counts->last_end_ms) {
        counts->last_end_ms = trial->end_ms;
    }
    if (trial->excluded) {
        counts->excluded++;
        return;
    }
    standings_add(&counts->standings, trial->run, trial->number, trial->state,
                  trial->value);
    if (trial->state == TRIAL_FINISHED) {
        forecast_add(&counts->basis, goal == GOAL_MAX ? -trial->value : trial->value);
    } else if (trial->state == TRIAL_PRUNED) {
        forecast_add(&counts->basis, (double)NAN);
    }
}

static void
count_cached(struct counts *counts, const struct columns *columns, enum goal goal)
{
    for (size_t i = 0; i < columns->rows; i++) {
        const struct counted_trial trial = { .run = columns->runs[i],
                                             .number = columns->numbers[i],
                                             .state = columns->states[i],
                                             .value = columns->values[i],
                                             .start_ms = columns->starts[i],
                                             .end_ms = columns->ends[i] };
        count(counts, &trial, goal);
    }
}

static void count_stored(struct counts *counts, struct stmt *row, enum goal goal)
{
    while (stmt_next(row)) {
        const struct counted_trial trial = {
            .run = col_u64(row, COL_TRIAL_RUN),
            .number = col_u32(row, COL_TRIAL_NUMBER),
            .state = col_u32(row, COL_TRIAL_STATE),
            .excluded = col_u32(row, COL_TRIAL_COUNTED_STATE) == COLUMNS_EXCLUDED,
            .value = col_f64(row, COL_TRIAL_VALUE),
            .start_ms = col_i64(row, COL_TRIAL_START),
            .end_ms = col_i64(row, COL_TRIAL_END),
        };
        count(counts, &trial, goal);
    }
}

/* One pass over the sweep's runs, or over the same in memory. The caller finalizes the
 * standings. */
static struct counts
counts_read(struct store_reader *reader, uint64_t run, enum goal goal)
{
    struct counts counts = { .standings = standings_begin_sweep(&reader->db, run, 1) };
    const struct columns *columns = cache_peek(reader, run);
    if (columns != NULL && !columns_have_excluded(columns)) {
        count_cached(&counts, columns, goal);
    } else {
        count_stored(
            &counts,
            trials_of(&reader->db, SQL_SWEEP_COUNTS, SQL_SWEEP_COUNTS_PASSED, run),
            goal);
    }
    standings_sort(&counts.standings);
    return counts;
}

/* For a sweep with several objectives or constraints: their definitions, the first
 * objective's best value, and the size of the Pareto front. */
static bool put_ranking(struct store_reader *reader, json_t *sweep, uint64_t run)
{
    AUTO_TRIAL_RANKING struct trial_ranking own = { .spec = NULL };
    const struct trial_ranking *ranking = cache_ranking(reader, run, &own);
    if (ranking == NULL) {
        return false;
    }
    bool good = ranking->trials.len > 0 && ranking->trials.ptr[0].missed == 0.0;
    if (good) {
        json_put_f64(sweep, "best", ranking->trials.ptr[0].results[0]);
    }
    json_t *constraints =
        ranking->spec->constraints_len > 0 ? put_array(sweep, "constraints") : NULL;
    for (size_t i = 0; i < ranking->spec->constraints_len; i++) {
        AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
        constraint_print(&ranking->spec->constraints[i], &text);
        json_push(constraints, json_string(strbuf_cstr(&text)));
    }
    if (ranking->spec->fidelity.name != NULL) {
        json_t *fidelity = json_object_with("parameter", ranking->spec->fidelity.name);
        json_put_f64(fidelity, "full", ranking->spec->fidelity.full);
        json_put(sweep, "fidelity", fidelity);
    }
    if (ranking->spec->more_len == 0) {
        return true;
    }
    put_objectives(ranking->spec, sweep);
    json_put_i64(sweep, "front", good ? (int64_t)ranking->pareto_len : 0);
    return true;
}

/* More trials would be as those before. A grid has an order of its own, and a space
 * that was tried has no more. */
static bool goes_on_alike(struct stmt *of)
{
    const char *text = col_text(of, COL_TEXT);
    const char *cause = col_text(of, COL_CAUSE);
    return text != NULL && !facts_about(of, "grid").is_grid
           && (cause == NULL || strcmp(cause, sweep_end_text(SWEEP_END_TRIED)) != 0);
}

bool sweep_has_forecast(struct store_reader *reader, uint64_t run)
{
    struct stmt *row = stmt_of(&reader->db, SQL_SWEEP_ONE, run);
    bool alike = false;
    if (stmt_next(row)) {
        alike = goes_on_alike(row);
        stmt_end(row);
    }
    return alike;
}

static void put_counts(struct store_reader *reader, json_t *sweep, struct stmt *of)
{
    uint64_t run = col_u64(of, COL_RUN);
    enum goal goal = objective_of(of, false).goal;
    struct counts counts = counts_read(reader, run, goal);
    bool ranking = put_ranking(reader, sweep, run);
    json_t *forecast = !ranking && goes_on_alike(of)
                           ? forecast_json(&counts.basis, goal == GOAL_MAX)
                           : NULL;
    if (!ranking && counts.standings.ranked > 0) {
        json_put_f64(sweep, "best", counts.standings.trials.ptr[0].value);
    }
    standings_fini(&counts.standings);
    if (forecast != NULL) {
        json_put(sweep, "forecast", forecast);
    }
    json_t *trials = json_object();
    json_put(sweep, "trials", trials);
    for (int i = 0; i < TRIAL_STATE_NR; i++) {
        json_put_i64(trials, trial_state_name((enum trial_state)i), counts.states[i]);
    }
    if (counts.first_start_ms != 0) {
        json_put_i64(sweep, "first_start_time", counts.first_start_ms);
    }
    if (counts.last_end_ms != 0) {
        json_put_i64(sweep, "last_end_time", counts.last_end_ms);
    }
    if (counts.excluded > 0) {
        json_put_i64(sweep, "excluded", counts.excluded);
    }
}

void put_gpu_sharing(struct store_reader *reader, json_t *object, uint64_t run)
{
    struct stmt *row = stmt_of(&reader->db, SQL_SWEEP_TAG, run);
    bind_text(row, TAG_GPUS_SHARING);
    if (stmt_next(row)) {
        put_col_text(object, "gpu_sharing", row, 0);
    }
    stmt_end(row);
}

/* Adds what the state alone does not show: whether a user paused it, and whether
 * anything is there to run it. */
static void put_status(struct store_reader *reader, json_t *sweep, struct stmt *row)
{
    uint32_t state = col_u32(row, COL_STATE);
    if (state == SWEEP_PAUSED) {
        json_put_bool(sweep, "by_user", col_i64(row, COL_BY_USER) != 0);
    } else if (state == SWEEP_RUNNING
               && source_is_interrupted(&reader->source, col_u32(row, COL_KEY))) {
        json_put_bool(sweep, "interrupted", true);
    }
    put_gpu_sharing(reader, sweep, col_u64(row, COL_RUN));
}

/* The engine ranks such a sweep by a placeholder; see also SQL_HAS_VALUE. */
static bool lacks_objective(struct stmt *row)
{
    const char *key = strstr(text_or(col_text(row, COL_TEXT), ""), "objective");
    return strcmp(text_or(col_text(row, COL_METRIC), ""), NO_OBJECTIVE_METRIC) == 0
           && (key == NULL || strstr(key, NO_OBJECTIVE_METRIC) == NULL);
}

bool sweep_has_objective(struct store_reader *reader, uint64_t run)
{
    struct stmt *row = stmt_of(&reader->db, SQL_SWEEP_ONE, run);
    bool has = stmt_next(row) && !lacks_objective(row);
    stmt_end(row);
    return has;
}

/* The members of both `ls` and `show`. */
static json_t *sweep_json(struct store_reader *reader, struct stmt *row)
{
    json_t *sweep = json_object();
    uint32_t state = col_u32(row, COL_STATE);
    put_col_uuid(sweep, "id", row, COL_UUID);
    put_col_text(sweep, "name", row, COL_NAME);
    json_put_str(sweep, "state",
                 state < SWEEP_STATE_NR ? sweep_state_name((enum sweep_state)state)
                                        : "unknown");
    if (state == SWEEP_RUNNING && reader->source.lock_path != NULL
        && fsx_lock_is_noted(reader->source.lock_path, STORE_NOTE_FULL)) {
        cause_put(sweep, REC_SWEEP_STATE, cause_text(CAUSE_DISK_FULL));
    } else {
        cause_put(sweep, REC_SWEEP_STATE, col_text(row, COL_CAUSE));
    }
    put_status(reader, sweep, row);
    json_put_str(sweep, "goal", goal_name(objective_of(row, false).goal));
    put_col_text(sweep, "metric", row, COL_METRIC);
    put_col_i64(sweep, "start_time", row, COL_CREATED);
    put_col_i64(sweep, "end_time", row, COL_END);
    put_counts(reader, sweep, row);
    if (lacks_objective(row)) {
        json_put_str(sweep, "metric", "");
        json_object_del(sweep, "best");
        json_object_del(sweep, "forecast");
    }
    const json_t *failed = json_object_get(json_object_get(sweep, "trials"), "failed");
    bool paused_itself = state == SWEEP_PAUSED && col_i64(row, COL_BY_USER) == 0;
    if (paused_itself && json_integer_value(failed) > 0) {
        put_failure(reader, sweep, col_u64(row, COL_RUN));
    }
    return sweep;
}

/* It was given more work after it had come to rest, so nothing was interrupted. */
static bool is_reopened(struct store_reader *reader, json_t *sweep, struct stmt *row)
{
    return json_int(json_object_get(sweep, "trials"), "running") == 0
           && stmt_i64(stmt_of(&reader->db, SQL_SWEEP_REOPENED, col_u64(row, COL_RUN)),
                       0)
                  != 0;
}

static void put_next(struct store_reader *reader, json_t *sweep, struct stmt *row)
{
    enum sweep_state state = (enum sweep_state)col_u32(row, COL_STATE);
    if (state == SWEEP_FINISHED || col_i64(row, COL_INTERNAL) != 0
        || (state == SWEEP_RUNNING && !json_flag(sweep, "interrupted"))) {
        return;
    }
    const char *name = json_text(sweep, "name");
    AUTO_FREE char *id = mem_printf("%.8s", json_text(sweep, "id"));
    struct stmt *newer =
        stmt_of(&reader->db, SQL_SWEEP_HAS_NEWER, col_u64(row, COL_KEY));
    const struct sweep_standing standing = { .ref = stmt_i64(newer, 0) != 0 ? id : name,
                                             .text =
                                                 text_or(col_text(row, COL_TEXT), ""),
                                             .state = state };
    AUTO_FREE char *next = sweep_next_command(&standing);
    json_put_str(sweep, "next", next);
    if (state == SWEEP_RUNNING && is_reopened(reader, sweep, row)) {
        json_put_str(sweep, "waiting", "no command has been started for it");
    }
}

/* These end the object, after the members that earlier releases had. */
static void put_membership(struct store_reader *reader, json_t *sweep, struct stmt *row)
{
    put_col_text(sweep, "experiment_id", row, COL_EXPERIMENT_ID);
    put_col_text(sweep, "experiment", row, COL_EXPERIMENT);
    if (col_i64(row, COL_INTERNAL) != 0) {
        json_put_bool(sweep, "internal", true);
    }
    if (col_i64(row, COL_DELETED) != 0) {
        json_put_bool(sweep, "deleted", true);
    }
    put_col_text(sweep, "owner", row, COL_OWNER);
    put_next(reader, sweep, row);
    struct stmt *matrix =
        stmt_of(&reader->db, SQL_MATRIX_OF_CELL, col_u64(row, COL_RUN));
    while (stmt_next(matrix)) {
        put_col_uuid(sweep, "matrix_id", matrix, 1);
    }
    put_star(&reader->db, sweep, col_u64(row, COL_RUN));
}

json_t *query_ls(struct store_reader *reader, struct json_reader *args)
{
    CLEANUP(map_u64_fini) struct map_u64 listed = {};
    int64_t matrices = 0; /* in place of their cells */
    json_read_opt_i64(args, "matrices", &matrices);
    json_t *sweeps = json_array();
    struct stmt *row = stmt_use(&reader->db, SQL_SWEEPS);
    while (stmt_next(row)) {
        uint64_t matrix =
            matrices != 0 ? matrix_of_cell(&reader->db, col_u64(row, COL_RUN)) : 0;
        if (matrix == 0) {
            json_t *sweep = sweep_json(reader, row);
            put_membership(reader, sweep, row);
            json_push(sweeps, sweep);
        } else if (map_u64_set(&listed, matrix, sweeps) == NULL) {
            json_push(sweeps, matrix_summary(reader, matrix));
        }
    }
    return sweeps;
}

/* The sweep's file. Stores of earlier versions may have the password of its project.
 * Only those who can edit the file need the URLs of its webhooks. */
static void put_file(json_t *object, struct stmt *row, int column, bool may_edit)
{
    const char *stored = col_text(row, column);
    if (stored != NULL) {
        AUTO_FREE char *text = spec_text_without_secret(stored, strlen(stored));
        AUTO_FREE char *masked = may_edit ? NULL : url_mask_sweep_text(text);
        json_put_str(object, "text", may_edit ? text : masked);
    }
}

/* What only `show` gives. */
static void put_details(struct store_reader *reader, json_t *sweep, struct stmt *row)
{
    struct stopped_of of = { .sweep = col_u32(row, COL_KEY),
                             .run = col_u64(row, COL_RUN),
                             .metric = col_text(row, COL_METRIC) };
    put_col_text(sweep, "directory", row, COL_DIRECTORY);
    put_file(sweep, row, COL_TEXT, reader_may_control(reader, of.run));
    put_col_i64(sweep, "revision", row, COL_REVISION);
    put_col_text(sweep, "project", row, COL_PROJECT);
    put_tags(reader, sweep, of.run);
    const json_t *pruned = json_object_get(json_object_get(sweep, "trials"), "pruned");
    if (json_integer_value(pruned) > 0) {
        put_stopping(reader, sweep, &of);
    }
}

static json_t *one_sweep(struct store_reader *reader, uint64_t run, bool details)
{
    struct stmt *row = stmt_of(&reader->db, SQL_SWEEP_ONE, run);
    if (!stmt_next(row)) {
        db_fail(&reader->db, ERR_CORRUPT, "sweep has no row");
        return json_object();
    }
    json_t *sweep = sweep_json(reader, row);
    if (details) {
        put_details(reader, sweep, row);
    }
    put_membership(reader, sweep, row);
    stmt_end(row);
    if (details) {
        put_warnings(reader, sweep, run);
    }
    return sweep;
}

json_t *sweep_summary(struct store_reader *reader, uint64_t run)
{
    return one_sweep(reader, run, false);
}

json_t *query_progress(struct store_reader *reader, struct json_reader *args)
{
    const char *text = json_read_str(args, "sweep");
    uint64_t matrix = ref_find_matrix(reader, text);
    if (matrix != 0) {
        return matrix_summary(reader, matrix);
    }
    AUTO_REF struct ref ref = ref_find_sweep(reader, text);
    json_t *sweep = one_sweep(reader, ref.run, false);
    struct stmt *row = stmt_of(&reader->db, SQL_TRIALS, ref.run);
    bind_i64(row, TRIAL_RUNNING);
    bind_i64(row, RUNNING_SHOWN_MAX);
    bind_i64(row, 0);
    push_trials(reader, row, put_array(sweep, "running"));
    return sweep;
}

static json_t *with_children(struct store_reader *reader, json_t *shown, uint64_t run)
{
    if (shown != NULL) {
        put_children(reader, shown, run, SQL_CHILDREN_ACTIVE);
    }
    return shown;
}

/* SWEEP/N.1 names the first run of a repeated trial. */
static json_t *
show_trial(struct store_reader *reader, const struct ref *ref, const char *text)
{
    json_t *trial = with_children(reader, trial_show(reader, ref), ref->run);
    if (trial == NULL) {
        return NULL;
    }
    bool is_first =
        json_flag(trial, "repeated") && str_ends(str_from(text), STR_LIT(".1"));
    put_result_details(reader, trial, ref->run,
                       is_first ? REPEATS_APART : REPEATS_COMBINED);
    if (is_first) {
        AUTO_FREE char *name = mem_printf("%s.1", ref->name);
        json_put_str(trial, "name", name);
        json_put_i64(trial, "repeat", 1);
        json_copy_member(json_object_get(trial, "metrics"),
                         json_text(trial, "objective"), trial, "value");
        json_object_del(trial, "repeated");
    }
    return trial;
}

json_t *query_show(struct store_reader *reader, struct json_reader *args)
{
    const char *text = json_read_str(args, "ref");
    const char *unused = NULL; /* earlier clients send it */
    json_read_opt_str(args, "metric", &unused);
    AUTO_REF struct ref ref = ref_find(reader, text);
    switch (ref.kind) {
    case RUN_SWEEP:
        return one_sweep(reader, ref.run, true);
    case RUN_TRIAL:
    case RUN_REPEAT:
        return show_trial(reader, &ref, text);
    case RUN_CLIENT:
        return ref.is_matrix ? matrix_summary(reader, ref.run)
                             : with_children(reader, run_show(reader, &ref), ref.run);
    }
    db_fail(&reader->db, ERR_CORRUPT, "run '%s' is of an unknown kind", text);
    return NULL;
}

json_t *query_revisions(struct store_reader *reader, struct json_reader *args)
{
    const char *text = json_read_str(args, "sweep");
    AUTO_REF struct ref ref = ref_find_sweep(reader, text);
    json_t *revisions = json_array();
    bool may_edit = reader_may_control(reader, ref.run);
    struct stmt *row = stmt_of(&reader->db, SQL_SWEEP_REVISIONS, ref.run);
    while (stmt_next(row)) {
        json_t *revision = json_object();
        json_push(revisions, revision);
        put_col_i64(revision, "revision", row, 0);
        put_col_i64(revision, "time", row, 1);
        put_col_text(revision, "changed", row, 2);
        put_file(revision, row, 3, may_edit);
        put_col_text(revision, "project", row, 4);
        put_col_i64(revision, "rules", row, 5);
    }
    return revisions;
}

static const char *kind_name(enum run_kind kind)
{
    switch (kind) {
    case RUN_SWEEP:
        return "sweep";
    case RUN_TRIAL:
        return "trial";
    case RUN_REPEAT:
        return "repeat";
    case RUN_CLIENT:
        break;
    }
    return "run";
}

/* Whether the sweep belongs to another user than the caller. */
static bool is_foreign(struct db *db, uint64_t run)
{
    static const char sql[] =
        "SELECT NOT (" SQL_IS_OWN("owner") ") FROM sweeps WHERE run = ?";
    AUTO_STMT struct stmt row = { .raw = NULL };
    DB_TRY(db, stmt_open(&row, db, sql, &db->failure));
    if (!db_ok(db)) {
        return false;
    }
    bind_u64(&row, run);
    return stmt_i64(&row, 0) != 0;
}

json_t *query_resolve(struct store_reader *reader, struct json_reader *args)
{
    const char *text = json_read_str(args, "ref");
    AUTO_REF struct ref ref = ref_find(reader, text);
    if (!db_ok(&reader->db)) {
        return NULL;
    }
    json_t *found = json_object();
    json_put_str(found, "run_id", ref.run_id.hex);
    json_put_str(found, "kind", ref.is_matrix ? "matrix" : kind_name(ref.kind));
    json_put_str(found, "name", ref.name);
    if (ref.kind == RUN_SWEEP) {
        json_put_str(found, "sweep_id", ref.run_id.hex);
    } else if (ref.kind == RUN_TRIAL || ref.kind == RUN_REPEAT) {
        json_put_str(found, "sweep_id", ref.parent_id.hex);
        json_put_i64(found, "number", ref.number);
    }
    if (ref.kind == RUN_REPEAT) {
        json_put_i64(found, "repeat", ref.repeat);
    }
    uint64_t sweep = ref.is_matrix
                         ? stmt_u64(stmt_of(&reader->db, SQL_CELLS_ALL, ref.run))
                         : ref.run;
    if ((ref.kind == RUN_SWEEP || ref.is_matrix) && is_foreign(&reader->db, sweep)) {
        json_put_bool(found, "is_foreign", true);
    }
    if (ref.shares_name) {
        json_put_bool(found, "shares_name", true);
    }
    return found;
}

struct blob_visitor {
    store_blob_fn fn;
    void *ctx;
};

static void visit_input_blob(void *ctx, const char *hash, const char *)
{
    const struct blob_visitor *visitor = ctx;
    visitor->fn(visitor->ctx, hash);
}

enum err_code store_named_blobs(struct store_reader *reader,
                                store_blob_fn fn,
                                void *ctx,
                                struct err *err)
{
    struct stmt *row = stmt_use(&reader->db, SQL_NAMED_BLOBS);
    while (stmt_next(row)) {
        fn(ctx, col_text(row, 0));
    }
    input_blobs_each(&reader->db, visit_input_blob, &(struct blob_visitor){ fn, ctx });
    return db_end(&reader->db, err);
}
