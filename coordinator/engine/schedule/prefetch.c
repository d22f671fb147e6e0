/* SPDX-License-Identifier: Apache-2.0 */
/* prefetch.c – attempts that wait at their agents, so that short trials follow each
 * other without a round trip.
 *
 * An agent may hold one for each slot in use: it starts in place of one of the same
 * sweep that ends there, without asking. That would let a sweep keep its slots for
 * ever, so prefetching is done only while a single sweep has work, and called back when
 * a second one comes. No trial waits at an agent while another could start it. */
#include "coordinator/engine/schedule/schedule.h"

#include "base/minmax.h"
#include "base/num.h"
#include "coordinator/engine/agents/agents.h"
#include "coordinator/engine/engine_sweep.h"
#include "coordinator/engine/trials/in_place.h"
#include "coordinator/engine/trials/trials.h"

/* Not where the next trial depends on results, and not before one has finished: a sweep
 * that cannot work should stop with few begun.
 * Not above `parallel` either, where adopted attempts can bring it: prefetching hands
 * places on, so it would stay there. For that reason a trial that is to move to a
 * second node would never get a slot. */
static bool may_prefetch(const struct engine *engine, const struct sweep *sweep)
{
    uint32_t parallel = sweep->spec->run.parallel;
    return sweep->counts[TRIAL_FINISHED] > 0 && sweep->server == NULL
           && engine->moves_waiting == 0 && !sweep->spec->sampler->learns
           && !sweep_promotes(sweep) && sweep->spec->run.resources.gpus == 0
           && sweep->spec->run.resources.nodes == 1
           && (parallel == 0 || sweep->occupying <= parallel)
           && sweep_overlap(sweep) == OVERLAP_ALLOWED
           && !user_is_above(engine, sweep->user);
}

/* Attempts of the sweep that run at the agent, less those that wait there already. One
 * that waits takes over the room of whichever ends first, so all must need the same.
 * None beside another sweep: it would be recalled for the slot which that one frees. */
static uint32_t prefetch_room(const struct agent *agent, const struct sweep *sweep)
{
    uint32_t running = 0;
    uint32_t waiting = 0;
    const struct resources *need = sweep_next_needs(sweep);
    LIST_FOREACH (node, &agent->attempts) {
        const struct attempt *attempt = container_of(node, struct attempt, agent_node);
        if (!attempt->suspect) {
            if (attempt->trial->sweep != sweep
                || !same_needs(&attempt->revision->spec->run.resources, need)) {
                return 0;
            }
            waiting += attempt->prefetch ? 1u : 0u;
            running += attempt->prefetch ? 0u : 1u;
        }
    }
    return running > waiting ? running - waiting : 0;
}

/* The last trials would mostly be recalled for whichever other agent is free first. */
static bool is_near_end(const struct engine *engine,
                        const struct sweep *sweep,
                        const struct agent *agent)
{
    uint64_t elsewhere = engine_slots(engine) - agent->entry.slots;
    uint64_t wants = sweep_wants(engine, sweep);
    return wants <= elsewhere && sweep->queue.len + wants <= elsewhere;
}

/* Only agents that changed since their last visit can have new prefetch room, unless
 * the sweep or its needs are different now. */
static struct agent *next_to_prefetch(struct engine *engine, const struct sweep *sweep)
{
    const struct resources *need = sweep_next_needs(sweep);
    if (list_is_empty(&sweep->queue) || !sweep_may_run(engine, sweep)) {
        return NULL;
    }
    if (engine->prefetch_sweep != sweep->key
        || !same_needs(&engine->prefetch_needs, need)) {
        size_t pos = 0;
        void *agent = NULL;
        engine->prefetch_sweep = sweep->key;
        engine->prefetch_needs = *need;
        while (map_u64_next(&engine->peers, &pos, NULL, &agent)) {
            agent_revisit(agent, VISIT_PREFETCH);
        }
    }
    return engine_next_visit(engine, VISIT_PREFETCH);
}

/* Returns false if the agent has prefetch room that could not be filled now. */
static bool prefetch_at(struct engine *engine,
                        struct sweep *sweep,
                        struct agent *agent,
                        struct effects *effects)
{
    if (!agent_is_usable(agent) || agent_is_avoided(agent)
        || agent->prefetched >= agent->slots || agent->used_slots > agent->slots) {
        return true;
    }
    uint32_t room = prefetch_room(agent, sweep);
    const struct resources *need = sweep_next_needs(sweep);
    if (!agent_has_time(engine, agent, sweep, 2)) {
        return true;
    }
    if (agent_rests(engine, agent, sweep)) {
        return room == 0;
    }
    /* A trial that is given up instead may have paused the sweep. */
    for (; room > 0 && sweep_may_run(engine, sweep); room--) {
        if (is_near_end(engine, sweep, agent)) {
            return true;
        }
        struct trial *trial = sweep_first_queued_for(engine, sweep, agent);
        /* A silent agent may return before this one has a free slot. */
        if (trial == NULL || trial->live != NULL
            || !same_needs(sweep_next_needs(sweep), need)) {
            break;
        }
        engine_assign_prefetched(engine, trial, agent, effects);
    }
    return room == 0;
}

