/* SPDX-License-Identifier: Apache-2.0 */
/* serving.h – dispatches inference requests to a model's workers. */
#ifndef SERVING_SERVING_H
#define SERVING_SERVING_H

#include "base/base.h"
#include "serving/engine/engine.h"
#include "serving/model/model.h"

struct join_token;

/* ---- admission.c: authenticates workers without a secret in their sweep, which
 * everyone who can read the home sees.
 *
 * The sweep has only the dispatcher's address and public key. Each worker makes its own
 * key pair and, while it is rejected, logs the public key. The dispatcher's process
 * admits the keys that it finds in the logs of its own sweep, which only the trials of
 * that sweep can write to. */

/* The public part of a dispatcher's token, "HOST,HOST:PORT/KEY"; owned. */
char *admission_address(const char *token) MUST_USE;
/* Whether the word is such an address rather than a token. */
bool admission_is_address(const char *word);
/* A token for that address with a new secret; owned. */
enum err_code admission_token(const char *address, char **out, struct err *err);

/* In the worker: logs the public key of its token. */
void admission_request(const struct join_token *token);
/* Admits the last key in a worker's log, if there is one, to the listener that has its
 * keys in `keys_dir`. Blocking; any thread. */
enum err_code admission_grant(const char *log, const char *keys_dir, struct err *err);

/* ---- dispatcher.c: distributes requests to a model's workers. Runs on the caller's
 * loop.
 *
 * Workers connect with a token. Requests wait in one queue and are sent in
 * batches. Each gets exactly one response, even if workers fail. serving/engine/
 * makes the decisions. */

/* Requests without a response: more than the connections that a server has. */
#define REQUESTS_OPEN_MAX       10000u
#define REQUESTS_OPEN_BYTES_MAX ((uint64_t)1024 * 1024 * 1024)
#define REQUESTS_TIME_LIMIT_MS  ((int64_t)60000)

struct dispatcher;
struct uv_loop_s;

struct dispatcher_callbacks {
    /* Called once per request, with JSON or an error message. ERR_USAGE: the model
     * rejected these rows, or crashed on them twice; ERR_TIMEOUT; ERR_TOOBIG: the
     * response is too large; ERR_INTERNAL: any other failure of the model. */
    void (*completed)(void *ctx, uint64_t request, enum err_code code, struct str text);
    /* A version is ready to take over, and dispatcher_activate and dispatcher_retire
     * may be called immediately. As many of its workers have run its example as the
     * active version has, or all that connected within 10 s of the first. Once per
     * version. */
    void (*model_ready)(void *ctx, uint32_t model, size_t workers);
    /* A worker could not load the model, its model process exited, or the example
     * failed. May repeat, since workers restart automatically. model 0: unknown. */
    void (*model_error)(void *ctx, uint32_t model, const char *why);
    /* Called once, when the version is retired and all its workers are idle. */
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
                                struct err *err);
/* The token that `winnow worker` connects with; borrowed. */
const char *dispatcher_token(const struct dispatcher *dispatcher);

/* Accepts workers for a version; `model` is a new number. Takes `example`, the warm-up
 * request for each worker, which may be zeroed. */
void dispatcher_add(struct dispatcher *dispatcher,
                    uint32_t model,
                    struct work *example);
/* How its workers run it, as "NAME: reason"; "" before `model_ready`. Borrowed. */
const char *dispatcher_runtime(const struct dispatcher *dispatcher, uint32_t model);
/* Routes new and queued requests to this version. */
void dispatcher_activate(struct dispatcher *dispatcher, uint32_t model);
/* The version's workers finish their current batches and exit. */
void dispatcher_retire(struct dispatcher *dispatcher, uint32_t model);

/* Submits a request and always takes `work`. `request` must differ from all open ones.
 * ERR_AGAIN: the queue is full. ERR_TOOBIG: it exceeds a message and cannot be split.
 * Otherwise the response arrives later, from the loop. */
enum err_code dispatcher_submit(struct dispatcher *dispatcher,
                                uint64_t request,
                                struct work *work,
                                struct err *err);

/* During `completed`: the version that predicted the request. 0: it failed, or was
 * split between two versions. */
