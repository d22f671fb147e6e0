/* SPDX-License-Identifier: Apache-2.0 */
/* folder_survey.c – finds the contents of an mlruns directory that an import does not
 * copy.
 *
 * Each level of the layout lists the names that are imported. Any other entry with
 * content is reported, which covers what future MLflow versions add. Hidden files
 * belong to other programs and are ignored. */
#include "client/mlflow/folder_internal.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>

#include "base/base.h"
#include "base/json_reader.h"
#include "base/sys/beneath.h"
#include "base/sys/fsx.h"

struct walk {
    struct mlflow_folder *folder;
    struct mlflow_survey *survey;
    /* "LEVEL/NAME" → {path: the first one, count}, so that a new directory in every run
     * is one line. */
    json_t *unknown;
};

/* One kind of directory. */
struct level {
    const char *name;
    const char *known[8]; /* ends with NULL */
    /* Surveys a subdirectory that has a meta.yaml; NULL: none is expected. */
    void (*child)(struct walk *walk, const char *path);
};

/* ---- entries ---- */

static int open_entry(const struct walk *walk, const char *path)
{
    return beneath_open(walk->folder->root, path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
}

static bool has_content(const struct walk *walk, const char *path)
{
    struct stat status;
    AUTO_FD int fd = open_entry(walk, path);
    if (fd < 0 || fstat(fd, &status) != 0) {
        return true; /* unreadable: assume so */
    }
    AUTO_DIR struct dir dir = mlflow_open_dir(walk->folder->root, path);
    return S_ISDIR(status.st_mode) ? dir_next(&dir) : status.st_size > 0;
}

static uint64_t count_entries(const struct walk *walk, const char *path)
{
    uint64_t count = 0;
    AUTO_DIR struct dir dir = mlflow_open_dir(walk->folder->root, path);
    while (dir_next(&dir)) {
        count += dir.name[0] != '.' ? 1 : 0;
    }
    return count;
}

static void note_unknown(struct walk *walk,
                         const struct level *level,
                         const char *name,
                         const char *path)
{
    if (!has_content(walk, path)) {
        return;
    }
    AUTO_FREE char *raw_key = mem_printf("%s/%s", level->name, name);
    AUTO_JSON json_t *key = json_utf8(raw_key);
    json_t *entry = json_object_get(walk->unknown, json_string_value(key));
    if (entry == NULL) {
        entry = json_object();
        json_put(entry, "path", json_utf8(path));
        json_put(walk->unknown, json_string_value(key), entry);
    }
    json_put_i64(entry, "count", json_int(entry, "count") + 1);
}

static bool is_known(const struct level *level, const char *name)
{
    for (size_t i = 0; level->known[i] != NULL; i++) {
        if (strcmp(level->known[i], name) == 0) {
            return true;
        }
    }
    return false;
}

static void survey_entry(struct walk *walk,
                         const struct level *level,
                         const char *parent,
                         const char *name)
{
    AUTO_FREE char *path = mlflow_path_below(parent, name);
    AUTO_FREE char *meta = mlflow_path_below(path, "meta.yaml");
    AUTO_FD int fd = level->child != NULL ? open_entry(walk, meta) : -1;
    if (fd >= 0) {
        level->child(walk, path);
        return;
    }
    bool reported = level->child != NULL && folder_reports_entry(name, errno);
    if (!reported && name[0] != '.') {
        note_unknown(walk, level, name, path);
    }
}

static void survey_level(struct walk *walk, const struct level *level, const char *path)
{
    AUTO_DIR struct dir dir = mlflow_open_dir(walk->folder->root, path);
    while (dir_next(&dir)) {
        if (!is_known(level, dir.name)) {
            survey_entry(walk, level, path, dir.name);
        }
    }
}

/* ---- experiments ---- */

static void survey_run(struct walk *walk, const char *path)
{
    static const struct level run = { "run",
                                      { "meta.yaml", "metrics", "params", "tags",
                                        "artifacts", "inputs", "outputs" },
                                      NULL };
    survey_level(walk, &run, path);
}

static void survey_logged_model(struct walk *walk, const char *path)
{
    static const struct level model = {
        "logged model", { "meta.yaml", "metrics", "params", "tags", "artifacts" }, NULL
    };
    AUTO_JSON json_t *meta = NULL;
    IGNORE_ERR(folder_meta(walk->folder, path, &meta, NULL), "the import reports it");
    if (folder_is_deleted(meta)) {
        walk->survey->counts[MLFLOW_OMIT_DELETED_LOGGED_MODELS]++;
    } else {
        survey_level(walk, &model, path);
    }
}

/* The spans of a trace are one of its artifacts. */
static void count_traces(struct walk *walk, const char *experiment)
{
    AUTO_FREE char *traces = mlflow_path_below(experiment, "traces");
    AUTO_DIR struct dir dir = mlflow_open_dir(walk->folder->root, traces);
    folder_check_dir(walk->folder, traces, &dir);
    while (dir_next(&dir)) {
        AUTO_FREE char *assessments = mem_printf("%s/%s/assessments", traces, dir.name);
        walk->survey->counts[MLFLOW_OMIT_TRACES] += dir.name[0] != '.' ? 1 : 0;
        walk->survey->counts[MLFLOW_OMIT_ASSESSMENTS] +=
            count_entries(walk, assessments);
    }
}

static void survey_experiment(struct walk *walk, const char *path)
{
    static const struct level experiment = { "experiment",
                                             { "meta.yaml", "tags", "datasets",
                                               "models", "traces" },
                                             survey_run };
    static const struct level models = { "logged models",
                                         { NULL },
                                         survey_logged_model };
    AUTO_FREE char *models_path = mlflow_path_below(path, "models");
    survey_level(walk, &experiment, path);
    survey_level(walk, &models, models_path);
    count_traces(walk, path);
}

/* ---- the registry ---- */

static void survey_version(struct walk *walk, const char *path)
{
    static const struct level version = { "version", { "meta.yaml", "tags" }, NULL };
    survey_level(walk, &version, path);
}

static void survey_model(struct walk *walk, const char *path)
{
    static const struct level model = { "model",
                                        { "meta.yaml", "tags", "aliases" },
                                        survey_version };
    survey_level(walk, &model, path);
}

/* ---- the whole directory ---- */

static void survey_root(struct walk *walk)
{
    /* Proxied artifacts are looked up in mlartifacts. */
    static const struct level root = { "root",
                                       { ".trash", "models", "mlartifacts" },
                                       survey_experiment };
    static const struct level trash = { "trash", { NULL }, survey_experiment };
    static const struct level registry = { "registry", { NULL }, survey_model };
    survey_level(walk, &root, "");
    survey_level(walk, &trash, ".trash");
    survey_level(walk, &registry, "models");
}

static void report_unknown(const struct walk *walk)
{
    const char *key = NULL;
    json_t *entry = NULL;
    json_object_foreach(walk->unknown, key, entry)
    {
        long long others = json_int(entry, "count") - 1;
        const char *path = json_text(entry, "path");
        AUTO_FREE char *what =
            others > 0 ? mem_printf("'%s' (and %lld more of that name)", path, others)
                       : mem_printf("'%s'", path);
        mlflow_report(&walk->folder->source, what,
                      "it is not part of the mlruns layout that winnow reads");
    }
}

enum err_code
folder_survey(struct mlflow_source *source, struct mlflow_survey *survey, struct err *)
{
    AUTO_JSON json_t *unknown = json_object();
    struct walk walk = { .folder = (struct mlflow_folder *)(void *)source,
                         .survey = survey,
                         .unknown = unknown };
    if (!survey->partial) {
        survey_root(&walk);
    }
    for (size_t i = 0; survey->partial && i < json_array_size(survey->experiments);
         i++) {
        const json_t *experiment = json_array_get(survey->experiments, i);
        AUTO_FREE char *path =
            folder_experiment(walk.folder, json_text(experiment, "experiment_id"));
        if (path != NULL) {
            survey_experiment(&walk, path);
        }
    }
    report_unknown(&walk);
    return ERR_OK;
}
