/* SPDX-License-Identifier: Apache-2.0 */
/* figures.h – request statistics of one model version. Pure. */
#ifndef SERVING_ENGINE_FIGURES_H
#define SERVING_ENGINE_FIGURES_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/str.h"
#include "base/times.h"

/* How requests end that get no response from the model. */
enum figures_error {
    FIGURES_REJECTED, /* by the signature or by the model */
    FIGURES_TIMEOUT,
    FIGURES_FULL,   /* too many waited already */
    FIGURES_TOOBIG, /* the request or the response */
    FIGURES_FATAL,  /* the model's program ended over it */
    FIGURES_BROKEN, /* anything else */
    FIGURES_ERROR_NR
};

/* Upper bounds in milliseconds of the buckets of `latency`; the last has none. */
#define FIGURES_BUCKETS                                                                \
    {                                                                                  \
        1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 2000, 5000, 10000, 30000, 60000      \
    }
#define FIGURES_BUCKETS_LEN 15u

#define FIGURES_REASONS_MAX  8u
#define FIGURES_REASON_BYTES 200u

struct front_reason {
    struct mono at;
    char text[FIGURES_REASON_BYTES];
};

struct front_figures {
    size_t workers; /* ready */
    size_t loading; /* connected but not ready */
    uint64_t answered;
    uint64_t rows; /* in successful requests */
    uint64_t errors[FIGURES_ERROR_NR];
    uint64_t batches;
    uint64_t latency[FIGURES_BUCKETS_LEN
                     + 1]; /* successful requests per latency bucket; not cumulative */
    int64_t latency_us;    /* their total latency */
    struct front_reason reasons[FIGURES_REASONS_MAX]; /* latest rejections, a ring: */
    uint64_t reasons_len; /* total count; the next index is reasons_len %
                             FIGURES_REASONS_MAX */
};

/* "rejected", "timeout" …; static. */
const char *figures_error_name(enum figures_error error);

/* Failed requests of all kinds. */
uint64_t figures_errors(const struct front_figures *figures);
/* Mean latency of successful requests; 0 if there are none. */
double figures_mean_ms(const struct front_figures *figures);

void figures_answered(struct front_figures *figures, uint32_t rows, int64_t ns);
void figures_failed(struct front_figures *figures,
                    enum figures_error error,
                    struct mono now,
                    struct str why);

#endif
