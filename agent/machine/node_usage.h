/* SPDX-License-Identifier: Apache-2.0 */
/* node_usage.h – how busy the machine is. */
#ifndef AGENT_MACHINE_NODE_USAGE_H
#define AGENT_MACHINE_NODE_USAGE_H

#include <stdint.h>

#include "base/times.h"

/* CPU time of all CPUs since the start of the machine, in ticks. */
struct node_ticks {
    uint64_t busy, all;
};

/* Reads the first line of /proc/stat; false when it is not one. */
bool node_ticks_parse(const char *text, struct node_ticks *out);

/* Zeroed: never looked. */
struct node_usage {
    double cpu_percent; /* of all CPUs since the look before; NaN: not known yet */
    double memory_bytes, memory_percent; /* not available to programs; NaN: not known */
    /* private: */
    struct node_ticks ticks;
    struct mono read_at;
    bool has_read;
};

/* Looks, unless that was done less than pause_ms ago: several trials share a look. */
void node_usage_look(struct node_usage *usage, int64_t pause_ms);

#endif
