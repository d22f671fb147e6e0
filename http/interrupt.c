/* SPDX-License-Identifier: Apache-2.0 */
/* interrupt.c – postpones and disconnects requests. libmicrohttpd cannot cancel a
 * response, so the socket is shut down, and the library cleans up as if the client had
 * left. */
#include "http/http.h"

#include <sys/socket.h>

#include "http/server_internal.h"

void http_request_postpone(struct http_request *request)
{
    request->handled = true;
}

static bool is_transferring(const struct http_request *request)
{
    return !request->handled
           || (strcmp(request->method, "GET") == 0
               && request->status < MHD_HTTP_BAD_REQUEST);
}

static void disconnect(const struct http_request *request)
{
    static const struct linger discard_unsent = { .l_onoff = 1, .l_linger = 0 };
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(request->connection, MHD_CONNECTION_INFO_CONNECTION_FD);
    IGNORE_ERR(setsockopt(info->connect_fd, SOL_SOCKET, SO_LINGER, &discard_unsent,
                          sizeof discard_unsent),
               "then the kernel sends what it has buffered");
    IGNORE_ERR(shutdown(info->connect_fd, SHUT_RDWR), "the client may have left");
}

void http_disconnect_unless(struct http_server *server,
                            bool (*is_allowed)(void *ctx, struct http_request *request),
                            void *ctx)
{
    size_t at = 0;
    void *request = NULL;
    while (map_u64_next(&server->requests, &at, NULL, &request)) {
        if (is_transferring(request) && !is_allowed(ctx, request)) {
            disconnect(request);
        }
    }
}
