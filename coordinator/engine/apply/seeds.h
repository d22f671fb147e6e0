/* SPDX-License-Identifier: Apache-2.0 */
/* seeds.h – the seed of each run, and which runs count after an edit of `repeats`.
 *
 * A run is a trial or one of its repeats. A trial gets its seed when it is assigned,
 * and a repeat when it is created. Both follow from the records, so seeds are not
 * recorded. */
#ifndef COORDINATOR_ENGINE_APPLY_SEEDS_H
#define COORDINATOR_ENGINE_APPLY_SEEDS_H

#include "coordinator/engine/engine_state.h"

static inline uint32_t trial_run_count(const struct trial *trial)
{
    return 1 + (trial->runs != NULL ? (uint32_t)trial->runs->more.len : 0);
}

/* Index 0 is the trial itself. */
static inline const struct trial *trial_run_at(const struct trial *trial,
                                               uint32_t index)
{
    return index == 0 ? trial : trial->runs->more.ptr[index - 1];
}

/* The seed that the file has for the run's trial in this position, from 1. */
uint32_t
seed_in_file(const struct trial *run, const struct sweep_spec *spec, uint32_t position);
bool file_has_seed(const struct trial *run,
                   const struct sweep_spec *spec,
                   uint32_t seed);
bool trial_has_seed(const struct trial *trial, uint32_t seed);
/* False if its seed was removed from the file, or a repeat has taken that seed over. */
bool run_counts(const struct trial *run, const struct sweep_spec *spec);
/* Whether an agent would derive another seed from this file, and so must be sent it. */
bool run_seed_has_moved(const struct trial *run, const struct revision *file);

/* Gives a new repeat the first seed that its trial lacks, or that of its first run. */
void repeat_choose_seed(struct trial *repeat, bool retries_first);

/* The run that has the trial's model: itself, or after a failed first run, the first
 * finished repeat. */
const struct trial *trial_model_run(const struct trial *trial);

/* These leave out removed seeds. */
bool first_run_failed(const struct trial *trial);
uint32_t trial_failed_repeats(const struct trial *trial);

#endif
