/* SPDX-License-Identifier: Apache-2.0 */
/* copy_study.c – imports a study's runs, and notes where they differ from the study. */
#include "client/mlflow/optuna/copy_study.h"

#include "base/base.h"
#include "base/json_reader.h"
#include "client/mlflow/import/tracker.h"
#include "client/mlflow/optuna/study_runs.h"
#include "client/points/points.h"
#include "core/optuna_tags.h"
#include "store/stmt.h"
#include "store/track/track.h"

/* The last four digits of the run ids tell the copies apart. */
#define COPIES_MAX 0xffffu

/* ---- earlier copies ---- */

/* The run of a study or trial in the home; owned. NULL: there is none. */
static json_t *find_run(struct tracker *tracker, const json_t *owner)
{
    AUTO_JSON json_t *response = NULL;
    json_t *request = json_object_with("run_id", json_text(owner, "id"));
    return tracker_read(tracker, EP_RUN_GET, request, &response, NULL) == ERR_OK
               ? json_incref(json_object_get(response, "run"))
               : NULL;
}

/* The first trial whose run in the home has other contents; NULL: none. If the copy had
 * ended before the study began, its name was used again, and all trials differ. */
static const json_t *find_conflict(struct tracker *tracker, const json_t *study)
{
    const json_t *trials = json_object_get(study, "trials");
    AUTO_JSON json_t *parent = find_run(tracker, study);
    int64_t copy_end_ms = json_int(json_object_get(parent, "info"), "end_time");
    bool is_later = copy_end_ms > 0;
    for (size_t i = 0; i < json_array_size(trials); i++) {
        const json_t *trial = json_array_get(trials, i);
        AUTO_JSON json_t *run = find_run(tracker, trial);
        const json_t *tags = json_object_get(json_object_get(run, "data"), "tags");
        const char *digest = track_tag_value(tags, TAG_OPTUNA_DIGEST);
        if (digest != NULL && study_trial_has_ended(trial)
            && strcmp(digest, json_text(trial, "digest")) != 0) {
            return trial;
        }
        int64_t end_ms = json_int(trial, "end_time");
        is_later = is_later && run == NULL && (end_ms == 0 || end_ms > copy_end_ms);
    }
    return is_later ? json_array_get(trials, 0) : NULL;
}

static void set_copy_id(json_t *owner, unsigned copy)
{
    AUTO_FREE char *id = mem_printf("%.28s%04x", json_text(owner, "id"), copy);
    json_put_str(owner, "id", id);
}

/* Logged values cannot be replaced, so a study that contradicts its earlier copy gets
 * the ids and the name of the first copy that it does not contradict. */
static enum err_code choose_copy(const char *home, json_t *study, struct err *err)
{
    const struct tracker_config config = { .home = home, .only_read = true };
    const json_t *trials = json_object_get(study, "trials");
    struct tracker *tracker = NULL;
    unsigned copy = 1;
    enum err_code code = tracker_open(&config, &tracker, err);
    const json_t *conflict = code == ERR_OK ? find_conflict(tracker, study) : NULL;
    for (bool differs = conflict != NULL; differs && copy < COPIES_MAX;
         differs = find_conflict(tracker, study) != NULL) {
        set_copy_id(study, ++copy);
        for (size_t i = 0; i < json_array_size(trials); i++) {
            set_copy_id(json_array_get(trials, i), copy);
        }
    }
    tracker_close(tracker);
    if (conflict != NULL) {
        const char *first = json_text(study, "optuna_study");
        AUTO_FREE char *name = mem_printf("%s-%u", first, copy);
        import_report_note(study,
                           "warning: the objectives or trial %lld differ from the "
                           "earlier copy '%s', which is unchanged; this copy is '%s'",
                           (long long)json_int(conflict, "number"), first, name);
        json_put_str(study, "optuna_study", name);
    }
    return code;
}

/* ---- copying ---- */

