/* SPDX-License-Identifier: Apache-2.0 */
/* open_trials.h – the trials that were open when a history had a given number of rows.
 *
 * A call only processes the rows and trials added since the previous one, so its cost
 * does not grow with the history. A call for an earlier state starts over. */
#ifndef CORE_OPEN_TRIALS_H
#define CORE_OPEN_TRIALS_H

#include "base/base.h"
#include "core/history.h"

/* Zeroed: nothing was asked yet. Belongs to one history. */
struct open_trials {
    VEC(uint32_t) list; /* the answer: their numbers, ascending */
    /* private: */
    VEC(uint8_t) ended; /* by trial: its newest row says so */
    size_t rows;
    uint32_t before;
};

void open_trials_fini(struct open_trials *open);

/* Fills the list with the trials below `before` that had not ended by the first `rows`
 * rows. */
void open_trials_at(struct open_trials *open,
                    const struct history *history,
                    size_t rows,
                    uint32_t before);

#endif
