/* SPDX-License-Identifier: Apache-2.0 */
/* buffer_detect.h – notices that a program keeps its output in a buffer of its own, by
 * how it arrives. Pure. */
#ifndef AGENT_PROCESS_BUFFER_DETECT_H
#define AGENT_PROCESS_BUFFER_DETECT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/str.h"

struct agent_point;

/* Of one stream of an attempt; zeroed at its start. Times are milliseconds since then.
 */
struct held_back {
    int64_t bytes_ms; /* when output came last */
    uint64_t burst;   /* bytes that came without a pause until then … */
    bool is_open;     /* … and they end within a line */
    int64_t first_ms; /* when the first metric came */
    char *name;       /* of that metric, owned */
    uint32_t values;  /* that it had so far */
};
void held_back_fini(struct held_back *held);

/* Output was read. True: what came before it was a full buffer and nothing else. */
bool held_back_read(struct held_back *held, struct str bytes, int64_t now_ms) MUST_USE;
/* Metrics were found in it. */
void held_back_points(struct held_back *held,
                      const struct agent_point *points,
                      size_t len,
                      int64_t now_ms);
/* The program has ended. True: a whole curve came only then, though it ran for long. */
bool held_back_until_end(const struct held_back *held, int64_t now_ms) MUST_USE;

#endif
