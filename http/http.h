/* SPDX-License-Identifier: Apache-2.0 */
/* http.h – an HTTP server on libuv. */
#ifndef HTTP_HTTP_H
#define HTTP_HTTP_H

#include "base/base.h"
#include "http/server.h"

/* ---- access.c: decides whether a request without a token comes from the server's own
 * user, rather than from another local user or from a web page that the user has open.
 * Pure. */

struct http_request;

/* The request's headers; NULL: absent. */
struct access_head {
    const char *method;
    const char *host;       /* Host */
    const char *origin;     /* Origin */
    const char *fetch_site; /* Sec-Fetch-Site, -Mode, -Dest */
    const char *fetch_mode;
    const char *fetch_dest;
    const char *type; /* Content-Type */
    bool is_tls;
    bool has_body;
    bool takes_file; /* the path takes files, whose type may be any; else JSON */
};

/* Borrows from the request. */
struct access_head access_head_of(struct http_request *request, bool takes_file);

enum access_verdict {
    ACCESS_GIVEN,
    ACCESS_OTHER_USER,     /* the connection is not the user's, nor root's */
    ACCESS_FOREIGN_NAME,   /* Host names something else than this machine */
    ACCESS_FOREIGN_PAGE,   /* a browser asks for a page that is not of this server */
    ACCESS_FOREIGN_ORIGIN, /* the same behind a proxy */
    ACCESS_NOT_JSON,       /* a body that any page could send */
    ACCESS_NR
};

/* The first rule that the request breaks. `is_owner`: the peer is a user who can access
 * this process's files anyway. */
enum access_verdict access_check(const struct access_head *head, bool is_owner);

/* The rules for a request that a proxy has authenticated, usually by a cookie, which
 * browsers attach for any site. */
enum access_verdict access_check_proxied(const struct access_head *head);

/* A word for logs, and the message for the client. Static. */
const char *access_name(enum access_verdict verdict);
const char *access_reason(enum access_verdict verdict);

/* Content-Type says JSON, with or without parameters; NULL does not. */
bool access_is_json(const char *type);

/* ---- allow.c: rejects requests for which a server has no route. */

/* Whether the server has a route for the method and path. */
typedef bool (*http_route_fn)(const char *method, const char *path);

/* Responds with 405 and an `Allow` header if the path has routes for other methods, and
 * with 404 if it has none. */
void http_reject_unrouted(struct http_server *server,
                          const struct http_request *request,
                          http_route_fn has_route);

/* ---- headers.c: reads a request header that must be unambiguous. */

/* NULL if the header is absent or repeated, as it is when a proxy appends its own value
 * to the client's. Borrowed from the request. */
const char *http_request_only_header(struct http_request *request, const char *name);

/* ---- interrupt.c: postpones or cuts off requests of unauthenticated clients. */

struct http_server;

/* For the `begin` callback: the body is discarded, `handle` is not called, and the
 * connection waits for a later http_answer. */
void http_request_postpone(struct http_request *request);

/* Disconnects the uploads, downloads and streams for which `is_allowed` is false. A
 * write that has arrived in full still gets its response, since it may take effect. */
void http_disconnect_unless(struct http_server *server,
                            bool (*is_allowed)(void *ctx, struct http_request *request),
                            void *ctx);

/* ---- tls.c: a server's certificate and key, reloaded when their files change. */

struct MHD_Daemon;
struct http_tls;

struct http_tls_config {
    const char *cert; /* PEM file with the certificate and its chain; NULL: no TLS */
    const char *key;  /* PEM file with the private key */
    /* Called on the server's thread. Required. */
    void (*warn)(const char *fmt, ...) PRINTF_LIKE(1, 2);
};

/* Loads both files, and copies the configuration. */
enum err_code http_tls_create(const struct http_tls_config *config,
                              struct http_tls **out,
                              struct err *err);
/* After the daemon has stopped. NULL is allowed. */
void http_tls_destroy(struct http_tls *tls);

/* The options for MHD_OPTION_ARRAY; an empty list for NULL. Borrowed. */
const void *http_tls_options(const struct http_tls *tls);

/* MHD_run, with this certificate for the handshakes. `tls` may be NULL. */
void http_tls_run_daemon(struct http_tls *tls, struct MHD_Daemon *daemon);

#endif
