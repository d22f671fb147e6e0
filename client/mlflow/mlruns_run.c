/* SPDX-License-Identifier: Apache-2.0 */
/* mlruns_run.c – runs and logged models as MLflow's files have them.
 * Owns which file holds what. Knows the numbers of MLflow's enums. Does not know where
 * histories and files come from. */
#include "client/mlflow/mlruns_internal.h"

#include <inttypes.h>
#include <math.h>
#include <string.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/num.h"
#include "base/str.h"
#include "base/sys/fsx.h"
#include "client/mlflow/meta.h"

/* A dataset's profile alone may have 16 MB. */
#define META_BYTES_MAX ((size_t)64 * 1024 * 1024)

/* The number of a name in a list that counts from 1; 0: unknown. */
static int64_t number_of(const char *name, const char *const *names, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        if (strcmp(names[i], name) == 0) {
            return (int64_t)i + 1;
        }
    }
    return 0;
}

static enum err_code put_meta(struct mlruns *mlruns,
                              const char *path,
                              const struct strbuf *meta,
                              struct err *err)
{
    return target_write(mlruns->target, path, strbuf_str(meta), err);
}

/* ---- inputs and outputs ---- */

/* MLflow looks a dataset up by the name of its folder, whatever that is. */
static char *dataset_id(const json_t *dataset)
{
    const char *name = json_text(dataset, "name");
    const char *digest = json_text(dataset, "digest");
    AUTO_FREE char *there = mem_printf("%s\n%s", name, digest);
    AUTO_FREE char *back = mem_printf("%s\n%s", digest, name);
    return mem_printf("%016" PRIx64 "%016" PRIx64, str_hash64(str_from(there)),
                      str_hash64(str_from(back)));
}

/* Datasets belong to the experiment; each run says which ones it was given. */
static enum err_code put_dataset(struct mlruns *mlruns,
                                 const struct mlruns_experiment *experiment,
                                 const json_t *input,
                                 struct err *err)
{
    const json_t *dataset = json_object_get(input, "dataset");
    AUTO_FREE char *id = dataset_id(dataset);
    AUTO_FREE char *shared =
        mem_printf("%s/datasets/%s/meta.yaml", experiment->folder, id);
    AUTO_FREE char *own = mem_printf("inputs/%s/meta.yaml", id);
    AUTO_STRBUF struct strbuf meta = STRBUF_INIT(META_BYTES_MAX);
    static const char *const members[] = { "digest", "name",   "profile",
                                           "schema", "source", "source_type" };
    for (size_t i = 0; i < ARRAY_LEN(members); i++) {
        meta_member(&meta, dataset, members[i]);
    }
    enum err_code code = target_put(mlruns->target, shared, strbuf_str(&meta), err);
    strbuf_reset(&meta);
    meta_text(&meta, "source_type", "DATASET");
    meta_text(&meta, "source_id", id);
    meta_text(&meta, "destination_type", "RUN");
    meta_text(&meta, "destination_id", id);
    meta_pairs(&meta, "tags", json_object_get(input, "tags"));
    return code == ERR_OK ? put_meta(mlruns, own, &meta, err) : code;
}

/* "inputs" or "outputs": which model goes in or comes out. */
static enum err_code put_model_link(struct mlruns *mlruns,
                                    const char *folder,
                                    const json_t *link,
                                    struct err *err)
{
    const char *id = json_text(link, "model_id");
    bool in = strcmp(folder, "inputs") == 0;
    AUTO_FREE char *path = mem_printf("%s/%s/meta.yaml", folder, id);
    AUTO_STRBUF struct strbuf meta = STRBUF_INIT(META_BYTES_MAX);
    meta_text(&meta, "source_type", in ? "MODEL" : "RUN_OUTPUT");
    meta_text(&meta, "source_id", id);
    meta_text(&meta, "destination_type", in ? "RUN" : "MODEL_OUTPUT");
    meta_text(&meta, "destination_id", id);
    meta_pairs(&meta, "tags", NULL);
    if (!in) {
        meta_number(&meta, "step", json_int(link, "step"));
    }
    return mlruns_forgive(mlruns, path, put_meta(mlruns, path, &meta, err), err);
}

