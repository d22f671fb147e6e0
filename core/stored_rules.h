/* SPDX-License-Identifier: Apache-2.0 */
/* stored_rules.h – reads the records of sweeps that an earlier release began.
 *
 * All sweeps continue by today's rules. A sweep's first record has the rules that it
 * began with, because they give its stored numbers their unit, and have decided which
 * trial won and where its files are. Each predicate takes that number. A default that
 * has changed is a row in core/spec/former_defaults.c instead. */
#ifndef CORE_STORED_RULES_H
#define CORE_STORED_RULES_H

#include <stdint.h>

/* Raise it with a new predicate or former default, and when a sampler or pruner decides
 * differently, so that `replay --check` does not compare the earlier decisions. */
#define SWEEP_RULES 12u

/* Agents report their SWEEP_RULES. These are the rules of the last release. */
#define AGENT_RULES_MIN 11u

/* Whether this program would make the same suggestions and stops. */
static inline bool rules_are_current(uint32_t rules)
{
    return rules == SWEEP_RULES;
}

/* ---- the meaning of stored values ---- */

/* Otherwise `forbid` compared doubles, and may have allowed other listed points. */
static inline bool rules_forbid_exactly(uint32_t rules)
{
    return rules >= 2;
}

/* Otherwise steps are whole epochs, also for the pruner `auto`. */
static inline bool rules_split_epochs(uint32_t rules)
{
    return rules >= 4;
}

/* Otherwise a result that is printed as `800 ms` is 800. */
static inline bool rules_convert_durations(uint32_t rules)
{
    return rules >= 10;
}

/* Otherwise a result that is printed as `2 KiB` is 2. */
static inline bool rules_convert_sizes(uint32_t rules)
{
    return rules >= 12;
}

/* Otherwise the result of a program that prints each fold's value is the last fold's.
 */
static inline bool rules_average_folds(uint32_t rules)
{
    return rules >= 12;
}

/* Otherwise the trials from before such an edit still count as the same program's. */
static inline bool rules_notice_program_edits(uint32_t rules)
{
    return rules >= 7;
}

/* Otherwise an edit of `params` was one of the space. */
static inline bool rules_count_params_as_program(uint32_t rules)
{
    return rules >= 8;
}

/* Otherwise the result of a matrix's cell may still include seeds that were removed. */
static inline bool rules_drop_removed_seeds(uint32_t rules)
{
    return rules >= 9;
}

/* ---- the winner ---- */

/* Otherwise a missing goal is min, and that of `stop` is the objective's. */
static inline bool rules_infer_goals(uint32_t rules)
{
    return rules >= 12;
}

/* Otherwise confirmed trials rank by their value, like all others. */
static inline bool rules_rank_by_repeats(uint32_t rules)
{
    return rules >= 5;
}

/* Otherwise the first of equally good trials to finish is the best. */
static inline bool rules_break_ties_by_number(uint32_t rules)
{
    return rules >= 6;
}

/* Otherwise a replaced member of a population can win by the best of its reports. */
static inline bool rules_rank_only_members(uint32_t rules)
{
    return rules >= 12;
}

/* Otherwise a sweep whose file does not mention GPUs has run without. */
static inline bool rules_infer_gpus(uint32_t rules)
{
    return rules >= 12;
}

/* ---- files ---- */

/* Otherwise a pruned trial has lost its files, even if it has the best value. */
static inline bool rules_keep_files_of_pruned(uint32_t rules)
{
    return rules >= 1;
}

/* Otherwise `model` has kept only the best trial's file, whatever `keep_files` says. */
static inline bool rules_keep_models_of_runners_up(uint32_t rules)
{
    return rules >= 5;
}

/* Otherwise trials that ran in the project's directory have their checkpoints there. */
static inline bool rules_save_in_copies(uint32_t rules)
{
    return rules >= 11;
}

#endif
