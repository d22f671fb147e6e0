/* SPDX-License-Identifier: Apache-2.0 */
/* source.c – finds out what kind of store a place is, and what all readers share. */
#include "client/mlflow/source_internal.h"

#include <string.h>

#include "base/sys/fsx.h"
#include "client/postgres/postgres.h"

void mlflow_report(const struct mlflow_source *source,
                   const char *what,
                   const char *why)
{
    if (source->report != NULL) { /* else it is being opened */
        source->report(source->report_ctx, what, why);
    }
}

enum err_code
mlflow_pages(const struct mlflow_pager *pager, json_t *objects, struct err *err)
{
    enum err_code code = ERR_OK;
    size_t len = json_array_size(objects);
    for (size_t from = 0; from < len && code == ERR_OK; from += MLFLOW_PAGE) {
        AUTO_JSON json_t *page = json_array();
        for (size_t i = from; i < len && i < from + MLFLOW_PAGE; i++) {
            json_push(page, json_incref(json_array_get(objects, i)));
        }
        code = pager->fn(pager->ctx, page, err);
    }
    return code;
}

bool mlflow_is_elsewhere(const char *uri)
{
    return strstr(uri, ":/") != NULL && strncmp(uri, "file:", 5) != 0
           && strncmp(uri, "mlflow-artifacts:", 17) != 0;
}

void mlflow_name_number(json_t *object,
                        const char *name,
                        const char *const *names,
                        size_t len)
{
    int64_t number = 0;
    if (json_opt_i64(object, name, "", &number, NULL) == ERR_OK && number >= 1
        && (size_t)number <= len) {
        json_put_str(object, name, names[number - 1]);
    }
}

void mlflow_name_model_status(json_t *info)
{
    static const char *const names[] = { "LOGGED_MODEL_PENDING", "LOGGED_MODEL_READY",
                                         "LOGGED_MODEL_UPLOAD_FAILED" };
    mlflow_name_number(info, "status", names, ARRAY_LEN(names));
}

void mlflow_push_metric(json_t *metrics,
                        const char *key,
                        const struct history_point *point)
{
    json_t *name = json_string(key);
    if (name != NULL) {
        json_t *metric = json_object();
        json_put(metric, "key", name);
        json_put_f64(metric, "value", point->value);
        json_put_i64(metric, "timestamp", point->time_ms);
        json_put_i64(metric, "step", point->step);
        json_push(metrics, metric);
    }
}

/* A database's URI may contain a password, so it never reaches a message. */
static enum err_code
open_reader(struct mlflow_config config, struct mlflow_source **out, struct err *err)
{
    const char *given = config.place;
    const char *rest = given + strcspn(given, ":");
    struct str scheme =
        str_from_n(given, strncmp(rest, "://", 3) == 0 ? strcspn(given, "+:") : 0);
    AUTO_FREE char *path = NULL;
    if (str_eq_c(scheme, "http") || str_eq_c(scheme, "https")) {
        return mlflow_open_server(&config, out, err);
    }
    if (postgres_is_url(given)) {
        config.place = "postgresql:…";
        return mlflow_open_db(&config, given, out, err);
    }
    if (str_eq_c(scheme, "sqlite") && rest[3] == '/') {
        path = mem_strndup(rest + 4, strcspn(rest + 4, "?"));
        config.place = path;
    } else if (scheme.len > 0) {
        return err_set(
            err, ERR_UNSUPPORTED,
            "cannot import from this '%.*s' URI: use a path, sqlite:///FILE, "
            "postgresql://… or the MLflow server's http:// URL",
            (int)scheme.len, scheme.ptr);
    }
    if (!fsx_exists(config.place)) {
        return err_set(err, ERR_NOTFOUND, "no MLflow store at '%s'", config.place);
    }
    return fsx_is_dir(config.place) ? mlflow_open_folder(&config, out, err)
                                    : mlflow_open_db(&config, NULL, out, err);
}

enum err_code mlflow_source_open(const struct mlflow_config *config,
                                 struct mlflow_source **out,
                                 struct err *err)
{
    enum err_code code = open_reader(*config, out, err);
    if (code == ERR_OK) {
        (*out)->report = config->report;
        (*out)->report_ctx = config->report_ctx;
    }
    return code;
}

void mlflow_source_close(struct mlflow_source *source)
{
    if (source != NULL) {
        source->ops->close(source);
    }
}
