/* SPDX-License-Identifier: Apache-2.0 */
/* counts.h – counts the trials of a history by outcome. */
#ifndef SAMPLERS_AUTO_COUNTS_H
#define SAMPLERS_AUTO_COUNTS_H

#include "core/history.h"

struct trial_counts {
    size_t ended;   /* succeeded or were pruned … */
    size_t stopped; /* … of which these were stopped early, … */
    size_t early;   /* … and these count as finished with a value of an early step, as
                       those do with `objective.read: best` */
    size_t failed;
};

/* Of the first `rows` rows. It only looks at those that came since the last call with
 * this history, so the history must be frozen. */
struct trial_counts trial_counts_of(const struct history *history, size_t rows);

#endif
