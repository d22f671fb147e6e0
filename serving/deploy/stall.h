/* SPDX-License-Identifier: Apache-2.0 */
/* stall.h – detects that the trials of a model command cannot start until the user
 * acts. Blocking. */
#ifndef SERVING_DEPLOY_STALL_H
#define SERVING_DEPLOY_STALL_H

#include "base/sys/clock.h"
#include "client/connection/where.h"

enum stall_kind {
    STALL_NONE,
    STALL_NO_AGENT, /* one may still connect */
    STALL_OUTDATED, /* all agents are too old for the sweep */
    STALL_NO_SLOT   /* other servers hold all slots, and their workers never finish */
};

/* Zeroed at first. */
struct stall {
    enum stall_kind kind; /* what the last two probes agreed on */
    enum stall_kind last;
    bool is_started;
    struct mono probe_at;
};

/* Updates stall->kind. Call it often: it asks the coordinator only every 2 s. */
void stall_probe(struct stall *stall, const struct where *where, const char *sweep);
/* The cause and the remedy; static. NULL for STALL_NONE. */
const char *stall_text(enum stall_kind kind);

#endif
