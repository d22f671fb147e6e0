/* SPDX-License-Identifier: Apache-2.0 */
/* server.h – the HTTP server of `winnow serve`. */
#ifndef SERVING_SERVER_SERVER_H
#define SERVING_SERVER_SERVER_H

#include "base/base.h"
#include "client/connection/where.h"
#include "http/http.h"
#include "serving/deploy/deploy.h"
#include "serving/model/model.h"
#include "serving/serving.h"

/* ---- example.c: builds a sample request for a model without an input example. Pure.
 */

/* A body for /invocations with one row of zeros and empty strings that fits the
 * signature, or a file name if that would be long; owned. With a NULL signature, the
 * column's name is a placeholder. */
char *example_make(const struct signature *signature) MUST_USE;

/* ---- version_manager.c: keeps the version running that a name or alias currently
 * points to. Runs on the caller's loop, and blocks only on its thread pool. */

struct recorder;
struct version_manager;
struct uv_loop_s;

enum served_state {
    SERVED_OPENED,   /* its files are here */
    SERVED_STARTING, /* its workers are starting */
    SERVED_ACTIVE,   /* it serves requests */
    SERVED_RETIRED,  /* its workers finish what they have */
    SERVED_OVER,
    SERVED_STATE_NR
};

/* A served version. The record outlives its workers for a while. */
struct served_version {
    uint32_t model; /* its number at the dispatcher */
    enum served_state state;
    char *label;            /* "digits/7", or a directory */
    char *example;          /* an example request body; NULL: none */
    char *error;            /* the latest error; cleared when it becomes active */
    struct workers workers; /* a running job may change it */
    struct model_folder folder;
    enum model_kind kind;
    uint32_t readers; /* threads that still use the directory */
    bool warned_of_params;
    bool is_wanted; /* the latest start of the reference's current target */
    /* Private to the version manager. */
    uint64_t reported;     /* request count at the last report */
    uint32_t quiet_until;  /* no warnings about it before this tick */
    enum stall_kind stall; /* that was reported */
    bool is_full_check;    /* it also retries failed workers, and may warn */
    bool is_down;          /* it was reported to have no ready worker */
    bool begin_due, check_due, report_due;
};

struct version_manager_callbacks {
    /* This version has become the active one. runtime: dispatcher_runtime. */
    void (*used)(void *ctx,
                 const struct served_version *served,
                 size_t workers,
                 const char *runtime);
    /* The first version failed, so there is nothing to serve. */
    void (*failed)(void *ctx, const struct err *err);
};

struct version_manager_config {
    struct uv_loop_s *loop;
    const struct where *where; /* outlives it, as do all texts */
    const char *text;          /* as model_folder_open takes it */
    uint32_t replicas;
    const char *env; /* as in workers.c */
    bool is_remote;
    const char *keys_dir;      /* the dispatcher's directory */
    const char *where_options; /* appended to the commands that messages suggest */
    struct recorder *recorder; /* NULL: monitoring is off */
    const char *id_column;     /* as in mlmodel */
    warn_fn *warn;
    struct version_manager_callbacks cb;
    void *ctx;
};

/* Starts polling the registry. Forward the dispatcher's callbacks to the four
 * functions below. */
struct version_manager *
version_manager_create(const struct version_manager_config *config,
                       struct dispatcher *dispatcher) MUST_USE;
void version_manager_ready(struct version_manager *manager,
                           uint32_t model,
                           size_t workers);
void version_manager_error(struct version_manager *manager,
                           uint32_t model,
                           const char *why);
void version_manager_idle(struct version_manager *manager, uint32_t model);
void version_manager_notice(struct version_manager *manager,
                            uint32_t model,
                            const char *text);

/* The active version; NULL: none yet. */
struct served_version *version_manager_active(struct version_manager *manager);
/* The latest ones, oldest first; NULL beyond them. */
const struct served_version *version_manager_at(const struct version_manager *manager,
                                                size_t i);

/* Closes the dispatcher, stops all workers, and then calls `closed`. No other callback
 * follows. */
void version_manager_close(struct version_manager *manager,
                           void (*closed)(void *ctx),
                           void *ctx);

/* ---- model_server.c: serves a model over HTTP with MLflow's scoring protocol, and
 * follows its alias to new versions. Runs on the caller's event loop. */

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

/* Binds the address. Predictions wait until a version is ready. */
enum err_code model_server_create(const struct model_server_config *config,
                                  struct model_server **out,
                                  struct err *err);
/* Starts the workers, which needs a running coordinator. is_remote: its agents may be
 * on other machines. */
enum err_code
model_server_start(struct model_server *server, bool is_remote, struct err *err);
/* "HOST:PORT". Borrowed. */
const char *model_server_address(const struct model_server *server);
/* Completes the open requests, stops the workers and calls `closed`. A second call
 * abandons the open requests. */
void model_server_close(struct model_server *server);
/* After `closed`. NULL allowed. */
void model_server_destroy(struct model_server *server);

#endif
