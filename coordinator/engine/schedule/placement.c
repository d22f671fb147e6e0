/* SPDX-License-Identifier: Apache-2.0 */
/* placement.c – computes the free capacity of agents, and reserves it for large trials.
 *
 * Small trials that finish one at a time never free enough resources for a large one. A
 * sweep that has work, holds no slot and fits on no agent therefore waits for one lease
 * period. Then an agent that could run it starts a reservation: until the trial has
 * started, other sweeps get only what still leaves enough for it. The reservation
 * covers one attempt of a sweep that has none, so the sweep makes progress without
 * displacing others.
 *
 * Steps do not visit all agents. An ordinary agent's capacity depends only on what an
 * attempt needs, so the index keeps one ranking of these agents for each kind of needs,
 * built on first use and updated when an agent changes. The few special agents, whose
 * capacity also depends on the sweep or the time, are in a list and are evaluated on
 * every query. Only reserved sweeps, those with secrets and packed ones visit all. */
#include "coordinator/engine/schedule/schedule.h"

#include <math.h>

#include "base/base.h"
#include "base/minmax.h"
#include "base/priority_set.h"
#include "coordinator/engine/agents/agents.h"
#include "coordinator/engine/apply/apply.h"
#include "core/gpu_share.h"

/* ---- needs ---- */

uint32_t gpus_in(uint64_t mask)
{
    uint32_t n = 0;
    for (; mask != 0; mask &= mask - 1) {
        n++;
    }
    return n;
}

/* A trial beyond the budget must not hold up the repeats that would end the sweep. */
static struct trial *queue_head(const struct sweep *sweep)
{
    LIST_FOREACH (link, &sweep->queue) {
        struct trial *trial = container_of(link, struct trial, queue_node);
        if (trial_is_in_budget(trial)) {
            return trial;
        }
    }
    struct list_node *node = list_first(&sweep->queue);
    ASSERT(node != NULL);
    return container_of(node, struct trial, queue_node);
}

const struct resources *sweep_next_needs(const struct sweep *sweep)
{
    return list_is_empty(&sweep->queue)
               ? &sweep->spec->run.resources
               : &trial_file(queue_head(sweep))->spec->run.resources;
}

bool same_needs(const struct resources *a, const struct resources *b)
{
    return a->cpus == b->cpus && a->gpus == b->gpus && a->gpu_share == b->gpu_share
           && a->memory_bytes == b->memory_bytes && a->nodes == b->nodes;
}

bool agent_is_leaving(const struct agent *agent)
{
    return agent->leaving || agent->drained;
}

bool agent_is_usable(const struct agent *agent)
{
    return agent->peer != 0 && !agent_is_leaving(agent) && agent->only_sweep == 0;
}

bool agent_could(const struct agent *agent, const struct resources *need)
{
    return agent_is_usable(agent) && agent->cpus >= need->cpus
           && agent->memory_bytes >= need->memory_bytes
           && gpus_in(agent->gpu_mask) >= need->gpus && agent->nodes >= need->nodes;
}

/* ---- room ---- */

/* The part of `slots` that is used of `all`, rounded up. */
static uint64_t slots_of(uint64_t slots, uint64_t used, uint64_t all)
{
    double part = all > used ? (double)used / (double)all : 1.0;
    return used > 0 ? (uint64_t)ceil((double)slots * part) : 0;
}

uint32_t agent_slots_for(const struct agent *agent, const struct resources *need)
{
    if (need->nodes > 1) { /* after a restart nothing is known of it until it speaks */
        return MAX_OF(agent->slots, 1);
    }
    uint64_t by_cpus = slots_of(agent->slots, need->cpus, agent->cpus);
    uint64_t by_memory =
        slots_of(agent->slots, need->memory_bytes, agent->memory_bytes);
    uint64_t slots = MAX_OF(by_cpus, by_memory);
    return slots > 1 ? (uint32_t)slots : 1;
}

