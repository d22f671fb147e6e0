/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – types and functions shared by the files of the engine. */
#ifndef SERVING_ENGINE_INTERNAL_H
#define SERVING_ENGINE_INTERNAL_H

#include "base/list.h"
#include "base/map.h"
#include "base/vec.h"
#include "serving/engine/engine.h"

/* Batches in flight per worker, so that it can begin the second while the responses to
 * the first are in transit. */
#define BATCHES_OUT_MAX 2u
/* A chunk that was in flight during a crash is retried alone, and rejected after this
 * many strikes. A lost worker counts one, since the machine is often at fault; a crash
 * of the model process counts two. */
#define STRIKES_MAX    4u
#define STRIKE_GONE    1u
#define STRIKE_PROGRAM 2u

struct request;

struct chunk {
    struct list_node waiting; /* in serving->waiting */
    struct request *request;  /* its memory holds the chunk */
    struct chunk *next;       /* of the same request, in the order of rows */
    struct str rows;
    uint32_t count;
    unsigned strikes;
    bool single;    /* it failed in a batch, so it is retried alone */
    bool completed; /* `response` is kept until all chunks have one */
    char *response;
    size_t response_len;
};

struct request {
    uint64_t id;
    struct mono sent;
    struct list_node open; /* in serving->open, oldest first; unlinked: it is over */
    unsigned refs;         /* one while open, and one per chunk in a batch */
    char *head;
    size_t head_len;
    char *rows;
    size_t rows_len;
    uint32_t count;
    bool alone;
    uint32_t left;  /* chunks without a response */
    uint32_t model; /* that predicted the others; 0: none yet, or several */
    bool has_response;
    struct chunk first; /* others are allocated */
};

enum batch_kind {
    BATCH_REQUESTS,
    BATCH_EXAMPLE, /* the version's example, alone */
};

struct batch {
    uint64_t id;
    enum batch_kind kind;
    enum batch_check_kind check;
    struct mono begun; /* when the worker could begin it */
    size_t rows, bytes;
    size_t completed; /* number of leading chunks that have a response */
    size_t len;
    struct chunk *chunks[];
};

enum worker_state {
    WORKER_LOADING,
    WORKER_TRYING, /* it is running the example */
    WORKER_READY,
    WORKER_REFUSED,   /* the example failed; lasts until the worker restarts */
    WORKER_FINISHING, /* FINISH was sent */
    WORKER_LEAVING    /* BYE was sent */
};

struct worker {
    uint64_t id;
    struct version *version;
    struct list_node node; /* in version->workers */
    enum worker_state state;
    struct batch *out[BATCHES_OUT_MAX]; /* in the order of their responses */
    size_t out_len;
    struct mono free_since; /* of its last completed batch */
    struct mono heard;
    struct mono since; /* when it entered its state */
    char *where;
};

struct version {
    uint32_t model;
    struct list_node node; /* in serving->versions */
    struct list workers;
    size_t ready; /* of them */
    struct request *example;
    enum batch_verdict verdict;      /* the most severe of its workers' */
    char *runtime;                   /* NULL: not reported */
    bool has_warned;                 /* of a worker's packages */
    size_t rows_at_once;             /* batch size, set by batch_learn */
    int64_t quickest_ns, slowest_ns; /* batch times, the latter decaying; 0: none */
    int64_t latest_ns;
    struct mono first_ready;
    bool ready_reported;
    bool left;
    bool idle_reported;
    struct model_stats stats;
};

struct serving {
    struct serving_config config;
    struct mono now;         /* of the current step */
    struct map_u64 by_id;    /* open requests */
    struct list open;        /* ordered by age, and so by deadline */
    uint64_t open_bytes;     /* bytes of their rows */
    struct list waiting;     /* chunks that no worker has */
    struct map_u64 workers;  /* by connection */
    struct list versions;    /* in the order in which they were added */
    struct version *current; /* NULL: none yet */
    size_t crowd;            /* open requests when the last batch completed */
    struct mono held_until;  /* latest time at which queued chunks are sent */
    uint64_t last_batch;
    bool is_finishing;
    VEC(struct serving_effect) effects;
    size_t effects_taken;
    VEC(char *) texts; /* that effects of this step point to; owned */
};

