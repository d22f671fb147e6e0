/* SPDX-License-Identifier: Apache-2.0 */
/* gpus.c – chooses the GPUs of an attempt, and counts the parts that are in use.
 *
 * A GPU is idle if no trial runs on it, and free if other people do not use it. */
#include "coordinator/engine/schedule/schedule.h"

#include "base/base.h"
#include "base/minmax.h"
#include "coordinator/engine/agents/agents.h"
#include "core/gpu_share.h"

static bool has_device(uint64_t mask, unsigned device)
{
    return (mask >> device & 1) != 0;
}

static uint32_t parts_left(const struct agent *agent, unsigned device)
{
    uint32_t used = agent->used_gpu_parts[device];
    return used < GPU_PARTS ? GPU_PARTS - used : 0;
}

static uint32_t crowd_on(const struct agent *agent, unsigned device)
{
    return agent->used_gpu_parts[device] / gpu_parts(GPU_SHARE_AUTO);
}

/* Further attempts that fit on one device. Packed ones share it only with their like,
 * because others would distort what is measured. */
static uint32_t device_room(const struct agent *agent,
                            unsigned device,
                            const struct resources *need,
                            const struct packing *packing)
{
    bool is_used = has_device(agent->used_gpus, device);
    if (is_used && agent->packings[device] != packing) {
        return 0;
    }
    if (packing != nullptr) {
        uint32_t level = packing_level(packing, agent, device);
        return level - MIN_OF(level, crowd_on(agent, device));
    }
    return has_device(agent->gpu_load.exclusive, device)
               ? !is_used
               : parts_left(agent, device) / gpu_parts(need->gpu_share);
}

unsigned attempt_device(const struct attempt *attempt)
{
    return (unsigned)__builtin_ctzll(attempt->gpu_mask);
}

uint32_t attempt_crowd(const struct attempt *attempt)
{
    return crowd_on(attempt->agent, attempt_device(attempt));
}

/* Higher is better. */
typedef uint64_t (*score_fn)(const struct agent *agent, unsigned device);

static uint64_t by_free_memory(const struct agent *agent, unsigned device)
{
    return agent->gpu_load.free_mib[device];
}

/* Also makes trials with several GPUs try other combinations. */
static uint64_t by_fewest_failures(const struct agent *agent, unsigned device)
{
    return PLACE_FAILURES_MAX
           - (device < agent->gpus.len ? agent->gpus.ptr[device]->failures.len : 0);
}

static uint64_t by_fewest_trials(const struct agent *agent, unsigned device)
{
    return (uint64_t)parts_left(agent, device) << 32
           | by_fewest_failures(agent, device);
}

static uint64_t by_most_trials(const struct agent *agent, unsigned device)
{
    return (uint64_t)agent->used_gpu_parts[device] << 32
           | by_fewest_failures(agent, device);
}

/* Up to `count` devices; the lowest wins a tie. */
static uint64_t
best_gpus(const struct agent *agent, uint64_t among, uint32_t count, score_fn score)
{
    uint64_t rest = among;
    for (; count > 0 && rest != 0; count--) {
        unsigned best = 0;
        for (unsigned i = 0; i < GPUS_PER_AGENT_MAX; i++) {
            if (has_device(rest, i)
                && (!has_device(rest, best) || score(agent, i) > score(agent, best))) {
                best = i;
            }
        }
        rest &= ~((uint64_t)1 << best);
    }
    return among & ~rest;
}

static uint64_t without(uint64_t gpus, uint64_t avoided, uint32_t count)
{
    return gpus_in(gpus & ~avoided) >= count ? gpus & ~avoided : gpus;
}

static uint64_t avoided_as_busy(const struct agent *agent)
{
    return agent->uses_busy_gpus ? 0 : agent->gpu_load.busy;
}

uint64_t agent_open_gpus(const struct agent *agent, uint32_t count, uint64_t avoided)
{
    uint64_t usable =
        without(without(agent->gpu_mask, avoided, count), agent->gpus_left_out, count);
    uint64_t open = usable & ~avoided_as_busy(agent);
    /* A GPU may be free only because it is broken. */
    uint32_t working = gpus_in(open & ~agent->gpus_failing);
    uint32_t missing = count > working ? count - working : 0;
    return open | best_gpus(agent, usable & ~open, missing, by_free_memory);
}

static bool has_free_gpus(const struct agent *agent, uint32_t count)
{
    return gpus_in(agent->gpu_mask & ~agent->gpus_left_out & ~agent->gpu_load.busy)
           >= count;
}

bool agent_yields_to_free_gpus(const struct engine *engine,
                               const struct agent *agent,
                               const struct sweep *sweep)
{
    uint32_t count = sweep_next_needs(sweep)->gpus;
    if (avoided_as_busy(agent) == 0 || has_free_gpus(agent, count)) {
        return false;
    }
    for (size_t i = 0; i < engine->leases.len; i++) {
        const struct agent *other =
            container_of(engine->leases.nodes[i], struct agent, lease_node);
        if (has_free_gpus(other, count) && !agent_is_avoided(other)
            && agent_can_run(engine, other, sweep)) {
            return true;
        }
    }
    return false;
}

