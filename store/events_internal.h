/* SPDX-License-Identifier: Apache-2.0 */
/* events_internal.h – declarations shared by the files that read and write the event
 * table. */
#ifndef STORE_EVENTS_INTERNAL_H
#define STORE_EVENTS_INTERNAL_H

#include "store/blob.h"
#include "store/store_internal.h"

enum event_flags {
    EVENT_MAXIMIZE = 1u << 0,
    EVENT_BY_USER = 1u << 1,
    EVENT_ENQUEUED = 1u << 2,
    EVENT_PREFETCH = 1u << 3,
    EVENT_COUNTS = 1u << 4,
    EVENT_FENCED = 1u << 5,
    EVENT_HAS_VALUE = 1u << 6,
    EVENT_DRAIN = 1u << 7,
    EVENT_CHECKPOINT = 1u << 8,
    EVENT_FRESH = 1u << 9,
    EVENT_RESUMED = 1u << 10,
    EVENT_BY_AGENT = 1u << 11,
    EVENT_UNPREPARED = 1u << 12,
    EVENT_JUDGED = 1u << 13,
    EVENT_GUESS = 1u << 15,
    EVENT_RELATED = 1u << 16,
    EVENT_NO_RETRY = 1u << 20,
    EVENT_EXCLUDE_AGENT = 1u << 21,
    EVENT_FAIL_SWEEP = 1u << 22,
    EVENT_BEGAN = 1u << 23,
    EVENT_STANDBY = 1u << 14,
    EVENT_STEPS_COUNTED = 1u << 24,
    EVENT_ADVANCED = 1u << 25,
    EVENT_FROM_SCRATCH = 1u << 26,
    EVENT_STOP_UNDONE = 1u << 28,
    EVENT_FILES_ONLY = 1u << 29,
    EVENT_LEARNED = 1u << 17,
};

/* The columns that differ by kind. */
struct event_row {
    int64_t agent;
    int64_t state;
    int64_t reason;
    uint32_t flags;
    uint64_t number;
    uint64_t number2;
    double value; /* NaN: NULL */
};

static inline uint32_t flag(bool on, enum event_flags bit)
{
    return on ? (uint32_t)bit : 0;
}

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

static inline bool has_flag(struct stmt *row, enum event_flags bit)
{
    return (col_u32(row, COL_FLAGS) & (uint32_t)bit) != 0;
}

/* events_stop.c: stops and rungs. */
void event_put_stop(const struct rec_stop_requested *stop,
                    struct event_row *row,
                    struct strbuf *blob);
void event_put_rung(const struct rec_rung *rung, struct event_row *row);
void event_get_stop(struct stmt *row,
                    struct blob_reader *in,
                    struct rec_stop_requested *out);
void event_get_rung(struct stmt *row, struct rec_rung *out);

/* events_taken.c: parameters of an open space. */
void event_put_taken(const struct rec_taken *taken,
                     struct event_row *row,
                     struct strbuf *blob);
void event_get_taken(struct stmt *row,
                     struct blob_reader *in,
                     struct event_scratch *scratch,
                     struct rec_taken *out);

/* events_pool.c: pools and their jobs. */
void event_put_pool(const struct record *record,
                    struct event_row *row,
                    struct strbuf *blob);
void event_get_pool(struct stmt *row, struct blob_reader *in, struct record *out);

#endif
