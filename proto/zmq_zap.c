/* SPDX-License-Identifier: Apache-2.0 */
/* zmq_zap.c – decides who may connect to a server.
 *
 * Owns: the REP socket that libzmq asks, the allow-list. An invite that has ended still
 * admits its guests, so that they hear why they may not join.
 * Knows: the frames of a ZAP request. libzmq asks once a handshake and waits for the
 * answer, so a busy loop delays handshakes but loses none.
 * Does not know: what the admitted may do.
 *
 *   request: version, request id, domain, address, routing id, mechanism, and with
 *            CURVE the key (32 bytes)
 *   answer:  version, request id, status code, text, user id, metadata */
#include "proto/zmq_zap.h"

#include "base/assert.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/str.h"
#include "base/strbuf.h"
#include "base/sys/clock.h"
#include "proto/invites.h"
#include "proto/keys_allow.h"
#include "proto/libzmq.h"
#include "proto/transport.h"
#include "proto/zmq_curve.h"
#include "proto/zmq_hub.h"
#include "proto/zmq_watcher.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#define ZAP_ENDPOINT "inproc://zeromq.zap.01"
#define ZAP_VERSION  "1.0"
/* Larger than any frame of an honest request; the rest is cut. */
#define ZAP_FRAME_BYTES 256

enum zap_frame {
    ZAP_FRAME_VERSION,
    ZAP_FRAME_REQUEST_ID,
    ZAP_FRAME_DOMAIN,
    ZAP_FRAME_ADDRESS,
    ZAP_FRAME_ROUTING_ID,
    ZAP_FRAME_MECHANISM,
    ZAP_FRAME_KEY,
    ZAP_FRAME_NR
};

struct zap_request {
    size_t frames; /* received, also those beyond ZAP_FRAME_NR */
    size_t len[ZAP_FRAME_NR];
    uint8_t data[ZAP_FRAME_NR][ZAP_FRAME_BYTES];
};

struct zmq_zap {
    const struct transport *t;
    struct mono told_full;    /* when there was no room for a connection; 0: never */
    struct keys_allow *allow; /* NULL without keys */
    uint64_t (*number)(void *ctx);
    void *ctx;
    char *keys_dir;
    char text[24]; /* the newest number or guest */
    void *socket;
    struct zmq_watcher watcher;
    void (*closed)(void *ctx);
    void *closed_ctx;
};

static bool request_next(void *socket, struct zap_request *request)
{
    request->frames = 0;
    int more = 1;
    while (more != 0) {
        uint8_t rest[ZAP_FRAME_BYTES];
        bool keep = request->frames < ZAP_FRAME_NR;
        uint8_t *to = keep ? request->data[request->frames] : rest;
        int n = zmq_recv(socket, to, ZAP_FRAME_BYTES, ZMQ_DONTWAIT);
        if (n < 0) {
            return false;
        }
        if (keep) {
            request->len[request->frames] = MIN_OF((size_t)n, ZAP_FRAME_BYTES);
        }
        request->frames++;
        size_t size = sizeof more;
        int rc = zmq_getsockopt(socket, ZMQ_RCVMORE, &more, &size);
        ASSERT(rc == 0);
    }
    return true;
}

static struct str request_text(const struct zap_request *request, enum zap_frame frame)
{
    return str_from_n((const char *)request->data[frame], request->len[frame]);
}

static void
refuse(const struct zmq_zap *zap, const struct zap_request *request, const char *key)
{
    if (zap->t->cb.trouble == NULL || zap->t->closing) {
        return;
    }
    struct str address = request_text(request, ZAP_FRAME_ADDRESS);
    AUTO_FREE char *text =
        mem_printf("rejected a connection from %.*s: key '%s' is not authorized",
                   STR_ARG(address), key);
    zap->t->cb.trouble(zap->t->ctx, ERR_DENIED, text);
}

/* ---- room ---- */

/* Descriptors that stay free for files: without, the store would fail. */
#define FILES_FREE_MIN 16u
#define FILES_FREE_MAX 256u
/* Agents without a connection try every few seconds. */
#define TELL_FULL_MS ((int64_t)60000)

/* Whether connections take up all that this process may open; descriptors are given out
 * from the lowest. */