uint64_t agent_gpu_room(const struct agent *agent,
                        const struct resources *need,
                        const struct packing *packing,
                        uint64_t among,
                        uint32_t kept)
{
    among &= ~agent->gpus_reserved;
    uint32_t idle = gpus_in(among & ~agent->used_gpus);
    if (idle < kept) {
        return 0;
    }
    if (need->gpu_share == 0) {
        return (idle - kept) / need->gpus;
    }
    uint64_t room = 0;
    among &= ~best_gpus(agent, among & ~agent->used_gpus, kept, by_free_memory);
    for (; among != 0; among &= among - 1) {
        room += device_room(agent, (unsigned)__builtin_ctzll(among), need, packing);
    }
    return room;
}

static bool whole_gpu_is_wanted(const struct engine *engine, const struct agent *agent)
{
    for (size_t i = 0; i < engine->needs.len; i++) {
        const struct needs *needs = &engine->needs.ptr[i];
        if (needs->line.len > 0 && needs->next.gpus > 0 && needs->next.gpu_share == 0
            && agent_could(agent, &needs->next)) {
            return true;
        }
    }
    return agent->keeps_for != NULL;
}

uint64_t agent_pick_gpus(const struct engine *engine,
                         const struct agent *agent,
                         const struct resources *need,
                         const struct packing *packing,
                         uint64_t among)
{
    if (need->gpus == 0) {
        return 0;
    }
    among = among != 0 ? among : agent_open_gpus(agent, need->gpus, 0);
    for (unsigned i = 0; i < GPUS_PER_AGENT_MAX; i++) {
        if (device_room(agent, i, need, packing) == 0) {
            among &= ~((uint64_t)1 << i);
        }
    }
    uint64_t picked = best_gpus(agent, among & ~agent->gpus_reserved, need->gpus,
                                whole_gpu_is_wanted(engine, agent) ? by_most_trials
                                                                   : by_fewest_trials);
    ASSERT(gpus_in(picked) == need->gpus);
    return picked;
}

uint64_t
agent_least_used_gpus(const struct agent *agent, uint64_t among, uint32_t count)
{
    return best_gpus(agent, among, count, by_fewest_trials);
}

uint32_t agent_free_mib(const struct agent *agent, uint64_t among, uint32_t count)
{
    uint64_t gpus = best_gpus(agent, among, count, by_free_memory);
    uint32_t least = gpus_in(gpus) == count && count > 0 ? UINT32_MAX : 0;
    for (; gpus != 0; gpus &= gpus - 1) {
        least = MIN_OF(least, agent->gpu_load.free_mib[__builtin_ctzll(gpus)]);
    }
    return least;
}

void attempt_note_sharing(struct attempt *attempt)
{
    const struct agent *agent = attempt->agent;
    attempt->has_shared_gpu = (agent->used_gpus & attempt->gpu_mask) != 0;
    attempt->has_whole_gpu = attempt->trial->gpu_waits > 0 && !attempt->has_shared_gpu;
    if (attempt->gpu_mask != 0 && !attempt->has_whole_gpu) {
        attempt->packing = sweep_packing(attempt->trial->sweep,
                                         &attempt->revision->spec->run.resources);
    }
    if (attempt->has_shared_gpu) {
        LIST_FOREACH (link, &agent->attempts) {
            struct attempt *other = container_of(link, struct attempt, agent_node);
            other->has_shared_gpu |= (other->gpu_mask & attempt->gpu_mask) != 0;
        }
    }
}

uint32_t attempt_gpu_parts(const struct attempt *attempt)
{
    return attempt->has_whole_gpu
               ? GPU_PARTS
               : gpu_parts(attempt->revision->spec->run.resources.gpu_share);
}

void agent_count_gpus(struct agent *agent, const struct attempt *attempt, bool takes)
{
    uint32_t parts = attempt_gpu_parts(attempt);
    unsigned i = 0;
    for (uint64_t rest = attempt->gpu_mask; rest != 0; rest >>= 1, i++) {
        if ((rest & 1) != 0) {
            uint32_t *used = &agent->used_gpu_parts[i];
            uint64_t bit = (uint64_t)1 << i;
            agent->packings[i] = takes ? attempt->packing : agent->packings[i];
            *used = takes ? *used + parts : *used - parts;
            agent->used_gpus =
                *used > 0 ? agent->used_gpus | bit : agent->used_gpus & ~bit;
        }
    }
}

void engine_warn_busy_gpu(const struct attempt *attempt, struct effects *effects)
{
    struct sweep *sweep = attempt->trial->sweep;
    uint64_t busy = attempt->gpu_mask & avoided_as_busy(attempt->agent);
    if (busy != 0 && !sweep->busy_gpu_warned) {
        sweep->busy_gpu_warned = true;
        engine_warn(effects, sweep->holder,
                    mem_printf("sweep '%s': no GPU is free, as other processes use "
                               "them; trials run on the emptiest, GPU %d of %s",
                               sweep->spec->name, __builtin_ctzll(busy),
                               attempt->agent->host));
    }
}
