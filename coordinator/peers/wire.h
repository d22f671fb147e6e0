/* SPDX-License-Identifier: Apache-2.0 */
/* wire.h – messages of proto/ to events of core/, and messages of core/ to frames. */
#ifndef COORDINATOR_PEERS_WIRE_H
#define COORDINATOR_PEERS_WIRE_H

#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/vec.h"
#include "coordinator/engine/effect.h"
#include "coordinator/engine/event.h"
#include "proto/codec.h"
#include "proto/wire/wire.h"

struct sweep_experiments;

/* Unacknowledged bytes that one agent may have out: enough for a commit's latency at
 * full speed, small enough that thousands of agents cannot fill memory. */
#define WIRE_WINDOW_BYTES     ((uint32_t)1024 * 1024)
#define WIRE_LOG_WINDOW_BYTES ((uint32_t)512 * 1024)

/* What every Welcome says, and memory that is used again for each message. Zeroed
 * except for the first two fields is ready; wire_fini frees. */
struct wire {
    uint32_t lease_ms;
    const char *home_id;   /* borrowed */
    const char *blobs_dir; /* borrowed; NULL: no sweep's project is looked for */
    const struct sweep_experiments *experiments; /* borrowed; NULL: all in Default */
    const char *home;          /* borrowed; needed only with inherited_sweeps */
    uint32_t inherited_sweeps; /* see store/home_place.h */
    struct wire_memory memory;
};

void wire_fini(struct wire *wire);

/* The event of a message of an agent; kind and `as` of *event are set. What it points
 * to belongs to msg or wire and lives until the next call with either. user: name of
 * the peer's key, NULL without. ERR_INVALID: which value is wrong. */
enum err_code wire_event(struct wire *wire,
                         const struct codec_message *msg,
                         const char *user,
                         struct event *event,
                         struct err *err);

/* The frame of a message to an agent, for transport_send. ERR_TOOBIG: it does not fit.
 */
enum err_code wire_pack(const struct wire *wire,
                        const struct message *message,
                        uint8_t **data_out,
                        size_t *len_out,
                        struct err *err);

/* One part of an answer to a client. */
struct wire_reply {
    uint64_t id;
    enum err_code code;
    const char *data; /* only read; may be NULL when len is 0 */
    size_t len;
    bool more; /* further parts follow */
};

/* Its frame. ERR_TOOBIG when a part is too long for a message. */
enum err_code
wire_pack_reply(const struct wire_reply *reply, uint8_t **data_out, size_t *len_out);

/* Times in the event, a report, are of a clock that is `ahead_ms` ahead of ours. */
void wire_mend_times(struct wire *wire, struct event *event, int64_t ahead_ms);

#endif
