/* SPDX-License-Identifier: Apache-2.0 */
/* spec_seeds.h – the seeds of a sweep's runs. Pure. */
#ifndef CORE_SPEC_SPEC_SEEDS_H
#define CORE_SPEC_SPEC_SEEDS_H

#include "core/spec/sweep_spec.h"

/* {seed} and WINNOW_SEED of the run with this number (run_number). Runs beyond
 * `repeats.seeds` count on from its last seed and skip listed ones, so they still fit
 * when the user extends [0, 1, 2] to [0, 1, 2, 3]. */
uint32_t spec_run_seed(const struct sweep_spec *spec, uint32_t number);

/* The same for a file that was accepted before, and whether it lists its seeds. */
uint32_t spec_text_run_seed(const char *text, uint32_t number, bool *listed_out);

/* The value of a TAG_SEED, or `usual` if that is NULL. */
uint32_t seed_from_tag(const char *tag, uint32_t usual);

#endif
