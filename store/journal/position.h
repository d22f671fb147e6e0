/* SPDX-License-Identifier: Apache-2.0 */
/* position.h – a place in the journal of a shared home. */
#ifndef STORE_JOURNAL_POSITION_H
#define STORE_JOURNAL_POSITION_H

#include <stdbool.h>
#include <stdint.h>

/* Only the holder of `epoch` creates segments with it, so ids are never reused. */
struct segment_id {
    uint64_t epoch;
    uint64_t number;
};

/* The database after all earlier segments and the first `bytes` of this one. */
struct journal_position {
    struct segment_id segment;
    uint64_t bytes;
};

static inline bool segment_is_before(struct segment_id a, struct segment_id b)
{
    return a.epoch != b.epoch ? a.epoch < b.epoch : a.number < b.number;
}

static inline bool journal_position_eq(struct journal_position a,
                                       struct journal_position b)
{
    return a.segment.epoch == b.segment.epoch && a.segment.number == b.segment.number
           && a.bytes == b.bytes;
}

#endif
