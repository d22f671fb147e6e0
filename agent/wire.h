/* SPDX-License-Identifier: Apache-2.0 */
/* wire.h – what the coordinator says, as the core's events. */
#ifndef AGENT_WIRE_H
#define AGENT_WIRE_H

#include "agent/engine/agent_core.h"
#include "proto/codec.h"
#include "proto/wire/wire.h"

/* An event made of a message; borrows from the message. */
struct wire_in {
    struct agent_event event;
    struct wire_memory memory;
};

/* False: the message says nothing that the core could use (a key or id is missing or
 * malformed). Not for Sweep, which needs parsing first. */
bool wire_read(const struct codec_message *message, struct wire_in *in);
void wire_in_fini(struct wire_in *in);

#endif
