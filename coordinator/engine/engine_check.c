/* SPDX-License-Identifier: Apache-2.0 */
/* engine_check.c – the invariants between sweeps, trials, attempts and agents.
 * Owns nothing. Counts everything again from the ground and compares with the books.
 * Aborts at the first difference: for tests and the simulation, after every step.
 */
#include <string.h>

#include "base/assert.h"
#include "base/compiler.h"
#include "coordinator/engine/agents/agents.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/engine_state.h"
#include "coordinator/engine/schedule/schedule.h"
#include "core/gpu_share.h"

/* What the books should say of one sweep. */
struct recount {
    uint32_t counts[TRIAL_STATE_NR];
    uint32_t live, occupying, load, waiting;
    uint32_t retried_open, retried_queued;
    uint32_t held, queue_outside;
    uint32_t runs_queued; /* further runs of trials */
};

static void check_attempt(const struct engine *engine, const struct attempt *attempt)
{
    const struct trial *trial = attempt->trial;
    ASSERT(trial->live == attempt);
    ASSERT(attempt->number == trial->newest);
    ASSERT(attempt->revision->number >= trial->revision->number);
    ASSERT(attempt->boot <= attempt->agent->boot);
    ASSERT(list_node_is_linked(&attempt->agent_node));
    ASSERT(map_u64_get(&engine->agents, attempt->agent->key) == attempt->agent);
    if (attempt->suspect) {
        ASSERT(trial->state == TRIAL_QUEUED);
    } else {
        ASSERT(trial->state == TRIAL_RUNNING);
    }
}

static bool has_open_run(const struct trial *trial)
{
    bool open = false;
    for (size_t i = 0; trial->runs != NULL && i < trial->runs->more.len; i++) {
        open = open || !trial_state_is_final(trial->runs->more.ptr[i]->state)
               || trial->runs->more.ptr[i]->move_waits > 0;
    }
    return open;
}

static void check_trial(const struct engine *engine,
                        const struct trial *trial,
                        struct recount *recount)
{
    recount->counts[trial->state] += trial->of == NULL ? 1u : 0u;
    recount->runs_queued += trial->of != NULL && trial->state == TRIAL_QUEUED ? 1u : 0u;
    recount->retried_open += trial->retried ? 1u : 0u;
    recount->retried_queued += trial->retried && trial->state == TRIAL_QUEUED ? 1u : 0u;
    ASSERT(list_node_is_linked(&trial->queue_node) == (trial->state == TRIAL_QUEUED));
    if (trial->past != NULL) {
        bool held = trial->past->held;
        recount->held += held ? 1u : 0u;
        ASSERT(trial->past->trial == trial);
        ASSERT(!held || (trial->state == TRIAL_QUEUED && trial->live == NULL));
        ASSERT(heap_node_is_queued(&trial->past->node) == held);
    }
    if (trial->joined != NULL && trial->joined->waits) {
        ASSERT(trial->state == TRIAL_QUEUED);
        recount->waiting++;
    }
    if (trial_state_is_final(trial->state)) {
        ASSERT(!trial->retried);
        ASSERT(trial->past == NULL);
        ASSERT(trial->live == NULL);
    }
    if (trial->state == TRIAL_RUNNING) {
        ASSERT(trial->live != NULL || has_open_run(trial)
               || trial->sweep->has_failed_repeats);
    }
    if (trial->state == TRIAL_FINISHED) {
        ASSERT(trial->has_value);
    }
    recount->queue_outside += trial->state == TRIAL_QUEUED && trial->outside != 0;
    if (trial->live != NULL) {
        check_attempt(engine, trial->live);
        if (!trial->live->suspect) {
            recount->live++;
            recount->occupying += trial->live->prefetch ? 0u : 1u;
            recount->load += trial->live->prefetch ? 0u : trial->live->size;
        }
    }
}

static void check_sweep(const struct engine *engine, const struct sweep *sweep)
{
    struct recount recount = {};
    uint32_t excluded = 0; /* of the finished trials */
    for (size_t i = 0; i < sweep->trials.len; i++) {
        const struct trial *trial = sweep->trials.ptr[i];
        excluded += trial->excluded && trial->state == TRIAL_FINISHED ? 1 : 0;
        ASSERT(trial->number == i);
        ASSERT(trial->sweep == sweep);
        check_trial(engine, trial, &recount);
        for (size_t k = 0; trial->runs != NULL && k < trial->runs->more.len; k++) {
            const struct trial *run = trial->runs->more.ptr[k];
            ASSERT(run->of == trial && run->runs == NULL);
            ASSERT(run->number == run_number(trial->number, (uint32_t)k + 2));
            check_trial(engine, run, &recount);
        }
    }
    for (size_t state = 0; state < TRIAL_STATE_NR; state++) {
        ASSERT(recount.counts[state] == sweep->counts[state]);
    }
    ASSERT(recount.queue_outside == sweep->queue_outside);
    ASSERT(sweep->revisions.len > 0 && sweep->spec == sweep_newest(sweep)->spec);
    ASSERT(sweep->queue.len + sweep->held.len
           == sweep->counts[TRIAL_QUEUED] + recount.runs_queued);
    ASSERT(recount.held == sweep->held.len);
    ASSERT(sweep->holds.len == sweep->held.len);
    ASSERT(sweep->waiting == recount.waiting);
    ASSERT(recount.live == sweep->live);
    ASSERT(recount.occupying == sweep->occupying);
    ASSERT(recount.load == sweep->load);
    ASSERT(recount.retried_open == sweep->retried_open);
    ASSERT(recount.retried_queued == sweep->retried_queued);
    for (size_t i = 1; i < sweep->pareto.len; i++) {
        ASSERT(sweep->pareto.ptr[i - 1] != sweep->pareto.ptr[i]);
    }
    ASSERT(sweep->failed_since <= sweep->ended_since);
    ASSERT(sweep->counts[TRIAL_FINISHED] == excluded || sweep->best != NULL);
}

