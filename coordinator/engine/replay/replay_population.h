/* SPDX-License-Identifier: Apache-2.0 */
/* replay_population.h – derives the rankings of a population again. */
#ifndef COORDINATOR_ENGINE_REPLAY_REPLAY_POPULATION_H
#define COORDINATOR_ENGINE_REPLAY_REPLAY_POPULATION_H

#include "coordinator/engine/trials/population.h"

/* Starts zeroed. */
struct replay_population {
    struct member_ranking ranking; /* the newest */
    size_t copies, replaced;       /* of it, that had their records */
};

/* Takes each record of the sweep before it is applied. Returns what should have been
 * stored instead, which the caller frees; NULL: the record is right. */
char *replay_population_record(struct replay_population *self,
                               const struct sweep *sweep,
                               const struct record *record) MUST_USE;

#endif
