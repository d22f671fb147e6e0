/* SPDX-License-Identifier: Apache-2.0 */
/* server.c – libmicrohttpd on a libuv loop.
 *
 * Owns: the daemon, the handles that tell when it must run, every open request.
 * Knows: the library's rules: it runs when its epoll descriptor is readable, when its
 * timeout is over, and after a connection was resumed; a suspended connection must be
 * resumed before the daemon stops. Does not know what is asked or answered. */
#include "http/server_internal.h"

#include <unistd.h>

#include "base/assert.h"
#include "base/mem.h"
#include "http/http.h"

/* Enough for long filters in a query, or a thousand fields, of which each takes 56
 * bytes beside its text. */
#define HEAD_BYTES ((size_t)80 * 1024)

/* See run_again. */
#define RERUNS_MAX    32
#define BUSY_PAUSE_MS 1
#define IDLE_PAUSE_MS 100

/* ---- running ---- */

static void daemon_run(struct http_server *server);

static void on_timer(uv_timer_t *timer)
{
    daemon_run(timer->data);
}

static void on_kick(uv_idle_t *kick)
{
    uv_idle_stop(kick);
    daemon_run(kick->data);
}

static void on_ready(uv_poll_t *poll, int, int)
{
    struct http_server *server = poll->data;
    server->reruns = 0;
    daemon_run(server);
}

void http_server_kick(struct http_server *server)
{
    if (!server->closing) {
        server->reruns = 0;
        uv_idle_start(&server->kick, on_kick);
    }
}

static bool is_suspended(const struct http_request *request)
{
    return request->suspended || (request->stream && request->stream->suspended);
}

static bool is_transferring(const struct http_server *server)
{
    size_t pos = 0;
    void *request = NULL;
    while (map_u64_next(&server->requests, &pos, NULL, &request)) {
        if (!is_suspended(request)) {
            return true;
        }
    }
    return false;
}

/* While a TLS handshake waits for its client, libmicrohttpd 0.9.75 always asks to run
 * again at once, so one slow client would occupy a core. Pauses end as soon as a socket
 * is ready or a response is queued. */
static void run_again(struct http_server *server)
{
    if (server->tls == NULL || server->new_connections == 0
        || ++server->reruns < RERUNS_MAX) {
        uv_idle_start(&server->kick, on_kick);
        return;
    }
    server->reruns = 0;
    uv_timer_start(&server->timer, on_timer,
                   is_transferring(server) ? BUSY_PAUSE_MS : IDLE_PAUSE_MS, 0);
}

/* Lets the daemon do what can be done now, and sets when it must run again. */
static void daemon_run(struct http_server *server)
{
    MHD_UNSIGNED_LONG_LONG wait_ms = 0;
    if (server->closing) {
        return;
    }
    http_tls_run_daemon(server->tls, server->daemon);
    http_streams_ask(server);
    if (MHD_get_timeout(server->daemon, &wait_ms) != MHD_YES) {
        uv_timer_stop(&server->timer);
    } else if (wait_ms == 0) {
        run_again(server);
    } else {
        uv_timer_start(&server->timer, on_timer, wait_ms, 0);
    }
}

/* ---- requests ---- */

static enum MHD_Result request_send(struct http_request *request)
{
    enum MHD_Result result =
        MHD_queue_response(request->connection, request->status, request->response);
    MHD_destroy_response(request->response);
    request->response = NULL;
    return result;
}

static enum MHD_Result request_begin(struct http_request *request)
{
    struct http_server *server = request->server;
    request->plan = (struct http_body_plan){ .kind = HTTP_BODY_MEMORY };
    server->cb.begin(server->ctx, request, &request->plan);
    if (!request->answered && http_request_announces_too_much(request)) {
        http_answer_err(request, &request->body_err);
    }
    if (!request->answered) {
        return MHD_YES;
    }
    request->handled = true;
    /* Who is sending a body does not listen before its end. */
    bool sends_on = http_request_has_body(request)
                    && http_request_header(request, "Expect") == NULL;
    return sends_on ? MHD_YES : request_send(request);
}

