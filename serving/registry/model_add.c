/* SPDX-License-Identifier: Apache-2.0 */
/* model_add.c – registers an artifact of a run, a local directory or an address as a
 * new version of a model. */
#include "serving/registry/registry.h"

#include <string.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/str.h"
#include "base/sys/fsx.h"
#include "base/text.h"
#include "client/connection/sweep_list.h"

/* The one folder among the files that MLflow would load a model from; ERR_USAGE when
 * there is none or several. */
static enum err_code
find_folder(const json_t *files, const char *run, char **out, struct err *err)
{
    static const char mark[] = "MLmodel";
    const char *found = NULL;
    size_t count = 0;
    for (size_t i = 0; i < json_array_size(files); i++) {
        const char *path = json_text(json_array_get(files, i), "path");
        bool is_mark = strcmp(text_base_name(path), mark) == 0;
        found = is_mark ? path : found;
        count += is_mark ? 1 : 0;
    }
    if (json_array_size(files) == 0) {
        return err_set(
            err, ERR_USAGE,
            "run '%.60s' has no MLmodel file or other artifacts: if it saved a model "
            "in your directory, give that file instead, as in ./model.json",
            run);
    }
    if (count != 1) {
        return err_set(err, ERR_USAGE,
                       "run '%.60s' has no MLmodel file, or several: add the model's "
                       "path, which winnow artifacts %.60s lists",
                       run, run);
    }
    size_t len = strlen(found) - strlen(mark);
    *out = mem_strndup(found, len > 0 ? len - 1 : 0);
    return ERR_OK;
}

/* A run, as `resolve` tells of it; ERR_USAGE: it is a sweep. */
static enum err_code
find_run(const struct model_add *add, const char *run, json_t **out, struct err *err)
{
    AUTO_JSON json_t *found = NULL;
    bool is_here = fsx_exists(run);
    enum err_code code = look_ask(add->look, "resolve", "ref", run, &found, err);
    if (code != ERR_OK) {
        return code;
    }
    if (strcmp(json_text(found, "kind"), "sweep") == 0) {
        return err_set(err, ERR_USAGE,
                       "'%.60s' is a sweep: name one of its trials, as %.60s/3%s%.60s",
                       run, run, is_here ? ", or the directory, as ./" : "",
                       is_here ? run : "");
    }
    best_ref_warn(add->look, run, add->where->warn);
    *out = json_incref(found);
    return ERR_OK;
}

/* Where the artifact of a run is; puts `run_id` and `source`. */
static enum err_code put_artifact(const struct model_add *add,
                                  const char *run,
                                  const json_t *found,
                                  const char *path,
                                  json_t *request,
                                  struct err *err)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *files = NULL;
    AUTO_JSON json_t *shown = NULL;
    AUTO_FREE char *folder = mem_strdup(path);
    json_put_str(args, "run", run);
    json_put_optional(args, "path", path);
    enum err_code code = look_query(add->look, "artifacts", args, &files, err);
    if (code == ERR_OK && path == NULL) {
        code = find_folder(files, run, &folder, err);
    } else if (code == ERR_OK && json_array_size(files) == 0) {
        code = err_set(err, ERR_NOTFOUND,
                       "'%.60s' has no artifact '%.100s'; list the paths with winnow "
                       "artifacts %.60s",
                       run, path, run);
    }
    json_put_str(request, "run_id", json_text(found, "run_id"));
    if (code == ERR_OK) {
        code = look_track(add->look, EP_RUN_GET, request, &shown, err);
    }
    const json_t *info = json_object_get(json_object_get(shown, "run"), "info");
    AUTO_FREE char *source = mem_printf("%s/%s", json_text(info, "artifact_uri"),
                                        folder != NULL ? folder : "");
    json_put_str(request, "source", source);
    return code;
}

/* runs:/RUN/PATH, or the address of a model that is elsewhere. */
static enum err_code put_address(const struct model_add *add,
                                 const char *from,
                                 json_t *request,
                                 struct err *err)
{
    static const char runs[] = "runs:/";
    AUTO_JSON json_t *found = NULL;
    if (!str_starts(str_from(from), str_from(runs))) {
        json_put_str(request, "source", from);
        return ERR_OK;
    }
    const char *run = from + strlen(runs);
    size_t slash = str_chr(str_from(run), '/');
    AUTO_FREE char *name = mem_strndup(run, slash);
    enum err_code code = find_run(add, name, &found, err);
    return code == ERR_OK
               ? put_artifact(add, name, found,
                              run[slash] == '/' ? run + slash + 1 : NULL, request, err)
               : code;
}

