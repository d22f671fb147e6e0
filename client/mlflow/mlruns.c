/* SPDX-License-Identifier: Apache-2.0 */
/* mlruns.c – the folder as a whole: experiments, addresses, names that cannot be files.
 * Owns the experiments until the end. Knows that deleted ones lie in .trash. Does not
 * know how items take their place. */
#include "client/mlflow/mlruns_internal.h"

#include <inttypes.h>
#include <string.h>

#include "base/json_reader.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/str.h"
#include "base/sys/fsx.h"
#include "client/mlflow/meta.h"
#include "core/tracking/endpoint.h"

/* Long enough for any meta.yaml: a dataset's profile may have 16 MB. */
#define META_BYTES_MAX ((size_t)64 * 1024 * 1024)
#define ADDRESS        "mlflow-artifacts:"

/* ---- addresses ---- */

static bool is_escape(struct str text)
{
    static const char digits[] = "0123456789abcdefABCDEF";
    return text.len >= 3 && text.ptr[0] == '%' && strchr(digits, text.ptr[1]) != NULL
           && strchr(digits, text.ptr[2]) != NULL;
}

/* As file: addresses have it; what is escaped already stays if `escaped`. */
static void add_escaped(struct str path, bool escaped, struct strbuf *out)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyz"
                                "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-~/";
    for (; path.len > 0; path = str_sub(path, 1, path.len)) {
        char c = path.ptr[0];
        if (strchr(plain, c) != NULL || (escaped && is_escape(path))) {
            strbuf_addc(out, c);
        } else {
            strbuf_addf(out, "%%%02X", (unsigned)(unsigned char)c);
        }
    }
}

char *mlruns_uri(const struct mlruns *mlruns, const char *uri)
{
    struct str rest = str_from(uri);
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(META_BYTES_MAX);
    if (!str_starts(rest, STR_LIT(ADDRESS))) {
        return mem_strdup(uri);
    }
    rest = str_sub(rest, strlen(ADDRESS), rest.len);
    if (str_starts(rest, STR_LIT("//"))) { /* a server's name follows */
        rest = str_sub(rest, 2, rest.len);
        rest = str_sub(rest, str_chr(rest, '/'), rest.len);
    }
    while (rest.len > 0 && rest.ptr[0] == '/') {
        rest = str_sub(rest, 1, rest.len);
    }
    strbuf_addf(&out, "%s/", mlruns->uri);
    add_escaped(rest, true, &out);
    return strbuf_take(&out);
}

/* ---- what cannot be ---- */

enum err_code mlruns_forgive(struct mlruns *mlruns,
                             const char *what,
                             enum err_code code,
                             struct err *err)
{
    if (code != ERR_UNSUPPORTED) {
        return code;
    }
    mlruns->config.report(mlruns->config.ctx, mlruns->whose, what,
                          err != NULL ? err->msg : err_text(code));
    return ERR_OK;
}

/* MLflow refuses to read a folder in which a name breaks its rules. */
static enum err_code check_key(const char *key, struct err *err)
{
    return tracking_key_is_valid(str_from(key))
               ? ERR_OK
               : err_set(err, ERR_UNSUPPORTED, "MLflow does not allow this name");
}

enum err_code mlruns_put_pairs(struct mlruns *mlruns,
                               const char *folder,
                               const json_t *pairs,
                               struct err *err)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < json_array_size(pairs) && code == ERR_OK; i++) {
        const json_t *pair = json_array_get(pairs, i);
        const char *key = json_text(pair, "key");
        AUTO_FREE char *path = mem_printf("%s/%s", folder, key);
        code = check_key(key, err);
        if (code == ERR_OK) {
            code = target_write(mlruns->target, path,
                                str_from(json_text(pair, "value")), err);
        }
        code = mlruns_forgive(mlruns, path, code, err);
    }
    return code;
}

/* ---- items ---- */

enum err_code mlruns_begin(struct mlruns *mlruns,
                           const char *path,
                           const char *whose,
                           const char *stamp,
                           enum target_found *found_out,
                           struct err *err)
{
    mem_free(mlruns->whose);
    mlruns->whose = mem_strdup(whose);
    return target_begin(mlruns->target, path, stamp, found_out, err);
}

