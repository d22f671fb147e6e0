/* SPDX-License-Identifier: Apache-2.0 */
/* transport_unix.c – frames over a Unix socket.
 *
 * A frame is its length, in host byte order, followed by its bytes. The server first
 * sends an empty frame to confirm that the client was admitted. What the socket cannot
 * take immediately waits in libuv's queue. */
/* For struct ucred. */
#define _GNU_SOURCE /* NOLINT(bugprone-reserved-identifier) */
#include "proto/transport_unix.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <uv.h>

#include "base/map.h"
#include "base/minmax.h"
#include "base/sys/fsx.h"

#define HEAD_BYTES sizeof(uint32_t)
/* Most reads bring a few short frames. */
#define ROOM_BYTES ((size_t)64 * 1024)
#define WAITING    128
/* What was sent last may need so long to get out. */
#define LINGER_MS 1000

struct unix_transport {
    struct transport base;
    bool is_server;
    uv_pipe_t listener; /* of a server */
    uv_timer_t linger;
    unsigned handles; /* open ones, those of connections included */
    struct map_u64 ends;
    uint64_t last_peer;
    size_t backlog_bytes_max;
    char *name;
};

struct unix_end {
    uv_pipe_t pipe;
    uv_shutdown_t goodbye;
    struct unix_transport *owner;
    uint64_t peer;
    uint32_t uid; /* of a server's client */
    bool is_up;   /* the owner has heard of it */
    bool is_over; /* … or hears no more */
    bool refused; /* a frame, since the backlog was last empty */
    size_t backlog;
    char *room;
    size_t room_len, room_cap;
};

static struct unix_transport *unix_from(struct transport *t)
{
    return container_of(t, struct unix_transport, base);
}

/* ---- the end of connections ---- */

static void handle_closed(struct unix_transport *unix_socket)
{
    unix_socket->handles--;
    if (unix_socket->handles > 0) {
        return;
    }
    void (*closed)(void *) = unix_socket->base.closed;
    void *closed_ctx = unix_socket->base.closed_ctx;
    map_u64_fini(&unix_socket->ends);
    mem_free(unix_socket->name);
    mem_free(unix_socket);
    if (closed != NULL) {
        closed(closed_ctx);
    }
}

static void on_end_closed(uv_handle_t *handle)
{
    struct unix_end *end = handle->data;
    struct unix_transport *unix_socket = end->owner;
    map_u64_del(&unix_socket->ends, end->peer);
    mem_free(end->room);
    mem_free(end);
    handle_closed(unix_socket);
}

static void end_close(struct unix_end *end)
{
    if (!uv_is_closing((uv_handle_t *)&end->pipe)) {
        uv_close((uv_handle_t *)&end->pipe, on_end_closed);
    }
}

/* The other side is gone, or talks nonsense. */
static void end_lost(struct unix_end *end)
{
    struct transport *base = &end->owner->base;
    if (end->is_over) {
        return;
    }
    end->is_over = true;
    end_close(end);
    if (end->is_up && !base->closing) {
        base->cb.peer_down(base->ctx, end->peer);
    } else if (!end->owner->is_server && !base->closing && base->cb.trouble != NULL) {
        base->cb.trouble(base->ctx, ERR_CLOSED,
                         "the coordinator has closed the connection");
    }
}

/* ---- reading ---- */

/* Tells the owner one frame; false: nothing more is to be told. */
static bool deliver(struct unix_end *end, const char *data, size_t len)
{
    struct unix_transport *unix_socket = end->owner;
    const struct transport *base = &unix_socket->base;
    bool greets = !unix_socket->is_server && !end->is_up;
    if (!end->is_up) {
        struct transport_origin origin = { .uid = end->uid, .fd = -1 };
        end->is_up = true;
        if (base->cb.peer_identified != NULL) {
            base->cb.peer_identified(base->ctx, end->peer, &origin);
        } else {
            base->cb.peer_up(base->ctx, end->peer);
        }
    }
    if (!greets && !base->closing && !end->is_over) {
        base->cb.recv(base->ctx, end->peer, (const uint8_t *)data, len, NULL);
    }
    return !base->closing && !end->is_over;
}