static enum MHD_Result request_finish(struct http_request *request)
{
    struct http_server *server = request->server;
    if (!request->handled) {
        request->handled = true;
        http_request_complete(request);
        if (request->body_err.code != ERR_OK) {
            http_answer_err(request, &request->body_err);
        } else {
            server->cb.handle(server->ctx, request);
        }
    }
    if (request->response != NULL) {
        return request_send(request);
    }
    request->suspended = true;
    MHD_suspend_connection(request->connection);
    return MHD_YES;
}

static void leave_handshake(struct http_server *server, struct http_peer *peer)
{
    if (!peer->has_requested) {
        peer->has_requested = true;
        server->new_connections--;
    }
}

/* Called for the head, for each piece of the body, at its end, and when a connection
 * that waited goes on. */
static enum MHD_Result on_access(void *ctx,
                                 struct MHD_Connection *connection,
                                 const char *path,
                                 const char *method,
                                 const char *,
                                 const char *body,
                                 size_t *body_len,
                                 void **state)
{
    struct http_request *request = *state;
    if (request == NULL) {
        leave_handshake(
            ctx, MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT)
                     ->socket_context);
        request = http_request_create(ctx, connection, method, path);
        *state = request;
        return request_begin(request);
    }
    if (*body_len > 0) {
        size_t n = *body_len;
        *body_len = 0;
        return http_request_add(request, body, n) ? MHD_YES : MHD_NO;
    }
    return request_finish(request);
}

static void on_completed(void *,
                         struct MHD_Connection *,
                         void **state,
                         enum MHD_RequestTerminationCode)
{
    if (*state != NULL) {
        http_request_destroy(*state);
        *state = NULL;
    }
}

static void on_connection(void *ctx,
                          struct MHD_Connection *,
                          void **context,
                          enum MHD_ConnectionNotificationCode what)
{
    struct http_server *server = ctx;
    if (what == MHD_CONNECTION_NOTIFY_STARTED) {
        *context = mem_alloc(sizeof(struct http_peer));
        server->new_connections++;
    } else {
        leave_handshake(server, *context);
        mem_free(mem_take(context));
    }
}

/* ---- life ---- */

static void on_handle_closed(uv_handle_t *handle)
{
    struct http_server *server = handle->data;
    if (--server->handles_open > 0) {
        return;
    }
    void (*closed)(void *) = server->closed;
    void *ctx = server->closed_ctx;
    map_u64_fini(&server->requests);
    vec_fini(&server->wanting);
    http_tls_destroy(server->tls);
    mem_free(server->address);
    mem_free(server->prefix);
    mem_free(server);
    if (closed != NULL) {
        closed(ctx);
    }
}

static void handle_add(struct http_server *server, uv_handle_t *handle)
{
    handle->data = server;
    server->handles_open++;
}

static enum err_code
daemon_start(struct http_server *server, int fd, size_t head_bytes, struct err *err)
{
    unsigned tls = server->tls != NULL ? MHD_USE_TLS : 0;
    server->daemon = MHD_start_daemon(
        MHD_USE_EPOLL | MHD_ALLOW_SUSPEND_RESUME | tls, 0, NULL, NULL, on_access,
        server, MHD_OPTION_LISTEN_SOCKET, fd, MHD_OPTION_NOTIFY_COMPLETED, on_completed,
        server, MHD_OPTION_NOTIFY_CONNECTION, on_connection, server,
        MHD_OPTION_CONNECTION_LIMIT, (unsigned)HTTP_CONNECTIONS_MAX,
        MHD_OPTION_CONNECTION_TIMEOUT, (unsigned)HTTP_TIMEOUT_S,
        MHD_OPTION_CONNECTION_MEMORY_LIMIT, head_bytes, MHD_OPTION_ARRAY,
        http_tls_options(server->tls), MHD_OPTION_END);
    return server->daemon != NULL
               ? ERR_OK
               : err_set(err, ERR_IO, "cannot start the HTTP server");
}

