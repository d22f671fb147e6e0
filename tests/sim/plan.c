/* SPDX-License-Identifier: Apache-2.0 */
/* plan.c – what a seed decides before anything runs.
 * Owns the odds. Does not know how a fault is done. */
#include "tests/sim/plan.h"

#include "base/minmax.h"
#include "tests/sim/lab.h"
#include "tests/sim/sim.h"

#define FAULT_NAME(suffix, name, low, high) [FAULT_##suffix] = (name),
static const char *const names[FAULT_NR] = { FAULTS(FAULT_NAME) };

const char *fault_name(enum fault fault)
{
    return names[fault];
}

bool plan_has(const struct plan *plan, enum fault fault)
{
    return (plan->faults >> fault & 1) != 0;
}

static void plan_agents(struct plan *plan, struct rng *rng)
{
    plan->agents_len = (size_t)rng_between(rng, 1, SIM_AGENTS_MAX);
    for (size_t i = 0; i < plan->agents_len; i++) {
        plan->agents[i] = (struct plan_agent){
            .slots = (uint32_t)rng_between(rng, 1, 4),
            .gpus = rng_chance(rng, 0.5) ? (uint32_t)rng_between(rng, 1, 3) : 0,
            .spool_bytes_max = rng_chance(rng, 0.1) ? 4096 : 1u << 26,
        };
    }
    plan->agents[0].slots += 1; /* every sweep fits somewhere */
    plan->agents[0].gpus = 2;
}

/* Places at agents are handed on while programs of an agent that was given up still end
 * there: only then does it matter whose place it was. */
static void hand_on(struct plan *plan, uint64_t faults_mask)
{
    plan->sweeps = 1;
    plan->faults |= (UINT32_C(1) << FAULT_PARTITION) & (uint32_t)faults_mask;
    plan->faults &= ~(UINT32_C(1) << FAULT_UNTIDY);
    plan->agents_len = MAX_OF(3, plan->agents_len);
    for (size_t i = 0; i < plan->agents_len; i++) {
        plan->agents[i].slots = 4;
    }
}

static void take_machines(struct sim *sim, uint64_t faults_mask)
{
    struct plan *plan = &sim->plan;
    struct rng own = sim_stream(sim, "jobs", 0);
    bool drawn = rng_chance(&own, 0.1);
    plan->jobs =
        !plan->handed_on && (drawn || (faults_mask & (PLAN_JOBS | PLAN_HOSTS)) != 0);
    if (!plan->jobs) {
        return;
    }
    plan->job_slots = (uint32_t)rng_between(&own, 1, 3);
    plan->agents_len = MAX_OF(3, plan->agents_len);
    plan->agents[0].slots = 1;
    for (size_t i = 1; i < plan->agents_len; i++) {
        plan->agents[i] = (struct plan_agent){ .slots = plan->job_slots,
                                               .gpus = 3,
                                               .spool_bytes_max = 1u << 26 };
    }
}

static void plan_hosts(struct sim *sim, uint64_t faults_mask)
{
    struct plan *plan = &sim->plan;
    struct rng own = sim_stream(sim, "hosts", 0);
    bool drawn = rng_chance(&own, 0.3) && (faults_mask & PLAN_JOBS) == 0;
    plan->hosts = plan->jobs && (drawn || (faults_mask & PLAN_HOSTS) != 0);
    if (!plan->hosts) {
        return;
    }
    plan->look_fails = rng_chance(&own, 0.3);
    plan->only_outages = rng_chance(&own, 0.3);
    if (plan->only_outages) {
        plan->faults &= UINT32_C(1) << FAULT_TRIALS;
        plan->faults_ms += 900 * MS_PER_S; /* for the longest outage */
    }
}

static void plan_commands(struct sim *sim, uint64_t faults_mask)
{
    struct plan *plan = &sim->plan;
    struct rng own = sim_stream(sim, "commands", 0);
    bool drawn = rng_chance(&own, 0.1);
    plan->commands = !plan->handed_on && !plan->jobs
                     && (drawn || (faults_mask & PLAN_COMMANDS) != 0);
    if (!plan->commands) {
        return;
    }
    plan->on_demand = rng_chance(&own, 0.6);
    plan->agents_len = MAX_OF(4, plan->agents_len);
    /* A command's agent may be the only one of its sweep, so it must be able to run it.
     */
    plan->faults &= ~(UINT32_C(1) << FAULT_BAD_AGENT);
    for (size_t i = 1; i < plan->agents_len; i++) {
        plan->agents[i] = plan->agents[0];
    }
}

