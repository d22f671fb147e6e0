/* SPDX-License-Identifier: Apache-2.0 */
/* shape.c – the registry's answers, which are MLflow's, as winnow prints its
 * own: names that say units, numbers as numbers, tags as an object, nothing empty.
 * Pure. */
#include "cli/mlflow/models.h"

#include <string.h>

#include "base/mem.h"
#include "mlflow/registry/check_tags.h"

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
        greatest = number > greatest ? number : greatest;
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
    return row;
}

void models_join(json_t *row, const char *name)
{
    const json_t *list = json_object_get(row, name);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    for (size_t i = 0; i < json_array_size(list); i++) {
        strbuf_addf(&text, "%s%s", i > 0 ? ", " : "",
                    json_string_value(json_array_get(list, i)));
    }
    json_put_str(row, name, strbuf_cstr(&text));
}

void models_join_check(json_t *row)
{
    json_t *tags = json_object_get(row, "tags");
    models_take(json_object_get(row, "check"), "metrics", tags, CHECK_TAG_METRICS);
    void *next = NULL;
    const char *key = NULL;
    json_t *value = NULL;
    json_object_foreach_safe(tags, next, key, value)
    {
        if (strncmp(key, CHECK_TAG, strlen(CHECK_TAG)) == 0) {
            json_object_del(tags, key);
        }
    }
}

json_t *request_shape(const json_t *request)
{
    json_t *row = json_object();
    models_take(row, "stage", request, "to_stage");
    models_take(row, "user", request, "user_id");
    models_take(row, "comment", request, "comment");
    models_take(row, "time", request, "creation_timestamp");
    return row;
}

json_t *event_shape(const json_t *event)
{
    json_t *row = json_object();
    const json_t *asked = json_object_get(event, "request");
    json_t *request = asked != NULL ? json_deep_copy(asked) : json_object();
    models_take(row, "time", event, "timestamp");
    models_take(row, "user", event, "user_id");
    models_take(row, "name", event, "name");
    take_version(row, "version", event);
    models_take(row, "action", event, "action");
    json_object_del(request, "name");
    json_object_del(request, "version");
    json_put(row, "request", request);
    return row;
}

void event_shorten(json_t *row)
{
    const char *whole = json_text(row, "action");
    bool asks = strcmp(whole, "transition-requests/create") == 0;
    const char *slash = asks ? "/request" : strchr(whole, '/');
    const char *key = NULL;
    json_t *value = NULL;
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    json_object_foreach(json_object_get(row, "request"), key, value)
    {
        strbuf_addf(&text, "%s%s=", text.len > 0 ? " " : "", key);
        output_cell(value, &text);
    }
    json_put_str(row, "request", strbuf_cstr(&text));
    if (slash != NULL) {
        AUTO_FREE char *action = mem_strdup(slash + 1);
        json_put_str(row, "action", action);
    }
}
