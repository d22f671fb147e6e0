/* SPDX-License-Identifier: Apache-2.0 */
/* allow.c – builds the `Allow` header (RFC 9110, 15.5.6) by querying the router for
 * each method, so that the header cannot disagree with the routes. */
#include "http/http.h"

/* More than all method names together. */
#define ALLOW_BYTES_MAX 64

static char *allowed_methods(const char *path, http_route_fn has_route)
{
    static const char *const methods[] = { "GET", "POST", "PUT", "PATCH", "DELETE" };
    AUTO_STRBUF struct strbuf list = STRBUF_INIT(ALLOW_BYTES_MAX);
    for (size_t i = 0; i < ARRAY_LEN(methods); i++) {
        if (has_route(methods[i], path)) {
            /* The server treats HEAD as GET. */
            strbuf_addf(&list, "%s%s%s", list.len > 0 ? ", " : "", methods[i],
                        strcmp(methods[i], "GET") == 0 ? ", HEAD" : "");
        }
    }
    return mem_strdup(strbuf_cstr(&list));
}

void http_reject_unrouted(struct http_server *server,
                          const struct http_request *request,
                          http_route_fn has_route)
{
    AUTO_FREE char *methods = allowed_methods(http_request_path(request), has_route);
    bool exists = methods[0] != '\0';
    const char *text = exists ? "Method Not Allowed\n" : "Not Found\n";
    const struct http_header allow = { "Allow", methods };
    const struct http_answer response = { .status = exists ? 405 : 404,
                                          .type = "text/plain",
                                          .body = mem_strdup(text),
                                          .body_len = strlen(text),
                                          .headers = &allow,
                                          .headers_len = exists ? 1 : 0 };
    http_answer(server, http_request_id(request), &response);
}
