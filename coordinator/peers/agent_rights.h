/* SPDX-License-Identifier: Apache-2.0 */
/* agent_rights.h – what a connection may do as an agent, and for its trials. */
#ifndef COORDINATOR_PEERS_AGENT_RIGHTS_H
#define COORDINATOR_PEERS_AGENT_RIGHTS_H

#include <stdbool.h>

#include "base/compiler.h"
#include "base/err.h"
#include "core/access/principal.h"
#include "core/message.h"
#include "proto/key_role.h"

struct coordinator;
struct session;

/* The key was obtained by joining, or its file is unreadable, or it is the key of pools
 * in a home with users. Without users, commands rely on that key too. */
bool key_is_agents_only(const struct coordinator *c, const char *key_name);

/* The agent inside the coordinator's process, in a home with users. Its trials can
 * change the home, so it runs only the sweeps of the home's owner. */
bool agent_is_owners_only(const struct coordinator *c, const struct session *session);

/* The user whose sweep this is, if that agent may therefore not run it; else NULL. */
const char *local_agent_excluded_user(const struct coordinator *c,
                                      const char *sweep_id);

/* Checks that the session may work as an agent, and sets the hello's `confined` and
 * `owner`. The latter points into `role` or the session. */
enum err_code agent_rights_admit(const struct coordinator *c,
                                 const struct session *session,
                                 struct msg_hello *hello,
                                 struct key_role *role,
                                 struct err *err) MUST_USE;

/* Whether it may download the package or input with this hash. */
bool agent_rights_may_fetch(const struct coordinator *c,
                            const struct session *session,
                            const char *hash);

/* The principal of a request that an agent forwards. `key` is the attempt that it
 * names, or NULL. */
enum err_code agent_rights_trial(const struct coordinator *c,
                                 const struct session *session,
                                 const struct attempt_key *key,
                                 struct principal *out,
                                 struct err *err) MUST_USE;

#endif
