/* SPDX-License-Identifier: Apache-2.0 */
/* oracle_packing.c – `gpus: auto` keeps to its recorded level, and fails no trial. */
#include "core/gpu_share.h"
#include "tests/sim/keys.h"
#include "tests/sim/oracle_internal.h"

void oracle_packing(struct sim *sim, const struct record *record)
{
    oracle_sweep(sim, record->key)->gpu_level = record->as.packing.level;
}

static bool is_packed(struct sim *sim, const struct o_attempt *attempt)
{
    return oracle_spec(sim, attempt->key)->run.resources.gpu_share == GPU_SHARE_AUTO;
}

/* The simulation has one kind of GPU, and at most one matrix. */
static uint32_t level_of(const struct sim *sim, const struct o_sweep *sweep)
{
    for (size_t i = 0; sweep->is_cell && i < sim->oracle->sweeps.len; i++) {
        const struct o_sweep *cell = sim->oracle->sweeps.ptr[i];
        sweep = cell->is_cell && cell->gpu_level > 0 ? cell : sweep;
    }
    return sweep->gpu_level > 0 ? sweep->gpu_level : 1;
}

void oracle_check_level(struct sim *sim, struct o_attempt *attempt)
{
    const struct o_sweep *sweep = oracle_sweep(sim, attempt->key);
    unsigned long long name = key_pack(attempt->key);
    uint32_t crowd = 1;
    size_t pos = 0;
    void *item = nullptr;
    while (sim->plan.packs
           && map_u64_next(&sim->oracle->attempts, &pos, nullptr, &item)) {
        struct o_attempt *other = item;
        if (other == attempt || other->agent != attempt->agent || other->ended
            || other->suspect || (other->gpu_mask & attempt->gpu_mask) == 0
            || !(is_packed(sim, attempt) || is_packed(sim, other))) {
            continue;
        }
        const struct o_sweep *others = oracle_sweep(sim, other->key);
        SIM_CHECK(sim,
                  is_packed(sim, attempt) && is_packed(sim, other)
                      && (others == sweep || (others->is_cell && sweep->is_cell)),
                  "packing: %llx shares a GPU with another kind of trial", name);
        attempt->has_shared_gpu = other->has_shared_gpu = true;
        crowd++;
    }
    SIM_CHECK(sim, crowd <= level_of(sim, sweep),
              "packing: %llx is attempt number %u on its GPU", name, crowd);
}

void oracle_check_crowded_end(struct sim *sim,
                              const struct o_attempt *attempt,
                              const struct rec_ended *ended)
{
    SIM_CHECK(sim,
              !attempt->has_shared_gpu || ended->end != END_FAILED || ended->unprepared
                  || ended->log_actions != 0
                  || (!ended->counts && ended->state != TRIAL_FAILED),
              "packing: %llx is blamed for a failure on a shared GPU",
              (unsigned long long)key_pack(attempt->key));
}