static bool is_full(rlim_t *limit_out)
{
    struct rlimit limit;
    int next = fcntl(0, F_DUPFD_CLOEXEC, 0);
    bool none = next < 0 && errno == EMFILE;
    if (next >= 0) {
        close(next);
    }
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY) {
        return none;
    }
    *limit_out = limit.rlim_cur;
    rlim_t spare = limit.rlim_cur / 16;
    spare = MAX_OF(FILES_FREE_MIN, spare);
    spare = MIN_OF(FILES_FREE_MAX, spare);
    return none || (next >= 0 && (rlim_t)next + spare >= limit.rlim_cur);
}

static bool has_room(struct zmq_zap *zap)
{
    rlim_t limit = 0;
    struct mono now = clock_mono();
    if (!is_full(&limit)) {
        return true;
    }
    bool told =
        zap->told_full.ns > 0 && mono_diff_ms(now, zap->told_full) < TELL_FULL_MS;
    if (!told && zap->t->cb.trouble != NULL && !zap->t->closing) {
        zap->told_full = now;
        AUTO_FREE char *text = mem_printf(
            "too many connections for this process's limit of %llu open files; raise "
            "it (ulimit -Hn, or LimitNOFILE= in a systemd unit) and restart",
            (unsigned long long)limit);
        zap->t->cb.trouble(zap->t->ctx, ERR_AGAIN, text);
    }
    return false;
}

static bool is_asked(const struct zap_request *request, const char *mechanism)
{
    return str_eq_c(request_text(request, ZAP_FRAME_VERSION), ZAP_VERSION)
           && str_eq_c(request_text(request, ZAP_FRAME_DOMAIN), ZMQ_ZAP_DOMAIN_NAME)
           && str_eq_c(request_text(request, ZAP_FRAME_MECHANISM), mechanism);
}

/* "+ID" of the invite whose token has that key, or NULL. */
static const char *find_guest(struct zmq_zap *zap, const char *key)
{
    struct invite invite;
    if (!invites_find(zap->keys_dir, key, &invite)) {
        return NULL;
    }
    int n = snprintf(zap->text, sizeof zap->text, "%c%s", ZMQ_ZAP_GUEST, invite.id);
    ASSERT(n > 0 && (size_t)n < sizeof zap->text);
    return zap->text;
}

/* Name of the key's holder, or NULL to deny. */
static const char *decide_key(struct zmq_zap *zap, const struct zap_request *request)
{
    if (request->frames != ZAP_FRAME_NR || !is_asked(request, "CURVE")
        || request->len[ZAP_FRAME_KEY] != ZMQ_CURVE_KEY_BYTES) {
        refuse(zap, request, "none");
        return NULL;
    }
    char key[KEYS_TEXT_SIZE];
    zmq_curve_to_text(request->data[ZAP_FRAME_KEY], key);
    const char *name = keys_allow_find(zap->allow, key);
    if (name == NULL) {
        name = find_guest(zap, key);
    }
    if (name == NULL) {
        refuse(zap, request, key);
    }
    return name;
}

/* The connection's number, or NULL to deny. */
static const char *decide_number(struct zmq_zap *zap, const struct zap_request *request)
{
    if (request->frames != ZAP_FRAME_KEY || !is_asked(request, "NULL")) {
        return NULL;
    }
    int n = snprintf(zap->text, sizeof zap->text, "%" PRIu64, zap->number(zap->ctx));
    ASSERT(n > 0 && (size_t)n < sizeof zap->text);
    return zap->text;
}

/* In ZMTP's encoding: a name with a 1-byte length, a value with a 4-byte length. */
static void add_key_property(const struct zap_request *request, struct strbuf *metadata)
{
    static const uint8_t key_len[] = { 0, 0, 0, KEYS_TEXT_SIZE - 1 };
    char key[KEYS_TEXT_SIZE];
    zmq_curve_to_text(request->data[ZAP_FRAME_KEY], key);
    strbuf_addc(metadata, (char)strlen(ZMQ_ZAP_KEY_PROPERTY));
    strbuf_adds(metadata, ZMQ_ZAP_KEY_PROPERTY);
    strbuf_add(metadata, key_len, sizeof key_len);
    strbuf_adds(metadata, key);
}