static uint64_t left_of(uint64_t all, uint64_t used, uint64_t kept)
{
    return all > used && all - used > kept ? all - used - kept : 0;
}

/* Attempts with these needs that fit beside those that run, and beside the room that is
 * kept for another sweep's attempt (`keeps`; NULL: none). */
static uint64_t room_beside(const struct agent *agent,
                            const struct resources *need,
                            const struct packing *packing,
                            const struct resources *keeps)
{
    if (agent_is_leaving(agent) || agent->used_whole > 0) {
        return 0;
    }
    bool shares = keeps != NULL;
    struct resources kept = shares ? *keeps : (struct resources){};
    uint64_t room = left_of(agent->slots, agent->used_slots, shares ? 1 : 0);
    if (need->nodes > 1 || (shares && kept.nodes > 1)) { /* all of it, or nothing */
        bool whole = !shares && agent->used_slots == 0 && agent->prefetched == 0;
        room = whole && agent->nodes >= need->nodes ? 1 : 0;
    }
    /* A quarantined agent is chosen last: for a probe, or when no other can run the
     * trial. */
    room = agent->quarantined ? MIN_OF(room, 1) : room;
    if (need->cpus > 0) {
        uint64_t left = left_of(agent->cpus, agent->used_cpus, kept.cpus);
        room = MIN_OF(room, left / need->cpus);
    }
    if (need->memory_bytes > 0) {
        uint64_t left =
            left_of(agent->memory_bytes, agent->used_memory, kept.memory_bytes);
        room = MIN_OF(room, left / need->memory_bytes);
    }
    if (need->gpus > 0) {
        room = MIN_OF(room,
                      agent_gpu_room(agent, need, packing,
                                     agent_open_gpus(agent, need->gpus, 0), kept.gpus));
    }
    return room;
}

uint64_t agent_room_for(const struct agent *agent,
                        const struct sweep *sweep,
                        const struct resources *need)
{
    bool shares = agent->keeps_for != NULL && agent->keeps_for != sweep
                  && agent->keeps_for->spec->run.priority >= sweep->spec->run.priority;
    const struct resources *keeps = shares ? sweep_next_needs(agent->keeps_for) : NULL;
    const struct packing *packing = sweep_packing(sweep, need);
    if (shares && packing != nullptr
        && packing == sweep_packing(agent->keeps_for, keeps)
        && same_needs(need, keeps)) {
        keeps = NULL; /* cells of one matrix share their GPUs */
    }
    return room_beside(agent, need, packing, keeps);
}

uint64_t agent_room(const struct engine *engine,
                    const struct agent *agent,
                    const struct sweep *sweep)
{
    if (agent->only_sweep != 0) {
        return agent->only_sweep == sweep->key && agent->peer != 0 ? agent->wanted : 0;
    }
    if (sweep->spec->command == NULL) {
        return 0; /* made to be asked for points: there is nothing to run */
    }
    if (agent->peer == 0 || agent->used_slots >= agent->slots
        || agent_rests(engine, agent, sweep)) {
        return 0;
    }
    return agent_room_for(agent, sweep, sweep_next_needs(sweep));
}

void agent_take_room(struct agent *agent, const struct attempt *attempt)
{
    const struct resources *need = &attempt->revision->spec->run.resources;
    if (attempt->prefetch) {
        agent->prefetched++;
    } else {
        agent->used_slots++;
        agent->used_whole += need->nodes > 1 ? 1 : 0;
        agent->used_cpus += need->cpus;
        agent->used_memory += need->memory_bytes;
        agent_count_gpus(agent, attempt, true);
    }
    agent_reindex(agent);
}

void agent_give_room(struct agent *agent, const struct attempt *attempt)
{
    const struct resources *need = &attempt->revision->spec->run.resources;
    if (attempt->prefetch) {
        ASSERT(agent->prefetched > 0);
        agent->prefetched--;
        agent_reindex(agent);
        return;
    }
    ASSERT(agent->used_slots > 0);
    ASSERT(agent->used_cpus >= need->cpus);
    ASSERT(agent->used_memory >= need->memory_bytes);
    agent->used_slots--;
    agent->used_whole -= need->nodes > 1 ? 1 : 0;
    agent->used_cpus -= need->cpus;
    agent->used_memory -= need->memory_bytes;
    agent_count_gpus(agent, attempt, false);
    agent_reindex(agent);
}

