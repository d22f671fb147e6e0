/* SPDX-License-Identifier: Apache-2.0 */
/* engine.h – batches requests and assigns them to workers. Pure. */
#ifndef SERVING_ENGINE_ENGINE_H
#define SERVING_ENGINE_ENGINE_H

#include "base/base.h"
#include "base/times.h"

/* ---- agree.c: whether two responses of a model differ by more than rounding. Pure.
 *
 * A library sums in another order when it computes more rows at once, so the last
 * digits may change. The tolerance for each number of a prediction follows from the
 * values that the model has returned in that position. */

/* Further numbers of a prediction share the ranges of these. */
#define OUTPUT_RANGES_MAX 32

struct output_range {
    double low, high;
    bool is_set;
    bool is_double; /* some value was not a float32 */
};

/* Zeroed: nothing has been seen. */
struct output_ranges {
    struct output_range of[OUTPUT_RANGES_MAX];
    bool is_varied; /* they cover different inputs; set by the caller */
};

/* response: JSON with the predictions for `rows` rows. */
void output_ranges_add(struct output_ranges *ranges,
                       struct str response,
                       uint32_t rows);
/* The largest difference in units of the tolerance: up to 1, they agree. Infinite if
 * anything but numbers differs. `a` must have been added to the ranges. */
double responses_distance(const struct output_ranges *ranges,
                          struct str a,
                          struct str b,
                          uint32_t rows);

/* ---- batching.c: when rows may share a call of the model: the --batch option, and the
 * results of the independence check (serving/worker/batch_check.c). */

enum batching {
    BATCHING_AUTO, /* unless the check finds that it changes predictions */
    BATCHING_OFF,
    BATCHING_ON /* without the check */
};

/* The parts of a batch that must get the same predictions as they would alone. */
enum batch_check_kind {
    BATCH_CHECK_NONE,
    BATCH_CHECK_REQUESTS,
    BATCH_CHECK_ROWS /* winnow, not a client, decided which rows go together */
};

/* In ascending severity. */
enum batch_verdict {
    BATCH_INDEPENDENT, /* as far as it has been checked */
    BATCH_UNVERIFIABLE,
    BATCH_DEPENDENT
};

/* The value of --batch; NULL: auto. Otherwise ERR_USAGE. */
enum err_code batching_parse(const char *text, enum batching *out, struct err *err);
/* The message for a verdict other than BATCH_INDEPENDENT; static. */
const char *batch_verdict_text(enum batch_verdict verdict, enum batch_check_kind kind);

/* ---- stats.c: request statistics of one model version. Pure. */

/* Reasons why a request gets no prediction. */
enum stats_error {
    STATS_REJECTED, /* by the signature or by the model */
    STATS_TIMEOUT,
    STATS_FULL,   /* the queue was full */
    STATS_TOOBIG, /* the request or the response */
    STATS_FATAL,  /* it crashed the model process */
    STATS_BROKEN, /* anything else */
    STATS_ERROR_NR
};

/* Upper bounds in milliseconds of the buckets of `latency`; the last has none. */
#define STATS_BUCKETS                                                                  \
    {                                                                                  \
        1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 2000, 5000, 10000, 30000, 60000      \
    }
#define STATS_BUCKETS_LEN 15u

#define STATS_REASONS_MAX  8u
#define STATS_REASON_BYTES 200u

struct stats_rejection {
    struct mono at;
    char text[STATS_REASON_BYTES];
};

struct model_stats {
    size_t workers; /* ready */
    size_t loading; /* connected but not ready */
    uint64_t completed;
    uint64_t rows; /* in successful requests */
    uint64_t errors[STATS_ERROR_NR];
    uint64_t batches;
    uint64_t latency[STATS_BUCKETS_LEN
                     + 1]; /* successful requests per latency bucket; not cumulative */
    int64_t latency_us;    /* their total latency */
    struct stats_rejection reasons[STATS_REASONS_MAX]; /* latest rejections, a ring: */
    uint64_t reasons_len; /* total count; the next index is reasons_len %
                             STATS_REASONS_MAX */
};

/* "rejected", "timeout" …; static. */
const char *stats_error_name(enum stats_error error);

/* Failed requests of all kinds. */
uint64_t stats_errors(const struct model_stats *stats);
/* Mean latency of successful requests; 0 if there are none. */
double stats_mean_ms(const struct model_stats *stats);

void stats_completed(struct model_stats *stats, uint32_t rows, int64_t ns);
void stats_failed(struct model_stats *stats,
                  enum stats_error error,
                  struct mono now,
                  struct str why);

/* ---- serving.c: schedules requests on workers, and decides when a version takes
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

/* A worker that sends no frame for this long counts as lost or stalled. */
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
    uint64_t id;     /* unique among open requests */
    char *head;      /* requests with equal heads can be batched; NULL: "" */
    char *rows;      /* a line each */
    size_t rows_len; /* bytes */
    uint32_t count;  /* rows */
    bool alone;      /* never with others, and never cut */
};

struct serving *serving_create(const struct serving_config *config) MUST_USE;
/* Drops open requests without a response. NULL allowed. */
void serving_destroy(struct serving *serving);

/* ---- commands ---- */

/* Accepts workers for a new version number. example: the warm-up request for each
 * worker, whose strings are taken. May be NULL. */
void serving_add(struct serving *serving,
                 uint32_t model,
                 struct serving_request *example);
/* What its workers reported with READY; "": nothing. Borrowed. */
const char *serving_runtime(const struct serving *serving, uint32_t model);
/* Requests go to its workers from now on. */
void serving_use(struct serving *serving, uint32_t model);
/* Retires the version: its workers exit after their current batches. */
void serving_leave(struct serving *serving, uint32_t model);

/* Sends FINISH to the active version's workers. No request may be open. */
void serving_finish(struct serving *serving);
/* Drops all requests, and retires all versions. */
void serving_end(struct serving *serving);
/* Whether all workers have gone. */
bool serving_is_empty(const struct serving *serving);

/* Always takes `head` and `rows`. ERR_AGAIN, ERR_TOOBIG: the request is rejected. */
enum err_code serving_submit(struct serving *serving,
                             struct mono now,
                             struct serving_request *sent,
                             struct err *err);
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
    SERVING_EV_HELLO, /* frames of serving/link.c */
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
    uint64_t worker;     /* its connection */
    uint32_t model;      /* HELLO */
    const char *text;    /* HELLO: where it runs; READY: the runtime; FAILED: why */
    const char *warning; /* HELLO: for the user; NULL: none */
    uint64_t batch;      /* DONE, FAILED */
    const struct serving_response
        *responses; /* DONE: to the next chunks of the batch */
    size_t responses_len;
    enum batch_verdict verdict; /* DONE */
    bool is_stray;              /* FAILED */
};

void serving_step(struct serving *serving, const struct serving_event *event);
/* When SERVING_EV_TIME is due at the latest. */
struct mono serving_deadline(const struct serving *serving);

/* ---- effects ---- */

enum serving_effect_kind {
    SERVING_FX_WORK,    /* send a batch to `worker` */
    SERVING_FX_RESTART, /* frames of serving/link.c to `worker` */
    SERVING_FX_BYE,
    SERVING_FX_FINISH,
    /* The rest are for the engine's owner. */
    SERVING_FX_RESPONSE,  /* the one response to `request` */
    SERVING_FX_READY,     /* `model` can take over with `workers` */
    SERVING_FX_ERROR,     /* `text`: what is wrong with a worker of `model` */
    SERVING_FX_IDLE,      /* `model` is retired, and all its workers are idle */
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
