/* SPDX-License-Identifier: Apache-2.0 */
/* oracle_end.c – what must be true when a simulation has ended. */
#include <string.h>

#include "samplers/registry.h"
#include "tests/sim/keys.h"
#include "tests/sim/oracle_internal.h"

static void check_sweep_at_end(struct sim *sim, const struct o_sweep *sweep)
{
    const struct sweep_spec *spec = sweep->spec;
    uint32_t done = sweep->counts[TRIAL_FINISHED] + sweep->counts[TRIAL_PRUNED];
    const char *cause = sweep->cause != NULL ? sweep->cause : "";
    if (!sweep_state_is_final(sweep->state)) {
        return;
    }
    for (size_t i = 0; i < sweep->trials.len; i++) {
        SIM_CHECK(sim, trial_state_is_final(sweep->trials.ptr[i].state),
                  "liveness: '%s' has ended, its trial %zu has not", spec->name, i);
    }
    oracle_kept(sim, sweep);
    oracle_model_at_end(sim, sweep);
    oracle_runs_at_end(sim, sweep);
    if (sweep->state != SWEEP_FINISHED) {
        return;
    }
    if (strcmp(cause, "trial budget used up") == 0) {
        /* Raised later, when something else had ended it, too. */
        bool other = spec->budget.patience.trials > 0
                     || (spec->budget.has_target && spec->constraints_len > 0);
        SIM_CHECK(sim, (done >= spec->budget.trials || other) && done <= sweep->most,
                  "budget: '%s' finished with %u of %u trials", spec->name, done,
                  spec->budget.trials);
    }
    if (strncmp(cause, "the last ", 9) == 0) {
        oracle_patient(sim, sweep);
    }
    if (strcmp(cause, "every point tried") == 0) {
        uint64_t cells = spec->sampler->count(spec->space);
        SIM_CHECK(sim, map_str_len(&sweep->cells) == cells,
                  "grid: '%s' finished after %zu of %llu cells", spec->name,
                  map_str_len(&sweep->cells), (unsigned long long)cells);
    }
}

void oracle_at_end(struct sim *sim)
{
    struct oracle *oracle = sim->oracle;
    size_t pos = 0;
    void *value = NULL;
    while (map_u64_next(&oracle->attempts, &pos, NULL, &value)) {
        const struct o_attempt *attempt = value;
        SIM_CHECK(sim, attempt->agent == 0 || attempt->ended,
                  "liveness: %llx has not ended",
                  (unsigned long long)key_pack(attempt->key));
        bool ask = oracle_may_ask(sim, attempt);
        for (size_t i = 0; ask && i < attempt->entries.len; i++) {
            const struct entry *entry = &attempt->entries.ptr[i];
            SIM_CHECK(sim,
                      entry->kind != ENTRY_POINT || entry->committed || entry->lost,
                      "points: entry %zu of %llx was spooled and is lost", i + 1,
                      (unsigned long long)key_pack(attempt->key));
        }
    }
    for (size_t i = 0; i < oracle->sweeps.len; i++) {
        check_sweep_at_end(sim, oracle->sweeps.ptr[i]);
    }
}
