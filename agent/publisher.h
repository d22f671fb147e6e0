/* SPDX-License-Identifier: Apache-2.0 */
/* publisher.h – copies what the coordinator has not acknowledged into the shared
 * directory (proto/bundle.h), where the next coordinator collects it.
 *
 * This happens whenever the agent runs without a coordinator, not only at exit, so that
 * finished trials survive SIGKILL and the loss of the node. The agent keeps its own
 * copy and sends it if it reconnects. */
#ifndef AGENT_PUBLISHER_H
#define AGENT_PUBLISHER_H

#include "base/base.h"

struct agent;
struct publisher;

/* access_dir: of the agent's access file; copied. NULL: nothing is ever published. */
struct publisher *publisher_create(struct agent *agent,
                                   const char *access_dir) MUST_USE;
/* Call when no job of it is left on the thread pool. NULL allowed. */
void publisher_destroy(struct publisher *publisher);

/* Call every second or so, and when an attempt ends: publishes if that is due. */
void publisher_poll(struct publisher *publisher);
/* The agent closes: publishes the rest. Each job is one of the agent's closing parts.
 */
void publisher_finish(struct publisher *publisher);

/* Whether the agent has results that are neither acknowledged nor published. */
bool publisher_is_behind(const struct publisher *publisher);
/* Whether the agent has results that are not acknowledged. */
bool publisher_has_results(const struct publisher *publisher);

#endif
