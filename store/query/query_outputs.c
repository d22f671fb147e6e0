/* SPDX-License-Identifier: Apache-2.0 */
/* query_outputs.c – the `outputs` query: a sweep's result as the next step needs it.
 * client/connection/outputs.c describes the response. */
#include "store/query/subject.h"

#include <math.h>

#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "base/yaml.h"
#include "core/output_names.h"
#include "core/record.h"
#include "core/states.h"

/* An output of which nothing has arrived for so long counts as lost. */
#define UPLOAD_SILENCE_MS ((int64_t)120 * MS_PER_S)

static const char has_outputs_sql[] =
    "SELECT 1 FROM artifacts WHERE run = ? AND path GLOB '" OUTPUTS_DIR "/*' LIMIT 1";
static const char text_sql[] =
    "SELECT v.text FROM sweep_revisions v JOIN sweeps s ON s.id = v.sweep"
    " WHERE s.run = ? ORDER BY v.revision DESC LIMIT 1";
static const char registration_sql[] =
    SQL_EVENT_COLUMNS " FROM events e WHERE e." SQL_EVENTS_RARE
                      " AND e.run = ? AND +e.kind = ? ORDER BY e.id DESC LIMIT 1";
static const char started_sql[] =
    "SELECT time_ms FROM events WHERE " SQL_EVENTS_RARE
    " AND +kind = ? AND state = 0 ORDER BY id DESC LIMIT 1";
static const char cause_sql[] = "SELECT cause FROM events WHERE " SQL_EVENTS_RARE
                                " AND run = ? AND +kind = ? ORDER BY id DESC LIMIT 1";
static const char version_sql[] =
    "SELECT m.name FROM model_versions v JOIN models m ON m.id = v.model"
    " WHERE v.run_id = ? AND v.version = ?";

struct result {
    struct store_reader *reader;
    json_t *response;
    json_t *trial; /* borrowed from the response */
    uint64_t trial_run;
    bool registered; /* the engine has recorded `model` */
    struct rec_model model;
    char *model_cause;
};

static void open_stmt(struct stmt *stmt, struct db *db, const char *sql)
{
    stmt->db = db; /* after a failure it has no rows */
    DB_TRY(db, stmt_open(stmt, db, sql, &db->failure));
}

/* Takes the reason. A state that is final replaces "pending"; else the first stays. */
static void set_state(const struct result *result, const char *state, char *reason)
{
    const char *was = json_text(result->response, "state");
    if (strcmp(was, "ready") == 0 || strcmp(was, "pending") == 0) {
        json_put_str(result->response, "state", state);
        json_put(result->response, "reason", json_utf8(reason));
    }
    mem_free(reason);
}

/* ---- the sweep ---- */

static struct yaml_node *read_sweep_file(struct db *db, uint64_t sweep)
{
    AUTO_STMT struct stmt row = { .raw = NULL };
    struct yaml_node *root = NULL;
    open_stmt(&row, db, text_sql);
    bind_u64(&row, sweep);
    if (stmt_next(&row)) {
        const char *text = col_text(&row, 0);
        DB_TRY(db, yaml_parse(text, strlen(text), "sweep file", &root, &db->failure));
    }
    return root;
}

static void read_registration(struct result *result, uint64_t sweep)
{
    AUTO_STMT struct stmt row = { .raw = NULL };
    struct event_scratch scratch = {};
    struct record record;
    open_stmt(&row, &result->reader->db, registration_sql);
    bind_u64(&row, sweep);
    bind_i64(&row, REC_MODEL);
    result->registered = events_next(&row, &scratch, &record);
    if (result->registered) {
        result->model = record.as.model;
        result->model_cause = mem_strdup(text_or(record.cause, ""));
    }
    event_scratch_fini(&scratch);
}

/* ---- its best trial ---- */

/* Under earlier search rules the engine kept the files, and registered the model, of
 * the first of equally good trials to finish. Under today's this would be wrong: in a
 * continued sweep, the registered model is the old one until the new one is recorded.
 */
static const struct standing *
prefer_kept(const struct result *result, const struct standing *tied, size_t len)
{
    for (size_t i = 0; i < len && result->registered; i++) {
        if (tied[i].number == result->model.trial) {
            return &tied[i];
        }
    }
    for (size_t i = 0; i < len && len > 1; i++) {
        AUTO_STMT struct stmt kept = { .raw = NULL };
        open_stmt(&kept, &result->reader->db, has_outputs_sql);
        bind_u64(&kept, tied[i].run);
        if (stmt_i64(&kept, 0) != 0) {
            return &tied[i];
        }
    }
    return tied;
}

/* Key of the best trial that meets the constraints; 0: none. A pruned trial was stopped
 * before it wrote its outputs, so it counts only where there are none. */
