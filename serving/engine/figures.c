/* SPDX-License-Identifier: Apache-2.0 */
/* figures.c – counts requests, errors and latencies. */
#include "serving/engine/figures.h"

#include "base/assert.h"
#include "base/compiler.h"

#include <string.h>

#define NS_PER_US 1000

const char *figures_error_name(enum figures_error error)
{
    static const char *const names[] = {
        [FIGURES_REJECTED] = "rejected", [FIGURES_TIMEOUT] = "timeout",
        [FIGURES_FULL] = "full",         [FIGURES_TOOBIG] = "too_big",
        [FIGURES_FATAL] = "fatal",       [FIGURES_BROKEN] = "broken",
    };
    static_assert(ARRAY_LEN(names) == FIGURES_ERROR_NR, "a name each");
    ASSERT(error < FIGURES_ERROR_NR);
    return names[error];
}

static size_t bucket_of(int64_t ns)
{
    static const int64_t bounds_ms[] = FIGURES_BUCKETS;
    static_assert(ARRAY_LEN(bounds_ms) == FIGURES_BUCKETS_LEN, "their number");
    size_t i = 0;
    while (i < FIGURES_BUCKETS_LEN && ns > bounds_ms[i] * NS_PER_MS) {
        i++;
    }
    return i;
}

void figures_answered(struct front_figures *figures, uint32_t rows, int64_t ns)
{
    figures->answered++;
    figures->rows += rows;
    figures->latency[bucket_of(ns)]++;
    figures->latency_us += ns / NS_PER_US;
}

void figures_failed(struct front_figures *figures,
                    enum figures_error error,
                    struct mono now,
                    struct str why)
{
    figures->errors[error]++;
    if (error != FIGURES_REJECTED && error != FIGURES_FATAL) {
        return;
    }
    struct front_reason *reason =
        &figures->reasons[figures->reasons_len++ % FIGURES_REASONS_MAX];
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

uint64_t figures_errors(const struct front_figures *figures)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < FIGURES_ERROR_NR; i++) {
        sum += figures->errors[i];
    }
    return sum;
}

double figures_mean_ms(const struct front_figures *figures)
{
    return figures->answered > 0
               ? (double)figures->latency_us / 1e3 / (double)figures->answered
               : 0;
}
