/* SPDX-License-Identifier: Apache-2.0 */
/* folder_registry.c – registered models and logged models of an mlruns folder:
 *
 *   models/NAME/meta.yaml, tags/, version-N/meta.yaml, version-N/tags/
 *   ID/models/m-…/meta.yaml, params/, tags/     logged models of experiment ID
 */
#include "client/mlflow/folder_internal.h"

#include <string.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/num.h"
#include "base/str.h"
#include "client/mlflow/registry_words.h"

#define MODELS  "models"
#define VERSION "version-"

/* meta.yaml with the tags beside it; reported when it cannot be read: NULL. */
static json_t *read_tagged(struct mlflow_folder *self, const char *path)
{
    struct err why = {};
    AUTO_JSON json_t *meta = NULL;
    json_t *tags = NULL;
    enum err_code code = folder_meta(self, path, &meta, &why);
    if (code == ERR_OK) {
        code = folder_pairs(self, path, "tags", &tags, &why);
    }
    if (code != ERR_OK) {
        mlflow_report(&self->source, path, why.msg);
        return NULL;
    }
    json_put(meta, "tags", tags);
    return mem_take(&meta);
}

/* A deleted version keeps its directory. */
static int64_t highest_version(struct mlflow_folder *self, const char *model)
{
    int64_t highest = 0;
    AUTO_DIR struct dir dir = mlflow_open_dir(self->root, model);
    while (dir_next(&dir)) {
        int64_t number = 0;
        if (strncmp(dir.name, VERSION, strlen(VERSION)) == 0
            && num_parse_i64(str_from(dir.name + strlen(VERSION)), &number) == ERR_OK
            && number > highest) {
            highest = number;
        }
    }
    return highest;
}

void folder_models(struct mlflow_folder *self, json_t *models)
{
    struct mlflow_paths CLEANUP(mlflow_paths_fini) names = {};
    folder_list(self, MODELS, &names);
    for (size_t i = 0; i < names.items.len; i++) {
        AUTO_FREE char *path = mlflow_path_below(MODELS, names.items.ptr[i]);
        json_t *model = read_tagged(self, path);
        if (model != NULL) {
            json_put_str(model, "name", names.items.ptr[i]);
            json_put(model, "aliases",
                     json_pairs(json_object_get(model, "aliases"), "alias", "version"));
            json_put_i64(model, "highest_version", highest_version(self, path));
            json_push(models, model);
        }
    }
}

static void add_versions(struct mlflow_folder *self, const char *name, json_t *versions)
{
    struct mlflow_paths CLEANUP(mlflow_paths_fini) names = {};
    AUTO_FREE char *folder = mlflow_path_below(MODELS, name);
    folder_list(self, folder, &names);
    for (size_t i = 0; i < names.items.len; i++) {
        const char *number = names.items.ptr[i] + strlen(VERSION);
        AUTO_FREE char *path = mlflow_path_below(folder, names.items.ptr[i]);
        json_t *version = strncmp(names.items.ptr[i], VERSION, strlen(VERSION)) == 0
                              ? read_tagged(self, path)
                              : NULL;
        if (version == NULL
            || strcmp(json_text(version, "current_stage"), MLFLOW_STAGE_DELETED) == 0) {
            json_decref(version);
            continue;
        }
        json_put_str(version, "name", name);
        json_put_str(version, "version", number);
        json_push(versions, version);
    }
}

void folder_versions(struct mlflow_folder *self, json_t *versions)
{
    struct mlflow_paths CLEANUP(mlflow_paths_fini) names = {};
    folder_list(self, MODELS, &names);
    for (size_t i = 0; i < names.items.len; i++) {
        add_versions(self, names.items.ptr[i], versions);
    }
}

/* "TIME VALUE STEP RUN" and perhaps the name and digest of a dataset. */
static json_t *metric_of_line(const char *key, struct str line)
{
    static const char *const names[] = {
        "timestamp", "value", "step", "run_id", "dataset_name", "dataset_digest"
    };
    struct str part;
    json_t *metric = json_object_with("key", key);
    for (size_t i = 0; i < ARRAY_LEN(names) && str_split_next(&line, ' ', &part); i++) {
        double value = 0.0;
        int64_t number = 0;
        AUTO_FREE char *text = mem_strndup(part.ptr, part.len);
        if (i == 1 && num_parse_f64_ext(part, &value) == ERR_OK) {
            json_put_f64(metric, names[i], value);
        } else if (i < 3 && num_parse_i64(part, &number) == ERR_OK) {
            json_put_i64(metric, names[i], number);
        } else {
            json_put_str(metric, names[i], text);
        }
    }
    return metric;
}

/* Of each file below metrics/ all lines. */
static json_t *metrics_of(struct mlflow_folder *self, const char *path)
{
    size_t i = 0;
    json_t *file = NULL;
    AUTO_JSON json_t *files = NULL;
    json_t *metrics = json_array();
    struct err why = {};
    if (folder_pairs(self, path, "metrics", &files, &why) != ERR_OK) {
        mlflow_report(&self->source, "a logged model's metric history", why.msg);
    }
    json_array_foreach(files, i, file)
    {
        struct str line;
        struct str rest = str_from(json_str(file, "value"));
        while (str_split_next(&rest, '\n', &line)) {
            const char *key = json_str(file, "key");
            if (line.len > 0) {
                json_push(metrics, metric_of_line(key, line));
            }
        }
    }
    return metrics;
}

static void rename_member(json_t *object, const char *from, const char *to)
{
    json_t *value = json_object_get(object, from);
    if (value != NULL) {
        json_put(object, to, json_incref(value));
    }
}

void folder_logged_models(struct mlflow_folder *self,
                          const char *experiment_id,
                          json_t *models)
{
    struct mlflow_paths CLEANUP(mlflow_paths_fini) names = {};
    AUTO_FREE char *experiment = folder_experiment(self, experiment_id);
    AUTO_FREE char *folder = mlflow_path_below(experiment, MODELS);
    folder_list(self, folder, &names);
    for (size_t i = 0; i < names.items.len; i++) {
        json_t *params = NULL;
        AUTO_FREE char *path = mlflow_path_below(folder, names.items.ptr[i]);
        json_t *info = read_tagged(self, path);
        struct err why = {};
        bool wanted = info != NULL && !folder_is_deleted(info);
        if (wanted && folder_pairs(self, path, "params", &params, &why) != ERR_OK) {
            mlflow_report(&self->source, path, why.msg);
        } else if (wanted) {
            json_t *model = json_object();
            json_t *data = json_object();
            json_put_str(info, "model_id", names.items.ptr[i]);
            rename_member(info, "artifact_location", "artifact_uri");
            rename_member(info, "creation_timestamp", "creation_timestamp_ms");
            rename_member(info, "last_updated_timestamp", "last_updated_timestamp_ms");
            mlflow_name_model_status(info);
            json_put(data, "params", params);
            json_put(data, "metrics", metrics_of(self, path));
            json_put(model, "info", json_incref(info));
            json_put(model, "data", data);
            json_push(models, model);
        }
        json_decref(info);
    }
}
