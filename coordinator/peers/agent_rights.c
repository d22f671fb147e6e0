/* SPDX-License-Identifier: Apache-2.0 */
/* agent_rights.c – connects the policy, which knows users, with the engine, which knows
 * what each agent runs. */
#include "coordinator/peers/peers.h"

#include "coordinator/access/current.h"
#include "coordinator/coordinator_internal.h"
#include "coordinator/engine/agents/agents.h"
#include "proto/invites.h"

bool key_is_agents_only(const struct coordinator *c, const char *key_name)
{
    struct key_role role;
    return !key_role_read(c->keys_dir, key_name, &role) || role.joined
           || (strcmp(key_name, KEY_OF_POOLS) == 0
               && policy_has_users(coordinator_policy(c)));
}

static bool is_confined(const struct session *session)
{
    return session->who.kind != PRINCIPAL_OWNER && session->who.kind != PRINCIPAL_KEY;
}

bool agent_is_owners_only(const struct coordinator *c, const struct session *session)
{
    return session->has_holder && policy_has_users(coordinator_policy(c));
}

enum err_code agent_rights_admit(const struct coordinator *c,
                                 struct session *session,
                                 struct msg_hello *hello,
                                 struct key_role *role,
                                 struct err *err)
{
    const struct policy *policy = coordinator_policy(c);
    struct principal who = session->who;
    hello->confined = is_confined(session);
    hello->holder = who.kind == PRINCIPAL_OWNER ? hello->holder : NULL;
    session->has_holder = hello->holder != NULL;
    hello->owner = who.kind == PRINCIPAL_USER ? session->who.name : NULL;
    if (agent_is_owners_only(c, session)) {
        hello->owner = "";
    }
    if (who.kind == PRINCIPAL_AGENT && !key_role_read(c->keys_dir, who.name, role)) {
        return err_set(err, ERR_DENIED, "key '%s' was revoked", who.name);
    }
    if (who.kind == PRINCIPAL_AGENT && role->user[0] != '\0') {
        hello->owner = role->user;
        who = policy_user(policy, role->user, NULL);
    }
    if (hello->owner != NULL && who.kind == PRINCIPAL_NONE) {
        return err_set(err, ERR_DENIED, "this agent's user '%s' was removed",
                       hello->owner);
    }
    return policy_check(policy, &who, MAY_WORK, (struct policy_target){}, NULL, err);
}

bool agent_rights_may_fetch(const struct coordinator *c,
                            const struct session *session,
                            const char *hash)
{
    return !is_confined(session)
           || engine_peer_may_fetch(c->engine, session->peer, hash);
}

enum err_code agent_rights_trial(const struct coordinator *c,
                                 const struct session *session,
                                 struct attempt_key key,
                                 struct principal *out,
                                 struct err *err)
{
    bool has_users = policy_has_users(coordinator_policy(c));
    struct forwarder trial = { .owner = "" };
    enum err_code code =
        engine_find_forwarder(c->engine, session->peer, key, &trial, err);
    /* Such a connection has more rights than any trial, so a superseded attempt can
     * still finish its requests. */
    if (code != ERR_OK && (has_users || is_confined(session))) {
        return code;
    }
    *out = principal_make(PRINCIPAL_TRIAL, trial.owner[0] != '\0' ? trial.owner : NULL);
    out->run_key = trial.run_key;
    return ERR_OK;
}
