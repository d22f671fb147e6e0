/* SPDX-License-Identifier: Apache-2.0 */
/* client.c – one request at a time to a coordinator.
 *
 * Owns: a loop, a connection and the answer being received. Knows: that "nobody is
 * there", "wrong key" and "no answer" are different news for a person. Does not know:
 * verbs, and how answers are shown.
 *
 * The loop runs only inside the functions below. A ping at opening proves that the
 * other side listens, accepts our key and speaks our protocol. */
#include "client/connection/client.h"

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
#include "proto/proto.h"
#include "proto/transport.h"
#include "proto/transport_zmq.h"

#define TIMEOUT_MS_DEFAULT 10000
/* An answer in parts; equal to what a coordinator sends at most. */
#define ANSWER_BYTES_MAX ((size_t)256 * 1024 * 1024)
/* Time that closing may take to get the last request out. */
#define LINGER_MS 500
/* A coordinator whose lease has expired is only alive if the clocks differ. */
#define EXPIRED_CONNECT_MS 1000

struct client {
    uv_loop_t loop;
    uv_timer_t timer;
    struct zmq_hub *hub;
    struct transport *transport;
    struct codec_decoder *decoder;
    char *endpoint;
    int64_t timeout_ms;
    uint64_t peer;  /* 0: not connected */
    uint64_t id;    /* of the open request; 0: none */
    uint8_t *frame; /* request that waits for the connection; owned */
    size_t frame_len;
    bool waiting;       /* inside client_wait */
    enum err_code code; /* how the wait ended */
    struct err err;
    struct strbuf text; /* answer so far */
};

/* ---- what the loop reports ---- */

static void finish(struct client *client, enum err_code code, const char *text)
{
    if (client->waiting) {
        client->waiting = false;
        client->code = code;
        err_set(&client->err, code, "%s", text);
        uv_stop(&client->loop);
    }
}

static void on_reply(struct client *client, const Winnow__Reply *reply)
{
    if (reply->id != client->id || !client->waiting) {
        return; /* of a request that was given up */
    }
    strbuf_add(&client->text, reply->data.data, reply->data.len);
    if (client->text.toobig) {
        finish(client, ERR_TOOBIG, "the coordinator's response is too large");
    } else if (!reply->more) {
        bool known = reply->code < ERR_NR;
        finish(client, known ? (enum err_code)reply->code : ERR_INTERNAL,
               reply->code == ERR_OK ? "" : strbuf_cstr(&client->text));
    }
}

