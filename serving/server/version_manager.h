/* SPDX-License-Identifier: Apache-2.0 */
/* version_manager.h – keeps the version running that a name or alias currently points
 * to. Runs on the caller's loop, and blocks only on its thread pool. */
#ifndef SERVING_SERVER_VERSION_MANAGER_H
#define SERVING_SERVER_VERSION_MANAGER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "client/connection/where.h"
#include "serving/deploy/workers.h"
#include "serving/dispatcher.h"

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

/* A version, from its files to the end of its workers, and a while longer. */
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
    /* Private to the version manager. */
    uint64_t reported;     /* requests that were written down */
    uint32_t quiet_until;  /* no warnings about it before this tick */
    enum stall_kind stall; /* that was reported */
    bool is_full_check;    /* it also retries failed workers, and may warn */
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
    const char *env; /* as in workers.h */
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

/* Closes the dispatcher and ends all workers; `closed` when nothing is left. Nothing
 * else is called from now. */
void version_manager_close(struct version_manager *manager,
                           void (*closed)(void *ctx),
                           void *ctx);

#endif