static uint64_t
choose_run(const struct result *result, uint64_t sweep, bool has_outputs)
{
    AUTO_STANDINGS struct standings standings =
        sweep_standings(result->reader, sweep, SIZE_MAX);
    struct standing *tied = standings.trials.ptr;
    size_t len = 0;
    for (size_t i = 0; i < standings.ranked; i++) {
        const struct standing trial = standings.trials.ptr[i];
        if (trial.merit.missed == 0 && !(has_outputs && trial.pruned)
            && (len == 0 || trial.merit.loss == tied[0].merit.loss)) {
            tied[len++] = trial;
        }
    }
    if (len > 1
        && !rules_break_ties_by_number(sweep_rules_read(&result->reader->db, sweep))) {
        return prefer_kept(result, tied, len)->run;
    }
    return len > 0 ? tied[0].run : 0;
}

static void put_trial(struct result *result)
{
    struct store_reader *reader = result->reader;
    AUTO_JSON json_t *trials = json_array();
    push_trials(reader, stmt_of(&reader->db, SQL_TRIAL_ONE, result->trial_run), trials);
    result->trial = json_array_get(trials, 0);
    if (result->trial == NULL) {
        return;
    }
    json_put(result->response, "trial", json_incref(result->trial));
    json_t *spelled = json_object();
    json_put(result->trial, "spelled", spelled);
    struct stmt *row = stmt_of(&reader->db, SQL_PARAMS_OF, result->trial_run);
    while (stmt_next(row)) {
        if (col_i64(row, 1) != VALUE_NONE) {
            json_put(spelled, col_text(row, 0), json_utf8(col_text(row, 2)));
        }
    }
}

/* `winnow best` names another trial than the one that later steps get. */
static void warn_of_pruned_best(const struct result *result, uint64_t sweep)
{
    AUTO_STANDINGS struct standings standings =
        sweep_standings(result->reader, sweep, 1);
    const struct standing *best = standings_best(&standings);
    if (best != NULL && best->pruned) {
        AUTO_FREE char *text = mem_printf("trial %lld is the best, but it was pruned "
                                          "and has no outputs, so trial %lld "
                                          "provides the outputs, parameters and model; "
                                          "to use the best, move 'outputs' "
                                          "to a step that refits",
                                          (long long)best->number,
                                          (long long)json_int(result->trial, "number"));
        json_put_str(result->response, "warning", text);
    }
}

static void put_model(const struct result *result)
{
    if (!result->registered
        || result->model.trial != json_int(result->trial, "number")) {
        set_state(result, "pending", mem_strdup("its model is being registered"));
        return;
    }
    if (result->model.version == 0) {
        set_state(result, "missing", mem_strdup(result->model_cause));
        return;
    }
    AUTO_STMT struct stmt row = { .raw = NULL };
    open_stmt(&row, &result->reader->db, version_sql);
    bind_text(&row, json_text(result->trial, "run_id"));
    bind_i64(&row, result->model.version);
    if (stmt_next(&row)) {
        json_t *model = json_object_with("name", col_text(&row, 0));
        json_put_i64(model, "version", result->model.version);
        json_put(result->response, "model", model);
    } else {
        set_state(result, "removed",
                  mem_printf("version %lld of its model was deleted",
                             (long long)result->model.version));
    }
}

/* ---- the trial's files ---- */

/* Agents offer their files again to each new coordinator, so only what happened since
 * its start shows that a file will not arrive. `what` names the file in messages. */
static void check_arrival(const struct result *result, json_t *file, const char *what)
{
    if (strcmp(json_text(file, "state"), "here") == 0) {
        return;
    }
    AUTO_STMT struct stmt row = { .raw = NULL };
    open_stmt(&row, &result->reader->db, started_sql);
    bind_i64(&row, REC_SESSION);
    int64_t now_ms = clock_wall().ms;
    int64_t started_ms =
        store_reader_is_held(result->reader) ? stmt_i64(&row, 0) : now_ms;
    int64_t changed_ms = json_int(file, "state_time");
    int64_t since_ms = now_ms - UPLOAD_SILENCE_MS;
    if (strcmp(json_text(file, "state"), "refused") == 0 && changed_ms >= started_ms) {
        set_state(result, "refused",
                  mem_printf("%s was not stored: %s; free space or raise "
                             "--artifact-quota, then run the command again",
                             what, json_text(file, "cause")));
    } else if (json_str(file, "staged") == NULL && started_ms < since_ms
               && changed_ms < since_ms
               && json_int(result->trial, "end_time") < since_ms) {
        set_state(result, "removed", mem_printf("%s was lost or never arrived", what));
    } else {
        set_state(result, "pending", mem_printf("%s has not arrived yet", what));
    }
}

static void check_output(const struct result *result, const char *name, json_t *pin)
{
    AUTO_FREE char *what = mem_printf("output '%s'", name);
    const char *blob = json_str(pin, "blob");
    if (blob == NULL) {
        if (!fsx_exists(json_text(pin, "path"))) {
            set_state(result, "removed",
                      mem_printf("%s is no longer at '%s', or the coordinator cannot "
                                 "access it",
                                 what, json_text(pin, "path")));
        }
        return;
    }
    bool is_tar = strcmp(json_text(pin, "kind"), "directory") == 0;
    AUTO_FREE char *path = mem_printf(OUTPUTS_DIR "/%s%s", name, is_tar ? ".tar" : "");
    AUTO_JSON json_t *files = json_array();
    push_artifacts_below(result->reader, result->trial_run, path, files);
    json_t *file = json_array_get(files, 0);
    if (strcmp(json_text(file, "hash"), blob) != 0) {
        set_state(result, "removed", mem_printf("%s was removed", what));
        return;
    }
    check_arrival(result, file, what);
    json_push(json_object_get(result->response, "files"), json_incref(file));
}

