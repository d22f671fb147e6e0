/* SPDX-License-Identifier: Apache-2.0 */
/* import_mlflow.c – imports an MLflow store into a home: first the experiments with
 * their runs and logged models, then the registry, which refers to runs. */
#include "client/mlflow/import/import_mlflow.h"

#include <string.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "client/mlflow/import/import_internal.h"

/* Between lines of progress. */
#define PROGRESS_MS 3000

/* ---- JSON ---- */

int64_t import_number(const json_t *object, const char *name)
{
    int64_t number = 0;
    IGNORE_ERR(json_opt_i64(object, name, "", &number, NULL), "then it is 0");
    return number;
}

json_t *import_pairs_new(const json_t *theirs, const json_t *ours)
{
    size_t i = 0;
    json_t *pair = NULL;
    AUTO_JSON json_t *known = json_object();
    json_t *fresh = json_array();
    json_array_foreach(ours, i, pair)
    {
        json_copy_member(pair, "value", known, json_str(pair, "key"));
    }
    json_array_foreach(theirs, i, pair)
    {
        const char *key = json_str(pair, "key");
        const char *value = json_str(pair, "value");
        const char *here = key != NULL ? json_str(known, key) : NULL;
        if (here == NULL || strcmp(here, value != NULL ? value : "") != 0) {
            json_push(fresh, json_incref(pair));
        }
    }
    return fresh;
}

/* ---- what is said ---- */

void import_left_out(struct import *import, const char *what, const char *why)
{
    import->counts.skipped++;
    import->config->warn("%s was skipped: %s", what, why);
}

static void report(void *ctx, const char *what, const char *why)
{
    import_left_out(ctx, what, why);
}

void import_progress(struct import *import)
{
    const struct import_counts *counts = &import->counts;
    struct mono now = clock_mono();
    if (import->config->quiet || mono_before(now, import->say_next)) {
        return;
    }
    import->say_next = mono_add_ms(now, PROGRESS_MS);
    import->config->warn(
        "%llu runs, %llu points, %llu files so far",
        (unsigned long long)(counts->runs_new + counts->runs_more + counts->runs_same),
        (unsigned long long)counts->points, (unsigned long long)counts->files);
}

/* ---- what came of a write ---- */

/* Of a run that fails in several pieces the first is told. */
static void run_failed(struct import *import, const char *id, const char *why)
{
    if (map_str_set(&import->failed, str_from(id), import) == NULL) {
        AUTO_FREE char *what = mem_printf("run %s", id);
        import_left_out(import, what, why);
    }
}

static void
on_done(void *ctx, const struct tracker_note *note, enum err_code code, const char *why)
{
    struct import *import = ctx;
    bool failed = map_str_has(&import->failed, str_from(note->name));
    switch ((enum import_note)note->kind) {
    case IMPORT_NEW:
        import->counts.runs_new += code == ERR_OK && !failed ? 1 : 0;
        break;
    case IMPORT_MORE:
        import->counts.runs_more += code == ERR_OK && !failed ? 1 : 0;
        break;
    case IMPORT_FILE:
        import_file_done(import, code);
        break;
    case IMPORT_PIECE:
        break;
    case IMPORT_ENTRY:
        if (code != ERR_OK) {
            IGNORE_ERR(map_str_set(&import->failed, str_from(note->name), import)
                           != NULL,
                       "once");
            import_left_out(import, note->name, why);
        }
        return;
    }
    if (code != ERR_OK) {
        run_failed(import, note->name, why);
    }
}

/* ---- experiments ---- */

static bool is_chosen(const struct mlflow_import_config *config, const char *name)
{
    bool any = false;
    for (size_t i = 0; i < config->experiments_len; i++) {
        any = true;
        if (strcmp(config->experiments[i], name) == 0) {
            return true;
        }
    }
    return !any;
}

struct experiments {
    struct import *import;
    json_t *chosen;
};

static enum err_code choose(void *ctx, json_t *page, struct err *)
{
    struct experiments *experiments = ctx;
    size_t i = 0;
    json_t *experiment = NULL;
    json_array_foreach(page, i, experiment)
    {
        const char *name = json_str(experiment, "name");
        const char *id = json_str(experiment, "experiment_id");
        if (name == NULL || id == NULL) {
            AUTO_FREE char *what = mem_printf("experiment %s", id != NULL ? id : "?");
            import_left_out(experiments->import, what, "it has no name or no id");
        } else if (is_chosen(experiments->import->config, name)) {
            json_push(experiments->chosen, json_incref(experiment));
        }
    }
    return ERR_OK;
}

/* Each name that was given must be one. */
static enum err_code check_chosen(const struct mlflow_import_config *config,
                                  const json_t *chosen,
                                  struct err *err)
{
    for (size_t i = 0; i < config->experiments_len; i++) {
        size_t k = 0;
        size_t len = json_array_size(chosen);
        while (k < len
               && strcmp(json_str(json_array_get(chosen, k), "name"),
                         config->experiments[i])
                      != 0) {
            k++;
        }
        if (k == len) {
            return err_set(err, ERR_NOTFOUND, "the MLflow store has no experiment '%s'",
                           config->experiments[i]);
        }
    }
    return ERR_OK;
}

