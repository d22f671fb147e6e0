/* SPDX-License-Identifier: Apache-2.0 */
/* serving.h – schedules requests on workers, and decides when a version takes
 * over.
 *
 * Pure: no clock, no sockets. Commands (serving_submit, serving_use …) only change
 * state; external events go through serving_step. Actions come out as effects, in
 * order. Batches are sent only on SERVING_EV_TIME, so that requests which arrive
 * together are batched together.
 *
 *   request: one client's rows. It waits in a single queue and ends once: completed,
 *            rejected, timed out or cancelled.
 *   chunk:   the part of a request that goes to one worker: all of it, or some rows
 *            if it exceeds a message.
 *   batch:   chunks with equal heads that a worker gets together. */
#ifndef SERVING_ENGINE_SERVING_H
#define SERVING_ENGINE_SERVING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/str.h"
#include "base/times.h"
#include "serving/engine/batching.h"
#include "serving/engine/stats.h"

/* No frame of a worker for so long: it is lost, or does not run. */
#define SERVING_SILENT_MS 5000
/* A version takes over with fewer workers than its predecessor if no more have become
 * ready this long after the first. */
#define SERVING_GATHER_MS 10000

struct serving;

struct serving_config {
    size_t open_max; /* requests without a response; one more is ERR_AGAIN */
    uint64_t open_bytes_max;
    int64_t time_limit_ms;  /* from submission to the response */
    size_t chunk_bytes_max; /* of rows in one message */
    size_t head_bytes_max;
    size_t chunks_max; /* in one message */
    enum batching batching;
    bool is_table; /* requests are arbitrary chunks of one table */
};

/* A request; head and rows are owned. */
struct serving_request {
    uint64_t id;     /* that no open one has */
    char *head;      /* requests with equal heads can be batched; NULL: "" */
    char *rows;      /* a line each */
    size_t rows_len; /* bytes */
    uint32_t count;  /* rows */
    bool alone;      /* never with others, and never cut */
};

struct serving *serving_create(const struct serving_config *config) MUST_USE;
/* Open requests are gone without a response. NULL allowed. */
void serving_destroy(struct serving *serving);

/* ---- commands ---- */

/* Accepts workers for a new version number. example: the warm-up request for each
 * worker, whose strings are taken. May be NULL. */
void serving_add(struct serving *serving,
                 uint32_t model,
                 struct serving_request *example);
/* Its workers must be of this release or later. */
void serving_refuse_outdated(struct serving *serving, uint32_t model);
/* What its workers reported with READY; "": nothing. Borrowed. */
const char *serving_runtime(const struct serving *serving, uint32_t model);
/* Requests go to its workers from now on. */
void serving_use(struct serving *serving, uint32_t model);
/* Retires the version: its workers exit after their current batches. */
void serving_leave(struct serving *serving, uint32_t model);

/* Sends FINISH to the active version's workers. No request may be open. */
void serving_finish(struct serving *serving);
/* Forgets all requests, and leaves all versions. */
void serving_end(struct serving *serving);
/* Whether all workers have gone. */
bool serving_is_empty(const struct serving *serving);

/* Takes the texts in any case. ERR_AGAIN, ERR_TOOBIG: it is not open. */
enum err_code serving_submit(struct serving *serving,
                             struct mono now,
                             struct serving_request *sent,
                             struct err *err) MUST_USE;
/* Cancels the request, including a response among the pending effects. */
void serving_forget(struct serving *serving, uint64_t id);
/* Counts a request that was rejected before it was submitted. */
void serving_rejected(struct serving *serving, struct mono now, struct str why);

/* False: there is no such version. */
bool serving_stats(const struct serving *serving,
                   uint32_t model,
                   struct model_stats *out);

/* ---- events ---- */

enum serving_event_kind {
    SERVING_EV_HELLO, /* frames of serving/link.h */
    SERVING_EV_READY,
    SERVING_EV_DONE,
    SERVING_EV_FAILED,
    SERVING_EV_BEAT,
    SERVING_EV_FINISH,
    SERVING_EV_GONE, /* the worker's connection ended */
    SERVING_EV_TIME, /* serving_deadline has passed, or there is no more input */
    SERVING_EV_NR
};

struct serving_response {
    enum err_code code;
    struct str text;
};

/* Everything pointed to is borrowed until the effects were taken. */
struct serving_event {
    enum serving_event_kind kind;
    struct mono now;
    uint64_t worker;  /* its connection */
    uint32_t model;   /* HELLO */
    const char *text; /* HELLO: where it runs; READY: the runtime; FAILED: why */
    uint64_t batch;   /* DONE, FAILED */
    const struct serving_response
        *responses; /* DONE: to the next chunks of the batch */
    size_t responses_len;
    enum batch_verdict verdict; /* DONE */
    bool is_stray;              /* FAILED */
    bool is_outdated;           /* READY: a released worker, which checks nothing */
};

void serving_step(struct serving *serving, const struct serving_event *event);
/* When SERVING_EV_TIME is due at the latest. */
struct mono serving_deadline(const struct serving *serving);

/* ---- effects ---- */

enum serving_effect_kind {
    SERVING_FX_WORK,    /* send a batch to `worker` */
    SERVING_FX_RESTART, /* frames of serving/link.h to `worker` */
    SERVING_FX_BYE,
    SERVING_FX_FINISH,
    /* The rest are for the engine's owner. */
    SERVING_FX_RESPONSE,  /* the one response to `request` */
    SERVING_FX_READY,     /* `model` can take over with `workers` */
    SERVING_FX_ERROR,     /* `text`: what is wrong with a worker of `model` */
    SERVING_FX_IDLE,      /* `model` was left, and no worker of it has anything to do */
    SERVING_FX_NOTICE,    /* `text`: a warning about `model` */
    SERVING_FX_UNTRUSTED, /* `text`: why earlier responses for the table may be wrong */
    SERVING_FX_FINISHED,  /* every worker has responded to FINISH, or is gone */
    SERVING_FX_NR
};

struct batch;

struct serving_effect {
    enum serving_effect_kind kind;
    uint64_t worker;
    const struct batch *batch; /* WORK */
    uint64_t request;
    enum err_code code; /* RESPONSE */
    struct str text;    /* RESPONSE, ERROR, NOTICE, UNTRUSTED */
    uint32_t model;
    size_t workers;
};

/* The next effect of the last step; false: no more. What it points to is valid until
 * the next step. All are taken before that. */
bool serving_next(struct serving *serving, struct serving_effect *out);

uint64_t batch_id(const struct batch *batch);
const char *batch_head(const struct batch *batch);
enum batch_check_kind batch_check_of(const struct batch *batch);
size_t batch_len(const struct batch *batch);
/* Rows of its i-th chunk, and their number. */
struct str batch_rows(const struct batch *batch, size_t i, uint32_t *count_out);

#endif
