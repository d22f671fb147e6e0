/* SPDX-License-Identifier: Apache-2.0 */
/* import_registry.c – registered models, their versions and aliases, and logged models
 * of MLflow 3. Runs are here before: a version whose files came along names them where
 * they are now. */
#include "client/mlflow/import/import_internal.h"

#include <string.h>
#include <strings.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/str.h"
#include "client/mlflow/registry_words.h"

/* ---- asking ---- */

/* object[name] of the answer to a look-up with these fields; NULL: it is not here. */
static json_t *find(struct import *import,
                    enum endpoint_id endpoint,
                    json_t *request_taken,
                    const char *name)
{
    AUTO_JSON json_t *answer = NULL;
    return tracker_read(import->tracker, endpoint, request_taken, &answer, NULL)
                   == ERR_OK
               ? json_incref(json_object_get(answer, name))
               : NULL;
}

static bool is_same_text(const json_t *a, const json_t *b, const char *name)
{
    return strcmp(json_text(a, name), json_text(b, name)) == 0;
}

static enum err_code write_entry(struct import *import,
                                 const char *what,
                                 enum endpoint_id endpoint,
                                 json_t *request,
                                 struct err *err)
{
    const struct tracker_note note = { .kind = IMPORT_ENTRY, .name = what };
    return tracker_write(import->tracker, &note, endpoint, request, err);
}

/* ---- registered models ---- */

/* The value of one of [{"key", "value"}, …] in object.tags; "" without it. */
static const char *tag_value(const json_t *object, const char *key)
{
    const json_t *tags = json_object_get(object, "tags");
    for (size_t i = 0; i < json_array_size(tags); i++) {
        if (strcmp(json_text(json_array_get(tags, i), "key"), key) == 0) {
            return json_text(json_array_get(tags, i), "value");
        }
    }
    return "";
}

static bool is_prompt(const json_t *object)
{
    return strcmp(tag_value(object, MLFLOW_PROMPT_TAG), "true") == 0;
}

/* Including deleted versions, of a model of this home. */
static int64_t highest_here(const json_t *model)
{
    int64_t highest = import_number(model, "highest_version");
    const json_t *latest = json_object_get(model, "latest_versions");
    for (size_t i = 0; i < json_array_size(latest); i++) {
        int64_t number = import_number(json_array_get(latest, i), "version");
        highest = MAX_OF(number, highest);
    }
    return highest;
}

static void load_past_versions(struct import *import, const char *name)
{
    json_t *versions = find(import, EP_IMPORT_PAST_VERSIONS,
                            json_object_with("name", name), "versions");
    if (versions != NULL) {
        json_put(import->past_versions, name, versions);
    }
}

static enum err_code take_model(struct import *import, json_t *model, struct err *err)
{
    static const char *const names[] = { "name", "description", "creation_timestamp",
                                         "last_updated_timestamp" };
    const char *name = json_str(model, "name");
    if (name == NULL) {
        import_left_out(import, "a registered model", "it has no name");
        return ERR_OK;
    }
    AUTO_JSON json_t *here =
        find(import, EP_MODEL_GET, json_object_with("name", name), "registered_model");
    AUTO_JSON json_t *tags =
        import_pairs_new(json_object_get(model, "tags"), json_object_get(here, "tags"));
    int64_t listed = import_number(model, "highest_version");
    int64_t tagged = json_int(import->tagged_highest, name);
    int64_t highest = MAX_OF(listed, tagged);
    AUTO_FREE char *what = mem_printf("registered model '%s'", name);
    json_push(import->models, json_incref(model));
    if (here != NULL) {
        load_past_versions(import, name);
    }
    if (here != NULL && json_array_size(tags) == 0 && highest <= highest_here(here)) {
        return ERR_OK;
    }
    json_t *request = json_object();
    for (size_t k = 0; k < ARRAY_LEN(names); k++) {
        json_copy_member(model, names[k], request, names[k]);
    }
    json_put(request, "tags", mem_take(&tags));
    json_put_i64(request, "highest_version", highest);
    import->counts.models += here == NULL ? 1 : 0;
    import->counts.prompts += here == NULL && is_prompt(model) ? 1 : 0;
    return write_entry(import, what, EP_IMPORT_MODEL, request, err);
}

static enum err_code take_models(void *ctx, json_t *models, struct err *err)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < json_array_size(models) && code == ERR_OK; i++) {
        code = take_model(ctx, json_array_get(models, i), err);
    }
    return code;
}

/* ---- versions ---- */