static void reserve_buffer(struct unix_end *end, size_t wanted)
{
    bool is_waste = end->room_len == 0 && end->room_cap > ROOM_BYTES;
    if (wanted <= end->room_cap && !is_waste) {
        return;
    }
    end->room_cap = MAX_OF(wanted, ROOM_BYTES);
    char *room = mem_alloc(end->room_cap);
    if (end->room_len > 0) {
        memcpy(room, end->room, end->room_len);
    }
    mem_free(end->room);
    end->room = room;
}

/* All frames that are whole; the rest moves to the front. */
static void take_frames(struct unix_end *end)
{
    size_t at = 0;
    size_t wanted = HEAD_BYTES;
    while (end->room_len - at >= HEAD_BYTES) {
        uint32_t len = 0;
        memcpy(&len, end->room + at, HEAD_BYTES);
        if (len > MESSAGE_BYTES_MAX) {
            end_lost(end);
            return;
        }
        wanted = HEAD_BYTES + len;
        if (end->room_len - at < wanted) {
            break;
        }
        if (!deliver(end, end->room + at + HEAD_BYTES, len)) {
            return;
        }
        at += wanted;
    }
    end->room_len -= at;
    memmove(end->room, end->room + at, end->room_len);
    reserve_buffer(end, wanted);
}

static void on_alloc(uv_handle_t *handle, size_t, uv_buf_t *buf)
{
    struct unix_end *end = handle->data;
    reserve_buffer(end, HEAD_BYTES);
    buf->base = end->room + end->room_len;
    buf->len = end->room_cap - end->room_len;
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *)
{
    struct unix_end *end = stream->data;
    if (n < 0) {
        end_lost(end);
    } else if (n > 0) {
        end->room_len += (size_t)n;
        take_frames(end);
    }
}

/* ---- writing ---- */

/* A frame of which the socket has not taken all. */
struct late {
    uv_write_t req;
    struct unix_end *end;
    uint8_t *data;
    size_t len;
    uint32_t head;
};

static void on_written(uv_write_t *req, int status)
{
    struct late *late = container_of(req, struct late, req);
    struct unix_end *end = late->end;
    const struct transport *base = &end->owner->base;
    UNUSED(status); /* reading tells when the other side is gone */
    end->backlog -= late->len;
    mem_free(late->data);
    mem_free(late);
    if (end->backlog == 0 && end->refused && !base->closing && !end->is_over) {
        end->refused = false;
        if (base->cb.drained != NULL) {
            base->cb.drained(base->ctx, end->peer);
        }
    }
}

/* The frame but for its first `done` bytes. Takes data. */
static void queue_write(struct unix_end *end, uint8_t *data, size_t len, size_t done)
{
    struct late *late = mem_alloc(sizeof *late);
    *late =
        (struct late){ .end = end, .data = data, .len = len, .head = (uint32_t)len };
    size_t of_head = MIN_OF(done, HEAD_BYTES);
    size_t of_data = done - of_head;
    uv_buf_t bufs[] = {
        uv_buf_init((char *)&late->head + of_head, (unsigned)(HEAD_BYTES - of_head)),
        uv_buf_init((char *)data + of_data, (unsigned)(len - of_data)),
    };
    end->backlog += len;
    int rc = uv_write(&late->req, (uv_stream_t *)&end->pipe, bufs, ARRAY_LEN(bufs),
                      on_written);
    ASSERT(rc == 0);
}

static enum err_code
unix_send(struct transport *t, uint64_t peer, uint8_t *data, size_t len)
{
    const struct unix_transport *unix_socket = unix_from(t);
    struct unix_end *end = map_u64_get(&unix_socket->ends, peer);
    uint32_t head = (uint32_t)len;
    if (end == NULL || end->is_over || !end->is_up) {
        mem_free(data);
        return ERR_NOTFOUND;
    }
    if (end->backlog > 0 && end->backlog + len > unix_socket->backlog_bytes_max) {
        mem_free(data);
        end->refused = true;
        return ERR_AGAIN;
    }
    struct iovec parts[] = { { &head, HEAD_BYTES }, { data, len } };
    const struct msghdr message = { .msg_iov = parts, .msg_iovlen = ARRAY_LEN(parts) };
    uv_os_fd_t fd = -1;
    ssize_t n = end->backlog > 0 || uv_fileno((uv_handle_t *)&end->pipe, &fd) != 0
                    ? 0
                    : sendmsg(fd, &message, MSG_NOSIGNAL | MSG_DONTWAIT);
    if (n < 0 && errno == EPIPE) {
        mem_free(data);
        return ERR_NOTFOUND;
    }
    size_t done = n > 0 ? (size_t)n : 0;
    if (done == HEAD_BYTES + len) {
        mem_free(data);
    } else {
        queue_write(end, data, len, done);
    }
    return ERR_OK;
}

