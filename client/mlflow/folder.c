/* SPDX-License-Identifier: Apache-2.0 */
/* folder.c – reads MLflow's folder mlruns: experiments, runs and histories of metrics.
 *
 *   ID/meta.yaml, tags/             an experiment; deleted ones are in .trash
 *   ID/RUN/meta.yaml, params/ tags/ metrics/ inputs/ outputs/
 *   ID/datasets/DATASET/meta.yaml   what inputs name
 *   models/, ID/models/             see folder_registry.c
 *
 * Names come from the folders' names, not from what is written in them. */
#include "client/mlflow/folder_internal.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/num.h"
#include "base/sys/beneath.h"
#include "base/sys/fsx.h"
#include "base/text.h"

/* Points handed on at once. */
#define CHUNK 4096
/* "TIME VALUE STEP", and two names that we do not read, of a dataset. */
#define LINE_MAX_BYTES 2048

static struct mlflow_folder *folder_of(struct mlflow_source *source)
{
    return (struct mlflow_folder *)(void *)source;
}

/* ---- metrics ---- */

static bool parse_line(struct str line, struct history_point *out)
{
    struct str rest = str_trim(line);
    struct str parts[3] = { { 0 } };
    for (size_t i = 0; i < ARRAY_LEN(parts); i++) {
        IGNORE_ERR(!str_split_next(&rest, ' ', &parts[i]),
                   "the first ones had no step");
    }
    out->step = 0;
    return num_parse_i64(parts[0], &out->time_ms) == ERR_OK
           && num_parse_f64_ext(parts[1], &out->value) == ERR_OK
           && (parts[2].len == 0 || num_parse_i64(parts[2], &out->step) == ERR_OK);
}

/* Calls fn for the points of one file, in pieces; a line that is none ends it. */
static enum err_code read_points(struct mlflow_folder *self,
                                 const char *path,
                                 size_t at,
                                 mlflow_points_fn fn,
                                 void *ctx,
                                 struct err *err)
{
    char line[LINE_MAX_BYTES];
    size_t len = 0;
    size_t number = 0;
    enum err_code code = ERR_OK;
    AUTO_FREE struct history_point *points = mem_alloc_array(CHUNK, sizeof *points);
    AUTO_FD int fd = beneath_open(self->root, path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    FILE *file = fd >= 0 ? fdopen(fd, "r") : NULL;
    if (file == NULL) {
        return err_set_errno(err, errno, "cannot open '%s'", path);
    }
    fd = -1; /* the stream's now */
    while (code == ERR_OK && fgets(line, sizeof line, file) != NULL) {
        number++;
        if (!parse_line(str_from(line), &points[len])) {
            code = err_set(err, ERR_INVALID,
                           "%s:%zu: expected a time, a value and a step", path, number);
            break;
        }
        if (++len == CHUNK) {
            code = fn(ctx, at, points, len, err);
            len = 0;
        }
    }
    fclose(file);
    return code == ERR_OK && len > 0 ? fn(ctx, at, points, len, err) : code;
}

/* MLflow's order of a run's points; a NaN counts as 0. */
static bool is_later(const struct history_point *a, const struct history_point *b)
{
    double x = a->value != a->value ? 0.0 : a->value;
    double y = b->value != b->value ? 0.0 : b->value;
    return a->step != b->step         ? a->step > b->step
           : a->time_ms != b->time_ms ? a->time_ms > b->time_ms
                                      : x > y;
}

struct latest {
    struct history_point point;
    bool any;
};

static enum err_code keep_latest(
    void *ctx, size_t, const struct history_point *points, size_t len, struct err *)
{
    struct latest *latest = ctx;
    for (size_t i = 0; i < len; i++) {
        if (!latest->any || is_later(&points[i], &latest->point)) {
            *latest = (struct latest){ .point = points[i], .any = true };
        }
    }
    return ERR_OK;
}

static enum err_code latest_metrics(struct mlflow_folder *self,
                                    const char *run,
                                    json_t *data,
                                    struct err *err)
{
    struct mlflow_paths CLEANUP(mlflow_paths_fini) names = {};
    AUTO_FREE char *folder = mlflow_path_below(run, "metrics");
    json_t *metrics = json_array();
    enum err_code code = ERR_OK;
    json_put(data, "metrics", metrics);
    folder_names(self, folder, &names);
    for (size_t i = 0; i < names.items.len && code == ERR_OK; i++) {
        struct latest latest = { .any = false };
        AUTO_FREE char *path = mlflow_path_below(folder, names.items.ptr[i]);
        code = read_points(self, path, 0, keep_latest, &latest, err);
        if (latest.any) {
            mlflow_push_metric(metrics, names.items.ptr[i], &latest.point);
        }
    }
    return code;
}

/* Tells errors of whoever gets the points from those of the file. */
struct reading {
    mlflow_points_fn fn;
    void *ctx;
    enum err_code stopped;
};

static enum err_code pass_on(void *ctx,
                             size_t at,
                             const struct history_point *points,
                             size_t len,
                             struct err *err)
{
    struct reading *reading = ctx;
    reading->stopped = reading->fn(reading->ctx, at, points, len, err);
    return reading->stopped;
}

static enum err_code points(struct mlflow_source *source,
                            const struct mlflow_metric *metrics,
                            size_t len,
                            mlflow_points_fn fn,
                            void *ctx,
                            struct err *err)
{
    struct mlflow_folder *self = folder_of(source);
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < len && code == ERR_OK; i++) {
        AUTO_FREE char *experiment = folder_experiment(self, metrics[i].experiment_id);
        AUTO_FREE char *path = mem_printf("%s/%s/metrics/%s", experiment,
                                          metrics[i].run_id, metrics[i].key);
        struct reading reading = { .fn = fn, .ctx = ctx };
        struct err own = {};
        if (read_points(self, path, i, pass_on, &reading, &own) != ERR_OK
            && reading.stopped == ERR_OK) {
            reading.stopped = fn(ctx, i, NULL, 0, &own);
        }
        code = reading.stopped;
        if (code != ERR_OK) {
            (void)err_set(err, code, "%s", own.msg);
        }
    }
    return code;
}

