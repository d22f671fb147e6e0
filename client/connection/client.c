/* SPDX-License-Identifier: Apache-2.0 */
/* client.c – one request at a time to a coordinator.
 *
 * Owns: a loop, a connection and the answer being received. Knows: that "nobody is
 * there", "wrong key" and "no answer" are different news for a person. Does not know:
 * verbs, and how answers are shown.
 *
 * The loop runs only inside the functions below. A request at opening proves that the
 * other side listens, accepts our key and is recent enough. */
#include "client/connection/client.h"

#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <uv.h>

#include "base/assert.h"
#include "base/mem.h"
#include "base/strbuf.h"
#include "base/sys/user.h"
#include "coordinator/peers/peers.h"
#include "proto/codec.h"
#include "proto/keys.h"
#include "proto/peer_version.h"
#include "proto/transport.h"
#include "proto/transport_unix.h"
#include "proto/transport_zmq.h"
#include "store/home_files.h"

#define TIMEOUT_MS_DEFAULT 10000
/* An answer in parts; equal to what a coordinator sends at most. */
#define ANSWER_BYTES_MAX ((size_t)256 * 1024 * 1024)
/* Time that closing may take to get the last request out. */
#define LINGER_MS 500
/* A coordinator whose lease has expired is only alive if the clocks differ. */
#define EXPIRED_CONNECT_MS 1000

/* While a coordinator that was found in a home does not respond. */
#define RECHECK_MS 50

struct client {
    uv_loop_t loop;
    uv_timer_t timer;
    struct transport *transport;
    struct codec_decoder *decoder;
    char *endpoint;
    int64_t timeout_ms;
    uint64_t peer;  /* 0: not connected */
    uint64_t id;    /* of the open request; 0: none */
    uint8_t *frame; /* request that waits for the connection; owned */
    size_t frame_len;
    bool waiting;    /* inside client_wait */
    bool was_missed; /* see client_was_missed */
    bool is_lost;    /* the connection, at some time since it was opened */
    uv_async_t interrupt;
    struct control_address address; /* zeroed unless it was found in a home */
    enum err_code code;             /* how the wait ended */
    struct err err;
    struct strbuf text; /* answer so far */
};

/* ---- what the loop reports ---- */

static void finish(struct client *client, enum err_code code, const char *text)
{
    if (client->waiting) {
        client->waiting = false;
        client->code = code;
        (void)err_set(&client->err, code, "%s", text);
        uv_stop(&client->loop);
    }
}

static void on_reply(struct client *client, const Winnow__Reply *reply)
{
    /* The loop still reads once after a timeout or an interruption has stopped it. */
    bool is_late =
        !client->waiting && (client->code == ERR_TIMEOUT || client->code == ERR_AGAIN);
    if (reply->id != client->id || !(client->waiting || is_late)) {
        return; /* of a request that was given up */
    }
    client->waiting = client->waiting || !reply->more;
    strbuf_add(&client->text, reply->data.data, reply->data.len);
    if (client->text.toobig) {
        finish(client, ERR_TOOBIG, "the coordinator's response is too large");
    } else if (!reply->more) {
        bool known = reply->code < ERR_NR;
        finish(client, known ? (enum err_code)reply->code : ERR_INTERNAL,
               reply->code == ERR_OK ? "" : strbuf_cstr(&client->text));
    }
}

static void on_recv(void *ctx, uint64_t, const uint8_t *data, size_t len, const char *)
{
    struct client *client = ctx;
    struct codec_message msg;
    struct err err = {};
    enum err_code code = codec_decode(client->decoder, data, len, &msg, &err);
    if (code != ERR_OK) {
        finish(client, code, err.msg);
    } else if (msg.type == MSG_REPLY) {
        on_reply(client, msg.env->reply);
    } else if (msg.type == MSG_REFUSE) {
        const Winnow__Refuse *refuse = msg.env->refuse;
        client->was_missed = client->waiting;
        /* A coordinator that exits may send this right behind a response. The next
         * request would go unread. */
        client->is_lost |= !client->waiting || refuse->code == ERR_CLOSED;
        bool known = refuse->code != ERR_OK && refuse->code < ERR_NR;
        finish(client, known ? (enum err_code)refuse->code : ERR_INTERNAL,
               refuse->text != NULL ? refuse->text : "refused by the coordinator");
    }
}

static void frame_send(struct client *client)
{
    uint8_t *frame = mem_take(&client->frame);
    enum err_code code =
        transport_send(client->transport, client->peer, frame, client->frame_len);
    if (code != ERR_OK) {
        client->was_missed = true;
        finish(client, ERR_CLOSED, "lost the connection to the coordinator");
    }
}

