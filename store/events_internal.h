/* SPDX-License-Identifier: Apache-2.0 */
/* events_internal.h – declarations shared by the files that read and write the event
 * table. */
#ifndef STORE_EVENTS_INTERNAL_H
#define STORE_EVENTS_INTERNAL_H

#include "store/store_internal.h"

/* Columns of SQL_EVENTS. */
enum event_column {
    COL_ID,
    COL_TIME,
    COL_KIND,
    COL_SWEEP,
    COL_TRIAL,
    COL_ATTEMPT,
    COL_RUN,
    COL_SEQ,
    COL_AGENT,
    COL_STATE,
    COL_REASON,
    COL_FLAGS,
    COL_NUMBER,
    COL_NUMBER2,
    COL_VALUE,
    COL_CAUSE,
    COL_DATA,
};

/* For migrations: replaces the blob of a row, whose columns stay as they are. */
void events_rewrite(struct db *db, int64_t id, const struct record *record);

#endif
