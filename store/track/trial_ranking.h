/* SPDX-License-Identifier: Apache-2.0 */
/* trial_ranking.h – the trials of a sweep, their confirmations and their ranking by
 * several objectives. */
#ifndef STORE_TRACK_TRIAL_RANKING_H
#define STORE_TRACK_TRIAL_RANKING_H

#include "base/base.h"
#include "base/map.h"
#include "core/merit.h"
#include "core/spec/results.h"
#include "store/stmt.h"

/* ---- trials_of.c ---- */

/* A statement over all trials of a sweep, by number; TRIALS in sql_read.def makes the
 * two that it is. Further values may be bound from the fourth on. */
struct stmt *
trials_of(struct db *db, enum sql_id by_index, enum sql_id by_pass, uint64_t sweep_run);

/* ---- standings.c: the confirmed trials of a sweep (core/repeat.h); see standings.h
 * for the order of trials. */

typedef VEC(struct confirmed) confirmed_list;

/* Sorted by number, with their ranks. */
confirmed_list confirmed_read(struct db *db, uint64_t sweep_run);
/* The number of failed repeats (map_number) of trials that are not confirmed, by their
 * numbers. */
struct map_u64
lost_runs_read(struct db *db, uint64_t sweep_run, const confirmed_list *confirmed);
/* For a population: the numbers of the trials that cannot win, as they were replaced.
 */
struct map_u64 replaced_members_read(struct db *db,
                                     uint64_t sweep_run,
                                     const struct objective *objective);
/* NULL if that trial is not confirmed. */
const struct confirmed *confirmed_find(const confirmed_list *all, uint32_t number);

/* ---- trial_ranking.c: ranks the trials of a sweep with several objectives,
 * constraints or a fidelity, in the order that core/spec/results.h defines. */

struct ranked_trial {
    uint64_t run; /* its key */
    int64_t number;
    bool pruned;
    bool confirmed; /* see core/repeat.h */
    uint32_t lost_runs;
    double missed; /* results_missed, or fidelity_shortfall */
    double level;  /* the value of the fidelity; NaN: none */
    double results[RESULTS_MAX];
    double losses[OBJECTIVES_MAX]; /* by which it ranks; less is better */
};

struct merit ranked_trial_merit(const struct ranked_trial *trial);

struct trial_ranking {
    struct sweep_spec *spec;         /* see sweep_spec_results; owned */
    VEC(struct ranked_trial) trials; /* that have results, the best first */
    size_t pareto_len;               /* size of the Pareto front among them … */
};

/* False: the sweep has one objective and nothing else, and nothing was read. Errors
 * are the connection's. */
bool trial_ranking_read(struct db *db, uint64_t sweep_run, struct trial_ranking *out);
void trial_ranking_fini(struct trial_ranking *ranking);
#define AUTO_TRIAL_RANKING CLEANUP(trial_ranking_fini)

#endif
