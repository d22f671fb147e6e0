/* SPDX-License-Identifier: Apache-2.0 */
/* dispatcher.h – distributes requests to a model's workers. Runs on the caller's loop.
 *
 * Workers connect with a token. Requests wait in one queue and are sent in
 * batches. Each gets exactly one response, even if workers fail. serving/engine/
 * makes the decisions. */
#ifndef SERVING_DISPATCHER_H
#define SERVING_DISPATCHER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/str.h"
#include "serving/engine/batching.h"
#include "serving/engine/stats.h"
#include "serving/model/work.h"

struct dispatcher;
struct uv_loop_s;

struct dispatcher_callbacks {
    /* The response to a request: JSON, or what is wrong. Once each. ERR_USAGE: the
     * model refused these rows, or its program ended over them twice; ERR_TIMEOUT;
     * ERR_TOOBIG: the response; ERR_INTERNAL: the model broke. */
    void (*completed)(void *ctx, uint64_t request, enum err_code code, struct str text);
    /* A version is ready to take over, and dispatcher_activate and dispatcher_retire
     * may be called immediately. As many of its workers have run its example as the
     * active version has, or all that connected within 10 s of the first. Once per
     * version. */
    void (*model_ready)(void *ctx, uint32_t model, size_t workers);
    /* A worker could not load the model, its model process exited, or the example
     * failed. May repeat, since workers restart automatically. model 0: unknown. */
    void (*model_error)(void *ctx, uint32_t model, const char *why);
    /* The version was left, and its workers have nothing to do any more. Once. */
    void (*model_idle)(void *ctx, uint32_t model);
    /* A warning for the user, such as that batching was turned off. May be NULL. */
    void (*notice)(void *ctx, uint32_t model, const char *text);
    /* Only with is_table: the model printed a stray line, or its predictions depend on
     * other rows, so earlier responses may be wrong too. May be NULL. */
    void (*untrusted)(void *ctx, uint32_t model, const char *why);
    /* Once after dispatcher_finish; `untrusted` may precede it. */
    void (*finished)(void *ctx);
};

struct dispatcher_config {
    struct uv_loop_s *loop;
    const char *listen;  /* "tcp://HOST:PORT", PORT may be * */
    const char *address; /* "HOST" or "HOST:PORT" as workers see it; NULL: this
                            machine's addresses, or `listen` if that is a local one */
    const char *dir;     /* a private directory for its keys; made if absent */
    size_t waiting_max;  /* requests; one more is ERR_AGAIN. 0: the usual number */
    uint64_t waiting_bytes_max;
    int64_t time_limit_ms; /* per request, including queueing; 0: the default */
    enum batching batching;
    bool is_table; /* requests are arbitrary chunks of one table */
    struct dispatcher_callbacks cb;
    void *ctx;
};

enum err_code dispatcher_create(const struct dispatcher_config *config,
                                struct dispatcher **out,
                                struct err *err) MUST_USE;
/* The token that `winnow worker` connects with; borrowed. */
const char *dispatcher_token(const struct dispatcher *dispatcher);

/* Accepts workers for a version; `model` is a new number. Takes `example`, the warm-up
 * request for each worker, which may be zeroed. */
void dispatcher_add(struct dispatcher *dispatcher,
                    uint32_t model,
                    struct work *example);
/* Gives this version no work on released workers, which would predict it wrongly. */
void dispatcher_refuse_outdated(struct dispatcher *dispatcher, uint32_t model);
/* How its workers run it, as "NAME: reason"; "" before `model_ready`, or if they are
 * released ones. Borrowed. */
const char *dispatcher_runtime(const struct dispatcher *dispatcher, uint32_t model);
/* Requests go to this version from now on. Those that wait go with it. */
void dispatcher_activate(struct dispatcher *dispatcher, uint32_t model);
/* Its workers finish what they have and end. */
void dispatcher_retire(struct dispatcher *dispatcher, uint32_t model);

/* Submits a request and always takes `work`. `request` must differ from all open ones.
 * ERR_AGAIN: the queue is full. ERR_TOOBIG: it exceeds a message and cannot be split.
 * Otherwise the response arrives later, from the loop. */
enum err_code dispatcher_submit(struct dispatcher *dispatcher,
                                uint64_t request,
                                struct work *work,
                                struct err *err) MUST_USE;

/* During `completed`: the version that predicted the request. 0: it failed, or was
 * split between two versions. */
uint32_t dispatcher_responder(const struct dispatcher *dispatcher);

/* Counts a request that the caller has rejected, for the active version. */
void dispatcher_rejected(struct dispatcher *dispatcher, struct str why);
/* Also of a version that was left. False: there is none of that number. */
bool dispatcher_stats(const struct dispatcher *dispatcher,
                      uint32_t model,
                      struct model_stats *out);

/* After the last response: ends the active version's model processes by closing their
 * input, which reveals any surplus line. */
void dispatcher_finish(struct dispatcher *dispatcher);

/* Sends BYE to all workers and drops open requests. `closed` (may be NULL) is called
 * from the loop after the dispatcher is freed. */
void dispatcher_close(struct dispatcher *dispatcher, void (*closed)(void *), void *ctx);

#endif
