/* SPDX-License-Identifier: Apache-2.0 */
/* tls.h – a server's certificate and key, reloaded when their files change. */
#ifndef HTTP_TLS_H
#define HTTP_TLS_H

#include "base/compiler.h"
#include "base/err.h"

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
                              struct err *err) MUST_USE;
/* After the daemon has stopped. NULL is allowed. */
void http_tls_destroy(struct http_tls *tls);

/* The options for MHD_OPTION_ARRAY; an empty list for NULL. Borrowed. */
const void *http_tls_options(const struct http_tls *tls);

/* MHD_run, with this certificate for the handshakes. `tls` may be NULL. */
void http_tls_run_daemon(struct http_tls *tls, struct MHD_Daemon *daemon);

#endif