/* Where the files of a run or logged model are here; owned. NULL: it is not here. */
static char *uri_here(struct import *import, const char *id)
{
    bool is_model = strncmp(id, "m-", 2) == 0;
    AUTO_JSON json_t *found =
        is_model ? find(import, EP_LOGGED_MODEL_GET, json_object_with("model_id", id),
                        "model")
                 : find(import, EP_RUN_GET, json_object_with("run_id", id), "run");
    const char *uri = json_str(json_object_get(found, "info"), "artifact_uri");
    return uri != NULL ? mem_strdup(uri) : NULL;
}

/* Whose files a source names: …/ID/artifacts/REST; NULL: nobody's that we know. */
static char *uri_of_source(struct import *import, const char *source)
{
    static const char end[] = "/artifacts";
    for (const char *at = strstr(source, end); at != NULL; at = strstr(at + 1, end)) {
        const char *id = at;
        while (id > source && id[-1] != '/') {
            id--;
        }
        AUTO_FREE char *name = mem_strndup(id, (size_t)(at - id));
        AUTO_FREE char *uri = name[0] != '\0' ? uri_here(import, name) : NULL;
        if (uri != NULL) {
            return mem_printf("%s%s", uri, at + strlen(end));
        }
    }
    return NULL;
}

/* Whether a source is …/ID/artifacts/… of a run or logged model that this import read.
 */
static bool names_imported_files(const struct import *import, const char *source)
{
    struct str rest = str_from(source);
    struct str previous = {};
    struct str part;
    while (str_split_next(&rest, '/', &part)) {
        if (str_eq_c(part, "artifacts") && map_str_has(&import->seen, previous)) {
            return true;
        }
        previous = part;
    }
    return false;
}

/* Files are copied with their run or logged model. A prompt's source is a placeholder.
 */
static void check_files(struct import *import, const json_t *version, const char *name)
{
    const char *source = json_text(version, "source");
    if (is_prompt(version) || mlflow_is_elsewhere(source)
        || names_imported_files(import, source)) {
        return;
    }
    AUTO_FREE char *what = mem_printf("source '%s' of %s", source, name);
    import_left_out(import, what,
                    "it is not an artifact of an imported run or logged model, so its "
                    "files were not copied");
}

static void put_source(struct import *import, const char *source, json_t *request)
{
    bool moves = source != NULL && !mlflow_is_elsewhere(source);
    AUTO_FREE char *here = moves ? uri_of_source(import, source) : NULL;
    if (source != NULL) {
        json_put_str(request, "source", here != NULL ? here : source);
    }
}

static json_t *version_here(struct import *import, const json_t *version)
{
    json_t *request = json_object();
    json_copy_member(version, "name", request, "name");
    json_copy_member(version, "version", request, "version");
    return find(import, EP_VERSION_GET, request, "model_version");
}

/* As it is named in messages, and among what failed. Owned. */
static char *name_of_version(const char *model, const char *version)
{
    return mem_printf("version %s of model '%s'", version, model);
}

/* Whether this home has deleted a version with that number. The same version stays
 * deleted, and a different one cannot take its number. */
static bool
is_number_retired(struct import *import, const json_t *version, const char *what)
{
    const json_t *past =
        json_object_get(import->past_versions, json_text(version, "name"));
    const json_t *created = json_object_get(past, json_text(version, "version"));
    if (created == NULL) {
        return false;
    }
    IGNORE_ERR(map_str_set(&import->failed, str_from(what), import) != NULL,
               "its aliases are skipped");
    if (json_integer_value(created) != import_number(version, "creation_timestamp")) {
        import_left_out(import, what,
                        "a different version with this number was deleted in this "
                        "home, and numbers are never reused");
    }
    return true;
}

static enum err_code
take_version(struct import *import, const json_t *version, struct err *err)
{
    static const char *const names[] = {
        "name",     "version", "description",        "current_stage",         "run_id",
        "run_link", "user_id", "creation_timestamp", "last_updated_timestamp"
    };
    const char *name = json_str(version, "name");
    const char *number = json_str(version, "version");
    if (name == NULL || number == NULL) {
        import_left_out(import, "a model version", "it has no name");
        return ERR_OK;
    }
    AUTO_FREE char *what = name_of_version(name, number);
    AUTO_JSON json_t *here = version_here(import, version);
    if (here == NULL && is_number_retired(import, version, what)) {
        return ERR_OK;
    }
    json_object_del(json_object_get(import->past_versions, name), number);
    check_files(import, version, what);
    AUTO_JSON json_t *tags = import_pairs_new(json_object_get(version, "tags"),
                                              json_object_get(here, "tags"));
    bool is_current = import_number(here, "last_updated_timestamp")
                          > import_number(version, "last_updated_timestamp")
                      || (is_same_text(version, here, "current_stage")
                          && is_same_text(version, here, "description"));
    if (here != NULL && json_array_size(tags) == 0 && is_current
        && import_number(version, "creation_timestamp")
               == import_number(here, "creation_timestamp")) {
        return ERR_OK;
    }
    json_t *request = json_object();
    for (size_t k = 0; k < ARRAY_LEN(names); k++) {
        json_copy_member(version, names[k], request, names[k]);
    }
    json_put(request, "tags", mem_take(&tags));
    put_source(import, json_str(version, "source"), request);
    import->counts.versions += here == NULL ? 1 : 0;
    return write_entry(import, what, EP_IMPORT_VERSION, request, err);
}