/* ---- the index ---- */

/* Updates that a ranking survives without a query, beyond one for each agent: after so
 * many, building it again is no more work than they were. */
#define IDLE_UPDATES_MIN 64u

enum rank_by {
    RANK_ROOM,   /* ordinary agents with room for `need`, the emptiest first */
    RANK_WANTED, /* agents that work on demand for `sweep`, likewise */
    RANK_LOAD    /* ordinary agents big enough for `need`, the least busy first */
};

struct rank_query {
    enum rank_by by;
    struct resources need;
    uint32_t sweep;
};

struct ranked_agents {
    struct rank_query query;
    struct priority_set ranking; /* weights are room */
    size_t idle_updates;         /* since the last query */
};

struct agent_index {
    struct map_u64 rankings;  /* hash of a query → struct ranked_agents */
    struct map_u64 on_demand; /* sweep key → size_t: agents that work only for it */
    struct list special;      /* agents that are in no ranking */
    struct heap visits[VISIT_NR];
    uint64_t slots;
    uint64_t last_order;
    size_t len; /* agents */
};

static bool agent_is_special(const struct agent *agent)
{
    return agent->only_sweep == 0
           && (agent_is_avoided(agent) || agent->keeps_for != NULL
               || agent->unprepared > 0 || agent->owner != NULL || agent->group != 0
               || agent->is_late || agent->gpu_load.busy != 0);
}

/* Smaller is better. Room is at most an agent's slots, so it fits in 32 bits. */
static int64_t room_key(const struct agent *agent, uint64_t room)
{
    return (agent_is_avoided(agent) ? (int64_t)1 << 32 : 0) - (int64_t)room;
}

static void rank_agent(struct ranked_agents *ranked, struct agent *agent)
{
    const struct rank_query *query = &ranked->query;
    uint64_t id = agent->entry.order;
    uint64_t room = 0;
    bool belongs = agent->only_sweep == query->sweep && !agent_is_special(agent);
    if (belongs && query->by != RANK_LOAD) {
        room = query->by == RANK_WANTED ? agent->wanted
                                        : room_beside(agent, &query->need, NULL, NULL);
    }
    if (room > 0) {
        priority_set_put(&ranked->ranking, id, agent, room_key(agent, room), room);
    } else if (belongs && query->by == RANK_LOAD && agent_could(agent, &query->need)) {
        priority_set_put(&ranked->ranking, id, agent, agent->used_slots, 0);
    } else {
        priority_set_remove(&ranked->ranking, id);
    }
}

static void ranked_destroy(struct ranked_agents *ranked)
{
    if (ranked != NULL) {
        priority_set_fini(&ranked->ranking);
        mem_free(ranked);
    }
}

static uint64_t query_hash(const struct rank_query *query)
{
    const uint64_t prime = 0x9e3779b97f4a7c15u;
    const struct resources *need = &query->need;
    uint64_t hash = (need->memory_bytes * prime + need->cpus) * prime
                    + gpu_amount(need->gpus, need->gpu_share);
    return ((hash * prime + need->nodes) * prime + query->sweep) * prime + query->by;
}

/* Valid until the next query or change of an agent. The index is a cache, so a query
 * may change it although the engine is const. */
static const struct priority_set *ranking_for(const struct engine *engine,
                                              struct rank_query query)
{
    struct map_u64 *rankings = &engine->index->rankings;
    uint64_t hash = query_hash(&query);
    struct ranked_agents *ranked = map_u64_get(rankings, hash);
    if (ranked == NULL || ranked->query.by != query.by
        || ranked->query.sweep != query.sweep
        || !same_needs(&ranked->query.need, &query.need)) {
        size_t pos = 0;
        void *agent = NULL;
        ranked = mem_alloc(sizeof *ranked);
        ranked->query = query;
        ranked_destroy(map_u64_set(rankings, hash, ranked));
        while (map_u64_next(&engine->peers, &pos, NULL, &agent)) {
            rank_agent(ranked, agent);
        }
    }
    ranked->idle_updates = 0;
    return &ranked->ranking;
}