static void
fill_prefetch(struct engine *engine, struct sweep *sweep, struct effects *effects)
{
    AUTO_VEC VEC(struct agent *) unfilled = {};
    struct agent *agent = NULL;
    bool local =
        sweep->spec->run.checkpoint == CHECKPOINT_LOCAL
        || (sweep->spec->run.checkpoint == CHECKPOINT_AUTO && !sweep->saves_in_home);
    while ((agent = next_to_prefetch(engine, sweep)) != NULL) {
        if (prefetch_at(engine, sweep, agent, effects)) {
            continue;
        }
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&unfilled, agent);
        /* Without local checkpoints the queue is the same for every agent. */
        if (!local && sweep_first_queued_for(engine, sweep, agent) == NULL) {
            break;
        }
    }
    for (size_t i = 0; i < unfilled.len; i++) {
        agent_revisit(unfilled.ptr[i], VISIT_PREFETCH);
    }
}

void engine_recall_prefetched(struct engine *engine,
                              const char *cause,
                              struct effects *effects)
{
    const struct agent *agent = NULL;
    while ((agent = engine_next_visit(engine, VISIT_RECALL)) != NULL) {
        LIST_FOREACH (node, &agent->attempts) {
            struct attempt *attempt = container_of(node, struct attempt, agent_node);
            if (attempt->prefetch && attempt->stop == STOP_NONE) {
                engine_stop_attempt(engine, attempt, STOP_RECALLED, cause, effects);
            }
        }
    }
}

/* Slots that are free after dispatching, and that no new trial will take. */
static uint64_t idle_slots(struct engine *engine, const struct sweep *sweep)
{
    if (!sweep_may_run(engine, sweep) || sweep_wants(engine, sweep) > 0) {
        return 0;
    }
    const struct agent *agent = engine_emptiest_in_time(engine, sweep);
    return agent != NULL && !agent_is_avoided(agent)
               ? MIN_OF(engine_room(engine, sweep), sweep_slots_left(engine, sweep))
               : 0;
}

/* A trial with a local checkpoint is better off where that is. */
static bool could_start_elsewhere(const struct attempt *attempt,
                                  const struct sweep *sweep)
{
    return attempt->trial->sweep == sweep && attempt->prefetch && !attempt->suspect
           && trial_holder(attempt->trial) == NULL
           && same_needs(&attempt->revision->spec->run.resources,
                         sweep_next_needs(sweep));
}

static void recall_for_idle(struct engine *engine,
                            const struct sweep *sweep,
                            struct effects *effects)
{
    uint64_t idle = idle_slots(engine, sweep);
    AUTO_VEC VEC(struct attempt *) waiting = {};
    size_t pos = 0;
    void *item = NULL;
    while (idle > 0 && map_u64_next(&engine->peers, &pos, NULL, &item)) {
        const struct agent *agent = item;
        LIST_FOREACH (node, &agent->attempts) {
            struct attempt *attempt = container_of(node, struct attempt, agent_node);
            if (could_start_elsewhere(attempt, sweep) && attempt->stop == STOP_NONE) {
                /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
                vec_push(&waiting, attempt);
            } else if (could_start_elsewhere(attempt, sweep) && idle > 0) {
                idle--; /* it is on its way back */
            }
        }
    }
    for (size_t i = 0; i < waiting.len && i < idle; i++) {
        engine_stop_attempt(engine, waiting.ptr[i], STOP_RECALLED,
                            "another agent is free", effects);
    }
}

void engine_prefetch(struct engine *engine, struct effects *effects)
{
    struct sweep *worker = engine_worker(engine);
    if (worker != NULL && may_prefetch(engine, worker)) {
        fill_prefetch(engine, worker, effects);
    } else if (engine->works > 1) {
        engine_recall_prefetched(engine, "another sweep wants the slot", effects);
    }
    for (size_t i = engine->prefetchers.len; i-- > 0;) {
        struct sweep *sweep = engine_sweep(engine, engine->prefetchers.ptr[i]);
        if (sweep != NULL && sweep->live > sweep->occupying) {
            recall_for_idle(engine, sweep, effects);
            continue;
        }
        if (sweep != NULL) {
            sweep->is_prefetcher = false;
        }
        vec_remove_at(&engine->prefetchers, i);
    }
}
