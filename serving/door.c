/* SPDX-License-Identifier: Apache-2.0 */
/* door.c – accepts workers on TCP and on a Unix socket, and numbers them in one
 * sequence. The socket is named after the public key in the token, so the token is
 * enough to find both. */
#include "serving/door.h"

#include <string.h>

#include "base/assert.h"
#include "base/mem.h"
#include "proto/addresses.h"
#include "proto/join_token.h"
#include "proto/transport_unix.h"
#include "proto/transport_zmq.h"

#define BACKLOG_BYTES ((size_t)64 * 1024 * 1024)
#define WORKER_NAME   "worker"

enum way {
    WAY_FAR, /* over the network */
    WAY_NEAR,
    WAY_NR
};

/* Callback context of one transport. */
struct entry {
    struct door *door;
    struct transport *transport; /* NULL: closed */
    enum way way;
};

struct door {
    struct door_config config;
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
on_recv(void *ctx, uint64_t peer, const uint8_t *data, size_t len, const char *user_id)
{
    const struct entry *entry = ctx;
    const struct door_config *config = &entry->door->config;
    UNUSED(user_id);
    config->recv(config->ctx, worker_of(entry, peer), data, len);
}

static void on_peer_up(void *ctx, uint64_t peer)
{
    UNUSED(ctx);
    UNUSED(peer); /* its first frame follows */
}

static void on_peer_down(void *ctx, uint64_t peer)
{
    const struct entry *entry = ctx;
    const struct door_config *config = &entry->door->config;
    config->gone(config->ctx, worker_of(entry, peer));
}

static const struct transport_callbacks callbacks = { .recv = on_recv,
                                                      .peer_up = on_peer_up,
                                                      .peer_down = on_peer_down };

void door_send(struct door *door, uint64_t worker, uint8_t *data, size_t len)
{
    struct transport *transport = door->entries[worker % WAY_NR].transport;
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
    struct door *door = ctx;
    door->open--;
    if (door->open > 0) {
        return;
    }
    void (*closed)(void *) = door->closed;
    void *closed_ctx = door->closed_ctx;
    zmq_hub_unref(door->hub);
    mem_free(door->token);
    mem_free(door);
    if (closed != NULL) {
        closed(closed_ctx);
    }
}

void door_close(struct door *door, void (*closed)(void *), void *ctx)
{
    door->closed = closed;
    door->closed_ctx = ctx;
    door->open = 1;
    for (size_t way = 0; way < WAY_NR; way++) {
        struct transport *transport = door->entries[way].transport;
        if (transport != NULL) {
            door->open++;
            door->entries[way].transport = NULL;
            transport_close(transport, part_closed, door);
        }
    }
    part_closed(door);
}

/* ---- the beginning ---- */

static char *find_places(const struct door *door, struct err *err)
{
    const char *endpoint = transport_endpoint(door->entries[WAY_FAR].transport);
    const char *address = door->config.address;
    char *places = NULL;
    if (address == NULL && transport_endpoint_is_local(endpoint)) {
        return mem_strdup(endpoint + strlen("tcp://"));
    }
    return addresses_find(endpoint, address, &places, err) == ERR_OK ? places : NULL;
}

/* The token's key is the only one that may connect. */
static enum err_code
make_token(struct door *door, const struct keys_coordinator *own, struct err *err)
{
    struct join_token token;
    struct keys_agent keys;
    AUTO_FREE char *places = find_places(door, err);
    if (places == NULL) {
        return ERR_INVALID;
    }
    enum err_code code = join_token_make(own->public_key, places, &token, err);
    if (code != ERR_OK) {
        return code;
    }
    join_token_keys(&token, &keys);
    code = keys_admit(door->config.dir, WORKER_NAME, keys.public_key, err);
    keys_wipe_agent(&keys);
    door->token = join_token_print(&token);
    return code;
}

static enum err_code
listen_far(struct door *door, const struct keys_coordinator *keys, struct err *err)
{
    const struct transport_zmq_config far = {
        .hub = door->hub,
        .endpoint = door->config.listen,
        .cb = callbacks,
        .ctx = &door->entries[WAY_FAR],
        .server_keys = keys,
        .keys_dir = door->config.dir,
        .backlog_bytes_max = BACKLOG_BYTES,
    };
    return transport_zmq_listen(&far, &door->entries[WAY_FAR].transport, err);
}

static void listen_near(struct door *door, const struct keys_coordinator *keys)
{
    struct err err = { 0 };
    const struct transport_unix_config near = {
        .loop = door->config.loop,
        .name = keys->public_key,
        .cb = callbacks,
        .ctx = &door->entries[WAY_NEAR],
        .backlog_bytes_max = BACKLOG_BYTES,
    };
    IGNORE_ERR(transport_unix_listen(&near, &door->entries[WAY_NEAR].transport, &err),
               "then all come over the network");
}

static enum err_code listen_all(struct door *door, struct err *err)
{
    struct keys_coordinator keys;
    enum err_code code = zmq_hub_create(door->config.loop, &door->hub, err);
    if (code == ERR_OK) {
        code = keys_generate(door->config.dir, NULL, err);
    }
    if (code == ERR_OK) {
        code = keys_load_coordinator(door->config.dir, &keys, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    code = listen_far(door, &keys, err);
    if (code == ERR_OK) {
        listen_near(door, &keys);
        code = make_token(door, &keys, err);
    }
    keys_wipe_coordinator(&keys);
    return code;
}

enum err_code
door_open(const struct door_config *config, struct door **out, struct err *err)
{
    struct door *door = mem_alloc(sizeof *door);
    door->config = *config;
    for (size_t way = 0; way < WAY_NR; way++) {
        door->entries[way] = (struct entry){ .door = door, .way = (enum way)way };
    }
    enum err_code code = listen_all(door, err);
    if (code == ERR_OK) {
        *out = door;
    } else {
        door_close(door, NULL, NULL);
    }
    return code;
}

const char *door_token(const struct door *door)
{
    return door->token;
}
