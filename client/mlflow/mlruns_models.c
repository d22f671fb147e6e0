/* SPDX-License-Identifier: Apache-2.0 */
/* mlruns_models.c – the model registry as MLflow's files have it: a folder for each
 * registered model, in it one for each version. Does not know runs. */
#include "client/mlflow/mlruns_internal.h"

#include <string.h>

#include "base/limits.h"
#include "base/mem.h"
#include "base/str.h"
#include "client/mlflow/meta.h"
#include "client/mlflow/registry_words.h"

static enum err_code
put_version(struct mlruns *mlruns, const json_t *version, struct err *err)
{
    static const char *const members[] = {
        "creation_timestamp",
        "current_stage",
        "description",
        "last_updated_timestamp",
        "name",
        "run_id",
        "status",
        "status_message",
    };
    AUTO_FREE char *folder = mem_printf("version-%s", json_text(version, "version"));
    AUTO_FREE char *path = mem_printf("%s/meta.yaml", folder);
    AUTO_FREE char *tags = mem_printf("%s/tags", folder);
    AUTO_FREE char *source = mlruns_uri(mlruns, json_text(version, "source"));
    AUTO_FREE char *place = mlruns_uri(mlruns, json_text(version, "artifact_uri"));
    AUTO_STRBUF struct strbuf meta = STRBUF_INIT(JSON_BYTES_MAX);
    for (size_t i = 0; i < ARRAY_LEN(members); i++) {
        meta_member(&meta, version, members[i]);
    }
    meta_text(&meta, "run_link", json_text(version, "run_link"));
    meta_text(&meta, "user_id", json_text(version, "user_id"));
    meta_text(&meta, "source", source);
    meta_text(&meta, "storage_location", place);
    strbuf_addf(&meta, "version: %s\n", json_text(version, "version"));
    enum err_code code = target_write(mlruns->target, path, strbuf_str(&meta), err);
    return code == ERR_OK
               ? mlruns_put_pairs(mlruns, tags, json_object_get(version, "tags"), err)
               : code;
}

/* MLflow numbers a new version after the highest directory, and hides those in this
 * stage. */
static enum err_code
put_deleted_version(struct mlruns *mlruns, const json_t *model, struct err *err)
{
    long long number = json_int(model, "highest_version");
    AUTO_FREE char *path = mem_printf("version-%lld/meta.yaml", number);
    AUTO_STRBUF struct strbuf meta = STRBUF_INIT(JSON_BYTES_MAX);
    meta_member(&meta, model, "creation_timestamp");
    meta_text(&meta, "current_stage", MLFLOW_STAGE_DELETED);
    meta_member(&meta, model, "last_updated_timestamp");
    meta_member(&meta, model, "name");
    meta_number(&meta, "version", number);
    return target_write(mlruns->target, path, strbuf_str(&meta), err);
}

/* MLflow has them in the model's meta.yaml and each in a file of its own. */
static enum err_code
put_aliases(struct mlruns *mlruns, const json_t *model, struct err *err)
{
    const json_t *aliases = json_object_get(model, "aliases");
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < json_array_size(aliases) && code == ERR_OK; i++) {
        const json_t *alias = json_array_get(aliases, i);
        AUTO_FREE char *path = mem_printf("aliases/%s", json_text(alias, "alias"));
        code = target_write(mlruns->target, path, str_from(json_text(alias, "version")),
                            err);
        code = mlruns_forgive(mlruns, path, code, err);
    }
    return code;
}

/* MLflow's folders have no models with such names, and one of them would make it refuse
 * them all. */
static bool is_folder_name(const char *name)
{
    return strpbrk(name, "/\\%:") == NULL && str_is_inner_path(str_from(name));
}

enum err_code mlruns_begin_model(struct mlruns *mlruns,
                                 const json_t *model,
                                 const json_t *versions,
                                 const char *stamp,
                                 enum target_found *found_out,
                                 struct err *err)
{
    const char *name = json_text(model, "name");
    AUTO_FREE char *path = mem_printf("models/%s", name);
    AUTO_FREE char *whose = mem_printf("registered model '%s'", name);
    AUTO_STRBUF struct strbuf meta = STRBUF_INIT(JSON_BYTES_MAX);
    enum err_code code =
        is_folder_name(name)
            ? mlruns_begin(mlruns, path, whose, stamp, found_out, err)
            : err_set(err, ERR_UNSUPPORTED, "MLflow does not allow this name");
    if (code != ERR_OK || *found_out != TARGET_OPEN) {
        return code;
    }
    meta_pairs_of(&meta, "aliases", json_object_get(model, "aliases"), "alias",
                  "version");
    meta_member(&meta, model, "creation_timestamp");
    meta_member(&meta, model, "description");
    meta_member(&meta, model, "last_updated_timestamp");
    meta_member(&meta, model, "name");
    code = target_write(mlruns->target, "meta.yaml", strbuf_str(&meta), err);
    if (code == ERR_OK) {
        code = mlruns_put_pairs(mlruns, "tags", json_object_get(model, "tags"), err);
    }
    if (code == ERR_OK) {
        code = put_aliases(mlruns, model, err);
    }
    for (size_t i = 0; i < json_array_size(versions) && code == ERR_OK; i++) {
        code = put_version(mlruns, json_array_get(versions, i), err);
    }
    return code == ERR_OK && json_int(model, "highest_version") > 0
               ? put_deleted_version(mlruns, model, err)
               : code;
}
