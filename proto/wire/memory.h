/* SPDX-License-Identifier: Apache-2.0 */
/* memory.h – scratch memory that decoded messages point into. It is reused for each
 * message, so decoding allocates nothing once it has grown. */
#ifndef PROTO_WIRE_MEMORY_H
#define PROTO_WIRE_MEMORY_H

#include <stdint.h>

#include "base/limits.h"
#include "base/vec.h"
#include "core/limit.h"
#include "core/message.h"
#include "core/record.h"

/* Zeroed is ready. */
struct wire_memory {
    VEC(int64_t) times;
    VEC(struct rec_note) notes;
    VEC(struct held_attempt) held;
    VEC(struct verdict) verdicts;
    VEC(struct limit) limits;
    VEC(char *) mended; /* texts that were not as they should be */
    char cause[CAUSE_BYTES_MAX + 1];
};

void wire_memory_fini(struct wire_memory *memory);

#endif
