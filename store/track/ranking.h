/* SPDX-License-Identifier: Apache-2.0 */
/* ranking.h – the trials of a sweep with several objectives or with constraints, in the
 * order in which these judge them: core/spec/results.h. */
#ifndef STORE_TRACK_RANKING_H
#define STORE_TRACK_RANKING_H

#include "core/spec/results.h"
#include "store/stmt.h"

struct judged_trial {
    uint64_t run; /* its key */
    int64_t number;
    bool pruned;
    double missed; /* results_missed */
    double results[RESULTS_MAX];
    double losses[OBJECTIVES_MAX]; /* of the objectives, less is better */
};

struct judged {
    struct sweep_spec *spec;         /* only its objectives and constraints; owned */
    VEC(struct judged_trial) trials; /* that have results, the best first */
    size_t front;                    /* so many of them are beaten by none … */
};

/* False: the sweep has one objective and no constraint, and nothing was read. Errors
 * are the connection's. */
bool judged_read(struct db *db, uint64_t sweep_run, struct judged *out);
void judged_fini(struct judged *judged);
#define AUTO_JUDGED CLEANUP(judged_fini)

#endif
