/* SPDX-License-Identifier: Apache-2.0 */
/* core_fetch.h – which pieces of a file to ask the coordinator for, and when. Pure.
 *
 * Pieces share the connection with everything else that is said to the agent, and a
 * stop must not wait behind them. So no more is asked for than keeps the connection
 * busy: when answers take FETCH_QUEUE_MS longer than the quickest one did, they queue
 * up somewhere, and less is asked for at once. */
#ifndef AGENT_ENGINE_CORE_FETCH_H
#define AGENT_ENGINE_CORE_FETCH_H

#include "base/times.h"

#include <stddef.h>
#include <stdint.h>

#define FETCH_PIECE_BYTES 32768u
/* Pieces that may be on their way: 2 MiB in all. */
#define FETCH_ASKED_MAX 64u
#define FETCH_QUEUE_MS  50
/* Nothing came for so long: what was asked for is asked for again. */
#define FETCH_SILENCE_MS 10000

/* Fields are private but for `size` and `have`. */
struct fetch_flow {
    uint64_t size;  /* of the file */
    uint64_t have;  /* bytes [0, have) have come */
    uint64_t asked; /* … [have, asked) were asked for */
    unsigned width; /* pieces that may be on their way now */
    unsigned grown; /* answers since it was widened last */
    bool steady;    /* it was narrowed once: widened slowly since then */
    int64_t quickest_ns;
    int64_t narrowed_at;            /* answers to older questions say nothing new */
    int64_t heard_at;               /* last answer, or question after a pause */
    int64_t times[FETCH_ASKED_MAX]; /* when each piece on its way was asked for */
    unsigned first, len;            /* … a ring */
};

void fetch_flow_init(struct fetch_flow *flow, uint64_t size, uint64_t have);
/* The next piece to ask for now; false: none. */
bool fetch_flow_ask(struct fetch_flow *flow,
                    struct mono now,
                    uint64_t *offset_out,
                    uint32_t *bytes_out);
/* Bytes came. True when they are the next ones; others are of questions that were asked
 * twice. */
bool fetch_flow_take(struct fetch_flow *flow,
                     struct mono now,
                     uint64_t offset,
                     size_t bytes);
/* What was asked for will not come: another connection. */
void fetch_flow_rewind(struct fetch_flow *flow);
/* The answers are overdue. */
bool fetch_flow_is_silent(const struct fetch_flow *flow, struct mono now);

#endif
