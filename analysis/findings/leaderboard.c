/* SPDX-License-Identifier: Apache-2.0 */
/* leaderboard.c – the statistics of `winnow confirm`. */
#include "analysis/findings/findings.h"

#include <math.h>

/* A repeat has diverged if it is worse than the first run by this multiple of scale_of.
 */
#define DIVERGED_FACTOR 20.0

static double loss_of(const struct leaderboard *leaderboard,
                      const struct finalist *finalist)
{
    double value = finalist->runs.value;
    return isnan(value) ? (double)INFINITY : leaderboard->maximize ? -value : value;
}

uint32_t finalist_failures(const struct finalist *finalist)
{
    return finalist->lost + finalist->diverged;
}

bool finalist_is_unreliable(const struct finalist *finalist)
{
    return finalist_failures(finalist) > finalist->runs.len - finalist->diverged;
}

bool finalist_has_identical_runs(const struct finalist *finalist)
{
    bool identical = finalist->runs.len > 1;
    for (size_t i = 1; i < finalist->runs.len; i++) {
        identical = identical && finalist->values[i] == finalist->values[0];
    }
    return identical;
}

/* The typical magnitude of a value. First runs alone may all be near 0 by chance. */
static double scale_of(const struct leaderboard *leaderboard)
{
    const struct repeat_rules median = { .most = RUNS_MAX, .median = true };
    double sizes[RUNS_MAX * RUNS_MAX + 1] = {};
    size_t len = 1; /* the 0 keeps the median low when exactly half have diverged */
    double first = 0;
    for (size_t i = 0; i < leaderboard->len; i++) {
        const struct finalist *finalist = &leaderboard->finalists[i];
        first = isfinite(finalist->first) ? fmax(first, fabs(finalist->first)) : first;
        for (size_t k = 0; k < finalist->runs.len; k++) {
            sizes[len++] = fabs(finalist->values[k]);
        }
    }
    return fmax(first, runs_summarize(&median, sizes, len).value);
}

static void count_diverged(struct leaderboard *leaderboard)
{
    double scale = scale_of(leaderboard);
    for (size_t i = 0; i < leaderboard->len && scale > 0; i++) {
        struct finalist *finalist = &leaderboard->finalists[i];
        for (size_t k = 0; k < finalist->runs.len; k++) {
            double worse = (leaderboard->maximize ? -1 : 1)
                           * (finalist->values[k] - finalist->first);
            finalist->diverged += isfinite(worse) && worse > DIVERGED_FACTOR * scale;
        }
    }
}

static bool ranks_before(const struct leaderboard *leaderboard,
                         const struct finalist *a,
                         const struct finalist *b)
{
    return finalist_is_unreliable(a) != finalist_is_unreliable(b)
               ? finalist_is_unreliable(b)
           : a->missed != b->missed ? a->missed < b->missed
                                    : loss_of(leaderboard, a) < loss_of(leaderboard, b);
}

void leaderboard_sort(struct leaderboard *leaderboard)
{
    struct run_summary pooled[RUNS_MAX] = { { .len = 0 } };
    count_diverged(leaderboard);
    for (size_t i = 0; i < leaderboard->len; i++) {
        struct finalist finalist = leaderboard->finalists[i];
        size_t at = i;
        if (finalist_has_identical_runs(
                &finalist)) { /* without the rounding error of a mean */
            finalist.runs.value = finalist.values[0];
            finalist.runs.spread = 0;
        }
        if (finalist.diverged == 0) {
            pooled[i] = finalist.runs;
        }
        for (; at > 0
               && ranks_before(leaderboard, &finalist, &leaderboard->finalists[at - 1]);
             at--) {
            leaderboard->finalists[at] = leaderboard->finalists[at - 1];
        }
        leaderboard->finalists[at] = finalist;
    }
    leaderboard->pool = noise_pool_make(pooled, leaderboard->len);
}

bool leaderboard_is_erratic(const struct leaderboard *leaderboard,
                            const struct finalist *finalist)
{
    return finalist->diverged == 0
           && noise_is_erratic(&leaderboard->pool, &finalist->runs);
}

struct run_noise leaderboard_noise(const struct leaderboard *leaderboard,
                                   const struct finalist *finalist)
{
    struct run_noise own = { .freedom = 0 };
    run_noise_add(&own, &finalist->runs);
    return leaderboard_is_erratic(leaderboard, finalist) ? own
                                                         : leaderboard->pool.steady;
}

bool leaderboard_is_beaten(const struct leaderboard *leaderboard,
                           const struct finalist *finalist)
{
    const struct finalist *winner = &leaderboard->finalists[0];
    const struct run_noise of_winner = leaderboard_noise(leaderboard, winner);
    const struct run_noise of_finalist = leaderboard_noise(leaderboard, finalist);
    double margin = hypot(run_noise_interval(&of_winner, winner->runs.len),
                          run_noise_interval(&of_finalist, finalist->runs.len));
    return winner->runs.len > 1 && finalist->runs.len > 1
           && loss_of(leaderboard, finalist) - loss_of(leaderboard, winner) > margin;
}
