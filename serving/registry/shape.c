/* SPDX-License-Identifier: Apache-2.0 */
/* shape.c – the registry's answers, which are MLflow's, as winnow prints its
 * own: names that say units, numbers as numbers, tags as an object, nothing empty.
 * Also looks up what belongs to a version. */
#include "serving/registry/registry.h"

#include <string.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "core/ids.h"

void models_take(json_t *to, const char *as, const json_t *from, const char *name)
{
    json_t *value = json_object_get(from, name);
    if (value != NULL && (!json_is_string(value) || json_string_length(value) > 0)) {
        json_put(to, as, json_incref(value));
    }
}

/* MLflow writes versions as text. */
static void take_version(json_t *to, const char *as, const json_t *from)
{
    int64_t version = 0;
    if (json_opt_i64(from, "version", "", &version, NULL) == ERR_OK && version > 0) {
        json_put_i64(to, as, version);
    }
}

/* [{key, value}, …] as an object. */
static void take_tags(json_t *to, const json_t *from)
{
    const json_t *list = json_object_get(from, "tags");
    json_t *tags = json_object();
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *tag = json_array_get(list, i);
        json_put_str(tags, json_text(tag, "key"), json_text(tag, "value"));
    }
    json_put(to, "tags", tags);
}

json_t *model_shape(const json_t *model)
{
    const json_t *latest = json_object_get(model, "latest_versions");
    const json_t *list = json_object_get(model, "aliases");
    json_t *row = json_object();
    json_t *stages = json_object();
    json_t *aliases = json_object();
    int64_t greatest = 0;
    models_take(row, "name", model, "name");
    for (size_t i = 0; i < json_array_size(latest); i++) {
        const json_t *version = json_array_get(latest, i);
        const char *stage = json_text(version, "current_stage");
        int64_t number = 0;
        IGNORE_ERR(json_opt_i64(version, "version", "", &number, NULL), "it is one");
        greatest = MAX_OF(number, greatest);
        if (strcmp(stage, "None") != 0) {
            json_put_i64(stages, stage, number);
        }
    }
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *alias = json_array_get(list, i);
        take_version(aliases, json_text(alias, "alias"), alias);
    }
    if (greatest > 0) {
        json_put_i64(row, "latest", greatest);
    }
    json_put(row, "stages", stages);
    json_put(row, "aliases", aliases);
    models_take(row, "description", model, "description");
    take_tags(row, model);
    models_take(row, "created_time", model, "creation_timestamp");
    models_take(row, "updated_time", model, "last_updated_timestamp");
    models_take(row, "protections", model, "protections");
    return row;
}

/* Of a source among the files of the version's run: where there. */
static void put_path(json_t *row, const json_t *version)
{
    AUTO_FREE char *inside = mem_printf("/%s/artifacts/", json_text(version, "run_id"));
    const char *found = strstr(json_text(version, "source"), inside);
    if (found != NULL && json_text(version, "run_id")[0] != '\0') {
        json_put_str(row, "path", found + strlen(inside));
    }
}

json_t *version_shape(const json_t *version)
{
    json_t *row = json_object();
    const json_t *aliases = json_object_get(version, "aliases");
    models_take(row, "name", version, "name");
    take_version(row, "version", version);
    models_take(row, "stage", version, "current_stage");
    json_put(row, "aliases", aliases != NULL ? json_deep_copy(aliases) : json_array());
    models_take(row, "run_id", version, "run_id");
    put_path(row, version);
    models_take(row, "source", version, "source");
    models_take(row, "user", version, "user_id");
    models_take(row, "description", version, "description");
    json_t *check = check_shape(version);
    if (check != NULL) {
        json_put(row, "check", check);
    }
    take_tags(row, version);
    models_take(row, "created_time", version, "creation_timestamp");
    models_take(row, "updated_time", version, "last_updated_timestamp");
    models_take(row, "pinned_digest", version, "pinned_digest");
    return row;
}