static void update_rankings(struct agent_index *index, struct agent *agent)
{
    size_t pos = 0;
    uint64_t hash = 0;
    void *item = NULL;
    while (map_u64_next(&index->rankings, &pos, &hash, &item)) {
        struct ranked_agents *ranked = item;
        if (++ranked->idle_updates > index->len + IDLE_UPDATES_MIN) {
            ranked_destroy(map_u64_del(&index->rankings, hash));
        } else {
            rank_agent(ranked, agent);
        }
    }
}

struct agent_index *agent_index_create(void)
{
    struct agent_index *index = mem_alloc(sizeof *index);
    list_init(&index->special);
    return index;
}

void agent_index_destroy(struct agent_index *index)
{
    size_t pos = 0;
    void *item = NULL;
    while (map_u64_next(&index->rankings, &pos, NULL, &item)) {
        ranked_destroy(item);
    }
    pos = 0;
    while (map_u64_next(&index->on_demand, &pos, NULL, &item)) {
        mem_free(item);
    }
    for (size_t i = 0; i < VISIT_NR; i++) {
        heap_fini(&index->visits[i]);
    }
    map_u64_fini(&index->rankings);
    map_u64_fini(&index->on_demand);
    mem_free(index);
}

void agent_index_add(struct agent_index *index, struct agent *agent)
{
    ASSERT(agent->entry.index == NULL);
    agent->entry = (struct agent_entry){ .index = index, .order = ++index->last_order };
    index->len++;
    if (agent->only_sweep != 0) {
        size_t *count = map_u64_get(&index->on_demand, agent->only_sweep);
        count = count != NULL ? count : mem_alloc(sizeof *count);
        (*count)++;
        map_u64_set(&index->on_demand, agent->only_sweep, count);
    }
    agent_reindex(agent);
}

void agent_index_remove(struct agent *agent)
{
    struct agent_entry *entry = &agent->entry;
    struct agent_index *index = entry->index;
    size_t *count = map_u64_get(&index->on_demand, agent->only_sweep);
    size_t pos = 0;
    void *item = NULL;
    if (count != NULL && --*count == 0) {
        mem_free(map_u64_del(&index->on_demand, agent->only_sweep));
    }
    while (map_u64_next(&index->rankings, &pos, NULL, &item)) {
        priority_set_remove(&((struct ranked_agents *)item)->ranking, entry->order);
    }
    if (list_node_is_linked(&entry->special_node)) {
        list_remove(&index->special, &entry->special_node);
    }
    for (size_t i = 0; i < VISIT_NR; i++) {
        if (heap_node_is_queued(&entry->visit_nodes[i])) {
            heap_remove(&index->visits[i], &entry->visit_nodes[i]);
        }
    }
    index->slots -= entry->slots;
    index->len--;
    entry->index = NULL;
}

void agent_reindex(struct agent *agent)
{
    struct agent_entry *entry = &agent->entry;
    struct agent_index *index = entry->index;
    if (index == NULL) {
        return;
    }
    index->slots -= entry->slots;
    entry->slots = agent_is_usable(agent) && !agent->quarantined ? agent->slots : 0;
    index->slots += entry->slots;
    if (list_node_is_linked(&entry->special_node)) {
        list_remove(&index->special, &entry->special_node);
    }
    if (agent_is_special(agent)) {
        list_add_tail(&index->special, &entry->special_node);
    }
    update_rankings(index, agent);
    if (agent->used_slots > 0) {
        agent_revisit(agent, VISIT_PREFETCH);
    }
    if (agent->prefetched > 0) {
        agent_revisit(agent, VISIT_RECALL);
    }
}