uint32_t dispatcher_responder(const struct dispatcher *dispatcher);

/* Counts a request that the caller has rejected, for the active version. */
void dispatcher_rejected(struct dispatcher *dispatcher, struct str why);
/* Works for retired versions too. False: there is no such version. */
bool dispatcher_stats(const struct dispatcher *dispatcher,
                      uint32_t model,
                      struct model_stats *out);

/* After the last response: ends the active version's model processes by closing their
 * input, which reveals any surplus line. */
void dispatcher_finish(struct dispatcher *dispatcher);

/* Sends BYE to all workers and drops open requests. `closed` (may be NULL) is called
 * from the loop after the dispatcher is freed. */
void dispatcher_close(struct dispatcher *dispatcher, void (*closed)(void *), void *ctx);

/* ---- link.c: the messages between the dispatcher and its workers, one frame of
 * proto/transport.h each (serving/scoring.proto).
 *
 * From a worker:
 *   HELLO    first on every connection; names its model version
 *   READY    the model is loaded, and no batch is in progress. Names the runtime
 *   DONE     responses to the next requests of a batch, in order; a batch may take
 *            several frames
 *   FAILED   the model process exited or cannot start; the worker retries
 *   BEAT     a heartbeat, every LINK_BEAT_MS
 *   FINISH   the model process has exited after FINISH, without a stray line
 *
 * From the dispatcher:
 *   WORK     a batch. Up to two are in flight, and they complete in order. A batch
 *            that arrives while the model is not ready is dropped
 *   RESTART  drop all batches and restart the model process
 *   FINISH   end the model process by closing its input; FINISH or FAILED follows
 *   BYE      exit */

#define LINK_BEAT_MS 1000

enum link_kind {
    LINK_HELLO,
    LINK_READY,
    LINK_DONE,
    LINK_FAILED,
    LINK_WORK,
    LINK_RESTART,
    LINK_BYE,
    LINK_BEAT,
    LINK_FINISH,
    LINK_KIND_NR
};

/* To one request: JSON, or a message for people. */
struct link_response {
    enum err_code code; /* ERR_OK; ERR_USAGE: the model rejected these rows or others in
                           the batch; ERR_TOOBIG: the response exceeds a frame; any
                           other code arrives as ERR_INTERNAL */
    struct str text;
};

/* All borrowed. */
struct link_frame {
    enum link_kind kind;
    uint32_t model;         /* HELLO */
    const char *text;       /* HELLO: where it runs; READY: the runtime; FAILED: why */
    const char *warning;    /* HELLO: for the user; NULL: none */
    uint64_t batch;         /* WORK, DONE; FAILED: which the program had when
                               it ended, 0: none */
    const char *head;       /* WORK: as in struct work */
    struct str rows;        /* WORK: of all requests, one after the other */
    const uint32_t *counts; /* WORK: rows of each request */
    size_t counts_len;      /* requests */
    const struct link_response *responses; /* DONE */
    size_t responses_len;
    enum batch_check_kind check; /* WORK */
    enum batch_verdict verdict;  /* DONE */
    bool is_stray;               /* FAILED: because of a stray line */
};

/* Bytes of rows, or of responses, that surely fit into a frame with up to
 * LINK_PARTS_MAX requests, and a head of LINK_HEAD_BYTES_MAX. */
#define LINK_BYTES_MAX      ((size_t)7 * 1024 * 1024)
#define LINK_PARTS_MAX      4096u
#define LINK_HEAD_BYTES_MAX ((size_t)512 * 1024)

/* A new buffer for transport_send. ERR_TOOBIG: more than a frame holds. */
enum err_code link_pack(const struct link_frame *frame,
                        uint8_t **data_out,
                        size_t *len_out,
                        struct err *err);

/* Treats the frame as untrusted. What *out points to lives until link_release; absent
 * strings are "". ERR_VERSION: the peer has an incompatible protocol version;
 * ERR_CORRUPT: the frame is malformed. */
struct link_read;
enum err_code link_read(const uint8_t *data,
                        size_t len,
                        struct link_frame *out,
                        struct link_read **hold_out,
                        struct err *err);
/* NULL allowed. */
void link_release(struct link_read *hold);

#endif