static size_t unix_backlog(const struct transport *t, uint64_t peer)
{
    const struct unix_transport *unix_socket =
        container_of_const(t, struct unix_transport, base);
    const struct unix_end *end = map_u64_get(&unix_socket->ends, peer);
    return end == NULL || end->is_over ? 0 : end->backlog;
}

static const char *unix_endpoint(const struct transport *t)
{
    return container_of_const(t, struct unix_transport, base)->name;
}

/* ---- the end ---- */

static void on_handle_closed(uv_handle_t *handle)
{
    handle_closed(handle->data);
}

static void close_all(struct unix_transport *unix_socket)
{
    size_t pos = 0;
    void *end = NULL;
    while (map_u64_next(&unix_socket->ends, &pos, NULL, &end)) {
        end_close(end);
    }
    if (!uv_is_closing((uv_handle_t *)&unix_socket->linger)) {
        uv_close((uv_handle_t *)&unix_socket->linger, on_handle_closed);
    }
}

static void on_linger(uv_timer_t *timer)
{
    close_all(timer->data);
}

/* The last frame is out. */
static void on_shutdown(uv_shutdown_t *req, int)
{
    struct unix_end *end = container_of(req, struct unix_end, goodbye);
    struct unix_transport *unix_socket = end->owner;
    end_close(end);
    size_t pos = 0;
    void *other = NULL;
    while (map_u64_next(&unix_socket->ends, &pos, NULL, &other)) {
        const struct unix_end *left = other;
        if (!uv_is_closing((const uv_handle_t *)&left->pipe)) {
            return;
        }
    }
    close_all(unix_socket);
}

static void unix_close(struct transport *t)
{
    struct unix_transport *unix_socket = unix_from(t);
    size_t pos = 0;
    void *at = NULL;
    bool late = false;
    if (unix_socket->is_server) {
        uv_close((uv_handle_t *)&unix_socket->listener, on_handle_closed);
    }
    while (map_u64_next(&unix_socket->ends, &pos, NULL, &at)) {
        struct unix_end *end = at;
        if (end->backlog > 0 && !end->is_over) {
            late = true;
            uv_read_stop((uv_stream_t *)&end->pipe);
            int rc = uv_shutdown(&end->goodbye, (uv_stream_t *)&end->pipe, on_shutdown);
            ASSERT(rc == 0);
        } else {
            end_close(end);
        }
    }
    if (late) {
        uv_timer_start(&unix_socket->linger, on_linger, LINGER_MS, 0);
    } else {
        close_all(unix_socket);
    }
}

static const struct transport_ops unix_ops = {
    .send = unix_send,
    .backlog = unix_backlog,
    .endpoint = unix_endpoint,
    .close = unix_close,
};

/* ---- the beginning ---- */

static struct unix_transport *unix_create(const struct transport_unix_config *config)
{
    struct unix_transport *unix_socket = mem_alloc(sizeof *unix_socket);
    unix_socket->base =
        (struct transport){ .ops = &unix_ops, .cb = config->cb, .ctx = config->ctx };
    unix_socket->backlog_bytes_max = config->backlog_bytes_max != 0
                                         ? config->backlog_bytes_max
                                         : TRANSPORT_BACKLOG_BYTES_MAX;
    unix_socket->name = mem_strdup(config->name);
    unix_socket->handles = 1;
    unix_socket->linger.data = unix_socket;
    int rc = uv_timer_init(config->loop, &unix_socket->linger);
    ASSERT(rc == 0);
    return unix_socket;
}

static struct unix_end *end_create(struct unix_transport *unix_socket)
{
    struct unix_end *end = mem_alloc(sizeof *end);
    end->owner = unix_socket;
    end->peer = ++unix_socket->last_peer;
    end->pipe.data = end;
    unix_socket->handles++;
    map_u64_set(&unix_socket->ends, end->peer, end);
    int rc = uv_pipe_init(unix_socket->linger.loop, &end->pipe, 0);
    ASSERT(rc == 0);
    return end;
}

static uint32_t peer_uid(int fd)
{
    struct ucred other = { .uid = (uid_t)-1 };
    socklen_t len = sizeof other;
    return getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &other, &len) == 0
               ? other.uid
               : TRANSPORT_UID_UNKNOWN;
}

