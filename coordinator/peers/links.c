/* SPDX-License-Identifier: Apache-2.0 */
/* links.c – listens, and feeds the inbox with what transports report.
 *
 * Owns: the transports and the ZeroMQ context. Knows: that nothing leaves this machine
 * without keys, and that nobody else here is listened to without one. Does not know:
 * messages. */
#include "coordinator/peers/links.h"

#include <string.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/sys/anchor.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "coordinator/coordinator_internal.h"
#include "coordinator/peers/peers.h"
#include "coordinator/peers/replies.h"
#include "coordinator/peers/unauthenticated.h"
#include "proto/keys.h"
#include "proto/transport.h"
#include "proto/transport_loop.h"
#include "proto/transport_unix.h"
#include "proto/transport_zmq.h"
#include "store/store.h"

#define REFUSALS_PERIOD_MS  60000
#define REFUSALS_LOGGED_MAX 20
/* For the last responses to get out. */
#define LINGER_MS 500

/* ---- callbacks of the transports ---- */

static struct session *link_session(struct link *link, uint64_t transport_peer)
{
    return sessions_find(&link->owner->sessions,
                         sessions_peer((unsigned)link->kind, transport_peer));
}

static struct session *add_session(struct link *link, uint64_t transport_peer)
{
    return sessions_add(&link->owner->sessions,
                        sessions_peer((unsigned)link->kind, transport_peer),
                        link->transport, transport_peer);
}

/* Only the home's owner reaches winnow.sock and the transport inside the process.
 * A command also finds this coordinator through a home that was emptied or moved. It
 * gets no session then, and starts its own. */
static void on_peer_up(void *ctx, uint64_t transport_peer)
{
    struct link *link = ctx;
    if (link->owner->phase == PHASE_RUN) {
        store_thread_check_home(link->owner->store);
    }
    if (link->owner->phase == PHASE_RUN) {
        add_session(link, transport_peer)->who = link->owner->owner;
    }
}

static void on_peer_identified(void *ctx,
                               uint64_t transport_peer,
                               const struct transport_origin *origin)
{
    struct link *link = ctx;
    if (link->kind == LINK_CONTROL) { /* only the owner can read its key */
        on_peer_up(ctx, transport_peer);
    } else if (link->owner->phase == PHASE_RUN) {
        add_session(link, transport_peer)->origin = *origin;
    }
}

static void on_recv(void *ctx,
                    uint64_t transport_peer,
                    const uint8_t *data,
                    size_t len,
                    const char *user_id)
{
    struct link *link = ctx;
    struct coordinator *c = link->owner;
    struct session *session = link_session(link, transport_peer);
    if (c->phase != PHASE_RUN) {
        return;
    }
    if (session == NULL) { /* the connection has outlived its session */
        unauthenticated_revoke(c, link->transport, transport_peer);
        return;
    }
    if (session->user == NULL && user_id != NULL && link->kind != LINK_CONTROL) {
        session->user = mem_strdup(user_id);
    }
    if (!peer_auth_check(c, session)) {
        return;
    }
    inbox_add_frame(&c->inbox, session->peer, data, len);
    if (c->inbox.bytes.len > COORDINATOR_INBOX_BYTES_MAX) {
        coordinator_round(c);
    }
    coordinator_wake(c);
}

static void on_peer_down(void *ctx, uint64_t transport_peer)
{
    struct link *link = ctx;
    struct coordinator *c = link->owner;
    inbox_add(&c->inbox, (struct item){ .kind = ITEM_DOWN,
                                        .peer = sessions_peer((unsigned)link->kind,
                                                              transport_peer) });
    coordinator_wake(c);
}

static void on_drained(void *ctx, uint64_t transport_peer)
{
    struct session *session = link_session(ctx, transport_peer);
    if (session != NULL) {
        replies_continue(session);
    }
}

static void on_trouble(void *ctx, enum err_code code, const char *text)
{
    struct link *link = ctx;
    char quoted[ERR_MSG_SIZE * 2];
    struct mono now = clock_mono();
    if (mono_diff_ms(now, link->refusals_since) >= REFUSALS_PERIOD_MS) {
        link->refusals_since = now;
        link->refusals = 0;
    }
    if (++link->refusals <= REFUSALS_LOGGED_MAX) {
        COORDINATOR_LOG(link->owner, LOG_LEVEL_WARN, "connection_refused",
                        "code=%s reason=%s%s", err_name(code),
                        log_quote(str_from(text), quoted, sizeof quoted),
                        link->refusals == REFUSALS_LOGGED_MAX
                            ? " note=\"no more are logged in this minute\""
                            : "");
    }
}

static void on_stranger(void *ctx, uint64_t transport_peer, uint32_t uid)
{
    struct link *link = ctx;
    if (link->owner->phase == PHASE_RUN) {
        unauthenticated_reject(link->owner, link->transport, transport_peer, uid);
    }
}

static void on_guest(void *ctx,
                     uint64_t transport_peer,
                     const uint8_t *data,
                     size_t len,
                     const char *invite)
{
    struct link *link = ctx;
    if (link->owner->phase == PHASE_RUN) {
        join_requests_handle(link->owner, link->transport, transport_peer, data, len,
                             invite);
    }
}

