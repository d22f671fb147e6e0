/* SPDX-License-Identifier: Apache-2.0 */
/* engine_status.c – read-only views of the engine: agents and their load, counts for
 * monitoring, and single trials. */
#include "coordinator/engine/trials/trials.h"

#include "base/base.h"

void engine_each_agent(const struct engine *engine, engine_agent_fn fn, void *ctx)
{
    size_t pos = 0;
    void *item = NULL;
    while (map_u64_next(&engine->agents, &pos, NULL, &item)) {
        const struct agent *agent = item;
        struct agent_summary summary = {
            .id = agent->id,
            .host = agent->host,
            .connected = agent->peer != 0,
            .leaving = agent->leaving,
            .drained = agent->drained,
            .quarantine_cause = agent->quarantined ? agent->quarantine_cause : NULL,
            .slots = agent->slots,
            .cpus = agent->cpus,
            .memory_bytes = agent->memory_bytes,
            .gpu_mask = agent->gpu_mask,
            .used_cpus = agent->used_cpus,
            .used_memory = agent->used_memory,
            .used_gpus = agent->used_gpus,
            .attempts = agent->attempts.len
        };
        fn(ctx, &summary);
    }
}

const struct pools *engine_pools(const struct engine *engine)
{
    return &engine->pools;
}

void engine_each_run_at(const struct engine *engine,
                        const struct sweep_scope *scope,
                        const char *agent_id,
                        engine_run_fn fn,
                        void *ctx)
{
    const struct agent *agent = map_str_get(&engine->agents_by_id, str_from(agent_id));
    if (agent == NULL) {
        return;
    }
    LIST_FOREACH (node, &agent->attempts) {
        const struct attempt *attempt = container_of(node, struct attempt, agent_node);
        if (!attempt->prefetch && !attempt->suspect
            && !sweep_scope_hides(scope, attempt->trial->sweep->key)) {
            fn(ctx, attempt->trial->sweep->spec->name, attempt->trial->number);
        }
    }
}

size_t engine_sweeps_active(const struct engine *engine, uint32_t *keys, size_t max)
{
    size_t len = engine->active.len;
    for (size_t i = 0; i < len && i < max; i++) {
        keys[i] = engine->active.ptr[i]->key;
    }
    return len;
}

size_t engine_pareto(const struct engine *engine,
                     uint32_t sweep_key,
                     uint32_t *numbers,
                     size_t max)
{
    const struct sweep *sweep = engine_sweep(engine, sweep_key);
    for (size_t i = 0; i < sweep->pareto.len && i < max; i++) {
        numbers[i] = sweep->pareto.ptr[i]->number;
    }
    return sweep->pareto.len;
}

/* The best trial as far as it is shown. */
static struct trial *make_best(struct sweep *sweep, const struct engine_others *others)
{
    struct trial *best = mem_alloc(sizeof *best);
    best->sweep = sweep;
    best->number = others->best_number;
    best->state = TRIAL_FINISHED;
    best->has_value = true;
    best->value = others->best_value;
    return best;
}

static struct sweep *sweep_of_run(const struct engine *engine, uint64_t run)
{
    size_t pos = 0;
    void *item = NULL;
    while (map_u64_next(&engine->sweeps, &pos, NULL, &item)) {
        struct sweep *sweep = item;
        if (sweep->run_key == run) {
            return sweep;
        }
    }
    return NULL;
}

bool engine_stand_alone(struct engine *engine,
                        uint64_t sweep_run,
                        const uint32_t *numbers,
                        size_t len,
                        const struct engine_others *others)
{
    struct sweep *sweep = sweep_of_run(engine, sweep_run);
    if (sweep == NULL || sweep->trials.len != len
        || (len > 0 && sweep->trials.ptr[0]->state == TRIAL_PRUNED
            && sweep_promotes(sweep))) {
        return false;
    }
    if (sweep->spec->population != NULL) {
        return false; /* its trials depend on each other */
    }
    if (len == 0 && sweep->revisions.len > 1 && sweep->spec->sampler->count != NULL) {
        return false; /* an edited grid's total has the trials of removed values */
    }
    engine_replay_time(engine, others->last);
    for (size_t i = 0; i < len; i++) {
        sweep->trials.ptr[i]->number = numbers[i];
    }
    memcpy(sweep->counts, others->counts, sizeof sweep->counts);
    sweep->occupying = 0;
    sweep->live = others->waiting;
    sweep->failed_since = others->failed;
    sweep->ended_since = others->ended;
    sweep->best = others->has_best ? make_best(sweep, others) : NULL;
    if (sweep->best != NULL) { /* which owns it */
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&sweep->trials, sweep->best);
    }
    return true;
}
