/* SPDX-License-Identifier: Apache-2.0 */
/* standby.h – a second process in each job of a detached sweep's pool, which becomes
 * the coordinator whenever the home has none. So one running job is enough for
 * progress.
 *
 * The agent starts it as `winnow coordinator-job standby`, and closes its standard
 * input before it exits. */
#ifndef CLIENT_LAUNCH_STANDBY_H
#define CLIENT_LAUNCH_STANDBY_H

#include <stdbool.h>
#include <sys/types.h>

/* The home's absolute path. Only the jobs of such a pool have it. */
#define STANDBY_ENV "WINNOW_STANDBY_HOME"

struct standby {
    pid_t pid; /* 0: there is none */
    int input;
};

/* For an agent, before it has threads. Does nothing without STANDBY_ENV. */
struct standby standby_start(void);
/* The job ends with the agent, so this waits until the standby has handed over. */
void standby_finish(struct standby *standby);

/* In the standby process: waits up to that long for its agent to finish. */
bool standby_agent_is_done(int wait_ms);

#endif
