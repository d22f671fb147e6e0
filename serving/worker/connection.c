/* SPDX-License-Identifier: Apache-2.0 */
/* connection.c – chooses the transport to the dispatcher. An address that does not
 * respond is given up for the next. TCP reconnects automatically; the Unix socket
 * does not. */
#include "serving/worker/internal.h"

#include "proto/invites.h"
#include "proto/transport_unix.h"
#include "proto/transport_zmq.h"

/* Time after which the next address is tried. */
#define PLACE_MS 3000
/* Time after which an address that rejected the key is tried again. */
#define ADMISSION_MS 400
/* Send buffer: two batches of the maximum size. */
#define BACKLOG_BYTES_MAX ((size_t)256 * 1024 * 1024)
#define LINGER_MS         1000

struct connection {
    struct connection_config config;
    struct join_token token;
    size_t place; /* the next address of the token */
    struct zmq_hub *hub;
    struct transport *transport; /* NULL: none */
    bool is_unix;
    bool is_rejected; /* by the last address, which is therefore the right one */
    uint64_t peer;    /* 0: not connected */
    uv_timer_t timer;
};

/* ---- ways ---- */

static const struct transport_callbacks callbacks;

static enum err_code connect_unix(struct connection *connection, struct err *err)
{
    const struct transport_unix_config unix_config = {
        .loop = connection->config.loop,
        .name = connection->token.coordinator_key,
        .cb = callbacks,
        .ctx = connection,
        .backlog_bytes_max = BACKLOG_BYTES_MAX
    };
    connection->is_unix = true;
    return transport_unix_connect(&unix_config, &connection->transport, err);
}

/* To the next address of the token. */
static enum err_code connect_tcp(struct connection *connection, struct err *err)
{
    AUTO_FREE char *endpoint =
        join_token_endpoint(&connection->token, connection->place);
    struct keys_agent keys;
    if (endpoint == NULL) {
        connection->place = 0;
        endpoint = join_token_endpoint(&connection->token, 0);
    }
    if (endpoint == NULL) {
        return err_set(err, ERR_INVALID, "the token contains no address");
    }
    join_token_keys(&connection->token, &keys);
    const struct transport_zmq_config tcp_config = { .hub = connection->hub,
                                                     .endpoint = endpoint,
                                                     .cb = callbacks,
                                                     .ctx = connection,
                                                     .client_keys = &keys,
                                                     .backlog_bytes_max =
                                                         BACKLOG_BYTES_MAX,
                                                     .linger_ms = LINGER_MS };
    connection->is_unix = false;
    enum err_code code =
        transport_zmq_connect(&tcp_config, &connection->transport, err);
    keys_wipe_agent(&keys);
    connection->place++;
    return code;
}

static void on_no_response(uv_timer_t *timer)
{
    struct connection *connection = timer->data;
    struct err err = {};
    if (connection->transport != NULL) {
        transport_close(connection->transport, NULL, NULL);
        connection->transport = NULL;
    }
    connection->place -= connection->is_rejected ? 1 : 0;
    connection->is_rejected = false;
    if (connect_tcp(connection, &err) != ERR_OK) {
        connection->config.error(connection->config.ctx, &err);
    }
}

/* ---- transport callbacks ---- */

static void on_peer_up(void *ctx, uint64_t peer)
{
    struct connection *connection = ctx;
    connection->peer = peer;
    uv_timer_stop(&connection->timer);
    connection->config.up(connection->config.ctx);
}

static void on_peer_down(void *ctx, uint64_t)
{
    struct connection *connection = ctx;
    connection->peer = 0;
    if (connection->is_unix) { /* the dispatcher may still be running */
        uv_timer_start(&connection->timer, on_no_response, 0, PLACE_MS);
    }
    connection->config.down(connection->config.ctx);
}

static void on_recv(void *ctx, uint64_t, const uint8_t *data, size_t len, const char *)
{
    struct connection *connection = ctx;
    connection->config.recv(connection->config.ctx, data, len);
}

static void on_error(void *ctx, enum err_code code, const char *text)
{
    struct connection *connection = ctx;
    struct err err = {};
    (void)err_set(&err, code, "%s", text);
    if (code == ERR_DENIED && !connection->is_unix) {
        admission_request(&connection->token);
        connection->is_rejected = true;
        uv_timer_start(&connection->timer, on_no_response, ADMISSION_MS, PLACE_MS);
    }
    connection->config.error(connection->config.ctx, &err);
}

static const struct transport_callbacks callbacks = { .recv = on_recv,
                                                      .peer_up = on_peer_up,
                                                      .peer_down = on_peer_down,
                                                      .trouble = on_error };

enum err_code connection_send(struct connection *connection, uint8_t *data, size_t len)
{
    if (connection->peer == 0) {
        mem_free(data);
        return ERR_NOTFOUND;
    }
    return transport_send(connection->transport, connection->peer, data, len);
}

/* ---- life ---- */

static void on_closed(uv_handle_t *handle)
{
    mem_free(handle->data);
}

void connection_close(struct connection *connection)
{
    if (connection->transport != NULL) {
        transport_close(connection->transport, NULL, NULL);
    }
    zmq_hub_unref(connection->hub);
    uv_close((uv_handle_t *)&connection->timer, on_closed);
}

enum err_code connection_open(const struct connection_config *config,
                              struct connection **out,
                              struct err *err)
{
    struct connection *connection = mem_alloc(sizeof *connection);
    connection->config = *config;
    connection->token = *config->token;
    connection->timer.data = connection;
    int rc = uv_timer_init(config->loop, &connection->timer);
    ASSERT(rc == 0);
    uv_timer_start(&connection->timer, on_no_response, PLACE_MS, PLACE_MS);
    enum err_code code = zmq_hub_create(config->loop, &connection->hub, err);
    if (code == ERR_OK && connect_unix(connection, err) != ERR_OK) {
        code = connect_tcp(connection, err);
    }
    if (code == ERR_OK) {
        *out = connection;
    } else {
        connection_close(connection);
    }
    return code;
}
