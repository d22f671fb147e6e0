/* SPDX-License-Identifier: Apache-2.0 */
/* allow.h – rejects requests for which a server has no route. */
#ifndef HTTP_ALLOW_H
#define HTTP_ALLOW_H

#include <stdbool.h>

#include "http/server.h"

/* Whether the server has a route for the method and path. */
typedef bool (*http_route_fn)(const char *method, const char *path);

/* Responds with 405 and an `Allow` header if the path has routes for other methods, and
 * with 404 if it has none. */
void http_reject_unrouted(struct http_server *server,
                          const struct http_request *request,
                          http_route_fn has_route);

#endif
