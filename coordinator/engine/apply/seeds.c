/* SPDX-License-Identifier: Apache-2.0 */
/* seeds.c – matches the runs of a trial with the seeds of a sweep file. */
#include "coordinator/engine/apply/seeds.h"

#include <math.h>

#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/trials/population.h"
#include "core/spec/spec_continue.h"
#include "core/spec/spec_seeds.h"

uint32_t
seed_in_file(const struct trial *run, const struct sweep_spec *spec, uint32_t position)
{
    run = trial_origin(run); /* a copy's data splits must match its model */
    uint32_t trial = run_of_number(run->number).trial;
    uint32_t number = run_number(trial, trial < RUNS_TRIALS_MAX ? position : 1);
    /* An edit of `search.seed` must not remove runs. */
    return spec->seeds_len > 0 || spec_inherits_seed(spec, number)
               ? spec_run_seed(spec, number)
               : seed_of_run(run->revision->spec->seed, number);
}

bool file_has_seed(const struct trial *run,
                   const struct sweep_spec *spec,
                   uint32_t seed)
{
    bool found = false;
    for (uint32_t i = 1; i <= spec_trial_runs(spec, run->number) && !found; i++) {
        found = seed_in_file(run, spec, i) == seed;
    }
    return found;
}

bool trial_has_seed(const struct trial *trial, uint32_t seed)
{
    bool found = false;
    for (uint32_t i = 0; i < trial_run_count(trial) && !found; i++) {
        found = trial_run_at(trial, i)->seed == seed;
    }
    return found;
}

static bool was_retried_as_repeat(const struct trial *run)
{
    bool found = false;
    for (uint32_t i = 1; i < trial_run_count(run) && isnan(run->runs->first); i++) {
        found |= trial_run_at(run, i)->seed == run->seed;
    }
    return found;
}

bool run_counts(const struct trial *run, const struct sweep_spec *spec)
{
    return run->is_extra
           || (file_has_seed(run, spec, run->seed) && !was_retried_as_repeat(run));
}

bool run_seed_has_moved(const struct trial *run, const struct revision *file)
{
    return run->seed != seed_in_file(run, file->spec, run_of_number(run->number).run);
}

void repeat_choose_seed(struct trial *repeat, bool retries_first)
{
    struct sweep *sweep = repeat->sweep;
    uint32_t position = 0;
    repeat->seed = repeat->of->seed;
    while (!retries_first && position < RUNS_MAX
           && trial_has_seed(repeat->of, repeat->seed)) {
        repeat->seed = seed_in_file(repeat, sweep->spec, ++position);
    }
    repeat->is_extra = position > spec_trial_runs(sweep->spec, repeat->number);
}

bool first_run_failed(const struct trial *trial)
{
    return trial->runs != NULL && isnan(trial->runs->first)
           && run_counts(trial, trial->sweep->spec);
}

const struct trial *trial_model_run(const struct trial *trial)
{
    for (uint32_t i = 1; i < trial_run_count(trial) && isnan(trial->runs->first); i++) {
        const struct trial *run = trial_run_at(trial, i);
        if (run->state == TRIAL_FINISHED && run_counts(run, trial->sweep->spec)) {
            return run;
        }
    }
    return trial;
}

uint32_t trial_failed_repeats(const struct trial *trial)
{
    uint32_t failed = 0;
    for (uint32_t i = 1; i < trial_run_count(trial); i++) {
        const struct trial *run = trial_run_at(trial, i);
        failed += run->state == TRIAL_FAILED && run_counts(run, trial->sweep->spec);
    }
    return failed;
}
