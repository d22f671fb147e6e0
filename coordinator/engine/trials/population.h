/* SPDX-License-Identifier: Apache-2.0 */
/* population.h – population-based training (core/spec/population.h).
 *
 * Members are the trials that are open or on standby. Each trains to the next rung,
 * and waits there as a pruned trial (engine_promote.c). When none can run, they are
 * ranked: the worst stay pruned, and copies of the best take their places.
 *
 * A member has the step and value of its newest save. One that is running when its
 * sweep ends waits too, so the sweep's best trial is always among the members.
 *
 * A copy starts from its source's stored files. So the source is promoted only after
 * its copies have started, and keeps the files until they have arrived. */
#ifndef COORDINATOR_ENGINE_TRIALS_POPULATION_H
#define COORDINATOR_ENGINE_TRIALS_POPULATION_H

#include "coordinator/engine/engine_state.h"
#include "core/spec/population.h"

/* Of the objective. */
struct member_report {
    int64_t step;
    double value;
};

/* Exists for copies, and for trials that have waited. */
struct member {
    const struct trial *source; /* NULL: the sampler or a user made it */
    int64_t source_step;
    int64_t rung;              /* at which it last arrived; 0: none */
    bool has_waited;           /* so it has stored files of its own */
    struct member_report last; /* of those files, or else of its source's */
};

struct member_ranking {
    int64_t step;
    VEC(struct trial *) members;       /* the best first */
    size_t kept;                       /* the others are replaced */
    VEC(const struct trial *) sources; /* one for each copy */
};

/* ---- population.c: members and their attempts */

/* NULL unless it is a copy. */
const struct trial *trial_source_of(const struct trial *trial);
/* Its first ancestor, or else itself. */
const struct trial *trial_origin(const struct trial *trial);
/* The step at which attempts that begin now will wait; 0: none. */
int64_t population_rung(const struct sweep *sweep);
struct member_start member_start_of(const struct attempt *attempt);
/* It may train again, or a copy may still start from it. */
bool member_needs_files(const struct trial *trial);
/* As promotions_find. */
void population_promotions(const struct sweep *sweep, struct promotions *out);
/* Whether the report is on its curve, or is that of the files that it was given. */
bool member_has_report(const struct trial *trial, struct member_report report);
/* Records that it waits, and turns the end into a pause or into the trial's finish. */
void population_see_end(struct engine *engine,
                        struct attempt *attempt,
                        struct rec_ended *ended,
                        struct effects *effects);
/* After that: replaces a result that is the last report by that of the newest save. */
void population_set_result(const struct attempt *attempt, struct rec_ended *ended);
/* Why a population that has nothing left to train has failed; nullptr: it has not. */
char *population_failure(const struct sweep *sweep) MUST_USE;
/* Appends the changes from its first ancestor on, as `stop.schedule` takes them. */
void member_print_schedule(const struct trial *trial, struct strbuf *out);

/* ---- ranking.c */

/* As if all members had arrived. Release it with member_ranking_fini. */
struct member_ranking population_rank(const struct sweep *sweep);
void member_ranking_fini(struct member_ranking *ranking);
/* Writes the point of the copy with this number. */
void population_copy_point(const struct trial *source, uint32_t number, double *x);
/* Replaces members, if it is time for that. */
void population_reconcile(struct engine *engine,
                          struct sweep *sweep,
                          struct effects *effects);

/* ---- apply/apply_population.c */

enum err_code
apply_population(struct engine *engine, const struct record *record, struct err *err);
/* Waiting members can win only after the sweep's end, and unless one has finished. */
void apply_population_winner(struct sweep *sweep);
enum err_code apply_copy(struct trial *copy, uint32_t source, struct err *err);

#endif