static void note_trials(const json_t *study, json_t *summary)
{
    const json_t *trials = json_object_get(study, "trials");
    size_t unfinished = 0;
    size_t infeasible = 0;
    bool renumbered = false;
    int64_t start_ms = 0;
    for (size_t i = 0; i < json_array_size(trials); i++) {
        const json_t *trial = json_array_get(trials, i);
        if (!study_trial_has_ended(trial)) {
            unfinished++;
            continue;
        }
        infeasible += optuna_trial_is_infeasible(trial) ? 1 : 0;
        renumbered = renumbered || json_int(trial, "start_time") < start_ms
                     || json_int(trial, "number") != (json_int_t)(i - unfinished);
        start_ms = json_int(trial, "start_time");
    }
    json_put_i64(summary, "unfinished", (int64_t)unfinished);
    if (unfinished > 0) {
        import_report_note(summary, "skipped %zu running or waiting trial%s",
                           unfinished, unfinished == 1 ? "" : "s");
    }
    if (infeasible > 0) {
        import_report_note(summary,
                           "%zu trial%s a constraint and will not be ranked: the "
                           "results are in the metrics " STUDY_INFEASIBLE_PREFIX "NAME",
                           infeasible, infeasible == 1 ? " violates" : "s violate");
    }
    if (renumbered && json_str(json_array_get(trials, 0), "name") == NULL) {
        import_report_note(summary,
                           "the runs are numbered by start time; Optuna's "
                           "numbers are in their names and the tag optuna.number");
    }
}

static void note_objectives(const json_t *study, json_t *summary)
{
    const json_t *objectives = json_object_get(study, "objectives");
    for (size_t i = 1; i < json_array_size(objectives); i++) {
        const char *key = study_objective_key(study, i);
        import_report_note(summary,
                           "the runs are ranked by the first objective only; for "
                           "objective %zu, pass --metric '%s' --goal %s",
                           i + 1, key,
                           json_text(json_array_get(objectives, i), "goal"));
    }
}

enum err_code copy_study(const struct mlflow_import_config *config,
                         const char *name,
                         json_t **summary_out,
                         struct err *err)
{
    AUTO_POINTS_FILE struct points_file file = { .study = NULL };
    const struct map_str known = {};
    const struct study_choice choice = { name, config->warn, false };
    AUTO_JSON json_t *experiments = ray_find_experiments(config->source);
    enum err_code code =
        experiments != NULL
            ? ray_read_study(experiments, name, &file.study, err)
            : points_file_read(config->source, choice, &known, NULL, &file, err);
    if (code != ERR_OK) {
        return code;
    }
    if (file.study == NULL) {
        return err_set(
            err, ERR_USAGE,
            "'%s' is not an Optuna storage: a table of results needs a sweep, "
            "as in winnow import SWEEP FILE",
            config->source);
    }
    study_repair_names(file.study);
    code = choose_copy(config->home, file.study, err);
    if (code != ERR_OK) {
        return code;
    }
    struct mlflow_import_config of_study = *config;
    of_study.opened = study_runs_open(file.study);
    code = mlflow_import(&of_study, summary_out, err);
    if (code == ERR_OK) {
        json_copy_member(file.study, "id", *summary_out, "id");
        json_copy_member(file.study, "optuna_study", *summary_out, "name");
        json_copy_member(file.study, "notes", *summary_out, "notes");
        note_trials(file.study, *summary_out);
        note_objectives(file.study, *summary_out);
    }
    return code;
}

json_t *list_studies(const char *path)
{
    static const char sql[] = "SELECT study_name FROM studies "
                              "WHERE study_id IN (SELECT study_id FROM trials)";
    struct db db = { .raw = NULL };
    struct stmt row;
    json_t *names = NULL;
    AUTO_JSON json_t *experiments = ray_find_experiments(path);
    if (experiments != NULL) {
        names = json_array();
        for (void *at = json_object_iter(experiments); at != NULL;
             at = json_object_iter_next(experiments, at)) {
            json_push(names, json_string(json_object_iter_key(at)));
        }
        return names;
    }
    if (db_open(&db, path, true, NULL) == ERR_OK
        && db_exec(&db, "PRAGMA trusted_schema = OFF", NULL) == ERR_OK
        && stmt_open(&row, &db, sql, NULL) == ERR_OK) {
        names = json_array();
        while (stmt_next(&row)) {
            json_t *name = json_string(col_text(&row, 0));
            if (name != NULL) {
                json_push(names, name);
            }
        }
        stmt_close(&row);
    }
    db_close(&db);
    return names;
}
