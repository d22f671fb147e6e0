/* SPDX-License-Identifier: Apache-2.0 */
/*
 * memory.h - what a process tree holds in memory, and what it may.
 *
 * Counted is what would be freed if the tree ended: anonymous and shared memory, a page
 * that several processes map divided among them. Files that are mapped do not count,
 * nor does address space that was never touched: programs reserve far more than they
 * use.
 */
#ifndef AGENT_HELPER_MEMORY_H
#define AGENT_HELPER_MEMORY_H

#include <stdint.h>

#include "agent/helper/tree.h"

/* Bytes held by the processes of the last walk. Reads their page tables: milliseconds
 * for many gigabytes. Pages that they share with `waiting` (preload.h; 0: none) count
 * in full, as they would after a new start. */
int64_t memory_held(const struct tree *tree, pid_t waiting);

/* A limit without a control group: the tree is looked at again and again, the more
 * often the nearer it is, but never for more than a small part of the time. */
struct memory_watch {
    int64_t limit_bytes; /* 0: none */
    int64_t max_bytes;   /* most that was found */
    int64_t next_ns;     /* look again then, as wire_mono_ns */
};

/* Looks at the tree after a walk; true when it holds more than it may. */
bool memory_watch_look(struct memory_watch *watch,
                       const struct tree *tree,
                       pid_t waiting);

#endif