static enum err_code put_links(struct mlruns *mlruns,
                               const struct mlruns_experiment *experiment,
                               const json_t *run,
                               struct err *err)
{
    const json_t *inputs = json_object_get(run, "inputs");
    const json_t *outputs = json_object_get(run, "outputs");
    const json_t *datasets = json_object_get(inputs, "dataset_inputs");
    const json_t *taken = json_object_get(inputs, "model_inputs");
    const json_t *made = json_object_get(outputs, "model_outputs");
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < json_array_size(datasets) && code == ERR_OK; i++) {
        code = put_dataset(mlruns, experiment, json_array_get(datasets, i), err);
    }
    for (size_t i = 0; i < json_array_size(taken) && code == ERR_OK; i++) {
        code = put_model_link(mlruns, "inputs", json_array_get(taken, i), err);
    }
    for (size_t i = 0; i < json_array_size(made) && code == ERR_OK; i++) {
        code = put_model_link(mlruns, "outputs", json_array_get(made, i), err);
    }
    return code;
}

/* ---- runs ---- */

static enum err_code
put_run_meta(struct mlruns *mlruns, const json_t *info, struct err *err)
{
    static const char *const statuses[] = { "RUNNING", "SCHEDULED", "FINISHED",
                                            "FAILED", "KILLED" };
    /* What older versions of MLflow want to see; tags have their own files. */
    static const char rest[] = "entry_point_name: \"\"\nsource_name: \"\"\n"
                               "source_type: 4\nsource_version: \"\"\ntags: []\n";
    AUTO_FREE char *uri = mlruns_uri(mlruns, json_text(info, "artifact_uri"));
    AUTO_STRBUF struct strbuf meta = STRBUF_INIT(META_BYTES_MAX);
    meta_text(&meta, "artifact_uri", uri);
    meta_member(&meta, info, "end_time");
    meta_member(&meta, info, "experiment_id");
    meta_member(&meta, info, "lifecycle_stage");
    meta_member(&meta, info, "run_id");
    meta_member(&meta, info, "run_name");
    meta_text(&meta, "run_uuid", json_text(info, "run_id"));
    meta_member(&meta, info, "start_time");
    meta_number(&meta, "status",
                number_of(json_text(info, "status"), statuses, ARRAY_LEN(statuses)));
    meta_member(&meta, info, "user_id");
    strbuf_adds(&meta, rest);
    return put_meta(mlruns, "meta.yaml", &meta, err);
}

enum err_code mlruns_begin_run(struct mlruns *mlruns,
                               const json_t *run,
                               const char *stamp,
                               enum target_found *found_out,
                               struct err *err)
{
    /* MLflow 3 takes no folder for a run that has not these. */
    static const char *const folders[] = { "metrics", "params", "artifacts" };
    const json_t *info = json_object_get(run, "info");
    const json_t *data = json_object_get(run, "data");
    const char *id = json_text(info, "run_id");
    const struct mlruns_experiment *experiment = mlruns_experiment_of(mlruns, info);
    if (experiment == NULL) {
        return err_set(err, ERR_STATE,
                       "run %s: its experiment was created during the export", id);
    }
    AUTO_FREE char *path = mem_printf("%s/%s", experiment->folder, id);
    AUTO_FREE char *whose = mem_printf("run %s", id);
    enum err_code code = mlruns_begin(mlruns, path, whose, stamp, found_out, err);
    if (code != ERR_OK || *found_out != TARGET_OPEN) {
        return code;
    }
    code = put_run_meta(mlruns, info, err);
    for (size_t i = 0; i < ARRAY_LEN(folders) && code == ERR_OK; i++) {
        code = target_make(mlruns->target, folders[i], err);
    }
    if (code != ERR_OK
        || mlruns_put_pairs(mlruns, "params", json_object_get(data, "params"), err)
               != ERR_OK
        || mlruns_put_pairs(mlruns, "tags", json_object_get(data, "tags"), err)
               != ERR_OK) {
        return err->code;
    }
    return put_links(mlruns, experiment, run, err);
}

/* "TIME VALUE STEP" */
static void add_numbers(const json_t *point, struct strbuf *out)
{
    double value = 0;
    char text[NUM_TEXT_SIZE];
    IGNORE_ERR(json_f64_value(json_object_get(point, "value"), &value),
               "points have numbers");
    num_format_f64(value, text);
    strbuf_addf(out, "%lld %s %lld", (long long)json_int(point, "timestamp"),
                isnan(value)   ? "nan"
                : isinf(value) ? (value > 0 ? "inf" : "-inf")
                               : text,
                (long long)json_int(point, "step"));
}

void mlruns_add_point(const json_t *point, struct strbuf *out)
{
    add_numbers(point, out);
    strbuf_addc(out, '\n');
}

/* ---- logged models ---- */

