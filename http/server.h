/* SPDX-License-Identifier: Apache-2.0 */
/* server.h – an HTTP/1.1 server on the caller's libuv loop.
 *
 * A request goes through two callbacks of the owner: `begin` when its head was read,
 * which says where the body goes and how large it may be, and `handle` when the body is
 * there. Either may answer at once; else the answer comes later, by the request's id,
 * and the connection waits without costing anything. An answer to a request whose
 * client has left meanwhile is dropped.
 *
 * Everything here is called on the loop's thread. Keep-alive, pipelining, chunked
 * bodies, time limits and limits of connections are the library's (libmicrohttpd); this
 * folder is the only one that knows it. */
#ifndef HTTP_SERVER_H
#define HTTP_SERVER_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/str.h"

struct http_server;
struct http_request;
struct http_tls_config;
struct uv_loop_s;

/* Connections at once, from all and from one address. */
#define HTTP_CONNECTIONS_MAX 4096
/* An idle or half-sent connection is closed after this. */
#define HTTP_TIMEOUT_S 120
/* What a slow reader of a stream may have waiting before it is cut off. */
#define HTTP_STREAM_BYTES_MAX ((size_t)4 * 1024 * 1024)

/* Where a request's body goes. */
enum http_body_kind {
    HTTP_BODY_MEMORY, /* http_request_body; beyond bytes_max: answered 413 */
    HTTP_BODY_FILE /* a new file in `dir`, http_request_file; beyond bytes_max: 413 */
};

struct http_body_plan {
    enum http_body_kind kind;
    uint64_t bytes_max;
    const char *dir; /* of the file; borrowed until the request has been handled */
};

struct http_callbacks {
    /* The head is there. Fills in the plan, or answers (http_answer): then the body is
     * thrown away and `handle` is not called. */
    void (*begin)(void *ctx, struct http_request *request, struct http_body_plan *plan);
    void (*handle)(void *ctx, struct http_request *request);
};

struct http_config {
    struct uv_loop_s *loop; /* borrowed; outlives the server */
    const char *listen;     /* "HOST:PORT" or "[V6]:PORT"; PORT 0: any free one */
    const char *prefix;     /* "/lab": paths that begin with it are taken as if they did
                             * not,     as reverse proxies may leave it there; NULL: none */
    /* Room of a connection for a request's head and the answer's; 0: enough for long
     * filters. All of it is cleared for each request, which takes as long as the rest
     * of a short one. */
    size_t head_bytes;
    const struct http_tls_config *tls; /* copied; may be NULL */
    struct http_callbacks cb;
    void *ctx; /* for cb */
};

/* Listens. ERR_INVALID: malformed address; ERR_EXISTS: the port is taken; ERR_DENIED.
 */
enum err_code http_server_create(const struct http_config *config,
                                 struct http_server **out,
                                 struct err *err);

/* "HOST:PORT" with the real port. Borrowed. */
const char *http_server_address(const struct http_server *server);
/* Whether only this machine can reach it. */
bool http_server_is_local(const struct http_server *server);
/* Warns if other machines can reach it without TLS. Call once it is sure to serve. */
void http_server_warn_unencrypted(const struct http_server *server,
                                  const struct http_tls_config *tls);

/* Requests whose answer is not sent whole, those that still come among them. */
size_t http_server_open(const struct http_server *server);

/* Closes every connection; `closed` (may be NULL) when the memory is gone. Needs the
 * loop to run. Requests that are open get no answer. */
void http_server_close(struct http_server *server, void (*closed)(void *), void *ctx);

/* ---- a request; what is borrowed lives until it is answered ---- */

uint64_t http_request_id(const struct http_request *request);
/* "GET" also for a HEAD, which gets the same answer without its body. */
const char *http_request_method(const struct http_request *request);
/* Decoded once ("%20" is a blank), without the query and the prefix; "" when that was
 * all of it. */
const char *http_request_path(const struct http_request *request);
struct str http_request_body(const struct http_request *request);
/* Its head says that a body follows. */
bool http_request_has_body(struct http_request *request);
/* Which user of this machine holds the other end of the connection; the kernel is asked
 * once a connection. ERR_NOTFOUND: nobody here, or nobody any more. */
enum err_code http_request_owner(struct http_request *request, uid_t *uid_out);
/* The file with the body, at its beginning; -1: none. Path in *path_out (borrowed): the
 * taker renames or removes it; what is still there at the end is removed. */
int http_request_file(const struct http_request *request, const char **path_out);
/* NULL: not given. */
const char *http_request_header(struct http_request *request, const char *name);
const char *http_request_query(struct http_request *request, const char *name);
/* Each field of the query in order; value "" when it has none. */
typedef void (*http_query_fn)(void *ctx, const char *name, const char *value);
void http_request_each_query(struct http_request *request, http_query_fn fn, void *ctx);

/* Its answer is text that may be long: it is sent compressed if the client takes that.
 */
void http_request_pack(struct http_request *request);

/* ---- answers ---- */

struct http_header {
    const char *name;
    const char *value;
};

/* Zeroed: status 0 is 200, no body. Everything but `body` and `fd` is copied. Every
 * answer tells browsers to keep it from pages of other origins. */
struct http_answer {
    unsigned status;
    const char *type; /* Content-Type; NULL: application/json */
    char *body;       /* taken (mem_free) */
    size_t body_len;
    int fd; /* with `is_file`: sent from its start, or the part that is asked for; taken
             */
    uint64_t file_len;
    bool is_file;
    const char *etag; /* of a file: names these bytes, and those who ask for a part of
                       * them get it; with its quotes. NULL: everybody gets the whole */
    const struct http_header *headers;
    size_t headers_len;
};

/* Answers once; false: the request is gone (what is taken is freed all the same). */
bool http_answer(struct http_server *server,
                 uint64_t id,
                 const struct http_answer *answer);

/* Answers with a body that comes in pieces (server-sent events, long lists). */
bool http_stream_begin(struct http_server *server, uint64_t id, const char *type);
/* False: the client has left or reads too slowly, and the stream is over. Nobody hears
 * of a client that left before something is written, so write now and then. */
bool http_stream_write(struct http_server *server, uint64_t id, struct str bytes);
void http_stream_end(struct http_server *server, uint64_t id);

/* Whoever fills a stream at its reader's pace (files from afar). */
struct http_source {
    /* Everything written so far is on its way: write more, now or later, or end. */
    void (*wanted)(void *ctx, uint64_t id);
    /* The request is over, however it ended; the last call. */
    void (*over)(void *ctx);
    void *ctx;
};
/* What the request wants of a file with that ETag and length: from `offset` on `len`
 * bytes, none of a HEAD. False: the request is gone. */
bool http_part_wanted(struct http_server *server,
                      uint64_t id,
                      const char *etag,
                      uint64_t file_len,
                      uint64_t *offset_out,
                      uint64_t *len_out);
/* As http_stream_begin; when it gives false, nothing of the source is called. `head`
 * has no body, but its type, headers and, with `is_file`, the length of what will come;
 * with an ETag that of the whole file, of which http_part_wanted says what will come.
 */
bool http_stream_from(struct http_server *server,
                      uint64_t id,
                      const struct http_answer *head,
                      const struct http_source *source);
/* The body is not whole, and its reader is to see that. */
void http_stream_break(struct http_server *server, uint64_t id);

#endif
