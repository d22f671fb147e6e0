/* SPDX-License-Identifier: Apache-2.0 */
/* stats.c – counts requests, errors and latencies. */
#include "serving/engine/engine.h"

#define NS_PER_US 1000

const char *stats_error_name(enum stats_error error)
{
    static const char *const names[] = {
        [STATS_REJECTED] = "rejected", [STATS_TIMEOUT] = "timeout",
        [STATS_FULL] = "full",         [STATS_TOOBIG] = "too_big",
        [STATS_FATAL] = "fatal",       [STATS_BROKEN] = "broken",
    };
    static_assert(ARRAY_LEN(names) == STATS_ERROR_NR, "a name each");
    ASSERT(error < STATS_ERROR_NR);
    return names[error];
}

static size_t bucket_of(int64_t ns)
{
    static const int64_t bounds_ms[] = STATS_BUCKETS;
    static_assert(ARRAY_LEN(bounds_ms) == STATS_BUCKETS_LEN, "their number");
    size_t i = 0;
    while (i < STATS_BUCKETS_LEN && ns > bounds_ms[i] * NS_PER_MS) {
        i++;
    }
    return i;
}

void stats_completed(struct model_stats *stats, uint32_t rows, int64_t ns)
{
    stats->completed++;
    stats->rows += rows;
    stats->latency[bucket_of(ns)]++;
    stats->latency_us += ns / NS_PER_US;
}

void stats_failed(struct model_stats *stats,
                  enum stats_error error,
                  struct mono now,
                  struct str why)
{
    stats->errors[error]++;
    if (error != STATS_REJECTED && error != STATS_FATAL) {
        return;
    }
    struct stats_rejection *reason =
        &stats->reasons[stats->reasons_len++ % STATS_REASONS_MAX];
    /* Whole characters only. */
    size_t len = 0;
    while (len < why.len) {
        size_t bytes = str_utf8_len(str_sub(why, len, why.len));
        bytes = bytes == 0 ? 1 : bytes;
        if (len + bytes >= sizeof reason->text) {
            break;
        }
        len += bytes;
    }
    memcpy(reason->text, len > 0 ? why.ptr : "", len);
    reason->text[len] = '\0';
    reason->at = now;
}

uint64_t stats_errors(const struct model_stats *stats)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < STATS_ERROR_NR; i++) {
        sum += stats->errors[i];
    }
    return sum;
}

double stats_mean_ms(const struct model_stats *stats)
{
    return stats->completed > 0
               ? (double)stats->latency_us / 1e3 / (double)stats->completed
               : 0;
}
