/* SPDX-License-Identifier: Apache-2.0 */
/* model_server.h – serves a model over HTTP with MLflow's scoring protocol, and follows
 * its alias to new versions. Runs on the caller's event loop. */
#ifndef SERVING_SERVER_MODEL_SERVER_H
#define SERVING_SERVER_MODEL_SERVER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "http/tls.h"
#include "serving/server/version_manager.h"

/* Borrowed until the server is closed. */
struct model_server_config {
    struct version_manager_config versions; /* the model, the loop and the callbacks */
    const char *listen;                     /* "HOST:PORT" for clients */
    const char *token;     /* required of clients; NULL: only this user has access */
    bool is_public;        /* without a token, everybody has access */
    const char *address;   /* as in dispatcher_config */
    int64_t time_limit_ms; /* per request; 0: the default */
    struct http_tls_config tls;
    enum batching batching;
    void (*closed)(void *ctx); /* gets versions.ctx */
};

struct model_server;

/* Binds the address. Requests get status 503 until a version is ready. */
enum err_code model_server_create(const struct model_server_config *config,
                                  struct model_server **out,
                                  struct err *err) MUST_USE;
/* Starts the workers, which needs a running coordinator. is_remote: its agents may be
 * on other machines. */
enum err_code model_server_start(struct model_server *server,
                                 bool is_remote,
                                 struct err *err) MUST_USE;
/* "HOST:PORT". Borrowed. */
const char *model_server_address(const struct model_server *server);
/* Completes the open requests, stops the workers and calls `closed`. A second call
 * abandons the open requests. */
void model_server_close(struct model_server *server);
/* After `closed`. NULL allowed. */
void model_server_destroy(struct model_server *server);

#endif