static enum err_code take_versions(void *ctx, json_t *versions, struct err *err)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < json_array_size(versions) && code == ERR_OK; i++) {
        code = take_version(ctx, json_array_get(versions, i), err);
    }
    return code;
}

/* ---- aliases ---- */

static const char *version_of_alias(const json_t *model, const char *alias)
{
    size_t i = 0;
    json_t *entry = NULL;
    json_array_foreach(json_object_get(model, "aliases"), i, entry)
    {
        const char *name = json_str(entry, "alias");
        if (name != NULL && strcmp(name, alias) == 0) {
            return json_str(entry, "version");
        }
    }
    return NULL;
}

static bool is_protected(const json_t *model, const char *alias)
{
    const json_t *protections = json_object_get(model, "protections");
    bool found = false;
    for (size_t i = 0; i < json_array_size(protections); i++) {
        const char *target = json_text(json_array_get(protections, i), "target");
        found = found || strcasecmp(target, alias) == 0;
    }
    return found;
}

/* An import deletes nothing, so a withdrawn model could stay in use unnoticed. */
static void warn_of_kept(struct import *import, const json_t *model, const json_t *here)
{
    const char *name = json_text(model, "name");
    const json_t *aliases = json_object_get(here, "aliases");
    for (size_t i = 0; i < json_array_size(aliases); i++) {
        const char *alias = json_text(json_array_get(aliases, i), "alias");
        if (version_of_alias(model, alias) == NULL) {
            import->config->warn(
                "alias '%s' of model '%s' is not in the source, and was kept", alias,
                name);
        }
    }
    const char *number = NULL;
    json_t *created = NULL;
    json_object_foreach(json_object_get(import->past_versions, name), number, created)
    {
        AUTO_JSON json_t *version =
            json_pack("{ssss}", "name", name, "version", number);
        AUTO_JSON json_t *kept = version_here(import, version);
        /* Deleting a version updates its model, so later ones are this home's own. */
        if (kept != NULL
            && json_integer_value(created)
                   <= import_number(model, "last_updated_timestamp")) {
            import->config->warn(
                "version %s of model '%s' is not in the source, and was kept", number,
                name);
        }
    }
}

static enum err_code
set_aliases(struct import *import, const json_t *model, struct err *err)
{
    size_t i = 0;
    json_t *entry = NULL;
    enum err_code code = ERR_OK;
    const char *name = json_str(model, "name");
    AUTO_JSON json_t *here =
        find(import, EP_MODEL_GET, json_object_with("name", name), "registered_model");
    warn_of_kept(import, model, here);
    json_array_foreach(json_object_get(model, "aliases"), i, entry)
    {
        const char *alias = json_str(entry, "alias");
        const char *version = json_str(entry, "version");
        const char *now = alias != NULL ? version_of_alias(here, alias) : NULL;
        AUTO_FREE char *target = name_of_version(name, version != NULL ? version : "");
        bool set = now != NULL && version != NULL && strcmp(now, version) == 0;
        /* A version that was left out leaves its number to another one. */
        if (alias == NULL || version == NULL || set
            || map_str_has(&import->failed, str_from(target))) {
            continue;
        }
        AUTO_FREE char *what = mem_printf("alias '%s' of model '%s'", alias, name);
        /* Aliases have no times, so the source's may be older than this home's. */
        if (is_protected(here, alias)) {
            import_left_out(import, what,
                            "it is protected in this home; move it with `winnow models "
                            "alias` or `request`");
            continue;
        }
        if (now != NULL) {
            import->config->warn("%s changes from version %s to %s, as in the source",
                                 what, now, version);
        }
        json_t *request = json_object_with("name", name);
        json_put_str(request, "alias", alias);
        json_put_str(request, "version", version);
        code = write_entry(import, what, EP_ALIAS_SET, request, err);
        if (code != ERR_OK) {
            break;
        }
    }
    return code;
}