json_t *request_shape(const json_t *request)
{
    json_t *row = json_object();
    models_take(row, "stage", request, "to_stage");
    models_take(row, "alias", request, "to_alias");
    models_take(row, "user", request, "user_id");
    models_take(row, "comment", request, "comment");
    models_take(row, "time", request, "creation_timestamp");
    models_take(row, "name", request, "name");
    take_version(row, "version", request);
    if (!json_flag(request, "protected")) {
        return row;
    }
    const json_t *list = json_object_get(request, "approvals");
    json_t *approvals = json_array();
    for (size_t i = 0; i < json_array_size(list); i++) {
        json_t *approval = json_object();
        models_take(approval, "user", json_array_get(list, i), "user_id");
        models_take(approval, "time", json_array_get(list, i), "timestamp");
        models_take(approval, "comment", json_array_get(list, i), "comment");
        json_push(approvals, approval);
    }
    json_put(row, "approvals", approvals);
    static const char *const same[] = { "state",         "closed_by",
                                        "approvers",     "required_approvals",
                                        "pinned_digest", "check",
                                        "checks" };
    for (size_t i = 0; i < ARRAY_LEN(same); i++) {
        models_take(row, same[i], request, same[i]);
    }
    return row;
}

char *request_target(const json_t *row)
{
    const char *alias = json_str(row, "alias");
    return alias != NULL ? mem_printf("@%s", alias)
                         : mem_strdup(json_text(row, "stage"));
}

json_t *event_shape(const json_t *event)
{
    json_t *row = json_object();
    const json_t *asked = json_object_get(event, "request");
    json_t *request = asked != NULL ? json_deep_copy(asked) : json_object();
    models_take(row, "time", event, "timestamp");
    models_take(row, "user", event, "user_id");
    if (json_flag(event, "unverified")) {
        json_put_bool(row, "unverified", true);
    }
    models_take(row, "name", event, "name");
    take_version(row, "version", event);
    models_take(row, "action", event, "action");
    json_object_del(request, "name");
    json_object_del(request, "version");
    json_put(row, "request", request);
    return row;
}

/* ---- what belongs to a version ---- */

enum err_code version_find_run(struct look *look,
                               const json_t *version,
                               json_t **out,
                               struct err *err)
{
    const char *run_id = json_text(version, "run_id");
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *answer = NULL;
    *out = NULL;
    if (!run_id_is_valid(run_id)) {
        return ERR_OK;
    }
    AUTO_FREE char *filter = mem_printf("run_id = '%s'", run_id);
    json_put_str(args, "filter", filter);
    json_put_str(args, "view", "all");
    enum err_code code = look_query(look, "search", args, &answer, err);
    if (code == ERR_OK) {
        *out = json_incref(json_array_get(json_object_get(answer, "runs"), 0));
    }
    return code;
}

enum err_code version_find_requests(struct look *look,
                                    const json_t *row,
                                    json_t **out,
                                    struct err *err)
{
    AUTO_JSON json_t *request = json_object();
    AUTO_JSON json_t *answer = NULL;
    models_take(request, "name", row, "name");
    models_take(request, "version", row, "version");
    enum err_code code = look_track(look, EP_REQUEST_LIST, request, &answer, err);
    const json_t *list = json_object_get(answer, "requests");
    *out = json_array();
    for (size_t i = 0; i < json_array_size(list); i++) {
        json_push(*out, request_shape(json_array_get(list, i)));
    }
    return code;
}

enum err_code version_add_context(struct look *look, json_t *row, struct err *err)
{
    AUTO_JSON json_t *run = NULL;
    AUTO_JSON json_t *requests = NULL;
    enum err_code code = version_find_run(look, row, &run, err);
    if (code == ERR_OK) {
        code = version_find_requests(look, row, &requests, err);
    }
    models_take(row, "run", run, "name");
    json_t *asked = json_array();
    for (size_t i = 0; i < json_array_size(requests); i++) {
        AUTO_FREE char *target = request_target(json_array_get(requests, i));
        json_push(asked, json_string(target));
    }
    json_put(row, "requested", asked);
    return code;
}

enum err_code version_get(struct look *look,
                          const struct model_ref *ref,
                          json_t **out,
                          struct err *err)
{
    AUTO_JSON json_t *request = model_ref_args(ref);
    AUTO_JSON json_t *answer = NULL;
    if (look_track(look, EP_VERSION_GET, request, &answer, err) != ERR_OK) {
        return err->code;
    }
    *out = version_shape(json_object_get(answer, "model_version"));
    models_take(*out, "checks", json_object_get(answer, "model_version"), "checks");
    return ERR_OK;
}
