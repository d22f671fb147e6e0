/* SPDX-License-Identifier: Apache-2.0 */
/* leaderboard.h – ranks the best trials of a sweep by repeated runs, and tests whether
 * the leader is significantly better.
 *
 * A trial is ranked by its repeats only: its first run may have made it a finalist by
 * chance. */
#ifndef ANALYSIS_FINDINGS_LEADERBOARD_H
#define ANALYSIS_FINDINGS_LEADERBOARD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "analysis/findings/noise.h"
#include "base/json.h"
#include "core/repeat.h"

/* One of the trials that are compared. */
struct finalist {
    json_t *trial;           /* result of the query `show`; only carried along */
    double first;            /* value of the first run */
    double values[RUNS_MAX]; /* of the repeats with a finite result */
    struct run_summary runs; /* summary of `values` */
    uint32_t lost;           /* repeats that failed or have no finite result */
    uint32_t diverged;       /* outliers among `values`; they stay in the mean */
    double missed;           /* constraint violation, as results_missed returns it */
    uint32_t runs_missed;    /* repeats that violate a constraint */
};

struct leaderboard {
    struct finalist finalists[RUNS_MAX];
    size_t len;
    bool maximize;
    struct noise_pool pool; /* of the finalists without a diverged run */
};

/* Counts diverged runs, pools the noise and sorts the finalists, best first. Call it
 * once, before the functions below. */
void leaderboard_sort(struct leaderboard *leaderboard);

/* Whether the finalist's runs vary far more than those of the others. */
bool leaderboard_is_erratic(const struct leaderboard *leaderboard,
                            const struct finalist *finalist);
/* The pooled noise, or the finalist's own if it is erratic. */
struct run_noise leaderboard_noise(const struct leaderboard *leaderboard,
                                   const struct finalist *finalist);
/* Whether the leader is significantly better. Both need at least two repeats. */
bool leaderboard_is_beaten(const struct leaderboard *leaderboard,
                           const struct finalist *finalist);

/* Repeats that failed or diverged. */
uint32_t finalist_failures(const struct finalist *finalist);
/* Whether more repeats failed than succeeded, which is also the rule of `repeats`. */
bool finalist_is_unreliable(const struct finalist *finalist);
bool finalist_has_identical_runs(const struct finalist *finalist);

#endif
