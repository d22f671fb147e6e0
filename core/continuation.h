/* SPDX-License-Identifier: Apache-2.0 */
/* continuation.h – records whether an attempt continues its trial's curve. Pure.
 *
 * Only its steps show that, so a second REC_STARTED amends the agent's. It has no entry
 * number and no time, and it has a cause if it is of interest to the user. */
#ifndef CORE_CONTINUATION_H
#define CORE_CONTINUATION_H

#include "core/record.h"

/* The column `resumed` of the table `attempts` has these numbers. */
enum continuation {
    CONTINUATION_NONE, /* earlier points do not count */
    CONTINUATION_JOINED,
    CONTINUATION_SILENT /* it reported no objective, so the history is unchanged */
};

static inline bool record_amends_start(const struct record *record)
{
    return record->kind == REC_STARTED && record->seq == 0
           && record->as.started.time_ms == 0;
}

/* Of any REC_STARTED. */
static inline enum continuation continuation_of(const struct record *record)
{
    if (!record->as.started.resumed) {
        return CONTINUATION_NONE;
    }
    return record_amends_start(record) && record->cause == NULL ? CONTINUATION_SILENT
                                                                : CONTINUATION_JOINED;
}

/* The trial's points are kept for its next attempt even without `run.checkpoint`. */
static inline bool ended_is_interruption(const struct rec_ended *ended)
{
    return ended->state == TRIAL_QUEUED || ended->state == TRIAL_CANCELLED
           || ended->state == TRIAL_FAILED;
}

#endif