void agent_revisit(struct agent *agent, enum agent_visit visit)
{
    struct agent_entry *entry = &agent->entry;
    entry->visit_nodes[visit].tie = entry->order;
    heap_update(&entry->index->visits[visit], &entry->visit_nodes[visit], 0);
}

struct agent *engine_next_visit(struct engine *engine, enum agent_visit visit)
{
    struct heap_node *node = heap_min(&engine->index->visits[visit]);
    if (node == NULL) {
        return NULL;
    }
    heap_remove(&engine->index->visits[visit], node);
    return container_of(node - visit, struct agent, entry.visit_nodes);
}

/* ---- all agents together ---- */

uint64_t engine_slots(const struct engine *engine)
{
    return engine->index->slots;
}

bool engine_has_on_demand(const struct engine *engine, const struct sweep *sweep)
{
    return map_u64_has(&engine->index->on_demand, sweep->key);
}

bool engine_has_own_agent(const struct engine *engine, const struct user *user)
{
    LIST_FOREACH (node, &engine->index->special) {
        const char *owner = container_of(node, struct agent, entry.special_node)->owner;
        if (owner != NULL && strcmp(owner, user->name) == 0) {
            return true;
        }
    }
    return false;
}

/* The best agent seen so far. */
struct choice {
    struct agent *agent; /* NULL: none */
    int64_t key;
};

static void choice_offer(struct choice *choice, struct agent *agent, int64_t key)
{
    if (choice->agent == NULL || key < choice->key
        || (key == choice->key && agent->entry.order < choice->agent->entry.order)) {
        *choice = (struct choice){ .agent = agent, .key = key };
    }
}

uint64_t
agent_emptiness(const struct agent *agent, const struct sweep *sweep, uint64_t room)
{
    bool has_idle_gpu = sweep_next_needs(sweep)->gpu_share == GPU_SHARE_AUTO
                        && (agent_open_gpus(agent, 1, 0) & ~agent->used_gpus) != 0;
    return room + (has_idle_gpu ? SLOTS_PER_AGENT_MAX : 0);
}

/* Room for one sweep at the agents seen so far. */
struct survey {
    const struct engine *engine;
    const struct sweep *sweep;
    uint64_t room;
    struct choice emptiest;
};

static uint64_t survey_agent(struct survey *survey, struct agent *agent)
{
    uint64_t room = agent_room(survey->engine, agent, survey->sweep);
    if (room > 0) {
        choice_offer(&survey->emptiest, agent,
                     room_key(agent, agent_emptiness(agent, survey->sweep, room)));
    }
    return room;
}

static void survey_ranking(struct survey *survey, struct rank_query query)
{
    const struct priority_set *ranking = ranking_for(survey->engine, query);
    survey->room += ranking->weight;
    if (ranking->weight > 0) {
        (void)survey_agent(survey, priority_set_first(ranking));
    }
}

static struct survey survey_all(const struct engine *engine, const struct sweep *sweep)
{
    struct survey survey = { .engine = engine, .sweep = sweep };
    if (sweep->spec->secrets_len > 0 || sweep->group != 0
        || sweep_next_needs(sweep)->gpu_share == GPU_SHARE_AUTO) {
        size_t pos = 0;
        void *agent = NULL;
        while (map_u64_next(&engine->peers, &pos, NULL, &agent)) {
            survey.room += survey_agent(&survey, agent);
        }
        return survey;
    }
    if (engine_has_on_demand(engine, sweep)) {
        survey_ranking(&survey,
                       (struct rank_query){ .by = RANK_WANTED, .sweep = sweep->key });
    }
    if (sweep->spec->command != NULL) {
        survey_ranking(
            &survey,
            (struct rank_query){ .by = RANK_ROOM, .need = *sweep_next_needs(sweep) });
    }
    LIST_FOREACH (node, &engine->index->special) {
        survey.room +=
            survey_agent(&survey, container_of(node, struct agent, entry.special_node));
    }
    return survey;
}

