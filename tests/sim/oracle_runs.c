/* SPDX-License-Identifier: Apache-2.0 */
/* oracle_runs.c – trials whose point runs several times: none is left out, and their
 * value is that of all runs together. Owns its own mean and median. Knows `repeats`
 * from the sweep file. Does not know when a comparison is clear. */
#include "tests/sim/oracle_internal.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "tests/sim/sim.h"

void oracle_run_created(struct sim *sim, const struct record *record)
{
    struct o_sweep *sweep = oracle_sweep(sim, record->key);
    const struct rec_trial_created *created = &record->as.trial_created;
    struct run_of of = run_of_number(record->key.trial);
    struct attempt_key key = { record->key.sweep, of.trial, 0 };
    const struct o_trial *trial = oracle_trial(sim, key);
    SIM_CHECK(sim, trial->awaits || trial->state == TRIAL_FINISHED,
              "runs: %u/%u runs again before its own run has finished", key.sweep,
              key.trial);
    SIM_CHECK(sim, !sweep_state_is_final(sweep->state),
              "ends: sweep %u runs a trial again after its end", key.sweep);
    SIM_CHECK(sim, of.run <= sweep->spec->repeats.most || created->by_user,
              "runs: %u/%u gets run %u of %u", key.sweep, key.trial, of.run,
              sweep->spec->repeats.most);
    struct o_trial *run = mem_alloc(sizeof *run);
    run->state = TRIAL_QUEUED;
    run->again = created->by_user;
    sweep->is_confirmed = sweep->is_confirmed || created->by_user;
    run->revision = trial->revision;
    run->x = mem_dup(created->x, created->x_len * sizeof *created->x);
    void *before = map_u64_set(&sweep->runs, record->key.trial, run);
    SIM_CHECK(sim, before == NULL, "runs: %u/%u gets run %u twice", key.sweep,
              key.trial, of.run);
    sim->totals.repeats++;
}

void oracle_run_finished(struct sim *sim,
                         struct attempt_key key,
                         const struct rec_ended *ended)
{
    struct o_trial *trial = oracle_trial(sim, key);
    const struct repeat_rules *rules = &oracle_sweep(sim, key)->spec->repeats;
    bool own = key.trial < RUN_NUMBERS;
    SIM_CHECK(sim, own || ended->state == TRIAL_FINISHED,
              "runs: a further run of sweep %u is to run again", key.sweep);
    SIM_CHECK(sim,
              !own || rules->clear
                  || (ended->state == TRIAL_RUNNING) == (rules->most > 1),
              "runs: %u/%u is %s after the first of %u runs", key.sweep, key.trial,
              trial_state_name(ended->state), rules->most);
    trial->awaits = ended->state == TRIAL_RUNNING;
    memcpy(trial->first, trial->results, sizeof trial->first);
}

static int compare(const void *a, const void *b)
{
    double x = *(const double *)a;
    double y = *(const double *)b;
    return (x > y) - (x < y);
}

static double value_of(const struct repeat_rules *rules, double *values, size_t len)
{
    double sum = 0;
    for (size_t i = 0; i < len; i++) {
        sum += values[i];
    }
    qsort(values, len, sizeof *values, compare);
    return rules->median ? (values[(len - 1) / 2] + values[len / 2]) / 2
                         : sum / (double)len;
}

/* Of the trial's finished runs, its own first. */
static size_t
finished_runs(struct sim *sim, struct attempt_key key, const struct o_trial **out)
{
    const struct o_sweep *sweep = oracle_sweep(sim, key);
    size_t len = 1;
    for (uint32_t i = 2; i <= RUNS_MAX; i++) {
        const struct o_trial *run = map_u64_get(&sweep->runs, run_number(key.trial, i));
        SIM_CHECK(sim, run == NULL || trial_state_is_final(run->state),
                  "runs: %u/%u is judged before its run %u has ended", key.sweep,
                  key.trial, i);
        if (run != NULL && run->state == TRIAL_FINISHED) {
            out[len++] = run;
        }
    }
    return len;
}

void oracle_runs_over(struct sim *sim, const struct record *record)
{
    const struct rec_trial_state *to = &record->as.trial_state;
    const struct sweep_spec *spec = oracle_sweep(sim, record->key)->spec;
    struct o_trial *trial = oracle_trial(sim, record->key);
    const struct o_trial *runs[RUNS_MAX];
    size_t len = finished_runs(sim, record->key, runs);
    trial->results[0] = to->runs.value;
    results_from_record(spec, to->results, to->results_len, trial->results + 1);
    SIM_CHECK(sim, to->runs.len == len, "runs: %u of %u/%u count, %zu finished",
              to->runs.len, record->key.sweep, record->key.trial, len);
    for (size_t i = 0; i < results_len(spec); i++) {
        double values[RUNS_MAX] = { trial->first[i] };
        for (size_t k = 1; k < len; k++) {
            values[k] = runs[k]->results[i];
        }
        double value = value_of(&spec->repeats, values, len);
        SIM_CHECK(sim, isnan(value) || fabs(trial->results[i] - value) < 1e-9,
                  "runs: %u/%u is worth %g, its %zu runs %g", record->key.sweep,
                  record->key.trial, trial->results[i], len, value);
    }
    trial->failed_runs = 0;
    for (uint32_t i = 2; i <= RUNS_MAX; i++) {
        const struct o_trial *run = map_u64_get(&oracle_sweep(sim, record->key)->runs,
                                                run_number(record->key.trial, i));
        trial->failed_runs += run != NULL && run->state == TRIAL_FAILED;
    }
    trial->ended_at = sim->oracle->records;
}

void oracle_runs_at_end(struct sim *sim, const struct o_sweep *sweep)
{
    size_t pos = 0;
    void *run = NULL;
    while (map_u64_next(&sweep->runs, &pos, NULL, &run)) {
        SIM_CHECK(sim, trial_state_is_final(((const struct o_trial *)run)->state),
                  "liveness: '%s' has ended, a further run has not", sweep->spec->name);
    }
}
