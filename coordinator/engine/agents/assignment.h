/* SPDX-License-Identifier: Apache-2.0 */
/* assignment.h – which sweeps an agent may be given, and what it was given. */
#ifndef COORDINATOR_ENGINE_AGENTS_ASSIGNMENT_H
#define COORDINATOR_ENGINE_AGENTS_ASSIGNMENT_H

#include "coordinator/engine/engine_state.h"

/* The agent is shared, or belongs to the sweep's owner. */
bool agent_serves_owner(const struct agent *agent, const struct sweep *sweep);
/* The first of the sweep's secrets that the agent does not have; NULL: it has all. */
const char *agent_missing_secret(const struct agent *agent, const struct sweep *sweep);
/* Its owner, version and secrets allow it to run the sweep's trials. */
bool agent_is_eligible(const struct agent *agent, const struct sweep *sweep);

/* The trial's next attempt goes to the agent. Call before it is counted. */
void assignment_note(const struct engine *engine,
                     struct trial *trial,
                     const struct agent *agent);
/* The agent is not confined, or the attempt, which may have ended, was its own. */
bool agent_may_report(const struct engine *engine,
                      const struct agent *agent,
                      struct attempt_key key);
/* Whether the hello claims the id of an agent that is at work for somebody else. */
bool hello_impersonates(const struct agent *known, const struct msg_hello *hello);

/* Whether the package or input belongs to a sweep of the agent on this connection. */
bool engine_peer_may_fetch(const struct engine *engine,
                           uint64_t peer,
                           const char *hash);

/* The trial behind a request that an agent forwards. */
struct forwarder {
    const char *owner; /* of its sweep; "": the home's owner */
    uint64_t run_key;  /* 0: one of several trials */
};

/* `key` is NULL for older agents, which do not name the attempt; then the owner is
 * known only if all of the agent's attempts have the same. With `has_users` false,
 * owners make no difference. ERR_DENIED: no such attempt is running there. */
enum err_code engine_find_forwarder(const struct engine *engine,
                                    uint64_t peer,
                                    const struct attempt_key *key,
                                    bool has_users,
                                    struct forwarder *out,
                                    struct err *err) MUST_USE;

#endif
