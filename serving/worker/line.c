/* SPDX-License-Identifier: Apache-2.0 */
/* line.c – chooses the transport to the dispatcher. An address that does not
 * respond is given up for the next. TCP reconnects automatically; the Unix socket
 * does not. */
#include "serving/worker/line.h"

#include <uv.h>

#include "base/assert.h"
#include "base/mem.h"
#include "proto/transport_unix.h"
#include "proto/transport_zmq.h"

/* Time after which the next address is tried. */
#define PLACE_MS 3000
/* Send buffer: two batches of the maximum size. */
#define BACKLOG_BYTES_MAX ((size_t)256 * 1024 * 1024)
#define LINGER_MS         1000

struct line {
    struct line_config config;
    struct join_token token;
    size_t place; /* the next address of the token */
    struct zmq_hub *hub;
    struct transport *transport; /* NULL: none */
    bool is_near;
    uint64_t peer; /* 0: not connected */
    uv_timer_t timer;
};

/* ---- ways ---- */

static const struct transport_callbacks callbacks;

static enum err_code connect_near(struct line *line, struct err *err)
{
    const struct transport_unix_config near = { .loop = line->config.loop,
                                                .name = line->token.coordinator_key,
                                                .cb = callbacks,
                                                .ctx = line,
                                                .backlog_bytes_max =
                                                    BACKLOG_BYTES_MAX };
    line->is_near = true;
    return transport_unix_connect(&near, &line->transport, err);
}

/* To the next address of the token. */
static enum err_code connect_far(struct line *line, struct err *err)
{
    AUTO_FREE char *endpoint = join_token_endpoint(&line->token, line->place);
    struct keys_agent keys;
    if (endpoint == NULL) {
        line->place = 0;
        endpoint = join_token_endpoint(&line->token, 0);
    }
    if (endpoint == NULL) {
        return err_set(err, ERR_INVALID, "the token contains no address");
    }
    join_token_keys(&line->token, &keys);
    const struct transport_zmq_config far = { .hub = line->hub,
                                              .endpoint = endpoint,
                                              .cb = callbacks,
                                              .ctx = line,
                                              .client_keys = &keys,
                                              .backlog_bytes_max = BACKLOG_BYTES_MAX,
                                              .linger_ms = LINGER_MS };
    line->is_near = false;
    enum err_code code = transport_zmq_connect(&far, &line->transport, err);
    keys_wipe_agent(&keys);
    line->place++;
    return code;
}

static void on_no_answer(uv_timer_t *timer)
{
    struct line *line = timer->data;
    struct err err = { 0 };
    if (line->transport != NULL) {
        transport_close(line->transport, NULL, NULL);
        line->transport = NULL;
    }
    if (connect_far(line, &err) != ERR_OK) {
        line->config.trouble(line->config.ctx, &err);
    }
}

/* ---- transport callbacks ---- */

static void on_peer_up(void *ctx, uint64_t peer)
{
    struct line *line = ctx;
    line->peer = peer;
    uv_timer_stop(&line->timer);
    line->config.up(line->config.ctx);
}

static void on_peer_down(void *ctx, uint64_t peer)
{
    struct line *line = ctx;
    UNUSED(peer);
    line->peer = 0;
    if (line->is_near) { /* the dispatcher may still be running */
        uv_timer_start(&line->timer, on_no_answer, 0, PLACE_MS);
    }
    line->config.down(line->config.ctx);
}

static void
on_recv(void *ctx, uint64_t peer, const uint8_t *data, size_t len, const char *user)
{
    struct line *line = ctx;
    UNUSED(peer);
    UNUSED(user);
    line->config.recv(line->config.ctx, data, len);
}

static void on_trouble(void *ctx, enum err_code code, const char *text)
{
    struct line *line = ctx;
    struct err err = { 0 };
    err_set(&err, code, "%s", text);
    line->config.trouble(line->config.ctx, &err);
}

static const struct transport_callbacks callbacks = { .recv = on_recv,
                                                      .peer_up = on_peer_up,
                                                      .peer_down = on_peer_down,
                                                      .trouble = on_trouble };

enum err_code line_send(struct line *line, uint8_t *data, size_t len)
{
    if (line->peer == 0) {
        mem_free(data);
        return ERR_NOTFOUND;
    }
    return transport_send(line->transport, line->peer, data, len);
}

/* ---- life ---- */

static void on_closed(uv_handle_t *handle)
{
    mem_free(handle->data);
}

void line_close(struct line *line)
{
    if (line->transport != NULL) {
        transport_close(line->transport, NULL, NULL);
    }
    zmq_hub_unref(line->hub);
    uv_close((uv_handle_t *)&line->timer, on_closed);
}

enum err_code
line_open(const struct line_config *config, struct line **out, struct err *err)
{
    struct line *line = mem_alloc(sizeof *line);
    line->config = *config;
    line->token = *config->token;
    line->timer.data = line;
    int rc = uv_timer_init(config->loop, &line->timer);
    ASSERT(rc == 0);
    uv_timer_start(&line->timer, on_no_answer, PLACE_MS, PLACE_MS);
    enum err_code code = zmq_hub_create(config->loop, &line->hub, err);
    if (code == ERR_OK && connect_near(line, err) != ERR_OK) {
        code = connect_far(line, err);
    }
    if (code == ERR_OK) {
        *out = line;
    } else {
        line_close(line);
    }
    return code;
}
