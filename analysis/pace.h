/* SPDX-License-Identifier: Apache-2.0 */
/* pace.h – the rate at which a sweep's trials end, and the time that is left. Pure. */
#ifndef ANALYSIS_PACE_H
#define ANALYSIS_PACE_H

#include <stddef.h>
#include <stdint.h>

/* The rate is computed from this many recent trials. */
#define PACE_RECENT 128u

struct pace {
    int64_t recent[PACE_RECENT]; /* end times in ms, ascending; later before a pause */
    size_t recent_len;
    int64_t median_ms; /* median duration of the recent trials */
    int64_t busy_ms;   /* how long at least one of the ended trials was running */
};

/* The start and end of each trial, in any order; 0: it has none. */
struct pace pace_make(const int64_t *starts_ms, const int64_t *ends_ms, size_t len);

/* Trials per minute; 0: unknown. Idle periods are mostly excluded. */
double pace_rate(const struct pace *pace, int64_t now_ms);

/* The time until `total` trials are done; 0: unknown. Failed trials take time, but do
 * not count towards the total. */
int64_t pace_left_ms(double rate, int64_t done, int64_t failed, uint64_t total);

/* Limits that estimate to what remains of `budget.time` (0: none). Trials that are
 * running by then may take longer, so the result is 0 once it is spent. */
int64_t pace_within_budget(const struct pace *pace,
                           int64_t now_ms,
                           int64_t left_ms,
                           int64_t budget_ms);

#endif
