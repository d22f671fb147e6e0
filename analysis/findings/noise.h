/* SPDX-License-Identifier: Apache-2.0 */
/* noise.h – how much the result of one point varies, near the best point of a sweep. */
#ifndef ANALYSIS_FINDINGS_NOISE_H
#define ANALYSIS_FINDINGS_NOISE_H

#include "analysis/table.h"
#include "core/repeat.h"

enum noise_source {
    NOISE_UNKNOWN,    /* none was found; there may be too few trials */
    NOISE_REPEATS,    /* measured by further runs of trials */
    NOISE_DUPLICATES, /* measured by trials with the same point */
    NOISE_ESTIMATED,  /* by the scatter of similar trials; may be mere roughness */
    NOISE_SOURCE_NR
};
const char *noise_source_name(enum noise_source source);

struct noise {
    enum noise_source source;
    double deviation; /* of one run; 0: the program is deterministic, or unknown */
    uint32_t freedom; /* degrees of freedom of a measurement; 0: an estimate */
};

/* `repeats` pools the further runs of the best trials, and is preferred when it has
 * any. `best` is a row of `trials`. */
struct noise
noise_find(const struct trials *trials, size_t best, const struct run_noise *repeats);

/* Two means of so many runs that differ by less may be in the other order. */
double noise_margin(const struct noise *noise, uint32_t a_runs, uint32_t b_runs);

/* The noise of several trials, without the erratic ones: those whose runs differ far
 * more than the others', as when one run has collapsed. */
struct noise_pool {
    struct run_noise steady;
    double spread_max; /* of a trial that is not erratic */
};

struct noise_pool noise_pool_make(const struct run_summary *trials, size_t len);
bool noise_is_erratic(const struct noise_pool *pool, const struct run_summary *runs);

/* The noise for comparing two trials: `usual`, but an erratic one brings its own. */
struct noise noise_between(const struct noise *usual,
                           const struct noise_pool *pool,
                           const struct run_summary *a,
                           const struct run_summary *b);

/* Whether two trials have the same values in all parameters but `except` (SIZE_MAX:
 * none). */
bool trials_agree(const struct trials *trials, size_t a, size_t b, size_t except);

#endif
