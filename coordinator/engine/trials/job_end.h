/* SPDX-License-Identifier: Apache-2.0 */
/* job_end.h – what the batch system's reason for ending a job means for its trials. */
#ifndef COORDINATOR_ENGINE_TRIALS_JOB_END_H
#define COORDINATOR_ENGINE_TRIALS_JOB_END_H

#include "coordinator/engine/effect.h"
#include "coordinator/engine/engine_state.h"

struct pool_change;

/* After the REC_ENDED of the trial's attempt on that agent. May fail the trial. */
void job_end_see_attempt(struct engine *engine,
                         struct trial *trial,
                         struct agent *agent,
                         const struct record *record,
                         struct effects *effects);
/* Before a change of a job is recorded. May fail the trials that it interrupted. */
void job_end_see_change(struct engine *engine,
                        const struct pool_change *change,
                        struct effects *effects);
/* The last hold that interrupted the trial since it made progress; nullptr: none.
 * `agent`, if given, has the attempt that is ending. */
const char *job_end_hold(const struct trial *trial, const struct agent *agent);

#endif
