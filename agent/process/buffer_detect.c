/* SPDX-License-Identifier: Apache-2.0 */
/* buffer_detect.c – see the header.
 *
 * A buffer shows in two ways. It is written when it is full: whole blocks, which end
 * within a line, and then a silence. Or it is never full, and all comes when the
 * program ends. One value at the end is a result and no curve, so it says nothing.
 *
 * Owns these rules. Does not know where output comes from. */
#include "agent/process/buffer_detect.h"

#include <string.h>

#include "agent/engine/agent_core.h"
#include "base/mem.h"

/* Buffers have so many bytes, or a multiple. */
#define BLOCK_BYTES 4096
/* Less than this is not worth a word. */
#define SILENCE_MS 3000
/* Less is no pause: one write may be read in parts. */
#define PAUSE_MS 100
/* What came in the last so-manieth part of the time came at the end. */
#define END_SHARE 50

void held_back_fini(struct held_back *held)
{
    mem_free(held->name);
    held->name = NULL;
}

bool held_back_read(struct held_back *held, struct str bytes, int64_t now_ms)
{
    int64_t silence_ms = now_ms - held->bytes_ms;
    bool was_block = held->is_open && held->burst > 0 && held->burst % BLOCK_BYTES == 0;
    held->burst = silence_ms >= PAUSE_MS ? bytes.len : held->burst + bytes.len;
    held->is_open = bytes.len > 0 && bytes.ptr[bytes.len - 1] != '\n';
    held->bytes_ms = now_ms;
    return was_block && silence_ms >= SILENCE_MS;
}

void held_back_points(struct held_back *held,
                      const struct agent_point *points,
                      size_t len,
                      int64_t now_ms)
{
    if (len > 0 && held->name == NULL) {
        held->name = mem_strdup(points[0].name);
        held->first_ms = now_ms;
    }
    for (size_t i = 0; i < len && held->values < 2; i++) {
        held->values += strcmp(points[i].name, held->name) == 0;
    }
}

bool held_back_until_end(const struct held_back *held, int64_t now_ms)
{
    return held->values > 1 && held->first_ms >= SILENCE_MS
           && now_ms - held->first_ms <= now_ms / END_SHARE;
}
