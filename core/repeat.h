/* SPDX-License-Identifier: Apache-2.0 */
/* repeat.h – repeated runs of a trial with noisy results. Pure.
 *
 * Runs are numbered from 1, and the first is the trial itself. To agents and the store
 * each further run is a trial whose number encodes both the trial and the run. These
 * numbers start at RUN_NUMBERS, which no sweep reaches.  Agents accept numbers
 * below 2^27. */
#ifndef CORE_REPEAT_H
#define CORE_REPEAT_H

#include <stddef.h>
#include <stdint.h>

/* Runs of one trial, and how many trials of a sweep can have more than one: each run of
 * one is to have a number. */
#define RUNS_MAX        32u
#define RUNS_TRIALS_MAX (1u << 20)
#define RUN_NUMBERS     (1u << 26)

/* The number of a trial's run, `run` from 1 to RUNS_MAX; with more than 1 the trial
 * must be below RUNS_TRIALS_MAX. */
uint32_t run_number(uint32_t trial, uint32_t run);

struct run_of {
    uint32_t trial;
    uint32_t run; /* from 1 */
};

/* The inverse of run_number. */
struct run_of run_of_number(uint32_t number);

/* What the program gets as WINNOW_SEED: below 2^31, as R and numpy want it. No two runs
 * of a sweep have the same. A sweep with that seed gives it to its trial 0. */
uint32_t seed_of_run(uint64_t sweep_seed, uint32_t number);

/* ---- what runs tell together ---- */

/* `repeats` of a sweep file. */
struct repeat_rules {
    uint32_t most; /* runs of a trial; 1: no more than the first */
    bool clear;    /* fewer for a trial that is clearly worse than the best */
    bool median;   /* of their values, not the mean */
};

/* The value of a trial. */
struct run_summary {
    uint32_t len;  /* runs that count */
    double value;  /* their mean or median; NaN: none counts */
    double spread; /* standard deviation of their values; NaN with fewer than two */
};

struct run_summary
runs_summarize(const struct repeat_rules *rules, const double *values, size_t len);

/* How much runs of one trial differ, over all trials of a sweep. */
struct run_noise {
    double squares;   /* sum of squared differences to the trial's mean */
    uint32_t freedom; /* runs, less one a trial */
};

void run_noise_add(struct run_noise *noise, const struct run_summary *runs);

/* Two trials whose values differ by less than this may be in the other order: about the
 * bound of a t-test at 95 %. Infinite while too little is known. */
double run_noise_margin(const struct run_noise *noise, uint32_t a_len, uint32_t b_len);
/* By how much the mean of so many runs may be off, likewise. */
double run_noise_interval(const struct run_noise *noise, uint32_t len);

/* ---- the order of trials ----
 *
 * A trial is confirmed if it has more runs than `repeats` gives it. It then ranks by
 * the mean of its repeats, because its first run may have been selected for its luck.
 * Other trials rank by their value, and beat a confirmed one only by more than the
 * noise. One whose seeds failed or diverged ranks behind those that lost fewer. Pareto
 * fronts use values alone. */

/* The runs of a confirmed trial, without its first. */
struct confirmed {
    uint32_t trial;
    uint32_t len, failed;
    double losses[RUNS_MAX];
    double rank; /* replaces its loss in comparisons; set by confirmed_rank */
};

/* Adds a repeat that ended. A loss that is not finite is a failure. */
void confirmed_add(struct confirmed *trial, double loss);
/* Takes all confirmed trials of a sweep, whose other trials ran `usual_runs` times. */
void confirmed_rank(struct confirmed *trials, size_t len, uint32_t usual_runs);

#endif
