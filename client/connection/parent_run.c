/* SPDX-License-Identifier: Apache-2.0 */
/* parent_run.c – creates a run through the tracking interface. */
#include "client/connection/parent_run.h"

#include "base/json_reader.h"
#include "base/mem.h"

static enum err_code put_experiment(const struct where *where,
                                    const char *name,
                                    json_t *request,
                                    struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *create = json_object_with("name", name);
    AUTO_JSON json_t *query = json_object_with("experiment_name", name);
    AUTO_JSON json_t *created = NULL;
    AUTO_JSON json_t *found = NULL;
    enum err_code code =
        where_track(where, EP_EXPERIMENT_CREATE, create, &created, err);
    if ((code != ERR_OK && code != ERR_EXISTS) || look_open(where, &look, err) != ERR_OK
        || look_track(look, EP_EXPERIMENT_GET_BY_NAME, query, &found, err) != ERR_OK) {
        return err_wrap(err, "experiment '%s'", name);
    }
    json_copy_member(json_object_get(found, "experiment"), "experiment_id", request,
                     "experiment_id");
    return ERR_OK;
}

enum err_code parent_run_create(const struct where *where,
                                const struct parent_run *run,
                                char **id_out,
                                struct err *err)
{
    AUTO_JSON json_t *request = json_object_with("experiment_id", "0");
    AUTO_JSON json_t *response = NULL;
    AUTO_FREE char *user = where_user();
    if (run->experiment != NULL
        && put_experiment(where, run->experiment, request, err) != ERR_OK) {
        return err->code;
    }
    json_put_str(run->tags, "mlflow.user", user);
    json_put_str(request, "user_id", user);
    json_put_str(request, "run_name", run->name);
    json_put_i64(request, "start_time", run->start_ms);
    json_put(request, "tags", json_pairs(run->tags, "key", "value"));
    if (where_track(where, EP_RUN_CREATE, request, &response, err) != ERR_OK) {
        return err->code;
    }
    const json_t *info = json_object_get(json_object_get(response, "run"), "info");
    *id_out = mem_strdup(json_text(info, "run_id"));
    return ERR_OK;
}