enum err_code mlruns_end(struct mlruns *mlruns, struct err *err)
{
    return target_end(mlruns->target, err);
}

static enum err_code
open_file(struct mlruns *mlruns, const char *path, int *fd_out, struct err *err)
{
    *fd_out = -1;
    return mlruns_forgive(mlruns, path,
                          target_create(mlruns->target, path, fd_out, err), err);
}

enum err_code
mlruns_open_metric(struct mlruns *mlruns, const char *key, int *fd_out, struct err *err)
{
    AUTO_FREE char *path = mem_printf("metrics/%s", key);
    *fd_out = -1;
    enum err_code code = check_key(key, err);
    return code == ERR_OK ? open_file(mlruns, path, fd_out, err)
                          : mlruns_forgive(mlruns, path, code, err);
}

enum err_code mlruns_open_artifact(struct mlruns *mlruns,
                                   const char *path,
                                   int *fd_out,
                                   struct err *err)
{
    AUTO_FREE char *below = mem_printf("artifacts/%s", path);
    return open_file(mlruns, below, fd_out, err);
}

enum err_code
mlruns_drop_artifact(struct mlruns *mlruns, const char *path, struct err *err)
{
    AUTO_FREE char *below = mem_printf("artifacts/%s", path);
    return target_remove(mlruns->target, below, err);
}

/* ---- experiments ---- */

struct mlruns_experiment *mlruns_experiment_of(struct mlruns *mlruns,
                                               const json_t *info)
{
    struct mlruns_experiment *found =
        map_str_get(&mlruns->by_id, str_from(json_text(info, "experiment_id")));
    if (found != NULL) {
        found->wanted = true;
    }
    return found;
}

enum err_code mlruns_add_experiment(struct mlruns *mlruns,
                                    json_t *experiment,
                                    bool wanted,
                                    struct err *err)
{
    struct mlruns_experiment *added = mem_alloc(sizeof *added);
    added->json = json_incref(experiment);
    added->id = json_text(experiment, "experiment_id");
    added->wanted = wanted;
    bool deleted = strcmp(json_text(experiment, "lifecycle_stage"), "deleted") == 0;
    AUTO_FREE char *trash = mem_printf(".trash/%s", added->id);
    added->folder = mem_strdup(deleted ? trash : added->id);
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(&mlruns->experiments, added);
    map_str_set(&mlruns->by_id, str_from(added->id), added);
    /* An earlier export may have it where it was then. */
    return target_move(mlruns->target, deleted ? added->id : trash, added->folder, err);
}

/* The first experiment was there from the beginning, whenever that was: 0. */
static void add_time(const json_t *experiment, const char *name, struct strbuf *meta)
{
    int64_t time_ms = json_int(experiment, name);
    if (time_ms > 0) {
        meta_number(meta, name, time_ms);
    } else {
        meta_text(meta, name, NULL);
    }
}

static enum err_code put_experiment(struct mlruns *mlruns,
                                    const struct mlruns_experiment *experiment,
                                    struct err *err)
{
    const json_t *json = experiment->json;
    const json_t *tags = json_object_get(json, "tags");
    enum err_code code = ERR_OK;
    AUTO_FREE char *uri = mlruns_uri(mlruns, json_text(json, "artifact_location"));
    AUTO_FREE char *path = mem_printf("%s/meta.yaml", experiment->folder);
    AUTO_STRBUF struct strbuf meta = STRBUF_INIT(META_BYTES_MAX);
    mem_free(mlruns->whose);
    mlruns->whose = mem_printf("experiment %s", experiment->id);
    for (size_t i = 0; i < json_array_size(tags) && code == ERR_OK; i++) {
        const json_t *tag = json_array_get(tags, i);
        AUTO_FREE char *file =
            mem_printf("%s/tags/%s", experiment->folder, json_text(tag, "key"));
        code = check_key(json_text(tag, "key"), err);
        if (code == ERR_OK) {
            code = target_put(mlruns->target, file, str_from(json_text(tag, "value")),
                              err);
        }
        code = mlruns_forgive(mlruns, file, code, err);
    }
    meta_text(&meta, "artifact_location", uri);
    add_time(json, "creation_time", &meta);
    meta_member(&meta, json, "experiment_id");
    add_time(json, "last_update_time", &meta);
    meta_member(&meta, json, "lifecycle_stage");
    meta_member(&meta, json, "name");
    return code == ERR_OK ? target_put(mlruns->target, path, strbuf_str(&meta), err)
                          : code;
}

