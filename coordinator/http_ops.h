/* SPDX-License-Identifier: Apache-2.0 */
/* http_ops.h – the interface through which the coordinator starts, notifies and stops
 * its HTTP server.
 *
 * The coordinator does not depend on the HTTP code. The program passes in the
 * implementation (coordinator/http/http_thread.c). */
#ifndef COORDINATOR_HTTP_OPS_H
#define COORDINATOR_HTTP_OPS_H

#include "base/base.h"

struct coordinator;
struct http_backend;
struct http_tls_config;
struct http_thread;

/* A reverse proxy that authenticates users. All NULL: there is none. */
struct http_proxy {
    const char *user_header;
    const char *groups_header; /* may be NULL */
    const char *secret;
};

struct http_thread_config {
    struct coordinator *coordinator;    /* its loop must run until `stop` */
    const struct http_backend *backend; /* instead of a coordinator; borrowed */
    const char *home;                   /* copied */
    const char *listen;                 /* "HOST:PORT" */
    const char *token;                  /* copied; NULL: none */
    const char *prefix;                 /* see http/server.h */
    struct http_proxy proxy;            /* copied */
    const struct http_tls_config *tls;  /* see http/server.h */
    uint64_t quota_bytes; /* all artifacts together; 0: as the disk allows */
};

struct http_ops {
    const char *default_address, *any_port_address;
    /* Starts listening; requests are served once `run` is called.
     *   ERR_DENIED  reachable from outside, but clients could not authenticate
     *   ERR_EXISTS  the port is taken */
    enum err_code (*create)(const struct http_thread_config *config,
                            struct http_thread **out,
                            struct err *err);
    void (*run)(struct http_thread *http);
    /* "HOST:PORT". Borrowed. */
    const char *(*address)(const struct http_thread *http);
    /* Something was committed. */
    void (*committed)(struct http_thread *http);
    /* Users, tokens or grants have changed. */
    void (*policy_changed)(struct http_thread *http);
    /* Announces the exit to open web pages. False while they load the final state,
     * which has a timeout. */
    bool (*release_pages)(struct http_thread *http);
    /* Answers nothing more; returns when its thread has ended. Harmless twice. */
    void (*stop)(struct http_thread *http);
    /* After `stop`: closes what it has on the coordinator's loop; the callback comes
     * from there. */
    void (*close)(struct http_thread *http, void (*closed)(void *ctx), void *ctx);
    /* Frees it, when the coordinator has let go of every request. */
    void (*destroy)(struct http_thread *http);
};

#endif
