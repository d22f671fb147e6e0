/* SPDX-License-Identifier: Apache-2.0 */
/* trial_ranking.h – ranks the trials of a sweep with several objectives or constraints,
 * in the order that core/spec/results.h defines. */
#ifndef STORE_TRACK_TRIAL_RANKING_H
#define STORE_TRACK_TRIAL_RANKING_H

#include "core/spec/results.h"
#include "store/stmt.h"

struct ranked_trial {
    uint64_t run; /* its key */
    int64_t number;
    bool pruned;
    bool confirmed; /* see core/repeat.h */
    double missed;  /* results_missed */
    double results[RESULTS_MAX];
    double losses[OBJECTIVES_MAX]; /* by which it ranks; less is better */
};

struct trial_ranking {
    struct sweep_spec *spec;         /* only its objectives and constraints; owned */
    VEC(struct ranked_trial) trials; /* that have results, the best first */
    size_t pareto_len;               /* so many of them are beaten by none … */
};

/* False: the sweep has one objective and no constraint, and nothing was read. Errors
 * are the connection's. */
bool trial_ranking_read(struct db *db, uint64_t sweep_run, struct trial_ranking *out);
/* As trial_ranking_read, and also for a single objective with confirmed trials (see
 * core/repeat.h), where only the first `count` trials are certain to be listed. False:
 * values alone rank the trials. */
bool trial_ranking_best(struct db *db,
                        uint64_t sweep_run,
                        size_t count,
                        struct trial_ranking *out);
void trial_ranking_fini(struct trial_ranking *ranking);
#define AUTO_TRIAL_RANKING CLEANUP(trial_ranking_fini)

#endif