static void on_peer_up(void *ctx, uint64_t peer)
{
    struct client *client = ctx;
    client->peer = peer;
    if (client->frame != NULL) {
        frame_send(client);
    }
}

static void on_peer_down(void *ctx, uint64_t)
{
    struct client *client = ctx;
    client->peer = 0;
    client->is_lost = true;
    finish(client, ERR_CLOSED, "the coordinator disconnected before it responded");
}

static void on_trouble(void *ctx, enum err_code code, const char *text)
{
    struct client *client = ctx;
    client->is_lost = true;
    client->was_missed = client->was_missed || client->frame != NULL; /* never sent */
    finish(client, code, text);
}

static void on_timeout(uv_timer_t *timer)
{
    struct client *client = timer->data;
    char text[128];
    int len =
        snprintf(text, sizeof text, "no response from the coordinator within %lld ms",
                 (long long)client->timeout_ms);
    ASSERT(len > 0);
    finish(client, ERR_TIMEOUT, text);
}

static void on_interrupt(uv_async_t *async)
{
    finish(async->data, ERR_AGAIN, "interrupted");
}

static const struct transport_callbacks CALLBACKS = { .recv = on_recv,
                                                      .peer_up = on_peer_up,
                                                      .peer_down = on_peer_down,
                                                      .trouble = on_trouble };

/* ---- asking ---- */

/* What a request says. */
struct words {
    const char *verb, *args;
    struct str piece;
};

static enum err_code
request_pack(struct client *client, const struct words *words, struct err *err)
{
    Winnow__Envelope env;
    Winnow__Request request;
    codec_init_request(&env, &request);
    AUTO_FREE char *verb_copy = mem_strdup(words->verb);
    AUTO_FREE char *args_copy = mem_strdup(words->args);
    AUTO_FREE uint8_t *piece = mem_dup(words->piece.ptr, words->piece.len);
    request.has_id = 1;
    request.id = ++client->id;
    request.verb = verb_copy;
    request.args = args_copy;
    request.has_data = words->piece.len > 0;
    request.data = (ProtobufCBinaryData){ .len = words->piece.len, .data = piece };
    mem_free(mem_take(&client->frame));
    strbuf_reset(&client->text);
    return codec_pack(&env, &client->frame, &client->frame_len, err);
}

static void on_transport_closed(void *) {}

/* Unlike ZeroMQ, a local socket does not reconnect by itself. */
static enum err_code reconnect(struct client *client, struct err *err)
{
    const struct transport_zmq_config config = { .cb = CALLBACKS, .ctx = client };
    struct transport *transport = NULL;
    if (!client->is_lost || client->address.socket_name == NULL) {
        return ERR_OK;
    }
    client->was_missed = true;
    enum err_code code =
        client_transport(&client->loop, &client->address, config, &transport, err);
    if (code == ERR_OK) {
        transport_close(client->transport, on_transport_closed, NULL);
        client->transport = transport;
        client->peer = 0;
        client->is_lost = false;
    }
    return code;
}

/* Runs the loop until the answer is there or cannot come. */
static enum err_code client_wait(struct client *client, struct err *err)
{
    /* A long request is written in parts by libuv, which does not suppress it. */
    sigset_t broken_pipe;
    sigset_t before;
    sigemptyset(&broken_pipe);
    sigaddset(&broken_pipe, SIGPIPE);
    pthread_sigmask(SIG_BLOCK, &broken_pipe, &before);
    client->waiting = true;
    client->was_missed = false;
    client->err = (struct err){};
    uv_update_time(&client->loop);
    uv_timer_start(&client->timer, on_timeout, (uint64_t)client->timeout_ms, 0);
    if (client->peer != 0 && client->frame != NULL) {
        frame_send(client);
    } else if (client->peer == 0 && client->frame == NULL) {
        finish(client, ERR_CLOSED, "lost the connection to the coordinator");
    }
    while (client->waiting) {
        uv_run(&client->loop, UV_RUN_DEFAULT);
    }
    uv_timer_stop(&client->timer);
    if (client->code != ERR_OK) {
        IGNORE_ERR(sigtimedwait(&broken_pipe, NULL, &(struct timespec){}),
                   "most have none");
    }
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (client->code != ERR_OK) {
        return err_set(err, client->code, "%s", client->err.msg);
    }
    return ERR_OK;
}

static atomic_uint_fast64_t activity;

uint64_t client_activity(void)
{
    return activity;
}

enum err_code
client_keep_waiting(struct client *client, json_t **result_out, struct err *err)
{
    enum err_code code = client_wait(client, err);
    activity++;
    if (code != ERR_OK || result_out == NULL) {
        return code;
    }
    /* Not json_parse: an answer in parts may be longer than a document from outside. */
    json_error_t error;
    json_t *result = json_loadb(client->text.ptr, client->text.len,
                                JSON_DECODE_ANY | JSON_REJECT_DUPLICATES, &error);
    if (result == NULL) {
        return err_set(err, ERR_CORRUPT, "invalid response from the coordinator: %s",
                       error.text);
    }
    *result_out = result;
    return ERR_OK;
}

