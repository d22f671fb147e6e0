/* SPDX-License-Identifier: Apache-2.0 */
/* packing.h – `gpus: auto`: how many trials share a GPU. Pure.
 *
 * That number is the level. A sweep, or all cells of a matrix together, has one for
 * each kind of GPU. Levels are recorded; measurements start again after a restart. */
#ifndef COORDINATOR_ENGINE_SCHEDULE_PACKING_H
#define COORDINATOR_ENGINE_SCHEDULE_PACKING_H

#include "base/base.h"
#include "core/record.h"

struct agent;
struct attempt;
struct effects;
struct engine;
struct resources;
struct sweep;

struct log_sums {
    double count, sum, squares;
};

/* What was measured on GPUs that ran as many trials as the level allows. */
struct period {
    uint32_t number;           /* unique in its struct packing */
    struct log_sums paces;     /* time between two reports; one for each attempt */
    struct log_sums slowdowns; /* an attempt's pace over its own in the period before */
    struct log_sums durations; /* of finished attempts that began in this period */
    uint32_t ended, failed;
    uint32_t peak_mib;     /* GPU memory for each trial, at most … */
    uint64_t peak_mib_sum; /* … and the peaks of the attempts that ended */
};

struct gpu_level {
    struct rec_packing state;
    /* not recorded: */
    struct period now, before;
    uint32_t rejections; /* of other levels, in a row */
    uint32_t announced;  /* the level that the user saw last */
    bool tries_fewer;    /* at the next check */
};

struct packing {
    VEC(struct gpu_level) levels;
    /* not recorded: */
    uint32_t periods;
    uint64_t host_mib;            /* the most that a trial has held */
    double training_ms, whole_ms; /* of attempts: without and with their start-up */
};

/* The measurement of one attempt; not recorded. */
struct pace {
    uint32_t began_in, period; /* numbers of periods */
    double ms, reports;        /* in `period` */
    double earlier;            /* its pace in the period before that; 0: unknown */
    bool is_counted;           /* in period.paces */
    bool was_full;             /* its GPU was, at its last report … */
    int64_t last_ms;           /* … which came then … */
    uint64_t last_reports;     /* … and was this one */
    uint32_t peak_mib;
};

/* ---- packing.c: chooses the level. */

/* nullptr unless trials with these needs are packed. */
struct packing *sweep_packing(const struct sweep *sweep, const struct resources *need);
/* The level for the kind of that device, or nullptr: it is 1. */
struct gpu_level *
packing_find(const struct packing *packing, const struct agent *agent, unsigned device);
/* The trials that may share that device. */
uint32_t packing_level(const struct packing *packing,
                       const struct agent *agent,
                       unsigned device);
/* For apply.c. */
void packing_apply(struct sweep *sweep, const struct rec_packing *state);

/* Call after the attempt's points were recorded, and before its end is. */
void packing_see_report(struct engine *engine,
                        struct attempt *attempt,
                        struct effects *effects);
void packing_see_end(struct engine *engine,
                     struct attempt *attempt,
                     const struct rec_ended *ended,
                     struct effects *effects);

/* "4 trials share each GPU: 3.1 times the throughput; limited by CPUs"; owned. */
char *packing_describe(const struct packing *packing,
                       const struct rec_packing *state) MUST_USE;

/* ---- pace.c: measures what a level gains. */

void pace_begin(struct attempt *attempt);
void pace_see_report(struct gpu_level *level, struct attempt *attempt);
void pace_see_end(struct gpu_level *level,
                  const struct attempt *attempt,
                  const struct rec_ended *ended);
/* Notes the memory that the agent's packed attempts hold. */
void pace_see_load(const struct agent *agent);
/* Whether the period can be compared with another. */
bool level_is_measured(const struct gpu_level *level);
/* The level is compared with so few other trials that they may have been cheap ones. */
bool level_lacks_baseline(const struct gpu_level *level);
/* The throughput of the level that is being tried, over that of the level before. 0
 * while it is not clear whether that is above or below `threshold`. */
double level_ratio(const struct packing *packing,
                   const struct gpu_level *level,
                   double threshold);

#endif
