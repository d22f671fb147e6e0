/* SPDX-License-Identifier: Apache-2.0 */
/* discarded.h – attempts that ran on a modified input. Nothing that they reported may
 * count: neither their values at rungs nor their files. */
#ifndef CORE_DISCARDED_H
#define CORE_DISCARDED_H

#include <string.h>

#include "core/record.h"

/* Agents put this into the cause of such an end. Stored events contain it, so it must
 * not be reworded. */
#define CAUSE_DISCARDED "so its result is discarded"

static inline bool record_discards_attempt(const struct record *record)
{
    return record->kind == REC_ENDED && !record->as.ended.has_value
           && record->cause != NULL && strstr(record->cause, CAUSE_DISCARDED) != NULL;
}

#endif
