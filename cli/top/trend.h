/* SPDX-License-Identifier: Apache-2.0 */
/* trend.h – how a sweep went so far, from all its trials: the best value after each
 * trial, and how fast trials end. */
#ifndef CLI_TOP_TREND_H
#define CLI_TOP_TREND_H

#include <stdint.h>

#include "base/json.h"
#include "cli/term/canvas_plot.h"
#include "core/spec/sweep_spec.h"

/* The rate is that of so many trials that ended last. */
#define TREND_RECENT 128u

struct trend {
    struct points best; /* x: trials that had ended; where it got better, and the end */
    int64_t recent[TREND_RECENT]; /* ms, ascending */
    size_t recent_len;
    int64_t median_ms; /* that these took, in the median */
};

/* From the answer to `columns`; of the objective goal and read are looked at. */
void trend_read(const json_t *columns,
                const struct objective *objective,
                struct trend *out);
void trend_fini(struct trend *trend);

/* Trials that end in a minute; 0: not known. Time in which the sweep stood still counts
 * little. */
double trend_rate(const struct trend *trend, int64_t now_ms);

#endif