/* ---- inputs and outputs ---- */

/* A dataset of the experiment, or a logged model. */
static void push_input(struct mlflow_folder *self,
                       const char *experiment,
                       const json_t *meta,
                       json_t *inputs)
{
    json_t *dataset = NULL;
    json_t *input = json_object();
    const char *id = json_str(meta, "source_id");
    if (id != NULL && strncmp(id, "m-", 2) == 0) {
        json_put_str(input, "model_id", id);
        json_push(json_object_get(inputs, "model_inputs"), input);
        return;
    }
    AUTO_FREE char *source =
        mem_printf("%s/datasets/%s", experiment, id != NULL ? id : "");
    struct err why = {};
    if (folder_meta(self, source, &dataset, &why) != ERR_OK) {
        mlflow_report(&self->source, "a dataset input", why.msg);
        json_decref(input);
        return;
    }
    json_put(input, "dataset", dataset);
    json_put(input, "tags", json_pairs(json_object_get(meta, "tags"), "key", "value"));
    json_push(json_object_get(inputs, "dataset_inputs"), input);
}

/* What the run was given. */
static enum err_code add_inputs(struct mlflow_folder *self,
                                const char *experiment,
                                const char *run,
                                json_t *object,
                                struct err *err)
{
    struct mlflow_paths CLEANUP(mlflow_paths_fini) names = {};
    AUTO_FREE char *folder = mlflow_path_below(run, "inputs");
    json_t *inputs = json_object();
    enum err_code code = ERR_OK;
    json_put(inputs, "dataset_inputs", json_array());
    json_put(inputs, "model_inputs", json_array());
    json_put(object, "inputs", inputs);
    folder_list(self, folder, &names);
    for (size_t i = 0; i < names.items.len && code == ERR_OK; i++) {
        AUTO_JSON json_t *meta = NULL;
        AUTO_FREE char *path = mlflow_path_below(folder, names.items.ptr[i]);
        code = folder_meta(self, path, &meta, err);
        if (code == ERR_OK) {
            push_input(self, experiment, meta, inputs);
        }
    }
    return code;
}