uint64_t engine_room(const struct engine *engine, const struct sweep *sweep)
{
    return survey_all(engine, sweep).room;
}

struct agent *engine_emptiest(const struct engine *engine, const struct sweep *sweep)
{
    return survey_all(engine, sweep).emptiest.agent;
}

/* ---- keeping room ---- */

/* A packed trial that ends leaves its GPU to nobody but its like. */
static bool needs_less_gpu(const struct resources *a, const struct resources *b)
{
    if (a->gpu_share == GPU_SHARE_AUTO) {
        return b->gpus > 0;
    }
    return gpu_amount(a->gpus, a->gpu_share) < gpu_amount(b->gpus, b->gpu_share);
}

/* a needs less of something than b. */
static bool needs_less(const struct resources *a, const struct resources *b)
{
    return a->cpus < b->cpus || needs_less_gpu(a, b)
           || a->memory_bytes < b->memory_bytes || a->nodes < b->nodes;
}

static void offer_to_reserve(struct choice *best,
                             const struct engine *engine,
                             struct agent *agent,
                             const struct sweep *sweep)
{
    if (agent_could(agent, sweep_next_needs(sweep)) && agent->keeps_for == NULL
        && !agent->quarantined && !agent_rests(engine, agent, sweep)) {
        choice_offer(best, agent, agent->used_slots);
    }
}

/* Of the agents that could run it if they had fewer attempts, the one with the fewest;
 * NULL: none. */
static struct agent *find_agent_to_reserve(const struct engine *engine,
                                           const struct sweep *sweep)
{
    struct choice best = { .agent = NULL };
    if (sweep->spec->secrets_len > 0 || sweep->group != 0) {
        size_t pos = 0;
        void *agent = NULL;
        while (map_u64_next(&engine->peers, &pos, NULL, &agent)) {
            offer_to_reserve(&best, engine, agent, sweep);
        }
        return best.agent;
    }
    struct rank_query query = { .by = RANK_LOAD, .need = *sweep_next_needs(sweep) };
    best.agent = priority_set_first(ranking_for(engine, query));
    best.key = best.agent != NULL ? best.agent->used_slots : 0;
    LIST_FOREACH (node, &engine->index->special) {
        offer_to_reserve(&best, engine,
                         container_of(node, struct agent, entry.special_node), sweep);
    }
    return best.agent;
}

void room_release(struct sweep *sweep)
{
    if (sweep->keeper != NULL) {
        sweep->keeper->keeps_for = NULL;
        agent_reindex(sweep->keeper);
        sweep->keeper = NULL;
    }
    sweep->is_short = false;
}

/* Reserves capacity on an agent if the sweep needs it. wants: this sweep and others
 * have work. crowded: smaller trials are running, so one finishing does not free
 * enough; otherwise it does, and the slot goes to the next sweep in turn. */
static void
room_keep(struct engine *engine, struct sweep *sweep, bool wants, bool crowded)
{
    if (sweep->keeper != NULL && !agent_could(sweep->keeper, sweep_next_needs(sweep))) {
        room_release(sweep);
    }
    if (!wants || sweep->occupying > 0
        || (sweep->keeper == NULL && (!crowded || engine_room(engine, sweep) > 0))) {
        room_release(sweep);
        return;
    }
    if (sweep->keeper != NULL) {
        return;
    }
    struct agent *agent = find_agent_to_reserve(engine, sweep);
    if (agent == NULL) {
        sweep->is_short = false;
        return;
    }
    bool yields = sweep->matrix != NULL && !mono_before(engine->now, sweep->short_until)
                  && cell_is_ahead(engine, sweep);
    if (!sweep->is_short || yields) {
        sweep->is_short = true;
        sweep->short_until = mono_add_ms(engine->now, engine->lease_ms);
    }
    if (mono_before(engine->now, sweep->short_until)) {
        engine_wait(engine, sweep->short_until);
        return;
    }
    sweep->keeper = agent;
    agent->keeps_for = sweep;
    agent_reindex(agent);
}

