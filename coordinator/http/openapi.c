/* SPDX-License-Identifier: Apache-2.0 */
/* openapi.c – see openapi.h. Knows both tables, so it cannot tell of a path that is not
 * served. Does not know what answers look like. */
#include "coordinator/http/openapi.h"

#include <string.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "coordinator/http/v1.h"
#include "core/tracking/endpoint.h"
#include "core/tracking/path_form.h"

#ifndef WINNOW_VERSION
#define WINNOW_VERSION "0"
#endif

/* obj[key], made if it is not there. */
static json_t *member(json_t *object, const char *key)
{
    if (json_object_get(object, key) == NULL) {
        json_put(object, key, json_object());
    }
    return json_object_get(object, key);
}

static json_t *schema_of(enum arg_kind kind)
{
    json_t *schema = json_object();
    switch (kind) {
    case ARG_INT:
        json_put_str(schema, "type", "integer");
        break;
    case ARG_REAL:
        json_put_str(schema, "type", "number");
        break;
    case ARG_BOOL:
        json_put_str(schema, "type", "boolean");
        break;
    case ARG_TEXTS:
        json_put_str(schema, "type", "array");
        json_put_str(member(schema, "items"), "type", "string");
        break;
    case ARG_TAGS:
    case ARG_PARAMS:
    case ARG_METRICS:
    case ARG_DATASETS:
    case ARG_OBJECTS:
    case ARG_PAIRS:
        json_put_str(schema, "type", "array");
        json_put_str(member(schema, "items"), "type", "object");
        break;
    case ARG_TEXT:
    case ARG_RUN:
    case ARG_KEY:
    case ARG_EXPERIMENT_NAME:
    case ARG_MODEL_NAME:
    case ARG_ALIAS:
    case ARG_VERSION:
    case ARG_STATUS:
    case ARG_VIEW:
    case ARG_KIND_NR:
        json_put_str(schema, "type", "string");
        break;
    }
    return schema;
}

static void push_parameter(
    json_t *list, const char *name, const char *where, bool required, json_t *schema)
{
    json_t *parameter = json_object();
    json_push(list, parameter);
    json_put_str(parameter, "name", name);
    json_put_str(parameter, "in", where);
    json_put_bool(parameter, "required", required);
    json_put(parameter, "schema", schema);
}

static json_t *operation(const char *summary)
{
    json_t *operation = json_object_with("summary", summary);
    json_put_str(member(member(operation, "responses"), "200"), "description", "OK");
    return operation;
}

/* The places of a path. */
static void push_places(json_t *parameters, const char *path)
{
    struct str rest = str_from(path);
    struct str place;
    while (path_form_next(&rest, &place)) {
        AUTO_FREE char *name = mem_strndup(place.ptr, place.len);
        push_parameter(parameters, name, "path", true, schema_of(ARG_TEXT));
    }
}

static bool is_in_path(const struct endpoint *endpoint, const char *name)
{
    struct str rest = str_from(endpoint->path);
    struct str place;
    while (path_form_next(&rest, &place)) {
        if (str_eq_c(place, name)) {
            return true;
        }
    }
    return false;
}

/* Fields in the query. */
static json_t *describe_get(const struct endpoint *endpoint)
{
    json_t *get = operation(endpoint->path);
    json_t *parameters = json_array();
    json_put(get, "parameters", parameters);
    push_places(parameters, endpoint->path);
    for (size_t i = 0; i < endpoint->args_len; i++) {
        const struct endpoint_arg *arg = &endpoint->args[i];
        if (!is_in_path(endpoint, arg->name)) {
            push_parameter(parameters, arg->name, "query", arg->required,
                           schema_of(arg->kind));
        }
    }
    return get;
}

static json_t *body_schema(json_t *described)
{
    json_t *content = member(member(described, "requestBody"), "content");
    json_t *schema = member(member(content, "application/json"), "schema");
    json_put_str(schema, "type", "object");
    return schema;
}

/* Fields in a JSON body. */
static json_t *describe_body(const struct endpoint *endpoint)
{
    json_t *post = operation(endpoint->path);
    json_t *schema = body_schema(post);
    json_t *properties = member(schema, "properties");
    json_t *required = json_array();
    json_t *parameters = json_array();
    json_put(post, "parameters", parameters);
    push_places(parameters, endpoint->path);
    for (size_t i = 0; i < endpoint->args_len; i++) {
        const struct endpoint_arg *arg = &endpoint->args[i];
        if (is_in_path(endpoint, arg->name)) {
            continue;
        }
        json_put(properties, arg->name, schema_of(arg->kind));
        if (arg->required) {
            json_push(required, json_string(arg->name));
        }
    }
    if (json_array_size(required) > 0) {
        json_put(schema, "required", json_incref(required));
    }
    json_decref(required);
    return post;
}

static void describe_endpoint(json_t *paths, const struct endpoint *endpoint)
{
    static const struct {
        unsigned method;
        const char *name;
    } methods[] = { { METHOD_GET, "get" },
                    { METHOD_POST, "post" },
                    { METHOD_PATCH, "patch" },
                    { METHOD_DELETE, "delete" } };
    AUTO_FREE char *path = mem_printf("/api/2.0/mlflow/%s", endpoint->path);
    for (size_t i = 0; i < ARRAY_LEN(methods); i++) {
        if ((endpoint->methods & methods[i].method) != 0) {
            json_put(member(paths, path), methods[i].name,
                     methods[i].method == METHOD_GET ? describe_get(endpoint)
                                                     : describe_body(endpoint));
        }
    }
}

static json_t *field_schema(const char *name)
{
    bool integer = strcmp(name, "limit") == 0 || strcmp(name, "offset") == 0;
    return schema_of(integer                        ? ARG_INT
                     : strcmp(name, "run_ids") == 0 ? ARG_TEXTS
                                                    : ARG_TEXT);
}

static void
describe_fields(json_t *described, const struct verb_route *route, const char *fields)
{
    struct str rest = str_from(fields);
    struct str field;
    while (fields != NULL && str_split_next(&rest, ' ', &field)) {
        AUTO_FREE char *name = mem_strndup(field.ptr, field.len);
        if (strcmp(route->method, "GET") == 0) {
            push_parameter(json_object_get(described, "parameters"), name, "query",
                           false, field_schema(name));
        } else {
            json_put(member(body_schema(described), "properties"), name,
                     field_schema(name));
        }
    }
}

static void
describe_route(json_t *paths, const struct verb_route *route, const char *fields)
{
    AUTO_FREE char *path = mem_printf(V1_PREFIX "%s", route->path);
    json_t *described = operation(route->summary);
    json_t *parameters = json_array();
    json_put(described, "parameters", parameters);
    push_places(parameters, route->path);
    describe_fields(described, route, fields);
    json_put(member(paths, path), strcmp(route->method, "GET") == 0 ? "get" : "post",
             described);
}

json_t *openapi_describe(void)
{
    json_t *page = json_object_with("openapi", "3.0.3");
    json_put_str(member(page, "info"), "title", "winnow");
    json_put_str(member(page, "info"), "version", WINNOW_VERSION);
    json_t *paths = member(page, "paths");
    for (size_t i = 0; i < EP_NR; i++) {
        describe_endpoint(paths, endpoint_get((enum endpoint_id)i));
    }
    for (enum verb_id id = 0; id < VERB_NR; id++) {
        const struct request_row *verb = verb_get(id);
        for (const struct verb_route *at = verb->routes; at->path != NULL; at++) {
            describe_route(paths, at, verb->fields);
        }
    }
    return page;
}
