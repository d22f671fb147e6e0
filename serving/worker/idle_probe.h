/* SPDX-License-Identifier: Apache-2.0 */
/* idle_probe.h – finds out from /proc whether a program is waiting for input. If so, it
 * has printed everything that it will print for the input so far. */
#ifndef SERVING_WORKER_IDLE_PROBE_H
#define SERVING_WORKER_IDLE_PROBE_H

#include <stdbool.h>

#include "base/vec.h"

/* Zeroed but for `pid`. */
struct idle_probe {
    int pid;
    /* It has been seen blocked on its input, so any other wait is part of its work. Not
     * so for an event loop, which is taken as idle unless it runs or sleeps. */
    bool reads_input;
    VEC(int) readers; /* open /proc/PID/syscall of the processes that read stdin */
};

/* Also true if /proc does not tell. */
bool idle_probe_is_idle(struct idle_probe *probe);
/* Forgets what it has seen, and frees its resources. */
void idle_probe_reset(struct idle_probe *probe);

#endif
