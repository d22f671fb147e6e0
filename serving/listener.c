/* SPDX-License-Identifier: Apache-2.0 */
/* listener.c – accepts workers on TCP and on a Unix socket, and numbers them in one
 * sequence. The socket is named after the public key in the token, so the token is
 * enough to find both. */
#include "serving/listener.h"

#include "proto/addresses.h"
#include "proto/invites.h"
#include "proto/transport_unix.h"
#include "proto/transport_zmq.h"

#define BACKLOG_BYTES ((size_t)64 * 1024 * 1024)
#define WORKER_NAME   "worker"

enum way {
    WAY_TCP, /* over the network */
    WAY_UNIX,
    WAY_NR
};

/* Callback context of one transport. */
struct entry {
    struct listener *listener;
    struct transport *transport; /* NULL: closed */
    enum way way;
};

struct listener {
    struct listener_config config;
    struct zmq_hub *hub;
    struct entry entries[WAY_NR];
    char *token;
    unsigned open;
    void (*closed)(void *);
    void *closed_ctx;
};

/* ---- workers ---- */

static uint64_t worker_of(const struct entry *entry, uint64_t peer)
{
    return peer * WAY_NR + entry->way;
}

static void
on_recv(void *ctx, uint64_t peer, const uint8_t *data, size_t len, const char *)
{
    const struct entry *entry = ctx;
    const struct listener_config *config = &entry->listener->config;
    config->recv(config->ctx, worker_of(entry, peer), data, len);
}

static void on_peer_up(void *, uint64_t peer)
{
    UNUSED(peer); /* its first frame follows */
}

static void on_peer_down(void *ctx, uint64_t peer)
{
    const struct entry *entry = ctx;
    const struct listener_config *config = &entry->listener->config;
    config->gone(config->ctx, worker_of(entry, peer));
}

static const struct transport_callbacks callbacks = { .recv = on_recv,
                                                      .peer_up = on_peer_up,
                                                      .peer_down = on_peer_down };

void listener_send(struct listener *listener,
                   uint64_t worker,
                   uint8_t *data,
                   size_t len)
{
    struct transport *transport = listener->entries[worker % WAY_NR].transport;
    if (transport == NULL) {
        mem_free(data);
        return;
    }
    IGNORE_ERR(transport_send(transport, worker / WAY_NR, data, len),
               "a worker that is gone or hears nothing is found out by who sends");
}

/* ---- the end ---- */

static void part_closed(void *ctx)
{
    struct listener *listener = ctx;
    listener->open--;
    if (listener->open > 0) {
        return;
    }
    void (*closed)(void *) = listener->closed;
    void *closed_ctx = listener->closed_ctx;
    zmq_hub_unref(listener->hub);
    mem_free(listener->token);
    mem_free(listener);
    if (closed != NULL) {
        closed(closed_ctx);
    }
}

void listener_close(struct listener *listener, void (*closed)(void *), void *ctx)
{
    listener->closed = closed;
    listener->closed_ctx = ctx;
    listener->open = 1;
    for (size_t way = 0; way < WAY_NR; way++) {
        struct transport *transport = listener->entries[way].transport;
        if (transport != NULL) {
            listener->open++;
            listener->entries[way].transport = NULL;
            transport_close(transport, part_closed, listener);
        }
    }
    part_closed(listener);
}

/* ---- the beginning ---- */

static char *find_places(const struct listener *listener, struct err *err)
{
    const char *endpoint = transport_endpoint(listener->entries[WAY_TCP].transport);
    const char *address = listener->config.address;
    char *places = NULL;
    if (address == NULL && transport_endpoint_is_local(endpoint)) {
        return mem_strdup(endpoint + strlen("tcp://"));
    }
    return addresses_find(endpoint, address, &places, err) == ERR_OK ? places : NULL;
}

/* The token's key is the only one that may connect. */
static enum err_code make_token(struct listener *listener,
                                const struct keys_coordinator *own,
                                struct err *err)
{
    struct join_token token;
    struct keys_agent keys;
    AUTO_FREE char *places = find_places(listener, err);
    if (places == NULL) {
        return ERR_INVALID;
    }
    enum err_code code = join_token_make(own->public_key, places, &token, err);
    if (code != ERR_OK) {
        return code;
    }
    join_token_keys(&token, &keys);
    code = keys_admit(listener->config.dir, WORKER_NAME, "", keys.public_key, err);
    keys_wipe_agent(&keys);
    listener->token = join_token_print(&token);
    return code;
}

static enum err_code listen_tcp(struct listener *listener,
                                const struct keys_coordinator *keys,
                                struct err *err)
{
    const struct transport_zmq_config tcp_config = {
        .hub = listener->hub,
        .endpoint = listener->config.listen,
        .cb = callbacks,
        .ctx = &listener->entries[WAY_TCP],
        .server_keys = keys,
        .keys_dir = listener->config.dir,
        .backlog_bytes_max = BACKLOG_BYTES,
    };
    return transport_zmq_listen(&tcp_config, &listener->entries[WAY_TCP].transport,
                                err);
}

static void listen_unix(struct listener *listener, const struct keys_coordinator *keys)
{
    struct err err = {};
    const struct transport_unix_config unix_config = {
        .loop = listener->config.loop,
        .name = keys->public_key,
        .cb = callbacks,
        .ctx = &listener->entries[WAY_UNIX],
        .backlog_bytes_max = BACKLOG_BYTES,
    };
    IGNORE_ERR(transport_unix_listen(&unix_config,
                                     &listener->entries[WAY_UNIX].transport, &err),
               "then all come over the network");
}

static enum err_code listen_all(struct listener *listener, struct err *err)
{
    struct keys_coordinator keys;
    enum err_code code = zmq_hub_create(listener->config.loop, &listener->hub, err);
    if (code == ERR_OK) {
        code = keys_generate(listener->config.dir, NULL, err);
    }
    if (code == ERR_OK) {
        code = keys_load_coordinator(listener->config.dir, &keys, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    code = listen_tcp(listener, &keys, err);
    if (code == ERR_OK) {
        listen_unix(listener, &keys);
        code = make_token(listener, &keys, err);
    }
    keys_wipe_coordinator(&keys);
    return code;
}

enum err_code listener_open(const struct listener_config *config,
                            struct listener **out,
                            struct err *err)
{
    struct listener *listener = mem_alloc(sizeof *listener);
    listener->config = *config;
    for (size_t way = 0; way < WAY_NR; way++) {
        listener->entries[way] =
            (struct entry){ .listener = listener, .way = (enum way)way };
    }
    enum err_code code = listen_all(listener, err);
    if (code == ERR_OK) {
        *out = listener;
    } else {
        listener_close(listener, NULL, NULL);
    }
    return code;
}

const char *listener_token(const struct listener *listener)
{
    return listener->token;
}