static void add_outputs(struct mlflow_folder *self, const char *run, json_t *object)
{
    struct mlflow_paths CLEANUP(mlflow_paths_fini) names = {};
    AUTO_FREE char *folder = mlflow_path_below(run, "outputs");
    json_t *models = json_array();
    json_t *holder = json_object();
    json_put(holder, "model_outputs", models);
    json_put(object, "outputs", holder);
    folder_list(self, folder, &names);
    for (size_t i = 0; i < names.items.len; i++) {
        AUTO_JSON json_t *meta = NULL;
        int64_t step = 0;
        AUTO_FREE char *path = mlflow_path_below(folder, names.items.ptr[i]);
        struct err why = {};
        if (folder_meta(self, path, &meta, &why) != ERR_OK) {
            mlflow_report(&self->source, "a model output", why.msg);
        } else {
            IGNORE_ERR(json_opt_i64(meta, "step", "", &step, NULL), "then it is 0");
            json_t *model = json_object_with("model_id", names.items.ptr[i]);
            json_put_i64(model, "step", step);
            json_push(models, model);
        }
    }
}

/* ---- runs and experiments ---- */

static enum err_code read_run(struct mlflow_folder *self,
                              const char *experiment,
                              const char *id,
                              json_t **out,
                              struct err *err)
{
    static const char *const statuses[] = { "RUNNING", "SCHEDULED", "FINISHED",
                                            "FAILED", "KILLED" };
    AUTO_FREE char *path = mlflow_path_below(experiment, id);
    AUTO_JSON json_t *run = json_object();
    json_t *info = NULL;
    json_t *data = json_object();
    json_t *params = NULL;
    json_t *tags = NULL;
    json_put(run, "data", data);
    if (folder_meta(self, path, &info, err) != ERR_OK) {
        return err->code;
    }
    json_put(run, "info", info);
    json_put_str(info, "run_id", id);
    mlflow_name_number(info, "status", statuses, ARRAY_LEN(statuses));
    if (folder_pairs(self, path, "params", &params, err) != ERR_OK) {
        return err->code;
    }
    json_put(data, "params", params);
    if (folder_pairs(self, path, "tags", &tags, err) != ERR_OK) {
        return err->code;
    }
    json_put(data, "tags", tags);
    if (latest_metrics(self, path, data, err) != ERR_OK
        || add_inputs(self, experiment, path, run, err) != ERR_OK) {
        return err->code;
    }
    add_outputs(self, path, run);
    *out = mem_take(&run);
    return ERR_OK;
}

/* Other folders of an experiment. */
static bool is_run(const char *name)
{
    return strcmp(name, "datasets") != 0 && strcmp(name, "models") != 0
           && strcmp(name, "tags") != 0 && strcmp(name, "traces") != 0;
}

static enum err_code list_runs(struct mlflow_folder *self,
                               const char *experiment_id,
                               const struct mlflow_pager *pager,
                               struct err *err)
{
    struct mlflow_paths CLEANUP(mlflow_paths_fini) names = {};
    AUTO_FREE char *experiment = folder_experiment(self, experiment_id);
    enum err_code code = ERR_OK;
    size_t at = 0;
    folder_list(self, experiment, &names);
    while (at < names.items.len && code == ERR_OK) {
        AUTO_JSON json_t *page = json_array();
        for (; at < names.items.len && json_array_size(page) < MLFLOW_PAGE; at++) {
            struct err why = {};
            json_t *run = NULL;
            const char *id = names.items.ptr[at];
            if (!is_run(id)) {
                continue;
            }
            if (read_run(self, experiment, id, &run, &why) == ERR_OK) {
                json_push(page, run);
            } else {
                AUTO_FREE char *what = mem_printf("run %s", id);
                mlflow_report(&self->source, what, why.msg);
            }
        }
        code = mlflow_pages(pager, page, err);
    }
    return code;
}

static void
read_experiment(struct mlflow_folder *self, const char *path, json_t *experiments)
{
    struct err why = {};
    json_t *tags = NULL;
    AUTO_JSON json_t *meta = NULL;
    enum err_code code = folder_meta(self, path, &meta, &why);
    if (code == ERR_OK) {
        code = folder_pairs(self, path, "tags", &tags, &why);
    }
    if (code != ERR_OK) {
        AUTO_FREE char *what = mem_printf("experiment %s", path);
        mlflow_report(&self->source, what, why.msg);
        return;
    }
    json_put_str(meta, "experiment_id", text_base_name(path));
    json_put(meta, "tags", tags);
    json_push(experiments, mem_take(&meta));
}

