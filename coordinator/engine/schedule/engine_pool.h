/* SPDX-License-Identifier: Apache-2.0 */
/* engine_pool.h – requests as many batch jobs as the sweeps need. */
#ifndef COORDINATOR_ENGINE_SCHEDULE_ENGINE_POOL_H
#define COORDINATOR_ENGINE_SCHEDULE_ENGINE_POOL_H

#include "coordinator/engine/engine_state.h"

void engine_on_pool(struct engine *engine,
                    const struct event *event,
                    struct effects *effects);
void engine_on_pool_response(struct engine *engine,
                             const struct event *event,
                             struct effects *effects);
/* Submits, polls and cancels jobs as the current state requires. */
void engine_run_pools(struct engine *engine, struct effects *effects);
/* When that must be done again; false: when something happens. */
bool engine_pools_due(const struct engine *engine, struct mono *at_out);

/* Fills in the job of an agent that runs in one. The strings are borrowed. */
void engine_describe_job(const struct engine *engine,
                         const struct msg_hello *hello,
                         struct rec_agent *agent);
/* Warns, once for each sweep, if its trials leave GPUs of the attempt's job idle. */
void engine_warn_idle_gpus(const struct attempt *attempt, struct effects *effects);

#endif