/* Its id here (owned). */
static enum err_code import_experiment(struct import *import,
                                       const json_t *experiment,
                                       char **id_out,
                                       struct err *err)
{
    static const char *const names[] = { "name", "experiment_id", "creation_time",
                                         "last_update_time", "tags" };
    const char *stage = json_str(experiment, "lifecycle_stage");
    AUTO_JSON json_t *answer = NULL;
    json_t *request = json_object();
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        json_copy_member(experiment, names[i], request, names[i]);
    }
    const char *location = json_str(experiment, "artifact_location");
    if (location != NULL && mlflow_is_elsewhere(location)) {
        json_copy_member(experiment, "artifact_location", request, "artifact_location");
    }
    json_put_bool(request, "deleted", stage != NULL && strcmp(stage, "deleted") == 0);
    enum err_code code =
        tracker_ask(import->tracker, EP_IMPORT_EXPERIMENT, request, &answer, err);
    if (code == ERR_OK) {
        *id_out = mem_strdup(json_str(answer, "experiment_id"));
    }
    return code;
}

static enum err_code
import_one(struct import *import, const json_t *experiment, struct err *err)
{
    struct err own = {};
    const char *id = json_str(experiment, "experiment_id");
    AUTO_FREE char *here = NULL;
    enum err_code code = ERR_OK;
    if (import->dry_run) {
        here = mem_strdup("0");
    } else {
        code = import_experiment(import, experiment, &here, &own);
    }
    if (code == ERR_INVALID || code == ERR_EXISTS) { /* of this one, not of the home */
        AUTO_FREE char *what =
            mem_printf("experiment '%s'", json_str(experiment, "name"));
        import_left_out(import, what, own.msg);
        return ERR_OK;
    }
    if (code != ERR_OK) {
        return err_set(err, code, "%s", own.msg);
    }
    import->counts.experiments++;
    code = import_runs(import, id, here, err);
    return code == ERR_OK ? import_logged_models(import, id, here, err) : code;
}

/* ---- all of it ---- */

static enum err_code
survey_source(struct import *import, const json_t *experiments, struct err *err)
{
    import->survey.partial = import->config->experiments_len > 0;
    import->survey.experiments = experiments;
    enum err_code code =
        import->source->ops->survey(import->source, &import->survey, err);
    import->survey.experiments = NULL;
    return code;
}

static enum err_code import_all(struct import *import, struct err *err)
{
    const struct mlflow_import_config *config = import->config;
    AUTO_JSON json_t *chosen = json_array();
    struct experiments experiments = { .import = import, .chosen = chosen };
    enum err_code code = import->source->ops->list(import->source, MLFLOW_EXPERIMENTS,
                                                   NULL, choose, &experiments, err);
    if (code == ERR_OK) {
        code = check_chosen(config, chosen, err);
    }
    if (code == ERR_OK) {
        code = survey_source(import, chosen, err);
    }
    for (size_t i = 0; i < json_array_size(chosen) && code == ERR_OK; i++) {
        code = import_one(import, json_array_get(chosen, i), err);
    }
    if (code == ERR_OK) { /* the registry asks where files of runs are */
        code = tracker_flush(import->tracker, err);
    }
    if (code == ERR_OK && config->experiments_len == 0) {
        code = import_registry(import, err);
    }
    if (code == ERR_OK) {
        code = tracker_flush(import->tracker, err);
    }
    return code == ERR_OK && import->file_err.code != ERR_OK
               ? err_set(err, import->file_err.code, "%s", import->file_err.msg)
               : code;
}

static void import_fini(struct import *import)
{
    import_files_end(import);
    tracker_close(import->tracker);
    mlflow_source_close(import->source);
    map_str_fini(&import->failed);
    map_str_fini(&import->seen);
    json_decref(import->tagged_highest);
}

static enum err_code open_both(struct import *import, struct err *err)
{
    const struct mlflow_config source = { .place = import->config->source,
                                          .artifacts = import->config->artifacts,
                                          .report = report,
                                          .report_ctx = import };
    const struct tracker_config tracker = { .home = import->home,
                                            .only_read = import->dry_run,
                                            .done = on_done,
                                            .ctx = import };
    enum err_code code =
        source.artifacts != NULL && !fsx_is_dir(source.artifacts) ? err_set(
            err, ERR_NOTFOUND, "--artifacts: no directory '%s'", source.artifacts)
                                                                  : ERR_OK;
    if (code == ERR_OK && import->source == NULL) {
        code = mlflow_source_open(&source, &import->source, err);
    }
    return code == ERR_OK ? tracker_open(&tracker, &import->tracker, err) : code;
}

enum err_code mlflow_import(const struct mlflow_import_config *config,
                            json_t **summary_out,
                            struct err *err)
{
    struct import import = { .config = config,
                             .source = config->opened,
                             .home = config->home,
                             .dry_run = config->dry_run,
                             .tagged_highest = json_object(),
                             .say_next = mono_add_ms(clock_mono(), PROGRESS_MS) };
    map_str_init(&import.failed);
    map_str_init(&import.seen);
    enum err_code code = open_both(&import, err);
    if (code == ERR_OK) {
        code = import_all(&import, err);
    }
    if (code == ERR_OK) {
        import_warn(&import);
        *summary_out = import_summary(&import);
    } else if (import.counts.runs_new + import.counts.runs_more > 0) {
        (void)err_set(err, code, "%s; repeat the command to resume", err->msg);
    }
    import_fini(&import);
    return code;
}