static void
on_recv(void *ctx, uint64_t peer, const uint8_t *data, size_t len, const char *user_id)
{
    struct client *client = ctx;
    struct codec_message msg;
    struct err err = { 0 };
    UNUSED(peer);
    UNUSED(user_id);
    enum err_code code = codec_decode(client->decoder, data, len, &msg, &err);
    if (code != ERR_OK) {
        finish(client, code, err.msg);
    } else if (msg.type == MSG_REPLY) {
        on_reply(client, msg.env->reply);
    } else if (msg.type == MSG_REFUSE) {
        const Winnow__Refuse *refuse = msg.env->refuse;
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

static void on_peer_down(void *ctx, uint64_t peer)
{
    struct client *client = ctx;
    UNUSED(peer);
    client->peer = 0;
    finish(client, ERR_CLOSED, "the coordinator disconnected before it responded");
}

static void on_trouble(void *ctx, enum err_code code, const char *text)
{
    finish(ctx, code, text);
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
    return codec_pack(&env, &client->frame, &client->frame_len, err);
}

/* Whether the coordinator does not know what was asked. People do not write requests,
 * so its program is older than this one. */
static bool is_unheard(enum err_code code, const char *text)
{
    return (code == ERR_UNSUPPORTED && strstr(text, "unknown verb") != NULL)
           || (code == ERR_USAGE && strstr(text, "unknown argument") != NULL);
}

/* Runs the loop until the answer is there or cannot come. */
static enum err_code client_wait(struct client *client, struct err *err)
{
    client->waiting = true;
    client->err = (struct err){ 0 };
    strbuf_reset(&client->text);
    uv_update_time(&client->loop);
    uv_timer_start(&client->timer, on_timeout, (uint64_t)client->timeout_ms, 0);
    if (client->peer != 0) {
        frame_send(client);
    }
    while (client->waiting) {
        uv_run(&client->loop, UV_RUN_DEFAULT);
    }
    uv_timer_stop(&client->timer);
    if (is_unheard(client->code, client->err.msg)) {
        return err_set(err, ERR_UNSUPPORTED,
                       "the coordinator runs an older winnow that does not support "
                       "this request; upgrade it: %s",
                       client->err.msg);
    }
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

static enum err_code client_ask(struct client *client,
                                const struct words *words,
                                json_t **result_out,
                                struct err *err)
{
    enum err_code code = request_pack(client, words, err);
    if (code == ERR_OK) {
        code = client_wait(client, err);
        activity++;
    }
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
    return client_ask(client, &words, result_out, err);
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

/* ---- life ---- */

static void on_transport_closed(void *ctx)
{
    UNUSED(ctx);
}

void client_close(struct client *client)
{
    if (client == NULL) {
        return;
    }
    client->waiting = false;
    if (client->transport != NULL) {
        transport_close(client->transport, on_transport_closed, NULL);
    }
    zmq_hub_unref(client->hub);
    uv_close((uv_handle_t *)&client->timer, NULL);
    /* uv_stop of the last wait may still be noted: it would end the first run early. */
    while (uv_run(&client->loop, UV_RUN_DEFAULT) != 0) {
    }
    int rc = uv_loop_close(&client->loop);
    ASSERT(rc == 0);
    codec_decoder_destroy(client->decoder);
    strbuf_fini(&client->text);
    mem_free(client->frame);
    mem_free(client->endpoint);
    mem_free(client);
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
    return err_set(
        err, ERR_DENIED,
        "the home '%s' belongs to user %s, and no coordinator with users runs "
        "there: ask for a key (winnow keygen NAME), then use --connect and --key",
        home, owner_name);
}

static enum err_code client_connect(struct client *client,
                                    const struct client_config *config,
                                    struct err *err)
{
    if (str_starts(str_from(client->endpoint), STR_LIT(CONTROL_USERS_SCHEME))) {
        return connect_as_account(client,
                                  client->endpoint + strlen(CONTROL_USERS_SCHEME), err);
    }
    struct keys_agent keys;
    struct transport_zmq_config zmq = { .endpoint = client->endpoint,
                                        .cb = CALLBACKS,
                                        .ctx = client,
                                        .linger_ms = LINGER_MS };
    enum err_code code = zmq_hub_create(&client->loop, &client->hub, err);
    if (code != ERR_OK) {
        return code;
    }
    zmq.hub = client->hub;
    if (config->key_file != NULL) {
        code = keys_load_agent(config->key_file, &keys, err);
        if (code != ERR_OK) {
            return code;
        }
        zmq.client_keys = &keys;
    } else {
        zmq.client_keys = config->keys;
    }
    code = transport_zmq_connect(&zmq, &client->transport, err);
    if (config->key_file != NULL) {
        keys_wipe_agent(&keys);
    }
    return code;
}

static enum err_code client_start(const struct client_config *config,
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
    enum err_code code = client_connect(client, config, err);
    if (code == ERR_OK) {
        code = client_request(client, "ping", NULL, NULL, err);
        if (code != ERR_OK && err != NULL
            && strstr(err->msg, client->endpoint) == NULL) {
            err_wrap(err, "cannot reach the coordinator at '%s'", client->endpoint);
        }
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
        return client_start(config, config->connect_ms, out, err);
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
    code = client_start(
        &found, address.expired ? EXPIRED_CONNECT_MS : config->connect_ms, out, err);
    if (code != ERR_OK && address.expired) {
        code =
            err_set(err, ERR_CLOSED, "no coordinator is running in '%s'", config->home);
    }
    control_address_fini(&address);
    return code;
}