/* The least that any sweep at work needs of each thing. */
static struct resources least_needs(const struct engine *engine)
{
    struct resources least = { .cpus = UINT32_MAX,
                               .gpus = UINT32_MAX,
                               .memory_bytes = UINT64_MAX,
                               .nodes = UINT32_MAX };
    for (size_t i = 0; i < engine->needs.len; i++) {
        const struct resources *next = &engine->needs.ptr[i].next;
        if (engine->needs.ptr[i].busy > 0) {
            least.cpus = MIN_OF(next->cpus, least.cpus);
            if (needs_less_gpu(next, &least)) {
                least.gpus = next->gpus;
                least.gpu_share = next->gpu_share;
            }
            least.memory_bytes = MIN_OF(next->memory_bytes, least.memory_bytes);
            least.nodes = MIN_OF(next->nodes, least.nodes);
        }
    }
    return least;
}

/* Of sweeps that need the same, those that wait are all short of room or none is. True
 * when that has changed, or the time of one is over. */
static bool
kind_changes(struct engine *engine, uint32_t kind, const struct resources *least)
{
    const struct sweep *like = engine_sweep_like(engine, kind);
    struct needs *needs = &engine->needs.ptr[kind];
    bool was_short = needs->is_short;
    needs->is_short = like != NULL && needs_less(least, &needs->next)
                      && engine_room(engine, like) == 0
                      && find_agent_to_reserve(engine, like) != NULL;
    const struct heap_node *first = heap_min(&needs->shorts);
    return needs->is_short
               ? !was_short || (first != NULL && first->key <= engine->now.ns)
               : first != NULL;
}

/* Whether clean sweeps may be affected. Starting or ending a reservation affects all of
 * them. */
static bool all_concerned(struct engine *engine, const struct resources *least)
{
    bool all = false;
    for (size_t i = 0; i < engine->dirty.len; i++) {
        all |= engine_sweep(engine, engine->dirty.ptr[i])->keeper != NULL;
    }
    LIST_FOREACH (node, &engine->odd) {
        const struct sweep *sweep = container_of(node, struct sweep, odd_node);
        all |= sweep->keeper == NULL && (sweep->is_short || sweep->occupying == 0);
    }
    for (uint32_t i = 0; i < engine->needs.len; i++) {
        all |= kind_changes(engine, i, least);
    }
    return all;
}

/* A sweep that runs alone waits only for itself. And if an agent has capacity, or none
 * can reserve any, that holds for all sweeps with the same needs. */
void engine_keep_room(struct engine *engine, bool alone)
{
    if (engine->keeps == 0 && (alone || engine->needs.len < 2)) {
        return;
    }
    struct resources least = least_needs(engine);
    bool all = alone || all_concerned(engine, &least);
    for (size_t i = 0; i < engine->needs.len; i++) {
        engine->needs.ptr[i].settled = false;
    }
    for (size_t i = 0; i < (all ? engine->active.len : engine->dirty.len); i++) {
        struct sweep *sweep =
            all ? engine->active.ptr[i] : engine_sweep(engine, engine->dirty.ptr[i]);
        struct sweep_snapshot *at = &engine->snapshots.ptr[sweep->at];
        struct needs *needs = &engine->needs.ptr[at->needs];
        bool works = !alone && at->works;
        bool crowded = at->occupying == 0 && needs_less(&least, &needs->next);
        bool wants = works && crowded;
        if (!at->keeps && (!wants || (needs->settled && !at->odd))) {
            continue;
        }
        room_keep(engine, sweep, works, crowded);
        sweep_refresh(engine, sweep);
        needs->settled = needs->settled || (wants && !at->odd && !at->keeps);
    }
    for (size_t i = 0; i < engine->needs.len; i++) {
        const struct heap_node *first = heap_min(&engine->needs.ptr[i].shorts);
        if (first != NULL) {
            engine_wait(engine, (struct mono){ first->key });
        }
    }
}