static void answer(void *socket,
                   const struct zap_request *request,
                   const char *status,
                   const char *name)
{
    const char *user = name != NULL ? name : "";
    AUTO_STRBUF struct strbuf metadata = STRBUF_INIT(ZAP_FRAME_BYTES);
    if (name != NULL && is_asked(request, "CURVE")) {
        add_key_property(request, &metadata);
    }
    const struct {
        const void *data;
        size_t len;
    } frames[] = {
        { ZAP_VERSION, strlen(ZAP_VERSION) },
        { request->data[ZAP_FRAME_REQUEST_ID], request->len[ZAP_FRAME_REQUEST_ID] },
        { status, strlen(status) },
        { "", 0 },
        { user, strlen(user) },
        { strbuf_cstr(&metadata), metadata.len },
    };
    for (size_t i = 0; i < ARRAY_LEN(frames); i++) {
        int more = i + 1 < ARRAY_LEN(frames) ? ZMQ_SNDMORE : 0;
        IGNORE_ERR(zmq_send(socket, frames[i].data, frames[i].len, ZMQ_DONTWAIT | more),
                   "who asked may be gone meanwhile");
    }
}

static bool zap_read_one(void *ctx)
{
    struct zmq_zap *zap = ctx;
    struct zap_request request;
    if (!request_next(zap->socket, &request)) {
        return false;
    }
    /* Each may lead to a close, which ends the socket. */
    bool room = has_room(zap);
    const char *name = !room                ? NULL
                       : zap->allow != NULL ? decide_key(zap, &request)
                                            : decide_number(zap, &request);
    if (!zap->watcher.closing) {
        const char *status = name != NULL ? "200" : room ? "400" : ZMQ_ZAP_FULL;
        answer(zap->socket, &request, status, name);
        zmq_watcher_touch(&zap->watcher);
    }
    return true;
}

static void zap_destroy(struct zmq_zap *zap)
{
    keys_allow_destroy(zap->allow);
    mem_free(zap->keys_dir);
    mem_free(zap);
}

static void on_closed(void *ctx)
{
    struct zmq_zap *zap = ctx;
    void (*closed)(void *) = zap->closed;
    void *closed_ctx = zap->closed_ctx;
    zap_destroy(zap);
    closed(closed_ctx);
}

/* Binds the REP socket and watches it. */
static enum err_code zap_open(struct zmq_zap *zap, struct zmq_hub *hub, struct err *err)
{
    enum err_code code = zmq_hub_socket(hub, ZMQ_REP, &zap->socket, err);
    if (code != ERR_OK) {
        return code;
    }
    zmq_set_int(zap->socket, ZMQ_LINGER, 0);
    if (zmq_bind(zap->socket, ZAP_ENDPOINT) != 0) {
        code = err_set(err, ERR_EXISTS, "this hub has a server on TCP already");
    } else {
        code = zmq_watcher_start(&zap->watcher, zmq_hub_loop(hub), zap->socket, err);
    }
    if (code != ERR_OK) {
        IGNORE_ERR(zmq_close(zap->socket), "the socket is valid");
    }
    return code;
}

enum err_code zmq_zap_create(const struct zmq_zap_config *config,
                             struct zmq_zap **zap_out,
                             struct err *err)
{
    struct zmq_zap *zap = mem_alloc(sizeof *zap);
    zap->t = config->t;
    zap->number = config->number;
    zap->ctx = config->ctx;
    if (config->keys_dir != NULL) {
        zap->allow = keys_allow_create(config->keys_dir);
        zap->keys_dir = mem_strdup(config->keys_dir);
    }
    zap->watcher.read_one = zap_read_one;
    zap->watcher.ctx = zap;
    enum err_code code = zap_open(zap, config->hub, err);
    if (code != ERR_OK) {
        zap_destroy(zap);
        return code;
    }
    *zap_out = zap;
    return ERR_OK;
}

void zmq_zap_close(struct zmq_zap *zap, void (*closed)(void *ctx), void *ctx)
{
    zap->closed = closed;
    zap->closed_ctx = ctx;
    zmq_watcher_close(&zap->watcher, on_closed);
    /* At once, so that the next server of the hub can bind it; zmq_close alone does it
     * at some later time. */
    IGNORE_ERR(zmq_unbind(zap->socket, ZAP_ENDPOINT), "it is bound");
    IGNORE_ERR(zmq_close(zap->socket), "the socket is valid");
}
