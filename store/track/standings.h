/* SPDX-License-Identifier: Apache-2.0 */
/* standings.h – the order of trials, best first. Everything that names a best trial, or
 * sorts by merit, gets it from here. The comparison is that of core/merit.h.
 *
 * Trials with a final value come first: finished ones, and pruned ones if the objective
 * is the best of a trial's reports. Other pruned trials follow, and last those that a
 * population has replaced, which are never the best. Within each group a confirmed
 * trial ranks by its repeats (core/repeat.h) and any other by its value; ties go to the
 * lower number. Trials that are excluded, have diverged or have no value are not
 * listed. Several objectives and constraints are ranked by trial_ranking.c. */
#ifndef STORE_TRACK_STANDINGS_H
#define STORE_TRACK_STANDINGS_H

#include "store/track/track.h"
#include "store/track/trial_ranking.h"

/* The search rules (SWEEP_RULES) that the sweep was created with. */
uint32_t sweep_rules_read(struct db *db, uint64_t sweep_run);

struct standing {
    uint64_t run;
    uint32_t number;
    bool pruned;
    bool confirmed;
    double value; /* of the first objective */
    struct merit merit;
};

struct standings {
    VEC(struct standing) trials; /* best first, after standings_sort */
    size_t ranked; /* size of the first group, whose trials can be called the best */
    /* private: */
    struct objective objective;
    confirmed_list confirmed;
    struct map_u64 lost_runs, replaced;
    struct map_u64 judged; /* the ranked trials of `limits`, by number; borrowed */
    bool has_limits;
    size_t count;
    bool is_full; /* the first `count` trials are sorted */
};

/* Begins a list that keeps the best `count` of the trials that are added. */
struct standings standings_begin(const struct objective *objective, size_t count);
/* The same for a sweep with a single objective, which may have confirmed trials. */
struct standings standings_begin_sweep(struct db *db, uint64_t sweep_run, size_t count);
/* The same for a sweep that is ranked by another metric. Its failed seeds still count,
 * and so do the fidelity and constraints in `limits`, which may be NULL. */
struct standings standings_begin_other(struct db *db,
                                       uint64_t sweep_run,
                                       const struct objective *objective,
                                       const struct trial_ranking *limits,
                                       size_t count);
/* `state` is as in struct columns. */
void standings_add(struct standings *standings,
                   uint64_t run,
                   uint32_t number,
                   unsigned state,
                   double value);
/* Adds all rows of SQL_COLUMNS_LIGHT. */
void standings_add_rows(struct standings *standings, struct stmt *row);
/* After the last trial was added. */
void standings_sort(struct standings *standings);

/* The first `count` trials of a sweep with several objectives or constraints. */
struct standings standings_of_ranking(const struct trial_ranking *ranking,
                                      size_t count);

/* The best trial; NULL if none has a value or satisfies the constraints. */
const struct standing *standings_best(const struct standings *standings);

void standings_fini(struct standings *standings);
#define AUTO_STANDINGS CLEANUP(standings_fini)

#endif
