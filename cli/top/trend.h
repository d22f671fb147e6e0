/* SPDX-License-Identifier: Apache-2.0 */
/* trend.h – the best value after each trial of a sweep, and the rate at which trials
 * end. */
#ifndef CLI_TOP_TREND_H
#define CLI_TOP_TREND_H

#include <stdint.h>

#include "base/json.h"
#include "cli/term/canvas_plot.h"
#include "core/spec/sweep_spec.h"

/* The rate is computed from this many recent trials. */
#define TREND_RECENT 128u

struct trend {
    struct points best; /* each improvement and the last trial; x counts ended trials */
    int64_t recent[TREND_RECENT]; /* ms, ascending */
    size_t recent_len;
    int64_t median_ms; /* median duration of the recent trials */
};

/* Reads the response to `columns`. Uses only the objective's `goal` and `read`. */
void trend_read(const json_t *columns,
                const struct objective *objective,
                struct trend *out);
void trend_fini(struct trend *trend);

/* Trials per minute; 0: unknown. Idle periods are mostly excluded. */
double trend_rate(const struct trend *trend, int64_t now_ms);

#endif
