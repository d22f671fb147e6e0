/* SPDX-License-Identifier: Apache-2.0 */
/* server_internal.h – what the files of http/ share. */
#ifndef HTTP_SERVER_INTERNAL_H
#define HTTP_SERVER_INTERNAL_H

#include <uv.h>

#include "base/map.h"
#include "base/strbuf.h"
#include "base/vec.h"
#include "http/libmicrohttpd.h"
#include "http/server.h"

struct http_server {
    uv_loop_t *loop;
    struct http_callbacks cb;
    void *ctx;
    char *address;
    char *prefix; /* NULL: none */
    bool is_local;
    struct http_tls *tls; /* NULL: unencrypted */
    struct MHD_Daemon *daemon;
    struct map_u64 requests; /* id → struct http_request */
    uint64_t last_id;
    uv_poll_t poll;   /* on the daemon's epoll descriptor */
    uv_timer_t timer; /* the daemon's own time limits */
    uv_idle_t kick;   /* active: the daemon has to run without being told by a socket */
    VEC(uint64_t) wanting;  /* streams whose source is to be asked for more */
    unsigned reruns;        /* consecutive runs that only the daemon itself asked for */
    size_t new_connections; /* without a request so far, so possibly in a handshake */
    bool closing;
    unsigned handles_open;
    void (*closed)(void *);
    void *closed_ctx;
};

/* Who holds the other end of a connection: the library's context of its socket. */
struct http_peer {
    bool has_requested;
    bool is_asked;
    enum err_code code; /* of the question */
    uid_t uid;
};

/* A body that is sent in pieces. */
struct http_stream {
    struct strbuf waiting; /* not yet given to the library */
    bool ended;
    bool broken;               /* with ended: what was sent is not everything */
    bool suspended;            /* the connection waits for more */
    struct http_source source; /* zeroed: none */
};

struct http_request {
    struct http_server *server;
    uint64_t id;
    struct MHD_Connection *connection;
    const char *method; /* static: one of the known ones */
    bool is_head;       /* and the method is "GET" */
    char *path;
    struct http_body_plan plan;
    struct strbuf body;
    uint64_t body_bytes; /* seen so far, also what was thrown away */
    int file;            /* -1: none */
    char *file_path;
    struct err body_err;           /* why the body cannot be used */
    bool handled;                  /* cb.handle was called, or need not be */
    bool suspended;                /* waits for its answer */
    struct MHD_Response *response; /* the answer, until the library has taken it */
    unsigned status;
    bool answered;
    bool packs;                 /* its answer may be compressed */
    struct http_stream *stream; /* NULL: the answer is no stream */
};

/* ---- request.c ---- */

struct http_request *http_request_create(struct http_server *server,
                                         struct MHD_Connection *connection,
                                         const char *method,
                                         const char *path) MUST_USE;
void http_request_destroy(struct http_request *request);
/* Its head already says that the body is longer than planned; body_err says it, too. */
bool http_request_announces_too_much(struct http_request *request);
/* Takes the next piece of the body. False: give the connection up. */
bool http_request_add(struct http_request *request, const char *bytes, size_t n);
/* The body is whole: undoes its encoding, rewinds its file; errors in body_err. */
void http_request_complete(struct http_request *request);

/* ---- answer.c ---- */

/* {"error_code", "message"} as MLflow's clients read it. */
void http_answer_err(struct http_request *request, const struct err *err);

/* Asks the sources of streams for more; the library must not be at work. */
void http_streams_ask(struct http_server *server);

/* ---- pack.c ---- */

/* Whether the answer's body is compressed now. */
bool http_pack(const struct http_request *request, struct http_answer *answer);

/* ---- listen.c ---- */

/* A listening socket for "HOST:PORT"; *address_out (mem_free) gets the real one. */
enum err_code http_listen(const char *listen,
                          int *fd_out,
                          char **address_out,
                          bool *is_local_out,
                          struct err *err);

/* ---- server.c ---- */

/* The daemon has something to do that no socket tells. */
void http_server_kick(struct http_server *server);

#endif