static void handles_init(struct http_server *server)
{
    const union MHD_DaemonInfo *info =
        MHD_get_daemon_info(server->daemon, MHD_DAEMON_INFO_EPOLL_FD);
    int rc = uv_poll_init(server->loop, &server->poll, info->epoll_fd);
    ASSERT(rc == 0);
    handle_add(server, (uv_handle_t *)&server->poll);
    rc = uv_timer_init(server->loop, &server->timer);
    ASSERT(rc == 0);
    handle_add(server, (uv_handle_t *)&server->timer);
    rc = uv_idle_init(server->loop, &server->kick);
    ASSERT(rc == 0);
    handle_add(server, (uv_handle_t *)&server->kick);
    rc = uv_poll_start(&server->poll, UV_READABLE, on_ready);
    ASSERT(rc == 0);
}

enum err_code http_server_create(const struct http_config *config,
                                 struct http_server **out,
                                 struct err *err)
{
    int fd = -1;
    struct http_server *server = mem_alloc(sizeof *server);
    server->loop = config->loop;
    server->cb = config->cb;
    server->ctx = config->ctx;
    server->prefix = mem_strdup(config->prefix);
    map_u64_init(&server->requests);
    enum err_code code = config->tls != NULL && config->tls->cert != NULL
                             ? http_tls_create(config->tls, &server->tls, err)
                             : ERR_OK;
    if (code == ERR_OK) {
        code =
            http_listen(config->listen, &fd, &server->address, &server->is_local, err);
    }
    if (code == ERR_OK) {
        size_t head_bytes = config->head_bytes > 0 ? config->head_bytes : HEAD_BYTES;
        code = daemon_start(server, fd, head_bytes, err); /* owns fd from now on */
        if (code != ERR_OK) {
            close(fd);
        }
    }
    if (code != ERR_OK) {
        map_u64_fini(&server->requests);
        http_tls_destroy(server->tls);
        mem_free(server->address);
        mem_free(server->prefix);
        mem_free(server);
        return code;
    }
    handles_init(server);
    *out = server;
    return ERR_OK;
}

const char *http_server_address(const struct http_server *server)
{
    return server->address;
}

bool http_server_is_local(const struct http_server *server)
{
    return server->is_local;
}

void http_server_warn_unencrypted(const struct http_server *server,
                                  const struct http_tls_config *tls)
{
    if (tls != NULL && server->tls == NULL && !server->is_local) {
        tls->warn("warning: HTTP on %s is not encrypted, so tokens can be read on the "
                  "network; pass --http-cert and --http-key",
                  server->address);
    }
}

size_t http_server_open(const struct http_server *server)
{
    return map_u64_len(&server->requests);
}

/* The daemon insists on having no suspended connection when it stops. */
static void resume_all(struct http_server *server)
{
    size_t pos = 0;
    void *value = NULL;
    while (map_u64_next(&server->requests, &pos, NULL, &value)) {
        struct http_request *request = value;
        if (is_suspended(request)) {
            MHD_resume_connection(request->connection);
        }
    }
}

void http_server_close(struct http_server *server, void (*closed)(void *), void *ctx)
{
    ASSERT(!server->closing);
    server->closing = true;
    server->closed = closed;
    server->closed_ctx = ctx;
    uv_poll_stop(&server->poll);
    resume_all(server);
    MHD_stop_daemon(server->daemon);
    uv_close((uv_handle_t *)&server->poll, on_handle_closed);
    uv_close((uv_handle_t *)&server->timer, on_handle_closed);
    uv_close((uv_handle_t *)&server->kick, on_handle_closed);
}
