/* SPDX-License-Identifier: Apache-2.0 */
/* lab.c – runs with busy, broken or packed GPUs, and several broken nodes. */
#include "tests/sim/lab.h"

#include "base/minmax.h"
#include "tests/sim/sim.h"

/* Other people start and stop using their GPUs so often. */
#define SHIFT_MS 70000

void lab_plan(struct sim *sim)
{
    struct plan *plan = &sim->plan;
    struct rng rng = sim_stream(sim, "lab", 0);
    plan->packs = sim->seed % 10 == 7 && !plan->jobs && !plan->handed_on;
    plan->agents[0].slots += plan->packs ? 6 : 0;
    if (sim->seed % 10 != 1 || plan->jobs || plan->commands || plan->handed_on) {
        return;
    }
    plan->is_quiet = rng_chance(&rng, 0.7);
    plan->always_fails = plan->is_quiet && rng_chance(&rng, 0.15);
    plan->agents_len = plan->always_fails ? 1 : plan->agents_len;
    if (plan->is_quiet) {
        plan->faults &= UINT32_C(1) << FAULT_DISK_SLOW;
    }
    plan->agents[0].gpus = 4; /* two of them work together, so every sweep fits */
    for (size_t i = 0; i < plan->agents_len; i++) {
        struct plan_agent *agent = &plan->agents[i];
        agent->is_broken = i > 0 && rng_chance(&rng, 0.4);
        agent->broken_gpus = UINT64_C(1) << rng_between(&rng, 0, 5);
        agent->busy_gpus = (uint64_t)rng_between(&rng, 0, (1 << agent->gpus) - 1);
    }
}

/* An agent reports a change at once, so GPUs change only when a report is due. */
void lab_add_load(struct sim *sim, size_t node, struct event *event)
{
    if (event->kind != EV_HELLO && event->kind != EV_HEARTBEAT) {
        return;
    }
    bool is_shift = !sim->calm && sim_now_ms(sim) / SHIFT_MS % 2 == 0;
    struct gpu_load *load = event->kind == EV_HELLO ? &event->as.hello.gpu_load
                                                    : &event->as.heartbeat.gpu_load;
    sim->busy_gpus[node] = is_shift ? sim->plan.agents[node].busy_gpus : 0;
    *load = (struct gpu_load){ .busy = sim->busy_gpus[node] };
}

static uint32_t count_neighbors(const struct sim *sim, const struct proc *proc)
{
    uint32_t count = 0;
    for (size_t i = 0; i < sim->procs.len; i++) {
        const struct proc *other = sim->procs.ptr[i];
        count += other != proc && other->node == proc->node && other->state != PROC_DEAD
                 && (other->gpu_mask & proc->gpu_mask) != 0;
    }
    return count;
}

int64_t lab_interval_ms(const struct sim *sim, const struct proc *proc)
{
    int64_t fits = 1 + proc->key.sweep % 4; /* trials that keep their speed together */
    int64_t crowd = sim->plan.packs ? 1 + (int64_t)count_neighbors(sim, proc) : 1;
    return proc->plan.interval_ms * MAX_OF(crowd, fits) / fits;
}

void lab_start(const struct sim *sim, struct proc *proc)
{
    const struct plan_agent *agent = &sim->plan.agents[proc->node];
    bool is_broken = sim->plan.always_fails || agent->is_broken
                     || (agent->broken_gpus & proc->gpu_mask) != 0;
    bool is_large = proc->key.trial % 2 == 0;
    proc->gpu_was_busy = (sim->busy_gpus[proc->node] & proc->gpu_mask) != 0;
    proc->gpu_out_of_memory =
        !is_broken && is_large
        && (proc->gpu_was_busy
            || (sim->plan.is_quiet && count_neighbors(sim, proc) > 0));
    /* With an error that nothing recognises. */
    bool is_crowded_out =
        sim->plan.packs && proc->key.trial % 5 == 0 && count_neighbors(sim, proc) > 0;
    if (sim->plan.packs
        && proc->plan.kind == TRIAL_HANGS) { /* there is no time limit */
        proc->plan.kind = TRIAL_FAILS;
    }
    if (is_broken || proc->gpu_out_of_memory || is_crowded_out) {
        proc->plan.kind = is_broken && proc->plan.notes ? TRIAL_NO_EXEC : TRIAL_FAILS;
        proc->plan.points = 0;
        proc->plan.tail_ms = 20;
    }
}
