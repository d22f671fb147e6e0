/* SPDX-License-Identifier: Apache-2.0 */
/* stats.h – request statistics of one model version. Pure. */
#ifndef SERVING_ENGINE_STATS_H
#define SERVING_ENGINE_STATS_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/str.h"
#include "base/times.h"

/* How requests end that get no response from the model. */
enum stats_error {
    STATS_REJECTED, /* by the signature or by the model */
    STATS_TIMEOUT,
    STATS_FULL,   /* too many waited already */
    STATS_TOOBIG, /* the request or the response */
    STATS_FATAL,  /* the model's program ended over it */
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

#endif