/* ---- serving.c ---- */

void effect_add(struct serving *serving, const struct serving_effect *effect);
/* An effect about a version. The text is borrowed. */
void effect_report(struct serving *serving,
                   enum serving_effect_kind kind,
                   const struct version *version,
                   const char *text);
/* Takes a text that effects point to, until the next step. */
void effect_keep(struct serving *serving, char *text);

/* ---- request.c ---- */

/* Takes `head` and `rows`. may_cut: split a request that exceeds a message. ERR_TOOBIG:
 * it exceeds one and cannot be split. */
enum err_code request_create(const struct serving_config *config,
                             struct serving_request *from,
                             bool may_cut,
                             struct request **out,
                             struct err *err);
void request_unref(struct request *request);
static inline bool request_is_open(const struct request *request)
{
    return list_node_is_linked(&request->open);
}
static inline bool request_is_cut(const struct request *request)
{
    return request->first.next != NULL;
}
/* Fails the request. version: whose statistics count it; may be NULL. */
void request_fail(struct serving *serving,
                  struct request *request,
                  struct version *version,
                  enum stats_error error,
                  struct str why);
/* Ends the request without a response, because the client is gone. */
void request_drop(struct serving *serving, struct request *request);
/* The model's response to a chunk; the last one completes the request. */
void chunk_completed(struct serving *serving,
                     struct version *version,
                     struct chunk *chunk,
                     struct str text);
/* Splits the chunk in two, and queues both. False: it cannot be split. */
bool chunk_halve(struct serving *serving, struct chunk *chunk);
/* Before all others, because it has waited already. */
void chunk_wait_again(struct serving *serving, struct chunk *chunk);

/* ---- batch.c ---- */

/* Sends queued chunks to the least loaded workers. */
void batches_send(struct serving *serving);
/* With capacity for this many chunks. */
struct batch *
batch_create(struct serving *serving, enum batch_kind kind, size_t len) MUST_USE;
void batch_add(struct batch *batch, struct chunk *chunk);
/* The worker must have capacity for it, and takes ownership. */
void batch_send(struct serving *serving, struct worker *worker, struct batch *batch);
/* Takes the worker's first batch from it, and frees it. */
void batch_end(struct serving *serving, struct worker *worker);
/* Its duration determines the size of later batches. */
void batch_learn(const struct serving *serving,
                 struct version *version,
                 const struct batch *batch);
/* The timeout for the worker's first batch. */
int64_t batch_patience_ms(const struct serving *serving, const struct worker *worker);

/* ---- responses.c ---- */

void on_done(struct serving *serving,
             struct worker *worker,
             const struct serving_event *event);
/* The worker's model printed a stray line during its first batch. */
void batch_shifted(struct serving *serving, struct worker *worker);
/* Withdraws the worker's batches. The one in progress gets `strikes`; why: the error
 * for requests that are rejected as a result. */
void batches_lost(struct serving *serving,
                  struct worker *worker,
                  unsigned strikes,
                  const char *why);

/* ---- worker.c ---- */

void on_worker(struct serving *serving, const struct serving_event *event);
void worker_set(struct serving *serving,
                struct worker *worker,
                enum worker_state state);
/* Reports a worker's error to the user. */
void worker_error(struct serving *serving,
                  const struct worker *worker,
                  const char *what,
                  struct str why);
/* Withdraws its batches and sends RESTART. */
void worker_restart(struct serving *serving,
                    struct worker *worker,
                    unsigned strikes,
                    const char *why);
/* Checks for unresponsive workers and for batches that have timed out. */
void workers_poll(struct serving *serving);
/* Continues serving_finish. */
void workers_finish(struct serving *serving);
void worker_destroy(struct serving *serving, struct worker *worker);

/* ---- version.c ---- */

struct version *version_find(const struct serving *serving, uint32_t model);
/* Whether a request's rows may go to the model in several calls. NULL allowed. */
bool version_may_cut(const struct serving *serving, const struct version *version);
/* Detects versions that are ready to take over, and retired ones that are idle. */
void versions_check(struct serving *serving);
void version_destroy(struct version *version);

#endif