enum err_code client_request(struct client *client,
                             const char *verb,
                             const json_t *args,
                             json_t **result_out,
                             struct err *err)
{
    return client_send_piece(client, verb, args, STR_LIT(""), result_out, err);
}

enum err_code client_send_piece(struct client *client,
                                const char *verb,
                                const json_t *args,
                                struct str piece,
                                json_t **result_out,
                                struct err *err)
{
    AUTO_FREE char *text = args != NULL ? json_dump_line(args) : mem_strdup("{}");
    const struct words words = { .verb = verb, .args = text, .piece = piece };
    enum err_code code = reconnect(client, err);
    code = code == ERR_OK ? request_pack(client, &words, err) : code;
    return code == ERR_OK ? client_keep_waiting(client, result_out, err) : code;
}

enum err_code client_request_bytes(struct client *client,
                                   const char *verb,
                                   const json_t *args,
                                   struct strbuf *out,
                                   struct err *err)
{
    enum err_code code = client_request(client, verb, args, NULL, err);
    if (code == ERR_OK) {
        strbuf_add(out, client->text.ptr, client->text.len);
    }
    return code == ERR_OK && out->toobig
               ? err_set(err, ERR_TOOBIG, "the coordinator's response is too large")
               : code;
}

bool client_was_missed(const struct client *client)
{
    return client->was_missed;
}

void client_interrupt(struct client *client)
{
    uv_async_send(&client->interrupt);
}

const struct control_address *client_address(const struct client *client)
{
    return &client->address;
}

/* ---- life ---- */

void client_close(struct client *client)
{
    if (client == NULL) {
        return;
    }
    client->waiting = false;
    if (client->transport != NULL) {
        transport_close(client->transport, on_transport_closed, NULL);
    }
    uv_close((uv_handle_t *)&client->timer, NULL);
    uv_close((uv_handle_t *)&client->interrupt, NULL);
    /* uv_stop of the last wait may still be noted: it would end the first run early. */
    while (uv_run(&client->loop, UV_RUN_DEFAULT) != 0) {
    }
    int rc = uv_loop_close(&client->loop);
    ASSERT(rc == 0);
    codec_decoder_destroy(client->decoder);
    strbuf_fini(&client->text);
    mem_free(client->frame);
    mem_free(client->endpoint);
    control_address_fini(&client->address);
    mem_free(client);
}

enum err_code client_transport(struct uv_loop_s *loop,
                               const struct control_address *address,
                               struct transport_zmq_config config,
                               struct transport **out,
                               struct err *err)
{
    const struct transport_unix_config local = {
        .loop = loop, .name = address->socket_name, .cb = config.cb, .ctx = config.ctx
    };
    struct keys_agent keys;
    struct err unused = {};
    if (local.name != NULL && transport_unix_connect(&local, out, &unused) == ERR_OK) {
        return ERR_OK;
    }
    enum err_code code = address->key_file != NULL
                             ? keys_load_agent(address->key_file, &keys, err)
                             : ERR_OK;
    code = code == ERR_OK ? zmq_hub_create(loop, &config.hub, err) : code;
    if (code == ERR_OK) {
        config.endpoint = address->endpoint;
        config.client_keys = address->key_file != NULL ? &keys : config.client_keys;
        config.linger_ms = LINGER_MS;
        code = transport_zmq_connect(&config, out, err);
        zmq_hub_unref(config.hub);
    }
    keys_wipe_agent(&keys);
    return code;
}

/* Anybody can take an abstract socket's name, so the server must be the home's owner.
 */
static enum err_code
connect_as_account(struct client *client, const char *home, struct err *err)
{
    uint32_t owner = 0;
    AUTO_FREE char *name = control_users_socket(home, &owner);
    if (name == NULL) {
        return err_set(err, ERR_NOTFOUND, "no winnow home at '%s'", home);
    }
    struct transport_unix_config config = { .loop = &client->loop,
                                            .name = name,
                                            .cb = CALLBACKS,
                                            .ctx = client,
                                            .server_uid = &owner };
    if (transport_unix_connect(&config, &client->transport, &client->err) == ERR_OK) {
        return ERR_OK;
    }
    AUTO_FREE char *owner_name = user_name(owner);
    (void)err_set(
        err, ERR_DENIED,
        "the home '%s' belongs to user %s, and no coordinator with users runs "
        "there: ask for a key (winnow keygen NAME), then use --connect and --key",
        home, owner_name);
    return owner_explain(home, HOME_NAMES, ERR_DENIED, err);
}