/* A word that may name a run or a folder: the run, as long as there is one. */
static enum err_code put_named(const struct model_add *add,
                               const char *from,
                               const char *path,
                               json_t *request,
                               struct model_files *files,
                               struct err *err)
{
    AUTO_JSON json_t *found = NULL;
    bool may_be_here = path == NULL && fsx_exists(from);
    enum err_code code = find_run(add, from, &found, err);
    bool is_no_run = code == ERR_NOTFOUND || code == ERR_INVALID;
    if (is_no_run && may_be_here) {
        return model_files_find(from, add->where->warn, files, err);
    }
    if (code == ERR_OK && may_be_here) {
        add->where->warn(
            "using the run '%s'; to add the directory of that name, specify ./%s", from,
            from);
    }
    return code == ERR_OK ? put_artifact(add, from, found, path, request, err) : code;
}

/* What the version is made of: `source` of the request, or files that are to be kept.
 */
static enum err_code put_source(const struct model_add *add,
                                json_t *request,
                                struct model_files *files,
                                struct err *err)
{
    const char *from = add->from;
    const char *path = add->path;
    const char *here = model_path(from);
    bool is_address = strstr(from, ":/") != NULL;
    if (path != NULL && (here != NULL || is_address)) {
        return err_set(
            err, ERR_USAGE,
            "'%.100s' is a complete path or URI: remove the argument '%.60s'", from,
            path);
    }
    return here != NULL ? model_files_find(here, add->where->warn, files, err)
           : is_address ? put_address(add, from, request, err)
                        : put_named(add, from, path, request, files, err);
}

/* Keeps the files, if there are some, and names them as the source. */
static enum err_code keep_files(const struct model_add *add,
                                const struct model_files *files,
                                json_t *request,
                                struct err *err)
{
    AUTO_FREE char *id = NULL;
    if (files->all.len == 0) {
        return ERR_OK;
    }
    enum err_code code = model_files_keep(add->where, files, add->name, &id, err);
    if (code == ERR_OK) {
        AUTO_FREE char *source = mem_printf("models:/%s", id);
        json_put_str(request, "source", source);
        json_put_str(request, "model_id", id);
    }
    return code;
}

/* The model to add to, made if there is none of that name. */
static enum err_code
ensure_model(const struct model_add *add, bool *created_out, struct err *err)
{
    AUTO_JSON json_t *request = json_object();
    AUTO_JSON json_t *answer = NULL;
    json_put_str(request, "name", add->name);
    enum err_code code = look_track(add->look, EP_MODEL_GET, request, &answer, err);
    if (code != ERR_NOTFOUND) {
        return code;
    }
    code = where_track(add->where, EP_MODEL_CREATE, request, &answer, err);
    *created_out = code == ERR_OK;
    return code == ERR_EXISTS ? ERR_OK : code; /* somebody was faster */
}

/* Somebody else may have added a version meanwhile. */
static void remove_if_empty(const struct model_add *add)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *request = json_object_with("name", add->name);
    AUTO_JSON json_t *found = NULL;
    AUTO_JSON json_t *response = NULL;
    if (look_open(add->where, &look, NULL) == ERR_OK
        && look_track(look, EP_MODEL_GET, request, &found, NULL) == ERR_OK
        && json_object_get(json_object_get(found, "registered_model"),
                           "latest_versions")
               == NULL) {
        IGNORE_ERR(where_track(add->where, EP_MODEL_DELETE, request, &response, NULL),
                   "the first error is reported");
    }
}

enum err_code
model_add_version(const struct model_add *add, int64_t *version_out, struct err *err)
{
    AUTO_JSON json_t *request = json_object();
    AUTO_JSON json_t *answer = NULL;
    AUTO_MODEL_FILES struct model_files files = { .all = {} };
    bool is_new = false;
    /* All that can be wrong is found before anything is made. */
    enum err_code code = put_source(add, request, &files, err);
    json_put_str(request, "name", add->name);
    json_put_optional(request, "description", add->description);
    if (code == ERR_OK) {
        code = ensure_model(add, &is_new, err);
    }
    if (code == ERR_OK) {
        code = keep_files(add, &files, request, err);
    }
    if (code == ERR_OK) {
        code = where_track(add->where, EP_VERSION_CREATE, request, &answer, err);
    }
    if (code == ERR_OK) {
        code = json_get_i64(json_object_get(answer, "model_version"), "version", "",
                            version_out, err);
    }
    if (is_new && code == ERR_OK) {
        add->where->warn("created the model '%s'", add->name);
    } else if (is_new) {
        remove_if_empty(add);
    }
    return code;
}