static void plan_populations(struct sim *sim, uint64_t faults_mask)
{
    struct plan *plan = &sim->plan;
    struct rng own = sim_stream(sim, "populations", 0);
    bool drawn = rng_chance(&own, 0.1) && (faults_mask & PLAN_NO_MATRIX) == 0;
    plan->populations =
        !plan->handed_on && (drawn || (faults_mask & PLAN_POPULATIONS) != 0);
    if (plan->populations) {
        plan->faults &= ~(1u << FAULT_POSTED); /* their steps would end every member */
    }
}

void plan_make(struct sim *sim, uint64_t faults_mask)
{
    struct plan *plan = &sim->plan;
    struct rng rng = sim_stream(sim, "plan", 0);
    *plan = (struct plan){};
    for (unsigned fault = 0; fault < FAULT_NR; fault++) {
        struct rng own = sim_stream(sim, names[fault], UINT32_MAX);
        bool chosen = rng_chance(&own, 0.45);
        plan->faults |= chosen ? UINT32_C(1) << fault : 0;
    }
    struct rng own = sim_stream(sim, "store", 0);
    plan->store = (faults_mask & PLAN_STORE) != 0 || rng_chance(&own, 0.1);
    own = sim_stream(sim, "wire", 0);
    plan->wire = (faults_mask & PLAN_WIRE) != 0 || rng_chance(&own, 0.1);
    plan->faults &= (uint32_t)faults_mask;
    plan->pace_percent = rng_between(&rng, 30, 200);
    plan->faults_ms = rng_between(&rng, 120, 900) * MS_PER_S;
    plan->sweeps = (uint32_t)rng_between(&rng, 1, SWEEPS_MAX);
    plan->batch_max = rng_chance(&rng, 0.3) ? (size_t)rng_between(&rng, 1, 5) : 512;
    plan->commit_ms_max = rng_chance(&rng, 0.3) ? 200 : 15;
    plan_agents(plan, &rng);
    own = sim_stream(sim, "handed on", 0);
    plan->handed_on = rng_chance(&own, 0.2) && (faults_mask & PLAN_HOSTS) == 0;
    if (plan->handed_on) {
        hand_on(plan, faults_mask);
    }
    take_machines(sim, faults_mask);
    plan_hosts(sim, faults_mask);
    own = sim_stream(sim, "user slots", 0);
    plan->user_slots = rng_chance(&own, 0.2) ? (uint32_t)rng_between(&own, 2, 6) : 0;
    own = sim_stream(sim, "nodes", 0);
    for (size_t i = 0; i < plan->agents_len; i++) {
        plan->agents[i].nodes = i == 0 || rng_chance(&own, 0.4) ? 2 : 1;
    }
    plan_commands(sim, faults_mask);
    /* Not the first, where every sweep fits. */
    bool bad = plan_has(plan, FAULT_BAD_AGENT) && plan->agents_len > 1;
    plan->agents[plan->agents_len - 1].is_broken = bad;
    lab_plan(sim);
    own = sim_stream(sim, "matrix", 0);
    bool drawn = rng_chance(&own, 0.15) && (faults_mask & PLAN_NO_MATRIX) == 0;
    plan->matrix = !plan->handed_on && !plan->commands && !plan->always_fails
                   && (drawn || (faults_mask & PLAN_MATRIX) != 0);
    plan_populations(sim, faults_mask);
    own = sim_stream(sim, "files", 0);
    drawn = rng_chance(&own, 0.1) && (faults_mask & PLAN_NO_MATRIX) == 0;
    plan->files = drawn || (faults_mask & PLAN_FILES) != 0;
}

bool plan_thins_points(const struct plan *plan)
{
    bool thinned = plan_has(plan, FAULT_AGENT_FULL);
    for (size_t i = 0; i < plan->agents_len; i++) {
        thinned = thinned || plan->agents[i].spool_bytes_max <= 4096;
    }
    return thinned;
}
