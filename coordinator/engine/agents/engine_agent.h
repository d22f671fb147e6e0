/* SPDX-License-Identifier: Apache-2.0 */
/* engine_agent.h – sessions and leases of agents. */
#ifndef COORDINATOR_ENGINE_AGENTS_ENGINE_AGENT_H
#define COORDINATOR_ENGINE_AGENTS_ENGINE_AGENT_H

#include "coordinator/engine/engine_state.h"

void engine_on_hello(struct engine *engine,
                     const struct event *event,
                     struct effects *effects);
void engine_on_heartbeat(struct engine *engine,
                         const struct event *event,
                         struct effects *effects);
void engine_on_want(struct engine *engine,
                    const struct event *event,
                    struct effects *effects);
void engine_on_bye(struct engine *engine,
                   const struct event *event,
                   struct effects *effects);
void engine_on_peer_lost(struct engine *engine, uint64_t peer);
/* The agent of a connection, with its lease renewed; NULL after requesting a hello from
 * it. */
struct agent *
engine_heard(struct engine *engine, const struct event *event, struct effects *effects);
/* The same for EV_REPORT and EV_LOG, which the collector may send too: then *agent_out
 * is the agent of the attempt, or NULL if that is over. False: ignore the event. */
bool engine_reporter(struct engine *engine,
                     const struct event *event,
                     struct agent **agent_out,
                     struct effects *effects);
/* No agent gets the acknowledgement of a collected end, so the collector is asked to
 * remove the trial's shared checkpoint. */
void engine_after_report(const struct engine *engine,
                         const struct event *event,
                         struct effects *effects);
void engine_expire_leases(struct engine *engine, struct effects *effects);
/* Starts the lease. */
void engine_expect(struct engine *engine, struct agent *agent);
/* After a restart: an agent that has attempts gets a full lease, unless its lease was
 * over before. */
void engine_await(struct engine *engine, struct agent *agent, struct effects *effects);

#endif
