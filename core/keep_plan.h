/* SPDX-License-Identifier: Apache-2.0 */
/* keep_plan.h – decides which trials keep the files of core/work_files.h.
 *
 * A trial loses files only if a better trial's are safe. The engine knows the ranking
 * and the store knows the files, so the store calls this with a ranking from a record.
 */
#ifndef CORE_KEEP_PLAN_H
#define CORE_KEEP_PLAN_H

#include <stddef.h>
#include <stdint.h>

enum keep_standing {
    STANDING_BEST,      /* or it may still become the best */
    STANDING_RUNNER_UP, /* among keep_files.best */
    STANDING_LOSER
};

struct keep_entry {
    uint64_t run;
    uint32_t sweep, rank;
    enum keep_standing standing;
};

struct keep_ranking {
    const struct keep_entry *trials; /* sweep by sweep, the best first */
    size_t len;
    uint64_t size; /* keep_files.size, for each sweep */
    uint64_t run;  /* whose files are new; 0: no particular run's */
    uint64_t
        shortage; /* bytes to free for those, or without a run for running trials */
    const char *pattern;  /* of a rule in `artifacts`; NULL: `keep_files` is meant */
    uint64_t loser_bytes; /* of the smallest files that a loser may keep */
};

/* From the least to the most safe. */
enum files_state {
    FILES_PARTIAL, /* it has none, or only its small ones */
    FILES_COMING,
    FILES_REFUSED, /* for lack of space, they stay where they are */
    FILES_STORED
};

enum files_fate {
    FATE_PROTECTED, /* no better trial's files are safe */
    FATE_KEPT,
    FATE_TRIMMED,  /* only the small files stay */
    FATE_SMALLEST, /* only its `loser_bytes` stay */
    FATE_DELETED
};

struct trial_files {
    uint64_t small_bytes, large_bytes; /* see keep_small_bytes */
    enum files_state state;
    enum files_fate fate; /* the result */
    uint64_t loser_bytes; /* of its smallest files, within that limit of the ranking */
};

/* A trial's smallest files count as small while their sum is at most this. */
uint64_t keep_small_bytes(const struct keep_ranking *ranking);
/* `files` has one entry for each trial of the ranking. */
void keep_plan(const struct keep_ranking *ranking, struct trial_files *files);

#endif
