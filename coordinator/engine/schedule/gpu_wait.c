/* SPDX-License-Identifier: Apache-2.0 */
/* gpu_wait.c – reruns trials that failed on a shared, busy or small GPU.
 *
 * A trial that fails beside another runs again alone, whatever its error is: the error
 * of a crowded GPU can be any, and can hit the innocent trial. One that runs out of
 * memory alone tries the largest GPU. Only then are its parameters at fault.
 *
 * Such a trial is held outside its sweep's queue (backoff.c), so it blocks no other. It
 * starts out of turn on a GPU of its own. Until one is idle, the least used one takes
 * no new trials. */
#include "coordinator/engine/schedule/schedule.h"

#include "base/base.h"
#include "base/minmax.h"
#include "coordinator/engine/agents/agents.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/trials/trials.h"

/* For neighbors that arrive again and again while the trial runs. */
#define GPU_WAITS_MAX 5u
/* Waiting trials beyond one for each result; about what samplers draw at random. */
#define BACKLOG_MAX 8u
/* GPUs that differ by less are equally large. A busy one is worth another attempt with
 * half as much memory again, plus this. */
#define MORE_MIB 1024u
/* Between checks of a wait that is past its time limit. */
#define RECHECK_MS ((int64_t)60 * MS_PER_S)

/* The agent's devices that the trial could run on once they are idle. */
static uint64_t gpus_for(const struct engine *engine,
                         const struct agent *agent,
                         const struct trial *trial)
{
    const struct resources *need = &trial_file(trial)->spec->run.resources;
    return agent_could(agent, need) && !agent_rests(engine, agent, trial->sweep)
               ? agent_open_gpus(agent, need->gpus, trial_failed_gpus(trial, agent))
               : 0;
}

/* A device with less free memory is smaller than the largest that the trial can get. */
static uint32_t large_mib(const struct engine *engine, const struct trial *trial)
{
    uint32_t count = trial_file(trial)->spec->run.resources.gpus;
    uint32_t most = MORE_MIB;
    for (size_t i = 0; i < engine->leases.len; i++) {
        const struct agent *agent =
            container_of(engine->leases.nodes[i], struct agent, lease_node);
        uint32_t mib = agent_free_mib(agent, gpus_for(engine, agent, trial), count);
        most = MAX_OF(most, mib);
    }
    return most - MORE_MIB;
}

bool attempt_may_await_gpu(const struct attempt *attempt, const struct rec_ended *ended)
{
    return ended->gpu_was_shared
           || (attempt->gpu_mask != 0 && attempt->trial->gpu_waits < GPU_WAITS_MAX
               && sweep_repeats_failures(attempt->trial->sweep));
}

void attempt_judge_gpu(const struct engine *engine,
                       const struct attempt *attempt,
                       bool lacks_result,
                       bool has_diverged,
                       struct rec_ended *ended)
{
    ended->gpu_out_of_memory &= ended->end == END_FAILED || lacks_result;
    bool has_failed =
        ended->end == END_FAILED || ended->end == END_OOM || ended->end == END_TIMEOUT
        || ended->gpu_out_of_memory
        || (lacks_result && !has_diverged && attempt->stop != STOP_PRUNED);
    if (!has_failed || ended->unprepared || attempt->lacked_space
        || (ended->log_actions & LOG_EXCLUDE_AGENT) != 0) {
        return;
    }
    if (attempt->has_shared_gpu) {
        ended->gpu_was_shared = attempt->packing != nullptr
                                || sweep_repeats_failures(attempt->trial->sweep);
    } else if (ended->gpu_out_of_memory && !ended->gpu_was_busy
               && attempt_may_await_gpu(attempt, ended)) {
        uint64_t gpus = ended->gpu_mask != 0 ? ended->gpu_mask : attempt->gpu_mask;
        uint32_t mib = agent_free_mib(attempt->agent, gpus, gpus_in(gpus));
        ended->gpu_was_small = mib > 0 && mib < large_mib(engine, attempt->trial);
    }
    /* Rules of `on_log` apply to the attempt that has a GPU of its own. */
    ended->log_actions = ended->gpu_was_shared ? 0 : ended->log_actions;
}