static const struct transport_callbacks CALLBACKS = { .recv = on_recv,
                                                      .peer_up = on_peer_up,
                                                      .peer_identified =
                                                          on_peer_identified,
                                                      .peer_down = on_peer_down,
                                                      .drained = on_drained,
                                                      .trouble = on_trouble,
                                                      .stranger = on_stranger,
                                                      .guest = on_guest };

/* ---- opening ---- */

static struct link *link_init(struct coordinator *c, enum link_kind kind)
{
    struct link *link = &c->links[kind];
    link->owner = c;
    link->kind = kind;
    return link;
}

static enum err_code listen_on(struct coordinator *c,
                               enum link_kind kind,
                               struct transport_zmq_config *config,
                               struct err *err)
{
    struct link *link = link_init(c, kind);
    struct zmq_hub *own = NULL; /* a hub authenticates for one TCP server only */
    if (kind != LINK_IPC && kind != LINK_TCP
        && zmq_hub_create(c->loop, &own, err) != ERR_OK) {
        return err->code;
    }
    config->hub = own != NULL ? own : c->hub;
    config->cb = CALLBACKS;
    config->ctx = link;
    config->linger_ms = LINGER_MS;
    enum err_code code = transport_zmq_listen(config, &link->transport, err);
    zmq_hub_unref(own);
    if (code == ERR_OK) {
        link->address = mem_strdup(config->endpoint);
    }
    return code;
}

static enum err_code listen_with_keys(struct coordinator *c,
                                      enum link_kind kind,
                                      const char *listen,
                                      const char *dir,
                                      struct err *err)
{
    struct keys_coordinator keys;
    struct transport_zmq_config config = { .endpoint = listen,
                                           .server_keys = &keys,
                                           .keys_dir = dir };
    enum err_code code = keys_load_coordinator(dir, &keys, err);
    if (code != ERR_OK) {
        return code;
    }
    code = listen_on(c, kind, &config, err);
    c->links[kind].has_keys = code == ERR_OK;
    keys_wipe_coordinator(&keys);
    return code;
}

static enum err_code listen_tcp(struct coordinator *c,
                                enum link_kind kind,
                                const char *listen,
                                struct err *err)
{
    const char *dir = c->keys_dir;
    struct transport_zmq_config config = { .endpoint = listen };
    if (!str_starts(str_from(listen), STR_LIT("tcp://"))) {
        return err_set(err, ERR_INVALID,
                       "cannot listen on '%s': expected tcp://HOST:PORT", listen);
    }
    if (!keys_have_coordinator(dir)) {
        if (!transport_endpoint_is_local(listen)) {
            return err_set(err, ERR_DENIED,
                           "listening on '%s' requires keys for authentication: run "
                           "'winnow keygen AGENT' first",
                           listen);
        }
        return listen_on(c, kind, &config, err);
    }
    return listen_with_keys(c, kind, listen, dir, err);
}

/* Without it, commands on other machines can still read the home. */
static void
listen_control(struct coordinator *c, const char *holder_dir, const char *host_of)
{
    AUTO_FREE char *keys = NULL;
    const char *port = host_of != NULL ? strrchr(host_of, ':') : NULL;
    AUTO_FREE char *listen = port != NULL
                                 ? mem_printf("%.*s:*", (int)(port - host_of), host_of)
                                 : mem_strdup("tcp://*:*");
    struct err err = {};
    if (control_make_keys(holder_dir, &keys, &err) != ERR_OK
        || listen_with_keys(c, LINK_CONTROL, listen, keys, &err) != ERR_OK
        || control_publish(holder_dir,
                           transport_endpoint(c->links[LINK_CONTROL].transport), &err)
               != ERR_OK) {
        char quoted[ERR_MSG_SIZE * 2];
        COORDINATOR_LOG(c, LOG_LEVEL_WARN, "no_control_port", "reason=%s",
                        log_quote(str_from(err.msg), quoted, sizeof quoted));
    }
}

/* Without it, other accounts can still connect over TCP. */
static void listen_for_users(struct coordinator *c)
{
    uint32_t owner = 0;
    struct err err = {};
    AUTO_FREE char *name = control_users_socket(c->home, &owner);
    struct link *link = link_init(c, LINK_USERS);
    struct transport_unix_config config = {
        .loop = c->loop, .name = name, .cb = CALLBACKS, .ctx = link
    };
    if (name != NULL
        && transport_unix_listen(&config, &link->transport, &err) != ERR_OK) {
        char quoted[ERR_MSG_SIZE * 2];
        COORDINATOR_LOG(c, LOG_LEVEL_WARN, "no_local_socket", "reason=%s",
                        log_quote(str_from(err.msg), quoted, sizeof quoted));
    }
}

/* Without it, commands use LINK_IPC. */
static void listen_locally(struct coordinator *c, const char *directory)
{
    struct err err = {};
    AUTO_FREE char *name = control_local_socket(directory);
    struct link *link = link_init(c, LINK_LOCAL);
    struct transport_unix_config config = {
        .loop = c->loop, .name = name, .cb = CALLBACKS, .ctx = link
    };
    config.cb.peer_identified = NULL; /* so only this user is admitted */
    if (name != NULL) {
        IGNORE_ERR(transport_unix_listen(&config, &link->transport, &err), "see above");
    }
}

