/* SPDX-License-Identifier: Apache-2.0 */
/* demand.c – how many trials a sweep wants, and how many it may run at a time. */
#include "coordinator/engine/schedule/schedule.h"

#include "base/minmax.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/engine_sweep.h"
#include "coordinator/engine/trials/in_place.h"
#include "core/spec/population.h"

bool sweep_is_exhausted(const struct sweep *sweep)
{
    return sweep->exhausted || sweep->spec->continues != NULL;
}

uint32_t sweep_enqueued_left(const struct sweep *sweep)
{
    return (uint32_t)(sweep->spec->enqueued_len - sweep->enqueued_used);
}

uint64_t sweep_budget_left(const struct sweep *sweep)
{
    const struct population *population = sweep->spec->population;
    if (population != NULL && sweep->stopping.first_copy > 0) {
        return 0; /* only copies follow its first members */
    }
    uint64_t budget =
        population != NULL ? population->size : sweep->spec->budget.trials;
    if (budget == 0) {
        return UINT64_MAX;
    }
    uint64_t begun = sweep_begun(sweep);
    return begun < budget ? budget - begun : 0;
}

uint64_t sweep_wants(const struct engine *engine, const struct sweep *sweep)
{
    if (sweep->state != SWEEP_RUNNING || sweep_is_over(engine, sweep, NULL)
        || sweep->only_requested || sweep_has_gpu_backlog(sweep)) {
        return 0;
    }
    uint64_t most = sweep_is_exhausted(sweep) ? sweep_enqueued_left(sweep) : UINT64_MAX;
    return MIN_OF(sweep_budget_left(sweep), most);
}

bool sweep_below_parallel(const struct sweep *sweep)
{
    uint32_t parallel = sweep_parallel(sweep);
    if (sweep_awaits_turn(sweep)) {
        return false;
    }
    return parallel == 0 || sweep->occupying + sweep->promised < parallel;
}

uint32_t user_slots_left(const struct engine *engine, const struct user *user)
{
    uint32_t most = engine->user_slots > 0 ? engine->user_slots : UINT32_MAX;
    return most > user->load ? most - user->load : 0;
}

bool user_is_above(const struct engine *engine, const struct user *user)
{
    return engine->user_slots > 0 && user->load > engine->user_slots;
}

uint64_t sweep_slots_left(const struct engine *engine, const struct sweep *sweep)
{
    uint32_t parallel = sweep_parallel(sweep);
    uint64_t left = user_slots_left(engine, sweep->user);
    return parallel == 0 ? left
                         : MIN_OF(left, parallel - MIN_OF(parallel, sweep->occupying));
}

bool sweep_is_running(const struct sweep *sweep)
{
    return sweep->state == SWEEP_RUNNING && !sweep->is_unheld && !sweep->is_draining;
}

bool sweep_may_run(const struct engine *engine, const struct sweep *sweep)
{
    return sweep_is_running(sweep) && sweep->pause != PAUSE_AWAITS_RESULTS
           && (sweep->retried_open > 0 || !sweep_is_over(engine, sweep, NULL));
}