const char *gpu_excuse(const struct rec_ended *ended)
{
    if (ended->gpu_was_small) {
        return "out of memory on a small GPU";
    }
    if (ended->gpu_out_of_memory) {
        return "out of memory on a shared GPU";
    }
    return ended->gpu_was_shared ? "failed on a shared GPU" : "";
}

void trial_await_gpu(struct engine *engine,
                     struct trial *trial,
                     enum gpu_need need,
                     uint32_t free_mib,
                     struct wall since)
{
    trial->gpu_waits = (uint8_t)MIN_OF(trial->gpu_waits + 1u, GPU_WAITS_MAX);
    past_hold_for(engine, trial, need, since,
                  (int64_t)GPU_WAIT_MINUTES * 60 * MS_PER_S);
    trial->past->free_mib = free_mib;
    for (size_t i = 0; i < engine->gpu_waiters.len; i++) {
        if (engine->gpu_waiters.ptr[i] == trial->sweep->key) {
            return;
        }
    }
    vec_push(&engine->gpu_waiters, trial->sweep->key);
}

size_t sweep_awaiting(const struct sweep *sweep, enum gpu_need need)
{
    size_t count = 0;
    LIST_FOREACH (link, &sweep->held) {
        count += container_of(link, struct trial, queue_node)->past->awaits == need;
    }
    return count;
}

bool sweep_has_gpu_backlog(const struct sweep *sweep)
{
    size_t limit =
        BACKLOG_MAX + sweep->counts[TRIAL_FINISHED] + sweep->counts[TRIAL_PRUNED];
    return sweep->held.len >= limit && sweep->spec->run.resources.gpus > 0
           && (sweep_awaiting(sweep, GPU_LARGEST) >= limit
               || (sweep->spec->sampler->learns
                   && sweep_awaiting(sweep, GPU_FREE) >= limit));
}

static uint64_t gpus_below(const struct agent *agent, uint64_t mib)
{
    uint64_t below = 0;
    for (unsigned i = 0; i < GPUS_PER_AGENT_MAX; i++) {
        below |= (uint64_t)(agent->gpu_load.free_mib[i] < mib) << i;
    }
    return below;
}

static uint64_t gpus_too_full(const struct agent *agent, const struct trial *trial)
{
    uint64_t enough_mib = (uint64_t)trial->past->free_mib * 3 / 2 + MORE_MIB;
    return gpus_below(agent, enough_mib) & agent->gpu_load.busy;
}

struct offer {
    struct agent *agent; /* NULL: none */
    uint64_t gpus;
    bool is_ready; /* the trial can start there now */
};

/* The agent with the trial's checkpoint comes first, then one that is ready. */
static struct offer
find_offer(const struct engine *engine, const struct trial *trial, enum gpu_need need)
{
    const struct resources *resources = &trial_file(trial)->spec->run.resources;
    struct offer best = { .agent = NULL };
    uint32_t least_mib = need == GPU_LARGEST ? large_mib(engine, trial) : 0;
    for (size_t i = 0; i < engine->leases.len; i++) {
        struct agent *agent =
            container_of(engine->leases.nodes[i], struct agent, lease_node);
        uint64_t among = gpus_for(engine, agent, trial);
        among &= ~agent->gpus_reserved & ~gpus_below(agent, least_mib)
                 & ~(need == GPU_FREE ? gpus_too_full(agent, trial) : 0);
        /* The GPUs that it has moved away from may be free because they are broken. */
        if (need == GPU_FREE && trial->moves > 0) {
            among &= ~trial_failed_gpus(trial, agent);
        }
        if (gpus_in(among) < resources->gpus) {
            continue;
        }
        struct offer offer = {
            .agent = agent, .gpus = agent_least_used_gpus(agent, among, resources->gpus)
        };
        offer.is_ready = (offer.gpus & agent->used_gpus) == 0
                         && engine_may_assign(engine, trial, agent, offer.gpus);
        if (agent == trial_holder(trial)) {
            return offer;
        }
        /* By key, so that the same GPU drains in every step. */
        if (best.agent == NULL
            || (offer.is_ready != best.is_ready ? offer.is_ready
                                                : agent->key < best.agent->key)) {
            best = offer;
        }
    }
    return best;
}

