/* SPDX-License-Identifier: Apache-2.0 */
/* keeper.h – keeps the version running that a name or alias currently points to.
 * Runs on the caller's loop, and blocks only on its thread pool. */
#ifndef SERVING_SERVER_KEEPER_H
#define SERVING_SERVER_KEEPER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "coordinator/client/where.h"
#include "serving/deploy/model_folder.h"
#include "serving/front.h"

struct keeper;
struct uv_loop_s;

enum kept_state {
    KEPT_OPENED,   /* its files are here */
    KEPT_STARTING, /* its workers are starting */
    KEPT_USED,     /* it serves requests */
    KEPT_LEFT,     /* its workers finish what they have */
    KEPT_OVER,
    KEPT_STATE_NR
};

/* A version, from its files to the end of its workers, and a while longer. */
struct kept {
    uint32_t model; /* its number at the dispatcher */
    enum kept_state state;
    char *label;   /* "digits/7", or a directory */
    char *example; /* an example request body; NULL: none */
    char *trouble; /* the latest error; cleared when it becomes active */
    char *sweep;   /* of its workers; NULL: none */
    struct model_folder folder;
    enum model_kind kind;
    uint32_t readers; /* threads that still use the directory */
    /* Private to the version manager. */
    uint64_t noted;       /* requests that were written down */
    uint32_t quiet_until; /* no warnings about it before this tick */
    bool begin_due, check_due, note_due;
};

struct keeper_callbacks {
    /* This version has become the active one. */
    void (*used)(void *ctx, const struct kept *kept, size_t workers);
    /* The first version failed, so there is nothing to serve. */
    void (*failed)(void *ctx, const struct err *err);
};

struct keeper_config {
    struct uv_loop_s *loop;
    const struct where *where; /* outlives it, as do all texts */
    const char *text;          /* as model_folder_open takes it */
    uint32_t replicas;
    const char *env; /* as in workers.h */
    bool is_remote;
    const char *where_options; /* appended to the commands that messages suggest */
    warn_fn *warn;
    struct keeper_callbacks cb;
    void *ctx;
};

/* Starts polling the registry. Forward the dispatcher's callbacks to the three
 * functions below. */
struct keeper *keeper_create(const struct keeper_config *config,
                             struct front *front) MUST_USE;
void keeper_ready(struct keeper *keeper, uint32_t model, size_t workers);
void keeper_trouble(struct keeper *keeper, uint32_t model, const char *why);
void keeper_idle(struct keeper *keeper, uint32_t model);

/* The active version; NULL: none yet. */
struct kept *keeper_used(struct keeper *keeper);
/* The latest ones, oldest first; NULL beyond them. */
const struct kept *keeper_at(const struct keeper *keeper, size_t i);

/* Closes the dispatcher and ends all workers; `closed` when nothing is left. Nothing
 * else is called from now. */
void keeper_close(struct keeper *keeper, void (*closed)(void *ctx), void *ctx);

#endif
