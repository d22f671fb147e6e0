/* SPDX-License-Identifier: Apache-2.0 */
/* endpoint_table.c – the table of MLflow's endpoints, and finding one by path or name.
 */
#include <string.h>

#include "base/assert.h"
#include "core/tracking/endpoint.h"
#include "core/tracking/path_form.h"

#define NEEDS(kind, name)                                                              \
    {                                                                                  \
#name, ARG_##kind, true                                                        \
    }
#define TAKES(kind, name)                                                              \
    {                                                                                  \
#name, ARG_##kind, false                                                       \
    }
#define GET    METHOD_GET
#define POST   METHOD_POST
#define PATCH  METHOD_PATCH
#define DELETE METHOD_DELETE
#define EITHER METHOD_EITHER
#define NONE   0
/* Two members of struct endpoint. */
#define READS   false, false
#define WRITES  true, false
#define IMPORTS true, true
/* Two more. A row that has anything else in the place of MAY does not compile. */
#define DECLARED_MAY(action, object) MAY_##action, ENDPOINT_ON_##object

#define ENDPOINT(id, methods, path, writes, may, ...)                                  \
    static const struct endpoint_arg args_##id[] = { __VA_ARGS__ };
#include "core/tracking/endpoints.def"
#undef ENDPOINT

#define ENDPOINT(id, methods, path, writes, may, ...)                                  \
    { #id, path, methods, writes, DECLARED_##may, args_##id, ARRAY_LEN(args_##id) },
static const struct endpoint endpoints[] = {
#include "core/tracking/endpoints.def"
};
#undef ENDPOINT
static_assert(ARRAY_LEN(endpoints) == EP_NR, "one row an endpoint");

const struct endpoint *endpoint_get(enum endpoint_id id)
{
    ASSERT((unsigned)id < EP_NR);
    return &endpoints[id];
}

static unsigned method_of(const char *method)
{
    return strcmp(method, "GET") == 0      ? METHOD_GET
           : strcmp(method, "POST") == 0   ? METHOD_POST
           : strcmp(method, "PATCH") == 0  ? METHOD_PATCH
           : strcmp(method, "DELETE") == 0 ? METHOD_DELETE
                                           : 0;
}

static const char *behind_prefix(const char *path)
{
    static const char *const prefixes[] = { "/api/2.0/mlflow/",
                                            "/ajax-api/2.0/mlflow/" };
    for (size_t i = 0; i < ARRAY_LEN(prefixes); i++) {
        if (str_starts(str_from(path), str_from(prefixes[i]))) {
            return path + strlen(prefixes[i]);
        }
    }
    return "";
}

void endpoint_take_path(enum endpoint_id id, const char *path, json_t *request)
{
    IGNORE_ERR(
        !path_form_fits(endpoints[id].path, str_from(behind_prefix(path)), request),
        "it was found by that");
}

enum endpoint_id endpoint_find(const char *method, const char *path)
{
    struct str name = str_from(behind_prefix(path));
    unsigned wanted = method_of(method);
    for (size_t i = 0; i < EP_NR; i++) {
        if ((endpoints[i].methods & wanted) != 0
            && path_form_fits(endpoints[i].path, name, NULL)) {
            return (enum endpoint_id)i;
        }
    }
    return EP_NR;
}

bool endpoint_makes_run(enum endpoint_id id)
{
    return id == EP_RUN_CREATE || id == EP_LOGGED_MODEL_CREATE;
}

enum endpoint_id endpoint_named(const char *name)
{
    size_t i = 0;
    while (i < EP_NR && strcmp(endpoints[i].name, name) != 0) {
        i++;
    }
    return (enum endpoint_id)i;
}

bool endpoint_takes_run_key(enum endpoint_id id)
{
    return id == EP_RUN_CREATE || id == EP_LOGGED_MODEL_CREATE || id == EP_IMPORT_RUN
           || id == EP_IMPORT_LOGGED_MODEL;
}
