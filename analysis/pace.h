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
    int64_t since_ms;  /* when the first of them really ended */
    int64_t median_ms; /* median duration of the recent trials */
    int64_t busy_ms;   /* how long at least one of the ended trials was running */
};

/* The start and end of each trial, in any order; 0: it has none. */
struct pace pace_make(const int64_t *starts_ms, const int64_t *ends_ms, size_t len);

/* Trials per minute; 0: unknown. Idle periods are mostly excluded. */
double pace_rate(const struct pace *pace, int64_t now_ms);

/* A sweep's trials, and its budget. */
struct pace_sweep {
    /* As for pace_make. A trial with only a start is running. */
    const int64_t *starts_ms, *ends_ms;
    size_t len;
    int64_t done, failed; /* failed trials take time, but do not count towards … */
    uint64_t total;       /* … this */
    int64_t budget_ms;    /* `budget.time`; 0: none */
};

/* The time until the sweep ends; 0: unknown, or `budget.time` is spent. */
int64_t pace_left_ms(const struct pace_sweep *sweep, int64_t now_ms);

#endif
