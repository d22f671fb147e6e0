/* SPDX-License-Identifier: Apache-2.0 */
/* copy_study.c – imports a study's runs, and notes where they differ from the study. */
#include "mlflow/optuna/copy_study.h"

#include "base/json_reader.h"
#include "base/mem.h"
#include "mlflow/optuna/study_runs.h"
#include "project/points/import_rows.h"
#include "project/points/points_file.h"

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
    if (renumbered) {
        import_report_note(summary,
                           "the runs are numbered by start time; Optuna's "
                           "numbers are in their names and the tag optuna.number");
    }
}

static void note_objectives(const json_t *study, json_t *summary)
{
    const json_t *objectives = json_object_get(study, "objectives");
    for (size_t i = 1; i < json_array_size(objectives); i++) {
        AUTO_FREE char *key = study_objective_key(study, i);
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
    const struct map_str known = { 0 };
    const struct study_choice choice = { name, config->warn };
    enum err_code code = points_file_read(config->source, choice, &known, &file, err);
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