static void put_outputs(const struct result *result, const struct yaml_node *declared)
{
    AUTO_JSON json_t *run = json_object();
    put_tags(result->reader, run, result->trial_run);
    for (size_t i = 0; i < declared->len; i++) {
        const struct yaml_node *path = yaml_get(declared->items[i], "path");
        AUTO_FREE char *tag = mem_printf(TAG_OUTPUT_PREFIX "%zu", i);
        const char *text = json_text(json_object_get(run, "tags"), tag);
        AUTO_JSON json_t *entry = json_loads(text, 0, NULL);
        const char *name = NULL;
        json_t *pin = NULL;
        if (json_object_size(entry) != 1) {
            set_state(result, "missing",
                      mem_printf("trial %lld, the best, has no output '%s'",
                                 (long long)json_int(result->trial, "number"),
                                 (path != NULL ? path : declared->items[i])->text));
            continue;
        }
        json_object_foreach(entry, name, pin)
        {
            json_put(json_object_get(result->response, "outputs"), name,
                     json_incref(pin));
            check_output(result, name, pin);
        }
    }
}

/* A later step may load the model as soon as this one counts as done. */
static void check_model_files(const struct result *result,
                              const struct yaml_node *model)
{
    const struct yaml_node *node = yaml_get(model, "path");
    const char *text = text_or((node != NULL ? node : model)->text, "");
    while (strncmp(text, "./", 2) == 0) {
        text += 2;
    }
    AUTO_FREE char *path = mem_strdup(text);
    for (size_t len = strlen(path); len > 0 && path[len - 1] == '/'; len--) {
        path[len - 1] = '\0';
    }
    AUTO_JSON json_t *files = json_array();
    push_artifacts_below(result->reader, result->trial_run, path, files);
    for (size_t i = 0; i < json_array_size(files); i++) {
        json_t *file = json_array_get(files, i);
        AUTO_FREE char *what = mem_printf("model file '%s'", json_text(file, "path"));
        check_arrival(result, file, what);
    }
}

static char *explain_no_result(struct store_reader *reader, uint64_t sweep)
{
    AUTO_JSON json_t *found = json_object();
    put_failure(reader, found, sweep);
    const json_t *failure = json_object_get(found, "failure");
    if (failure != NULL) {
        return mem_printf("no trial has a usable result; trial %lld failed: %s",
                          (long long)json_int(failure, "trial"),
                          json_text(failure, "reason"));
    }
    AUTO_TRIAL_RANKING struct trial_ranking ranking;
    if (trial_ranking_read(&reader->db, sweep, &ranking) && ranking.trials.len > 0
        && ranking.trials.ptr[0].missed > 0.0) {
        const struct fidelity *fidelity = &ranking.spec->fidelity;
        return fidelity->name != NULL
                   ? mem_printf("no trial has finished with %s = %g", fidelity->name,
                                fidelity->full)
                   : mem_strdup(
                       "no trial has a result that meets the sweep's constraints");
    }
    AUTO_STMT struct stmt row = { .raw = NULL };
    open_stmt(&row, &reader->db, cause_sql);
    bind_u64(&row, sweep);
    bind_i64(&row, REC_SWEEP_STATE);
    const char *cause = stmt_next(&row) ? col_text(&row, 0) : NULL;
    return mem_printf("the sweep ended before a trial finished with a result%s%s",
                      cause != NULL ? ": " : "", text_or(cause, ""));
}

json_t *query_outputs(struct store_reader *reader, struct json_reader *args)
{
    AUTO_REF struct ref sweep = ref_find_sweep(reader, json_read_str(args, "sweep"));
    AUTO_YAML struct yaml_node *file = read_sweep_file(&reader->db, sweep.run);
    const struct yaml_node *outputs = yaml_get(file, "outputs");
    const struct yaml_node *model = yaml_get(file, "model");
    bool has_outputs = outputs != NULL && outputs->len > 0;
    bool has_model =
        model != NULL && (model->len > 0 || yaml_scalar_kind(model) != YAML_NULL);
    struct result result = { .reader = reader,
                             .response = json_object_with("state", "ready") };
    json_put(result.response, "outputs", json_object());
    put_array(result.response, "files");
    if (has_model) {
        read_registration(&result, sweep.run);
    }
    result.trial_run = choose_run(&result, sweep.run, has_outputs);
    put_trial(&result);
    if (result.trial == NULL) {
        set_state(&result, "missing", explain_no_result(reader, sweep.run));
    }
    if (result.trial != NULL && has_outputs) {
        put_outputs(&result, outputs);
        warn_of_pruned_best(&result, sweep.run);
    }
    if (result.trial != NULL && has_model) {
        put_model(&result);
        check_model_files(&result, model);
    }
    mem_free(result.model_cause);
    return result.response;
}