static void list_experiments(struct mlflow_folder *self, json_t *experiments)
{
    static const char *const folders[] = { "", ".trash" };
    for (size_t i = 0; i < ARRAY_LEN(folders); i++) {
        struct mlflow_paths CLEANUP(mlflow_paths_fini) names = {};
        folder_list(self, folders[i], &names);
        for (size_t k = 0; k < names.items.len; k++) {
            AUTO_FREE char *path = mlflow_path_below(folders[i], names.items.ptr[k]);
            read_experiment(self, path, experiments);
        }
    }
}

/* ---- the interface ---- */

static enum err_code list(struct mlflow_source *source,
                          enum mlflow_kind kind,
                          const char *experiment_id,
                          mlflow_page_fn fn,
                          void *ctx,
                          struct err *err)
{
    struct mlflow_folder *self = folder_of(source);
    const struct mlflow_pager pager = { .fn = fn, .ctx = ctx };
    AUTO_JSON json_t *objects = json_array();
    switch (kind) {
    case MLFLOW_RUNS:
        return list_runs(self, experiment_id, &pager, err);
    case MLFLOW_EXPERIMENTS:
        list_experiments(self, objects);
        break;
    case MLFLOW_LOGGED_MODELS:
        folder_logged_models(self, experiment_id, objects);
        break;
    case MLFLOW_MODELS:
        folder_models(self, objects);
        break;
    case MLFLOW_VERSIONS:
        folder_versions(self, objects);
        break;
    }
    return mlflow_pages(&pager, objects, err);
}

static enum err_code files(struct mlflow_source *source,
                           const struct mlflow_holder *holders,
                           size_t len,
                           const struct mlflow_files_fns *fns,
                           struct err *err)
{
    return mlflow_local_files(source, &folder_of(source)->roots, holders, len, fns,
                              err);
}

static void close_folder(struct mlflow_source *source)
{
    struct mlflow_folder *self = folder_of(source);
    fsx_fd_cleanup(&self->root);
    mlflow_roots_fini(&self->roots);
    mem_free(self);
}

/* People name the folder in which a store lies, or the mlruns beside a database, which
 * has only its artifacts. */
static enum err_code refuse(const char *place, struct err *err)
{
    static const char *const nearby[] = { "mlflow.db", "mlruns", "../mlflow.db" };
    for (size_t i = 0; i < ARRAY_LEN(nearby); i++) {
        AUTO_FREE char *path = fsx_path_join(place, nearby[i]);
        AUTO_FREE char *real = NULL;
        if (fsx_real_path(path, &real, NULL) == ERR_OK) {
            return err_set(err, ERR_INVALID,
                           "'%s' is not an MLflow directory, did you mean '%s'?", place,
                           real);
        }
    }
    return err_set(err, ERR_INVALID,
                   "'%s' is not an MLflow directory: it has no experiment (a "
                   "subdirectory with meta.yaml)",
                   place);
}

enum err_code mlflow_open_folder(const struct mlflow_config *config,
                                 struct mlflow_source **out,
                                 struct err *err)
{
    static const struct mlflow_source_ops ops = { .survey = folder_survey,
                                                  .list = list,
                                                  .points = points,
                                                  .files = files,
                                                  .close = close_folder };
    struct mlflow_paths CLEANUP(mlflow_paths_fini) names = {};
    struct mlflow_folder *self = mem_alloc(sizeof *self);
    self->source.ops = &ops;
    self->roots = mlflow_roots_beside(config);
    self->root = open(config->place, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    enum err_code code =
        self->root >= 0
            ? ERR_OK
            : err_set_errno(err, errno, "cannot open directory '%s'", config->place);
    if (code == ERR_OK) {
        folder_list(self, "", &names);
    }
    if (code == ERR_OK && names.items.len == 0) {
        code = refuse(config->place, err);
    }
    if (code != ERR_OK) {
        close_folder(&self->source);
        return code;
    }
    *out = &self->source;
    return ERR_OK;
}