/* Unless it is there as it was, or was changed there. */
static enum err_code write_experiment(struct mlruns *mlruns,
                                      const struct mlruns_experiment *experiment,
                                      struct err *err)
{
    AUTO_FREE char *text = json_dump_line(experiment->json);
    AUTO_FREE char *stamp = mem_printf("%016" PRIx64, str_hash64(str_from(text)));
    enum target_found found =
        target_compare(mlruns->target, experiment->folder, "meta.yaml", "tags", stamp);
    if (found == TARGET_CHANGED) {
        mlruns->config.modified(mlruns->config.ctx, "experiment", experiment->id);
    }
    if (found != TARGET_OPEN) {
        return ERR_OK;
    }
    enum err_code code = put_experiment(mlruns, experiment, err);
    return code == ERR_OK ? target_stamp(mlruns->target, experiment->folder, stamp, err)
                          : code;
}

/* ---- life ---- */

/* Below a folder of that name MLflow 3 finds no run: it could be somebody's upload. */
static enum err_code check_place(const char *dir, struct err *err)
{
    AUTO_FREE char *path = NULL;
    struct str part;
    if (strstr(dir, "://") != NULL) {
        return err_set(err, ERR_USAGE,
                       "cannot export to a server or database URL: specify a "
                       "directory, such as mlruns");
    }
    enum err_code code = fsx_mkdirs(dir, 0777, err);
    if (code == ERR_OK) {
        code = fsx_real_path(dir, &path, err);
    }
    struct str rest = str_from(path);
    while (code == ERR_OK && str_split_next(&rest, '/', &part)) {
        if (str_eq_c(part, "artifacts")) {
            code = err_set(err, ERR_INVALID,
                           "'%.150s': MLflow ignores runs below a directory named "
                           "'artifacts'; use another path",
                           dir);
        }
    }
    return code;
}

enum err_code
mlruns_open(const struct mlruns_config *config, struct mlruns **out, struct err *err)
{
    struct mlruns *mlruns = mem_alloc(sizeof *mlruns);
    AUTO_STRBUF struct strbuf uri = STRBUF_INIT(3 * PATH_BYTES_MAX + 16);
    mlruns->config = *config;
    enum err_code code = check_place(config->dir, err);
    if (code == ERR_OK) {
        code = target_open(config->dir, config->origin, &mlruns->target, err);
    }
    if (code != ERR_OK) {
        mlruns_close(mlruns);
        return code;
    }
    strbuf_adds(&uri, "file://");
    add_escaped(str_from(target_path(mlruns->target)), false, &uri);
    mlruns->uri = strbuf_take(&uri);
    *out = mlruns;
    return ERR_OK;
}

enum err_code mlruns_finish(struct mlruns *mlruns, struct err *err)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < mlruns->experiments.len && code == ERR_OK; i++) {
        const struct mlruns_experiment *experiment = mlruns->experiments.ptr[i];
        /* The first one must be there: MLflow expects it, and so does target.c. */
        if (experiment->wanted || strcmp(experiment->id, "0") == 0) {
            code = write_experiment(mlruns, experiment, err);
        }
    }
    return code == ERR_OK ? target_finish(mlruns->target, err) : code;
}

void mlruns_close(struct mlruns *mlruns)
{
    if (mlruns == NULL) {
        return;
    }
    for (size_t i = 0; i < mlruns->experiments.len; i++) {
        json_decref(mlruns->experiments.ptr[i]->json);
        mem_free(mlruns->experiments.ptr[i]->folder);
        mem_free(mlruns->experiments.ptr[i]);
    }
    vec_fini(&mlruns->experiments);
    map_str_fini(&mlruns->by_id);
    target_close(mlruns->target);
    mem_free(mlruns->uri);
    mem_free(mlruns->whose);
    mem_free(mlruns);
}
