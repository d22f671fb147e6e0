/* SPDX-License-Identifier: Apache-2.0 */
/* subreaper.h - the process that watches an attempt from its start to its last child.
 */
#ifndef AGENT_HELPER_SUBREAPER_H
#define AGENT_HELPER_SUBREAPER_H

#include <signal.h>

#include "agent/helper/idle_pool.h"
#include "agent/helper/preload.h"
#include "agent/helper/protocol.h"

/* What the server hands over. */
struct subreaper_job {
    struct helper_start start; /* its head and flags are checked, its payload is not */
    int fds[HELPER_FDS_MAX];   /* CLOEXEC, above 2; owned from here on; HELPER_FD_GROUP
                                may   be -1 */
    int signal_fd;             /* signalfd of subreaper_signals, non-blocking */
    const struct idle_pool *idle_pool;
    struct preload *preload;
};

/* SIGCHLD, and what batch systems end jobs with. */
sigset_t subreaper_signals(void);

/*
 * Runs in a process that the server forked; returns when nothing of the attempt is
 * left: true if it has joined the idle pool, or set preload->next_fd. 0, 1, 2 must be
 * /dev/null, all signals blocked, and no other descriptor open than those of `job`.
 */
bool subreaper_run(const struct subreaper_job *job);

#endif
