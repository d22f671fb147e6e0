/* SPDX-License-Identifier: Apache-2.0 */
/* preload.h - a subreaper's side of `run.preload` (docs/internals/preload.md).
 *
 * The attempt's first process, the launcher, gets a socket as PRELOAD_LINK_FD and sends
 * "TRIAL WAITING" on it: the process that takes its place as the leader, and the one
 * that stays for later attempts. Both are children of the subreaper by then; 0 is none.
 * SIGCONT is the response, once the leader is in its control group.
 * A new waiting process keeps the launcher's end of that socket. Later launchers get
 * the other end as PRELOAD_WAITING_FD. */
#ifndef AGENT_HELPER_PRELOAD_H
#define AGENT_HELPER_PRELOAD_H

#include <sys/types.h>

#define PRELOAD_LINK_FD    3
#define PRELOAD_WAITING_FD 4

/* Lasts from one attempt to the next. Descriptors are -1 if absent. */
struct preload {
    pid_t waiting;  /* 0: none */
    int waiting_fd; /* for requests to it */
    int link_fd;    /* until the current launcher has reported */
    int next_fd;    /* between attempts: the last control socket, for the next START */
};
#define PRELOAD_INIT                                                                   \
    {                                                                                  \
        .waiting_fd = -1, .link_fd = -1, .next_fd = -1                                 \
    }

/* Returns the launcher's end of a new link, or -1 with errno. */
int preload_open_link(struct preload *preload);
void preload_close_link(struct preload *preload);
/* In the launcher, before it is executed. Writes no memory. */
bool preload_place(const struct preload *preload, int link_fd);

/* True once the launcher has reported or closed the link. Sets *trial if another
 * process takes its place. Never blocks. */
bool preload_read_report(struct preload *preload, pid_t *trial);

/* True if the reaped child was the waiting process. */
bool preload_forget(struct preload *preload, pid_t reaped);
/* Kills and reaps the waiting process, if there is one. */
void preload_end(struct preload *preload);

/* Returns when next_fd can be read without blocking. If it has been idle for too long,
 * the agent can no longer send, so no START is lost. */
void preload_await(const struct preload *preload);

#endif