static enum err_code client_connect(struct client *client,
                                    const struct client_config *config,
                                    struct err *err)
{
    if (str_starts(str_from(client->endpoint), STR_LIT(CONTROL_USERS_SCHEME))) {
        return connect_as_account(client,
                                  client->endpoint + strlen(CONTROL_USERS_SCHEME), err);
    }
    const struct control_address address = { .socket_name = client->address.socket_name,
                                             .endpoint = client->endpoint,
                                             .key_file = unconst(config->key_file) };
    struct transport_zmq_config zmq = { .cb = CALLBACKS,
                                        .ctx = client,
                                        .client_keys = config->keys };
    return client_transport(&client->loop, &address, zmq, &client->transport, err);
}

static bool has_left(const struct client *client, const char *home)
{
    struct control_address now;
    bool is_there = control_find(home, &now, NULL) == ERR_OK
                    && strcmp(now.endpoint, client->endpoint) == 0;
    control_address_fini(&now);
    return !is_there;
}

/* ZeroMQ would keep connecting to a coordinator that has exited since it was found. */
static enum err_code greet(struct client *client,
                           const struct client_config *config,
                           json_t **out,
                           struct err *err)
{
    const char *verb = config->accepts_any_version ? "ping" : "version";
    int64_t total_ms = client->timeout_ms;
    bool is_watched = client->address.endpoint != NULL && total_ms > 2 * RECHECK_MS;
    client->timeout_ms = is_watched ? RECHECK_MS : total_ms;
    enum err_code code = client_request(client, verb, NULL, out, err);
    for (int64_t ms = RECHECK_MS; is_watched && code == ERR_TIMEOUT && ms < total_ms;
         ms += RECHECK_MS) {
        code = has_left(client, config->home)
                   ? err_set(err, ERR_CLOSED, "the coordinator has exited")
                   : client_keep_waiting(client, out, err);
    }
    return code == ERR_TIMEOUT
               ? err_set(err, code, "no response from the coordinator within %lld ms",
                         (long long)total_ms)
               : code;
}

/* Takes `address`. */
static enum err_code client_start(const struct client_config *config,
                                  struct control_address address,
                                  int64_t ping_ms,
                                  struct client **out,
                                  struct err *err)
{
    struct client *client = mem_alloc(sizeof *client);
    int64_t timeout_ms =
        config->timeout_ms > 0 ? config->timeout_ms : TIMEOUT_MS_DEFAULT;
    client->timeout_ms = ping_ms > 0 ? ping_ms : timeout_ms;
    client->endpoint = mem_strdup(config->endpoint);
    client->text = STRBUF_INIT(ANSWER_BYTES_MAX);
    client->decoder = codec_decoder_create(MSG_FROM_COORDINATOR);
    int rc = uv_loop_init(&client->loop);
    ASSERT(rc == 0);
    rc = uv_timer_init(&client->loop, &client->timer);
    ASSERT(rc == 0);
    client->timer.data = client;
    rc = uv_async_init(&client->loop, &client->interrupt, on_interrupt);
    ASSERT(rc == 0);
    client->interrupt.data = client;
    client->address = address;
    AUTO_JSON json_t *version = nullptr;
    enum err_code code = client_connect(client, config, err);
    if (code == ERR_OK) {
        code = greet(client, config, &version, err);
        if (code != ERR_OK && err != NULL
            && strstr(err->msg, client->endpoint) == NULL) {
            (void)err_wrap(err, "cannot reach the coordinator at '%s'",
                           client->endpoint);
        }
    }
    if (code == ERR_OK && !config->accepts_any_version) {
        code = coordinator_check_version(version, err);
    }
    if (code != ERR_OK) {
        client_close(client);
        return code;
    }
    client->timeout_ms = timeout_ms;
    *out = client;
    return ERR_OK;
}

enum err_code
client_open(const struct client_config *config, struct client **out, struct err *err)
{
    if (config->endpoint != NULL) {
        return client_start(config, (struct control_address){}, config->connect_ms, out,
                            err);
    }
    ASSERT(config->home != NULL);
    activity++;
    struct control_address address;
    enum err_code code = control_find(config->home, &address, err);
    if (code != ERR_OK) {
        return code;
    }
    struct client_config found = *config;
    found.endpoint = address.endpoint;
    found.key_file = address.key_file != NULL ? address.key_file : config->key_file;
    code = client_start(&found, address,
                        address.expired ? EXPIRED_CONNECT_MS : config->connect_ms, out,
                        err);
    if (code != ERR_OK && code != ERR_VERSION && address.expired) {
        code =
            err_set(err, ERR_CLOSED, "no coordinator is running in '%s'", config->home);
    }
    return code;
}
