/* SPDX-License-Identifier: Apache-2.0 */
/* buffer_detect.h – detects from the timing of a program's output that the program
 * buffers it. Pure. */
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
struct buffer_detect {
    int64_t bytes_ms; /* when output came last */
    uint64_t burst;   /* bytes that came without a pause until then … */
    bool is_open;     /* … and they end within a line */
    int64_t first_ms; /* when the first metric came */
    char *name;       /* of that metric, owned */
    uint32_t values;  /* that it had so far */
};
void buffer_detect_fini(struct buffer_detect *held);

/* Output was read. True: what came before it was a full buffer and nothing else. */
bool buffer_detect_read(struct buffer_detect *held,
                        struct str bytes,
                        int64_t now_ms) MUST_USE;
/* Metrics were found in it. */
void buffer_detect_points(struct buffer_detect *held,
                          const struct agent_point *points,
                          size_t len,
                          int64_t now_ms);
/* The program has ended. True: a whole curve came only then, though it ran for long. */
bool buffer_detect_until_end(const struct buffer_detect *held, int64_t now_ms) MUST_USE;

#endif