enum err_code import_registry(struct import *import, struct err *err)
{
    const struct mlflow_source_ops *ops = import->source->ops;
    import->models = json_array();
    import->past_versions = json_object();
    enum err_code code =
        ops->list(import->source, MLFLOW_MODELS, NULL, take_models, import, err);
    if (code == ERR_OK) {
        code = tracker_flush(import->tracker, err);
    }
    if (code == ERR_OK) {
        code = ops->list(import->source, MLFLOW_VERSIONS, NULL, take_versions, import,
                         err);
    }
    if (code == ERR_OK) { /* aliases need to know which versions are here */
        code = tracker_flush(import->tracker, err);
    }
    for (size_t i = 0; i < json_array_size(import->models) && code == ERR_OK; i++) {
        code = set_aliases(import, json_array_get(import->models, i), err);
    }
    json_decref(import->models);
    json_decref(import->past_versions);
    return code;
}

/* ---- logged models ---- */

struct logged {
    struct import *import;
    const char *experiment_id;
    const char *here_id;
};

static enum err_code
write_logged(const struct logged *of, const json_t *model, struct err *err)
{
    static const char *const names[] = { "model_id",
                                         "name",
                                         "model_type",
                                         "source_run_id",
                                         "status",
                                         "creation_timestamp_ms",
                                         "last_updated_timestamp_ms" };
    struct import *import = of->import;
    const json_t *info = json_object_get(model, "info");
    const char *id = json_str(info, "model_id");
    AUTO_JSON json_t *here =
        find(import, EP_LOGGED_MODEL_GET,
             json_object_with("model_id", id != NULL ? id : "?"), "model");
    const json_t *info_here = json_object_get(here, "info");
    json_t *tags = import_pairs_new(json_object_get(info, "tags"),
                                    json_object_get(info_here, "tags"));
    const json_t *data = json_object_get(model, "data");
    const json_t *data_here = json_object_get(here, "data");
    json_t *params = import_pairs_new(json_object_get(data, "params"),
                                      json_object_get(data_here, "params"));
    json_t *request = json_object();
    size_t metrics = json_array_size(json_object_get(data, "metrics"));
    bool same = here != NULL && json_array_size(tags) == 0
                && json_array_size(params) == 0
                && metrics == json_array_size(json_object_get(data_here, "metrics"))
                && is_same_text(info, info_here, "status");
    json_put_str(request, "experiment_id", of->here_id);
    for (size_t k = 0; k < ARRAY_LEN(names); k++) {
        json_copy_member(info, names[k], request, names[k]);
    }
    json_put(request, "tags", tags);
    json_put(request, "params", params);
    json_copy_member(data, "metrics", request, "metrics");
    import->counts.logged_models += here == NULL ? 1 : 0;
    if (same) {
        json_decref(request);
        return ERR_OK;
    }
    AUTO_FREE char *what = mem_printf("logged model %s", id != NULL ? id : "?");
    return write_entry(import, what, EP_IMPORT_LOGGED_MODEL, request, err);
}

/* A logged model lists the versions that were registered from it, even after they are
 * deleted. On a server that is the only trace of them. */
static void note_tagged_versions(struct import *import, const json_t *info)
{
    const char *text = tag_value(info, "mlflow.modelVersions");
    AUTO_JSON json_t *versions = NULL;
    IGNORE_ERR(json_parse(text, strlen(text), &versions, NULL), "then it lists none");
    for (size_t i = 0; i < json_array_size(versions); i++) {
        const char *name = json_text(json_array_get(versions, i), "name");
        int64_t number = import_number(json_array_get(versions, i), "version");
        if (number > json_int(import->tagged_highest, name)) {
            json_put_i64(import->tagged_highest, name, number);
        }
    }
}

static enum err_code take_logged(void *ctx, json_t *models, struct err *err)
{
    const struct logged *of = ctx;
    VEC(struct mlflow_holder) holders = {};
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < json_array_size(models) && code == ERR_OK; i++) {
        const json_t *model = json_array_get(models, i);
        const json_t *info = json_object_get(model, "info");
        const struct mlflow_holder holder = { of->experiment_id,
                                              json_str(info, "model_id"),
                                              json_str(info, "artifact_uri") };
        code = write_logged(of, model, err);
        if (of->import->source->hides_deleted) {
            note_tagged_versions(of->import, info);
        }
        if (holder.id != NULL && holder.uri != NULL) {
            IGNORE_ERR(map_str_set(&of->import->seen, str_from(holder.id), of->import)
                           != NULL,
                       "or once more");
            vec_push(&holders, holder);
        }
    }
    if (code == ERR_OK) {
        code = import_files(of->import, holders.ptr, holders.len, err);
    }
    vec_fini(&holders);
    return code;
}

enum err_code import_logged_models(struct import *import,
                                   const char *experiment_id,
                                   const char *here_id,
                                   struct err *err)
{
    struct logged of = { .import = import,
                         .experiment_id = experiment_id,
                         .here_id = here_id };
    return import->source->ops->list(import->source, MLFLOW_LOGGED_MODELS,
                                     experiment_id, take_logged, &of, err);
}