static bool admits(struct unix_end *end)
{
    uv_os_fd_t fd = -1;
    if (uv_fileno((const uv_handle_t *)&end->pipe, &fd) != 0) {
        return false;
    }
    end->uid = peer_uid(fd);
    return end->uid == geteuid() || end->owner->base.cb.peer_identified != NULL;
}

/* A new socket has room for that. */
static void greet(struct unix_end *end)
{
    char nothing[HEAD_BYTES] = {};
    uv_os_fd_t fd = -1;
    if (uv_fileno((uv_handle_t *)&end->pipe, &fd) != 0
        || send(fd, nothing, sizeof nothing, MSG_NOSIGNAL) != (ssize_t)sizeof nothing) {
        end_lost(end);
    }
}

static void on_connection(uv_stream_t *listener, int status)
{
    struct unix_transport *unix_socket = listener->data;
    if (status != 0) {
        return;
    }
    struct unix_end *end = end_create(unix_socket);
    int rc = uv_accept(listener, (uv_stream_t *)&end->pipe);
    if (rc != 0 || !admits(end)) {
        end_lost(end);
        return;
    }
    rc = uv_read_start((uv_stream_t *)&end->pipe, on_alloc, on_read);
    ASSERT(rc == 0);
    greet(end);
}

/* The leading NUL puts the name in the abstract namespace, not in the file system. */
/* -1 after an error. */
static int open_socket(const char *name,
                       struct sockaddr_un *address_out,
                       socklen_t *len_out,
                       struct err *err)
{
    size_t len = strlen(name);
    ASSERT(len < sizeof address_out->sun_path);
    *address_out = (struct sockaddr_un){ .sun_family = AF_UNIX };
    memcpy(address_out->sun_path + 1, name, len);
    *len_out = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + len);
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        IGNORE_ERR(err_set_errno(err, errno, "cannot create a socket"), "it is in err");
    }
    return fd;
}

enum err_code transport_unix_listen(const struct transport_unix_config *config,
                                    struct transport **out,
                                    struct err *err)
{
    struct sockaddr_un address;
    socklen_t len = 0;
    AUTO_FD int fd = open_socket(config->name, &address, &len, err);
    if (fd < 0) {
        return err->code;
    }
    if (bind(fd, (const struct sockaddr *)&address, len) != 0) {
        enum err_code code = errno == EADDRINUSE ? ERR_EXISTS : ERR_IO;
        return err_set(err, code, "cannot listen as '%s' on this machine",
                       config->name);
    }
    struct unix_transport *unix_socket = unix_create(config);
    unix_socket->is_server = true;
    unix_socket->handles++;
    unix_socket->listener.data = unix_socket;
    int rc = uv_pipe_init(config->loop, &unix_socket->listener, 0);
    ASSERT(rc == 0);
    rc = uv_pipe_open(&unix_socket->listener, fsx_fd_take(&fd));
    ASSERT(rc == 0);
    rc = uv_listen((uv_stream_t *)&unix_socket->listener, WAITING, on_connection);
    ASSERT(rc == 0);
    *out = &unix_socket->base;
    return ERR_OK;
}

enum err_code transport_unix_connect(const struct transport_unix_config *config,
                                     struct transport **out,
                                     struct err *err)
{
    struct sockaddr_un address;
    socklen_t len = 0;
    AUTO_FD int fd = open_socket(config->name, &address, &len, err);
    if (fd < 0) {
        return err->code;
    }
    /* A suspended server would block it once its queue is full. */
    IGNORE_ERR(fcntl(fd, F_SETFL, O_NONBLOCK), "the descriptor is valid");
    uint32_t server_uid = config->server_uid != NULL ? *config->server_uid : geteuid();
    if (connect(fd, (const struct sockaddr *)&address, len) != 0
        || peer_uid(fd) != server_uid) {
        return err_set(err, ERR_CLOSED,
                       "no process is listening as '%s' on this machine", config->name);
    }
    struct unix_transport *unix_socket = unix_create(config);
    struct unix_end *end = end_create(unix_socket);
    int rc = uv_pipe_open(&end->pipe, fsx_fd_take(&fd));
    ASSERT(rc == 0);
    rc = uv_read_start((uv_stream_t *)&end->pipe, on_alloc, on_read);
    ASSERT(rc == 0);
    *out = &unix_socket->base;
    return ERR_OK;
}