static void release_gpus(struct engine *engine)
{
    while (engine->gpu_reservers.len > 0) {
        struct agent *agent = vec_pop(&engine->gpu_reservers);
        agent->gpus_reserved = 0;
        agent_reindex(agent);
    }
}

static void warn_of_wait(const struct trial *trial, struct effects *effects)
{
    struct sweep *sweep = trial->sweep;
    if (trial->past->awaits == GPU_FREE && !sweep->gpu_wait_warned) {
        sweep->gpu_wait_warned = true;
        engine_warn(
            effects, sweep->holder,
            mem_printf(
                "sweep '%s': a trial ran out of memory on a GPU that other processes "
                "use; such trials wait up to %d minutes for a free GPU; to give up on "
                "this one, run winnow stop %s/%u",
                sweep->spec->name, GPU_WAIT_MINUTES, sweep->spec->name,
                (trial->of != NULL ? trial->of : trial)->number));
    }
}

static void place_waiters(struct engine *engine,
                          struct sweep *sweep,
                          enum gpu_need need,
                          struct effects *effects)
{
    LIST_FOREACH_SAFE (link, next, &sweep->held) {
        struct trial *trial = container_of(link, struct trial, queue_node);
        if (trial->past->awaits != need || !sweep_may_run(engine, sweep)
            || !sweep_below_parallel(sweep) || !trial_is_in_budget(trial)) {
            continue;
        }
        struct offer offer = find_offer(engine, trial, need);
        if (offer.is_ready) {
            engine_assign(engine, trial, offer.agent, offer.gpus, effects);
            continue;
        }
        warn_of_wait(trial, effects);
        if (offer.agent == NULL) {
            continue;
        }
        /* Idle GPUs may be what another sweep's reservation is waiting for. */
        if ((offer.gpus & offer.agent->used_gpus) == 0) {
            continue;
        }
        offer.agent->gpus_reserved |= offer.gpus;
        agent_reindex(offer.agent);
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&engine->gpu_reservers, offer.agent);
    }
}

void engine_place_gpu_waiters(struct engine *engine, struct effects *effects)
{
    size_t kept = 0;
    release_gpus(engine);
    for (size_t i = 0; i < engine->gpu_waiters.len; i++) {
        struct sweep *sweep = engine_sweep(engine, engine->gpu_waiters.ptr[i]);
        if (sweep != NULL && sweep->held.len > 0) {
            engine->gpu_waiters.ptr[kept++] = sweep->key;
            place_waiters(engine, sweep, GPU_LARGEST, effects);
            place_waiters(engine, sweep, GPU_FREE, effects);
            place_waiters(engine, sweep, GPU_WHOLE, effects);
        }
    }
    engine->gpu_waiters.len = kept;
}

void engine_expire_gpu_wait(struct engine *engine,
                            struct trial *trial,
                            struct effects *effects)
{
    release_gpus(engine);
    if (sweep_may_run(engine, trial->sweep)
        && find_offer(engine, trial, trial->past->awaits).agent == NULL
        && find_offer(engine, trial, GPU_ANY).agent != NULL) {
        AUTO_FREE char *cause =
            mem_printf("out of memory on a GPU that other processes use, and no GPU "
                       "became free within %d minutes",
                       GPU_WAIT_MINUTES);
        engine_fail_queued(engine, trial, cause, effects);
    } else {
        heap_update(&trial->sweep->holds, &trial->past->node,
                    mono_add_ms(engine->now, RECHECK_MS).ns);
    }
}
