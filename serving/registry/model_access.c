/* SPDX-License-Identifier: Apache-2.0 */
/* model_access.c – asks the home who the caller is, and acts on the response. */
#include "serving/registry/registry.h"

#include "base/json_reader.h"
#include "core/access/access.h"

void private_experiment_fini(struct private_experiment *experiment)
{
    mem_free(experiment->name);
    mem_free(experiment->id);
}

static enum err_code
find_id(struct look *look, struct private_experiment *experiment, struct err *err)
{
    AUTO_JSON json_t *request = json_object_with("experiment_name", experiment->name);
    AUTO_JSON json_t *response = NULL;
    enum err_code code =
        look_track(look, EP_EXPERIMENT_GET_BY_NAME, request, &response, err);
    if (code == ERR_OK) {
        const json_t *found = json_object_get(response, "experiment");
        experiment->id = mem_strdup(json_text(found, "experiment_id"));
    }
    return code;
}

enum err_code private_experiment_open(const struct where *where,
                                      struct private_experiment *out,
                                      struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *request = json_object();
    AUTO_JSON json_t *caller = NULL;
    AUTO_JSON json_t *created = NULL;
    enum err_code code = look_open(where, &look, err);
    code = code == ERR_OK ? look_track(look, EP_WHOAMI, request, &caller, err) : code;
    if (!json_flag(caller, "has_users")) {
        /* A missing home has no users. */
        return code == ERR_NOTFOUND ? ERR_OK : code;
    }
    out->name = mem_printf(PRIVATE_EXPERIMENT_PREFIX "%s", json_text(caller, "name"));
    code = find_id(look, out, err);
    if (code != ERR_NOTFOUND) {
        return code;
    }
    json_put_str(request, "name", out->name);
    code = where_track(where, EP_EXPERIMENT_CREATE, request, &created, err);
    if (code == ERR_OK) {
        out->id = mem_strdup(json_text(created, "experiment_id"));
    }
    return code == ERR_EXISTS ? find_id(look, out, err) : code;
}

bool model_is_read_only(struct look *look, const char *name)
{
    AUTO_FREE char *object = mem_printf("model:%s", name);
    AUTO_JSON json_t *request = json_object_with("object", object);
    AUTO_JSON json_t *caller = NULL;
    return look_track(look, EP_WHOAMI, request, &caller, NULL) == ERR_OK
           && strcmp(json_text(caller, "level"), "READ") == 0;
}