static void count_gpu_parts(const struct attempt *attempt,
                            uint32_t parts[GPUS_PER_AGENT_MAX])
{
    for (unsigned i = 0; i < GPUS_PER_AGENT_MAX && attempt->gpu_mask >> i != 0; i++) {
        if ((attempt->gpu_mask >> i & 1) != 0) {
            parts[i] += attempt_gpu_parts(attempt);
            ASSERT(parts[i] <= GPU_PARTS);
        }
    }
}

static void check_agent(const struct engine *engine, const struct agent *agent)
{
    uint32_t slots = 0;
    uint32_t whole = 0;
    uint32_t prefetched = 0;
    uint64_t gpus = 0;
    uint32_t parts[GPUS_PER_AGENT_MAX] = {};
    uint64_t cpus = 0;
    uint64_t memory = 0;
    LIST_FOREACH (node, &agent->attempts) {
        const struct attempt *attempt = container_of(node, struct attempt, agent_node);
        ASSERT(attempt->agent == agent);
        if (attempt->suspect) {
            continue;
        }
        if (attempt->prefetch) {
            prefetched++;
            continue;
        }
        slots++;
        whole += attempt->revision->spec->run.resources.nodes > 1 ? 1 : 0;
        cpus += attempt->revision->spec->run.resources.cpus;
        memory += attempt->revision->spec->run.resources.memory_bytes;
        count_gpu_parts(attempt, parts);
        gpus |= attempt->gpu_mask;
    }
    ASSERT(agent->used_slots == slots);
    ASSERT(agent->used_whole == whole);
    ASSERT(agent->used_cpus == cpus);
    ASSERT(agent->used_memory == memory);
    ASSERT(agent->prefetched == prefetched);
    ASSERT(agent->used_gpus == gpus);
    ASSERT(memcmp(agent->used_gpu_parts, parts, sizeof parts) == 0);
    ASSERT(agent->node->failures.len <= PLACE_FAILURES_MAX);
    ASSERT(list_node_is_linked(&agent->node->watched_node)
           || !(agent->drained || agent_is_avoided(agent)
                || agent->node->failures.len > 0));
    for (size_t i = 0; i < agent->node->failures.len; i++) {
        const struct failure *failure = &agent->node->failures.ptr[i];
        ASSERT(failure->attempt <= failure->trial->attempts);
        ASSERT(trial_failed_on(failure->trial, agent->node));
    }
    ASSERT(agent->expected == heap_node_is_queued(&agent->lease_node));
    ASSERT(agent->peer == 0 || map_u64_get(&engine->peers, agent->peer) == agent);
}

/* What is noted of a sweep must be true as long as it is not stirred. */
static void check_standing(const struct engine *engine, size_t i)
{
    const struct sweep *sweep = engine->active.ptr[i];
    const struct sweep_snapshot *at = &engine->snapshots.ptr[i];
    ASSERT(sweep->at == i);
    ASSERT(i == 0 || engine->active.ptr[i - 1]->key < sweep->key);
    if (!at->dirty) {
        ASSERT(at->occupying == sweep->occupying);
        ASSERT(!heap_node_is_queued(&sweep->gives_node)
               || sweep->gives_node.key <= sweep_turn_key(engine, sweep));
        ASSERT(sweep->promised == 0);
        ASSERT(!heap_node_is_queued(&sweep->asks_node)
               || sweep->asks_node.key
                      == (int64_t)sweep->queue.len - (int64_t)sweep->waiting);
        ASSERT(at->odd == list_node_is_linked(&sweep->odd_node));
        ASSERT(!at->blocked);
        ASSERT(at->keeps == (sweep->keeper != NULL || sweep->is_short));
    }
}

/* The index gives the same results as a visit of every agent. */
static void check_index(const struct engine *engine, const struct sweep *sweep)
{
    const struct agent *best = NULL;
    uint64_t best_room = 0;
    uint64_t all_room = 0;
    uint64_t slots = 0;
    bool on_demand = false;
    size_t pos = 0;
    void *item = NULL;
    while (map_u64_next(&engine->peers, &pos, NULL, &item)) {
        const struct agent *agent = item;
        uint64_t room = agent_room(engine, agent, sweep);
        uint64_t emptiness = agent_emptiness(agent, sweep, room);
        bool best_struck = best != NULL && agent_is_avoided(best);
        bool better = agent_is_avoided(agent) == best_struck ? emptiness > best_room
                                                             : best_struck;
        if (room > 0 && (best == NULL || better)) {
            best = agent;
            best_room = emptiness;
        }
        all_room += room;
        slots += agent_is_usable(agent) && !agent->quarantined ? agent->slots : 0;
        on_demand = on_demand || agent->only_sweep == sweep->key;
    }
    ASSERT(engine_emptiest(engine, sweep) == best);
    ASSERT(engine_room(engine, sweep) == all_room);
    ASSERT(engine_slots(engine) == slots);
    ASSERT(engine_has_on_demand(engine, sweep) == on_demand);
}

void engine_check(const struct engine *engine)
{
    size_t pos = 0;
    void *item = NULL;
    while (map_u64_next(&engine->sweeps, &pos, NULL, &item)) {
        check_sweep(engine, item);
    }
    pos = 0;
    while (map_u64_next(&engine->agents, &pos, NULL, &item)) {
        check_agent(engine, item);
    }
    ASSERT(engine->snapshots.len == engine->active.len);
    for (size_t i = 0; i < engine->active.len; i++) {
        check_standing(engine, i);
        check_index(engine, engine->active.ptr[i]);
    }
}
