/* SPDX-License-Identifier: Apache-2.0 */
/* repeat.c – numbers, seeds and summary statistics of the runs of one trial. */
#include "core/repeat.h"

#include <math.h>

#include "base/base.h"
#include "base/sort.h"

static_assert(RUN_NUMBERS + (RUNS_MAX - 1) * RUNS_TRIALS_MAX <= TRIALS_MAX,
              "runs have numbers that a trial may have");

uint32_t run_number(uint32_t trial, uint32_t run)
{
    ASSERT(run >= 1 && run <= RUNS_MAX);
    if (run == 1) {
        return trial;
    }
    ASSERT(trial < RUNS_TRIALS_MAX);
    return RUN_NUMBERS + (run - 2) * RUNS_TRIALS_MAX + trial;
}

struct run_of run_of_number(uint32_t number)
{
    if (number < RUN_NUMBERS) {
        return (struct run_of){ .trial = number, .run = 1 };
    }
    uint32_t at = number - RUN_NUMBERS;
    return (struct run_of){ .trial = at % RUNS_TRIALS_MAX,
                            .run = at / RUNS_TRIALS_MAX + 2 };
}

uint32_t seed_of_run(uint64_t sweep_seed, uint32_t number)
{
    /* Odd, so that different numbers below 2^31 never meet; the golden section of 2^31,
     * so that near numbers are far apart. */
    const uint64_t step = 1327217885;
    return (uint32_t)((sweep_seed + number * step) & INT32_MAX);
}

/* ---- what runs tell together ---- */

struct run_summary
runs_summarize(const struct repeat_rules *rules, const double *values, size_t len)
{
    struct run_summary all = { .len = (uint32_t)len,
                               .value = (double)NAN,
                               .spread = (double)NAN };
    double mean = 0;
    double squares = 0;
    bool equal = len > 0;
    for (size_t i = 0; i < len; i++) {
        mean += values[i] / (double)len;
        equal = equal && values[i] == values[0];
    }
    mean = equal ? values[0] : mean; /* without the sum's rounding error */
    for (size_t i = 0; i < len; i++) {
        squares += (values[i] - mean) * (values[i] - mean);
    }
    if (len > 0) {
        all.value = rules->median ? median_of(values, len) : mean;
    }
    if (len == 1) {
        all.value = values[0];
    } else if (len > 1) {
        all.spread = sqrt(squares / (double)(len - 1));
    }
    return all;
}

void run_noise_add(struct run_noise *noise, const struct run_summary *runs)
{
    if (runs->len > 1 && isfinite(runs->spread)) {
        noise->squares += runs->spread * runs->spread * (double)(runs->len - 1);
        noise->freedom += runs->len - 1;
    }
}

/* `parts`: sum of one divided by the number of runs, of each mean. */
static double bound(const struct run_noise *noise, double parts)
{
    double freedom = noise->freedom;
    double t = 2.0 + 4.0 / freedom; /* Student's at 95 %, within a tenth */
    return t * sqrt(noise->squares / freedom * parts);
}

double run_noise_margin(const struct run_noise *noise, uint32_t a_len, uint32_t b_len)
{
    bool known = noise->freedom >= 2 && a_len > 0 && b_len > 0;
    return known ? bound(noise, 1.0 / a_len + 1.0 / b_len) : (double)INFINITY;
}

double run_noise_interval(const struct run_noise *noise, uint32_t len)
{
    return noise->freedom >= 2 && len > 0 ? bound(noise, 1.0 / len) : (double)INFINITY;
}

/* ---- the order of trials ---- */

/* The luckiest of a thousand trials is off by more than three standard deviations. */
#define LUCK_DEVIATIONS 4.0

void confirmed_add(struct confirmed *trial, double loss)
{
    if (isfinite(loss) && trial->len < RUNS_MAX) {
        trial->losses[trial->len++] = loss;
    } else {
        trial->failed++;
    }
}

void confirmed_rank(struct confirmed *trials, size_t len, uint32_t usual_runs)
{
    const struct repeat_rules mean = { .most = RUNS_MAX };
    AUTO_FREE double *spreads = mem_alloc_array(len + 1, sizeof *spreads);
    size_t known = 0;
    for (size_t i = 0; i < len; i++) {
        struct run_summary runs =
            runs_summarize(&mean, trials[i].losses, trials[i].len);
        trials[i].rank =
            runs.len == 0 || trials[i].failed > runs.len ? HUGE_VAL : runs.value;
        if (isfinite(runs.spread)) {
            spreads[known++] = runs.spread;
        }
    }
    /* The median, so that one collapsed run does not count as noise. */
    double noise = known > 0 ? median_of(spreads, known) / sqrt(usual_runs) : 0;
    for (size_t i = 0; i < len; i++) {
        trials[i].rank -= LUCK_DEVIATIONS * noise;
    }
}
