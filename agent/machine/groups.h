/* SPDX-License-Identifier: Apache-2.0 */
/* groups.h – a control group for each attempt that asked for memory, where we may make
 * them: the kernel then holds it to that. Blocking, but short; the loop's thread. */
#ifndef AGENT_MACHINE_GROUPS_H
#define AGENT_MACHINE_GROUPS_H

#include "base/compiler.h"
#include "base/err.h"

#include <stdint.h>

struct groups;

/* Finds out where groups can be made, and removes what an earlier process of this name
 * left there. With version 2 this process moves into a group of its own for that, so no
 * child may have been started. NULL: they cannot be made; *err says why. */
struct groups *groups_open(const char *name, struct err *err) MUST_USE;
/* NULL allowed. */
void groups_close(struct groups *groups);
/* 1 or 2, of control groups. */
int groups_version(const struct groups *groups);

/* Makes the group of an attempt; *fd_out (the caller's) is for the helper. */
enum err_code groups_make(struct groups *groups,
                          const char *attempt,
                          uint64_t memory_bytes,
                          int *fd_out,
                          struct err *err);

struct group_end {
    bool out_of_memory; /* the kernel killed something there */
    uint64_t
        memory_bytes; /* most that was charged, cached files included; 0: unknown */
};
/* Ends what is left in the group and removes it. */
void groups_end(struct groups *groups, const char *attempt, struct group_end *end_out);

#endif
