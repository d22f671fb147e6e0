/* SPDX-License-Identifier: Apache-2.0 */
/* core_share.c – how many of the agent's CPUs an attempt gets, and which.
 *
 * As many as its sweep asked for. One that did not ask gets an even share: the agent's
 * CPUs, divided by how many attempts of the sweep can run here at once.
 *
 * Owns that number. Knows core_cpus.h, which has the CPUs. Does not know how a process
 * is bound. */
#include "agent/engine/agent_core_internal.h"
#include "base/minmax.h"
#include "core/gpu_share.h"

/* Where programs take less than that, binding one costs more than it gives. */
#define BIND_MS_MIN 100u

/* Attempts of the sweep that can run here at once, as far as other things than CPUs go;
 * at least 1. */
static uint64_t at_once(const struct agent_core_config *agent,
                        const struct agent_ev_sweep *file,
                        uint32_t gpu_level)
{
    const struct resources *need = &file->resources;
    uint64_t n = need->nodes > 1 ? 1 : agent->slots;
    n = file->parallel > 0 ? MIN_OF(n, file->parallel) : n;
    n = need->gpus > 0 ? MIN_OF(
            n, gpu_trials_on(agent->gpus_len, need->gpus, need->gpu_share) * gpu_level)
                       : n;
    n = need->memory_bytes > 0 ? MIN_OF(n, agent->memory_bytes / need->memory_bytes)
                               : n;
    return n > 0 ? n : 1;
}

static uint32_t share_of(const struct agent_core *core,
                         const struct agent_ev_sweep *file,
                         uint32_t gpu_level)
{
    uint64_t share =
        core->config.cpus / at_once(&core->config, file, MAX_OF(gpu_level, 1));
    return share > 0 ? (uint32_t)share : 1;
}

void cpus_take(struct agent_core *core,
               struct attempt *attempt,
               const struct agent_ev_sweep *file)
{
    const struct sweep_info *sweep = sweep_get(core, attempt->key.sweep);
    bool is_brief = sweep->has_ended && sweep->wall_ms < BIND_MS_MIN;
    attempt->cpus = file->resources.cpus_share
                        ? share_of(core, file, attempt->gpu_level)
                        : file->resources.cpus;
    /* The first trials would keep the CPUs that those of a higher level need. */
    bool may_shrink = file->resources.cpus_share && attempt->gpu_level > 0;
    attempt->is_bound = attempt->cpus > 0 && !is_brief && !may_shrink
                        && cpu_pool_take(&core->cpus, attempt->cpus, &attempt->bound);
}

void cpus_give(struct agent_core *core, struct attempt *attempt)
{
    if (attempt->is_bound) {
        cpu_pool_give(&core->cpus, &attempt->bound);
        attempt->is_bound = false;
    }
}

void cpus_learn(struct agent_core *core, uint32_t sweep, uint64_t wall_ms)
{
    struct sweep_info *info = sweep_get(core, sweep);
    info->has_ended = true;
    info->wall_ms = MAX_OF(wall_ms, info->wall_ms);
}