static bool serves_pools_at(const struct link *link, const char *address)
{
    if (link->kind == LINK_CONTROL || !link->has_keys) {
        return false;
    }
    return address != NULL ? strcmp(link->address, address) == 0
                           : str_starts(str_from(link->address), STR_LIT("tcp://*:"));
}

enum err_code links_add(struct coordinator *c,
                        const char *address,
                        bool is_preference,
                        const char **endpoint_out,
                        struct err *err)
{
    enum link_kind unused = LINK_NR;
    for (enum link_kind kind = LINK_NR; kind-- > 0;) {
        const struct link *link = &c->links[kind];
        if (serves_pools_at(link, is_preference ? NULL : address)) {
            *endpoint_out = transport_endpoint(link->transport);
            return ERR_OK;
        }
        if (link->transport == NULL && (kind == LINK_TCP || kind >= LINK_ADDED)) {
            unused = kind;
        }
    }
    if (unused == LINK_NR) {
        return err_set(err, ERR_TOOBIG,
                       "the coordinator listens on too many addresses");
    }
    enum err_code code = listen_tcp(c, unused, address, err);
    if (code == ERR_IO && is_preference) {
        code = listen_tcp(c, unused, "tcp://*:*", err);
    }
    if (code == ERR_OK) {
        *endpoint_out = transport_endpoint(c->links[unused].transport);
    }
    return code;
}

bool links_is_local(const struct coordinator *c, const struct session *session)
{
    return session->transport == c->links[LINK_LOCAL].transport
           || session->transport == c->links[LINK_IPC].transport;
}

void links_apply_policy(struct coordinator *c, bool had_users)
{
    bool is_first_user = !had_users && policy_has_users(coordinator_policy(c));
    if (c->phase != PHASE_RUN) {
        return;
    }
    if (is_first_user) {
        listen_for_users(c);
    }
    peer_auth_recheck(c, is_first_user); /* which limits the pools' key */
}

enum err_code links_open(struct coordinator *c,
                         const struct coordinator_config *config,
                         const struct store *store,
                         struct err *err)
{
    const char *local = store_local_dir(store);
    c->keys_dir = config->keys_dir != NULL ? mem_strdup(config->keys_dir)
                                           : fsx_path_join(c->home, "keys");
    c->ipc_endpoint =
        mem_printf("ipc://%s/" CONTROL_SOCKET, local != NULL ? local : c->home);
    enum err_code code = zmq_hub_create(c->loop, &c->hub, err);
    if (code != ERR_OK) {
        return code;
    }
    listen_locally(c, local != NULL ? local : c->home);
    struct transport_zmq_config ipc = { .endpoint = c->ipc_endpoint };
    code = listen_on(c, LINK_IPC, &ipc, err);
    if (code == ERR_OK && config->listen != NULL) {
        code = listen_tcp(c, LINK_TCP, config->listen, err);
        if (code == ERR_IO && config->listen_else != NULL) {
            code = listen_tcp(c, LINK_TCP, config->listen_else, err);
        }
    }
    if (code == ERR_OK && policy_has_users(coordinator_policy(c))) {
        listen_for_users(c);
    }
    if (code == ERR_OK && store_holder_dir(store) != NULL) {
        listen_control(c, store_holder_dir(store), config->control_like);
    }
    return code;
}

struct transport *coordinator_loop_transport(struct coordinator *c)
{
    struct link *link = link_init(c, LINK_LOOP);
    if (link->transport == NULL) {
        link->transport = transport_loop_listen(c->loop, &CALLBACKS, link, 0);
    }
    return link->transport;
}

const char *coordinator_endpoint(const struct coordinator *c)
{
    const struct transport *tcp = c->links[LINK_TCP].transport;
    return tcp != NULL ? transport_endpoint(tcp) : NULL;
}

/* ---- closing ---- */

static void on_link_closed(void *ctx)
{
    struct coordinator *c = ctx;
    c->links_open--;
    coordinator_wake(c);
}

static void links_end(struct coordinator *c, void (*closed)(void *))
{
    peer_auth_close(c);
    for (int i = 0; i < LINK_NR; i++) {
        struct transport *transport = c->links[i].transport;
        if (transport != NULL) {
            c->links[i].transport = NULL;
            c->links_open++;
            transport_close(transport, closed, c);
        }
    }
    zmq_hub_unref(c->hub);
    c->hub = NULL;
    /* While we still hold the home's lock. In a new home, the socket is not ours. */
    const char *path =
        c->ipc_endpoint != NULL ? c->ipc_endpoint + strlen("ipc://") : NULL;
    if (path != NULL && anchor_check_path(path, NULL) == ERR_OK) {
        unlink(path);
    }
}

void links_close(struct coordinator *c)
{
    links_end(c, on_link_closed);
}

void links_abandon(struct coordinator *c)
{
    links_end(c, NULL);
}
