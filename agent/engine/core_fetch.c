/* SPDX-License-Identifier: Apache-2.0 */
/* core_fetch.c – see core_fetch.h.
 * Owns the window. Knows that answers come in the order of the questions, because there
 * is one connection. Does not know messages or files. */
#include "agent/engine/core_fetch.h"

#include "base/assert.h"
#include "base/minmax.h"

void fetch_flow_init(struct fetch_flow *flow, uint64_t size, uint64_t have)
{
    ASSERT(have <= size);
    *flow = (struct fetch_flow){ .size = size,
                                 .have = have,
                                 .asked = have,
                                 .width = 1,
                                 .quickest_ns = INT64_MAX,
                                 .narrowed_at = INT64_MIN };
}

bool fetch_flow_ask(struct fetch_flow *flow,
                    struct mono now,
                    uint64_t *offset_out,
                    uint32_t *bytes_out)
{
    if (flow->len >= flow->width || flow->asked >= flow->size) {
        return false;
    }
    uint64_t left = flow->size - flow->asked;
    uint32_t bytes = left < FETCH_PIECE_BYTES ? (uint32_t)left : FETCH_PIECE_BYTES;
    *offset_out = flow->asked;
    *bytes_out = bytes;
    if (flow->len == 0) {
        flow->heard_at = now.ns;
    }
    flow->times[(flow->first + flow->len) % FETCH_ASKED_MAX] = now.ns;
    flow->len++;
    flow->asked += bytes;
    return true;
}

/* An answer took so long: are there too many on their way, or could there be more? */
static void adapt(struct fetch_flow *flow, struct mono now, int64_t asked_at)
{
    int64_t took = now.ns - asked_at;
    flow->quickest_ns = MIN_OF(took, flow->quickest_ns);
    if (took - flow->quickest_ns > FETCH_QUEUE_MS * NS_PER_MS) {
        if (asked_at >= flow->narrowed_at) { /* else it was acted on already */
            flow->width = flow->width * 3 / 4 > 0 ? flow->width * 3 / 4 : 1;
            flow->narrowed_at = now.ns;
            flow->steady = true;
        }
        flow->grown = 0;
        return;
    }
    flow->grown++;
    if (flow->width < FETCH_ASKED_MAX
        && (!flow->steady || flow->grown >= flow->width)) {
        flow->width++;
        flow->grown = 0;
    }
}

bool fetch_flow_take(struct fetch_flow *flow,
                     struct mono now,
                     uint64_t offset,
                     size_t bytes)
{
    if (flow->len == 0 || offset != flow->have || bytes == 0
        || bytes > flow->asked - flow->have) {
        return false;
    }
    uint64_t left = flow->size - flow->have;
    bool whole = bytes >= FETCH_PIECE_BYTES || bytes == left;
    int64_t asked_at = flow->times[flow->first];
    flow->first = (flow->first + 1) % FETCH_ASKED_MAX;
    flow->len--;
    flow->have += bytes;
    flow->heard_at = now.ns;
    adapt(flow, now, asked_at);
    if (!whole) { /* the answers behind it do not fit */
        fetch_flow_rewind(flow);
    }
    return true;
}

void fetch_flow_rewind(struct fetch_flow *flow)
{
    flow->asked = flow->have;
    flow->len = 0;
    flow->width = 1;
    flow->grown = 0;
    flow->steady = false;
    flow->quickest_ns = INT64_MAX;
}

bool fetch_flow_is_silent(const struct fetch_flow *flow, struct mono now)
{
    return flow->len > 0
           && now.ns - flow->heard_at >= FETCH_SILENCE_MS * (int64_t)NS_PER_MS;
}
