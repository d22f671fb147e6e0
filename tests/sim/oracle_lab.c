/* SPDX-License-Identifier: Apache-2.0 */
/* oracle_lab.c – broken and busy places lose no points, and do not delay a pause. Both
 * are checked in quiet labs, where a working place is always connected. */
#include "tests/sim/oracle_internal.h"

void oracle_check_no_point_lost(struct sim *sim, const struct record *record)
{
    const struct o_sweep *sweep = oracle_sweep(sim, record->key);
    if (!sim->plan.is_quiet || sim->plan.always_fails
        || record->as.sweep_state.end != SWEEP_END_TRIED) {
        return;
    }
    for (size_t i = 0; i < sweep->trials.len; i++) {
        const struct o_trial *trial = &sweep->trials.ptr[i];
        SIM_CHECK(sim,
                  trial->state != TRIAL_FAILED || !trial->blames || trial->is_late_copy
                      || trial->ended_at <= sweep->resumed_at,
                  "lab: trial %u/%zu could run, and has no result", record->key.sweep,
                  i);
    }
}

void oracle_check_pause_not_due(struct sim *sim, const struct record *record)
{
    const struct o_sweep *sweep = oracle_sweep(sim, record->key);
    uint32_t failed = 0;
    for (size_t i = 0; sim->plan.always_fails && i < sweep->trials.len; i++) {
        const struct o_trial *trial = &sweep->trials.ptr[i];
        failed += trial->state == TRIAL_FAILED && trial->ended_at > sweep->resumed_at;
    }
    SIM_CHECK(sim, failed < sweep->spec->budget.failures_first,
              "lab: sweep %u starts an attempt after its first %u trials failed",
              record->key.sweep, failed);
}
