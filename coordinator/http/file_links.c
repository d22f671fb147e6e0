/* SPDX-License-Identifier: Apache-2.0 */
/* file_links.c – see file_links.h. Knows the names of the fields. Does not know how
 * files come and go (artifacts.c). */
#include "coordinator/http/file_links.h"

#include <string.h>
#include <sys/stat.h>

#include "base/json.h"
#include "base/json_reader.h"
#include "coordinator/http/artifacts.h"
#include "coordinator/http/http_thread_internal.h"
#include "core/tracking/endpoint.h"
#include "core/tracking/path_form.h"

/* What a link says, and the field of our own request that it becomes. */
struct field {
    const char *name, *becomes;
};

struct link {
    const char *method;
    const char
        *form; /* see path_form.h; behind the first slash; its places are fields too */
    struct field fields[4];
    enum endpoint_id finds;
};

#define OF_RUN                                                                         \
    { "run_uuid", "run_id" }, { "run_id", "run_id" },                                  \
    {                                                                                  \
        "path", "path"                                                                 \
    }
#define OF_MODEL                                                                       \
    {                                                                                  \
        "artifact_file_path", "path"                                                   \
    }

static const struct link links[] = {
    { "GET", "get-artifact", { OF_RUN }, EP_ARTIFACT_FIND },
    { "GET",
      "model-versions/get-artifact",
      { { "name", "name" }, { "version", "version" }, { "path", "path" } },
      EP_VERSION_FILE },
    { "GET",
      "api/2.0/mlflow/logged-models/{run_id}/artifacts/files",
      { OF_MODEL },
      EP_ARTIFACT_FIND },
    { "GET",
      "ajax-api/2.0/mlflow/logged-models/{run_id}/artifacts/files",
      { OF_MODEL },
      EP_ARTIFACT_FIND },
    { "POST", "ajax-api/2.0/mlflow/upload-artifact", { OF_RUN }, EP_ARTIFACT_KEEP },
};

/* With `args`, the places of the path are put there. */
static const struct link *find_route(const char *method, struct str path, json_t *args)
{
    path = str_sub(path, 1, path.len);
    for (size_t i = 0; i < ARRAY_LEN(links); i++) {
        if (strcmp(links[i].method, method) == 0
            && path_form_fits(links[i].form, path, args)) {
            return &links[i];
        }
    }
    return NULL;
}

static const struct link *find_link(const struct http_request *request, json_t *args)
{
    return find_route(http_request_method(request),
                      str_from(http_request_path(request)), args);
}

bool file_links_has_route(const char *method, const char *path)
{
    return find_route(method, str_from(path), NULL) != NULL;
}

bool file_links_brings(const struct http_request *request)
{
    const struct link *link = find_link(request, NULL);
    return link != NULL && link->finds == EP_ARTIFACT_KEEP;
}

/* What an upload lacks, as MLflow says it; NULL: nothing. */
static const char *missing_of(const struct http_request *request, const json_t *args)
{
    const char *path_of_body = NULL;
    struct stat body;
    int fd = http_request_file(request, &path_of_body);
    const char *run = json_str(args, "run_id");
    const char *path = json_str(args, "path");
    return run == NULL || run[0] == '\0'        ? "Request must specify run_uuid."
           : path == NULL || path[0] == '\0'    ? "Request must specify path."
           : !str_is_inner_path(str_from(path)) ? "Invalid path"
           : fd < 0 || fstat(fd, &body) != 0 || body.st_size == 0
               ? "Request must specify data."
               : NULL;
}

static void
take(struct http_thread *http, struct http_request *request, const json_t *args)
{
    const char *missing = missing_of(request, args);
    if (missing != NULL) {
        http_thread_answer_err(http, http_request_id(request), ERR_INVALID, missing);
    } else {
        artifacts_receive(http, request, args);
    }
}

void file_links_handle(struct http_thread *http, struct http_request *request)
{
    struct err err = {};
    AUTO_JSON json_t *args = json_object();
    const struct link *link = find_link(request, args);
    for (size_t i = 0; i < ARRAY_LEN(link->fields) && link->fields[i].name != NULL;
         i++) {
        const char *text = http_request_query(request, link->fields[i].name);
        json_put_optional(args, link->fields[i].becomes, text);
    }
    if (link->finds == EP_ARTIFACT_KEEP) {
        take(http, request, args);
        return;
    }
    enum err_code code = endpoint_check(link->finds, args, &err);
    if (code != ERR_OK) {
        http_thread_answer_err(http, http_request_id(request), code, err.msg);
    } else {
        artifacts_send(http, request, link->finds, args);
    }
}