static enum err_code
put_model_meta(struct mlruns *mlruns, const json_t *model, struct err *err)
{
    static const char *const statuses[] = { "LOGGED_MODEL_PENDING",
                                            "LOGGED_MODEL_READY",
                                            "LOGGED_MODEL_UPLOAD_FAILED" };
    const json_t *info = json_object_get(model, "info");
    const json_t *data = json_object_get(model, "data");
    AUTO_FREE char *uri = mlruns_uri(mlruns, json_text(info, "artifact_uri"));
    AUTO_STRBUF struct strbuf meta = STRBUF_INIT(META_BYTES_MAX);
    meta_text(&meta, "artifact_location", uri);
    meta_number(&meta, "creation_timestamp", json_int(info, "creation_timestamp_ms"));
    meta_member(&meta, info, "experiment_id");
    meta_number(&meta, "last_updated_timestamp",
                json_int(info, "last_updated_timestamp_ms"));
    meta_text(&meta, "lifecycle_stage", "active");
    meta_member(&meta, info, "model_id");
    meta_text(&meta, "model_type", json_text(info, "model_type"));
    meta_member(&meta, info, "name");
    meta_pairs(&meta, "params", json_object_get(data, "params"));
    meta_member(&meta, info, "source_run_id");
    meta_number(&meta, "status",
                number_of(json_text(info, "status"), statuses, ARRAY_LEN(statuses)));
    meta_text(&meta, "status_message", NULL);
    return put_meta(mlruns, "meta.yaml", &meta, err);
}

/* With the run that measured it and, where a line can hold them, the data.
 * False: the dataset was dropped. */
static bool add_model_point(const json_t *point, struct strbuf *out)
{
    const char *name = json_text(point, "dataset_name");
    const char *digest = json_text(point, "dataset_digest");
    bool has_data = name[0] != '\0' && digest[0] != '\0'
                    && strpbrk(name, " \n\r") == NULL
                    && strpbrk(digest, " \n\r") == NULL;
    add_numbers(point, out);
    strbuf_addf(out, " %s%s%s%s%s\n", json_text(point, "run_id"), has_data ? " " : "",
                has_data ? name : "", has_data ? " " : "", has_data ? digest : "");
    return has_data || (name[0] == '\0' && digest[0] == '\0');
}

/* Points of one metric stand together. */
static enum err_code
put_model_metrics(struct mlruns *mlruns, const json_t *points, struct err *err)
{
    size_t len = json_array_size(points);
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < len && code == ERR_OK;) {
        const char *key = json_text(json_array_get(points, i), "key");
        AUTO_STRBUF struct strbuf lines = STRBUF_INIT(META_BYTES_MAX);
        AUTO_FD int fd = -1;
        bool complete = true;
        while (i < len
               && strcmp(json_text(json_array_get(points, i), "key"), key) == 0) {
            complete = add_model_point(json_array_get(points, i++), &lines) && complete;
        }
        if (!complete) {
            AUTO_FREE char *what = mem_printf("the dataset of metric '%s'", key);
            mlruns->config.report(
                mlruns->config.ctx, mlruns->whose, what,
                "MLflow's files need a name and a digest without spaces");
        }
        code = mlruns_open_metric(mlruns, key, &fd, err);
        if (code == ERR_OK && fd >= 0) {
            code = fsx_write_all(fd, lines.ptr, lines.len, err);
        }
    }
    return code;
}

enum err_code mlruns_begin_logged_model(struct mlruns *mlruns,
                                        const json_t *model,
                                        const char *stamp,
                                        enum target_found *found_out,
                                        struct err *err)
{
    const json_t *info = json_object_get(model, "info");
    const json_t *data = json_object_get(model, "data");
    const char *id = json_text(info, "model_id");
    const struct mlruns_experiment *experiment = mlruns_experiment_of(mlruns, info);
    if (experiment == NULL) {
        return err_set(err, ERR_STATE,
                       "model %s: its experiment was created during the export", id);
    }
    AUTO_FREE char *path = mem_printf("%s/models/%s", experiment->folder, id);
    AUTO_FREE char *whose = mem_printf("model %s", id);
    enum err_code code = mlruns_begin(mlruns, path, whose, stamp, found_out, err);
    if (code != ERR_OK || *found_out != TARGET_OPEN) {
        return code;
    }
    code = put_model_meta(mlruns, model, err);
    if (code == ERR_OK) { /* MLflow 2 reads them in meta.yaml, MLflow 3 here */
        code = mlruns_put_pairs(mlruns, "params", json_object_get(data, "params"), err);
    }
    if (code == ERR_OK) {
        code = put_model_metrics(mlruns, json_object_get(data, "metrics"), err);
    }
    return code == ERR_OK
               ? mlruns_put_pairs(mlruns, "tags", json_object_get(info, "tags"), err)
               : code;
}
