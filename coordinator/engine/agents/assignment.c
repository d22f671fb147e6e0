/* SPDX-License-Identifier: Apache-2.0 */
/* assignment.c – limits agents to their own work. An agent's owner and secrets come
 * with each hello and are not recorded: they affect only new assignments, which are. */
#include "coordinator/engine/agents/agents.h"

#include "base/base.h"
#include "coordinator/engine/schedule/schedule.h"
#include "core/spec/input_spec.h"

/* ---- eligibility ---- */

bool agent_serves_owner(const struct agent *agent, const struct sweep *sweep)
{
    return agent->owner == NULL || strcmp(agent->owner, sweep->user->name) == 0;
}

static bool has_variable(const struct agent *agent, const char *name)
{
    const char *at = text_or(agent->variables, "");
    while ((at = strchr(at, ',')) != NULL && !text_has_head(at + 1, name, ',')) {
        at++;
    }
    return at != NULL;
}

const char *agent_missing_secret(const struct agent *agent, const struct sweep *sweep)
{
    for (size_t i = 0; i < sweep->spec->secrets_len; i++) {
        if (!has_variable(agent, sweep->spec->secrets[i])) {
            return sweep->spec->secrets[i];
        }
    }
    return NULL;
}

bool agent_is_eligible(const struct agent *agent, const struct sweep *sweep)
{
    return agent_serves_owner(agent, sweep)
           && agent_missing_secret(agent, sweep) == NULL
           && agent->group == sweep->group;
}

/* ---- access to assigned work ---- */

static uint64_t earlier_key(uint32_t trial, uint32_t attempt)
{
    return (uint64_t)trial << 32 | attempt;
}

void assignment_note(const struct engine *engine,
                     struct trial *trial,
                     const struct agent *agent)
{
    if (trial->attempts > 0) {
        map_u64_set(&trial->sweep->earlier, earlier_key(trial->number, trial->newest),
                    map_u64_get(&engine->agents, trial->agent));
    }
    trial->agent = agent->key;
}

void assignment_withdraw_later(struct trial *trial, const struct attempt *attempt)
{
    for (uint32_t number = attempt->number; number < trial->newest; number++) {
        map_u64_del(&trial->sweep->earlier, earlier_key(trial->number, number));
    }
    trial->newest = attempt->number;
    trial->agent = attempt->agent->key;
}

bool trial_has_attempt(const struct trial *trial, uint32_t number)
{
    return number > 0
           && (number == trial->newest
               || map_u64_has(&trial->sweep->earlier,
                              earlier_key(trial->number, number)));
}

bool agent_may_report(const struct engine *engine,
                      const struct agent *agent,
                      struct attempt_key key)
{
    if (!agent->confined) {
        return true;
    }
    const struct trial *trial = engine_trial(engine, key);
    if (trial == NULL || !agent_serves_owner(agent, trial->sweep)) {
        return false;
    }
    return key.attempt == trial->newest
               ? trial->agent == agent->key
               : map_u64_get(&trial->sweep->earlier,
                             earlier_key(key.trial, key.attempt))
                     == agent;
}

static bool same_text(const char *a, const char *b)
{
    return strcmp(text_or(a, ""), text_or(b, "")) == 0;
}

bool hello_impersonates(const struct agent *known, const struct msg_hello *hello)
{
    if (!hello->confined) {
        return false;
    }
    /* After a coordinator restart, the owner is known only from the attempts. */
    LIST_FOREACH (node, &known->attempts) {
        const struct attempt *attempt = container_of(node, struct attempt, agent_node);
        if (hello->owner != NULL
            && !same_text(hello->owner, attempt->trial->sweep->user->name)) {
            return true;
        }
    }
    return known->slots > 0 && (known->expected || !list_is_empty(&known->attempts))
           && !(same_text(known->key_name, hello->user)
                && same_text(known->owner, hello->owner));
}

static bool revision_needs(const struct revision *revision, const char *hash)
{
    const struct input_list *inputs = &revision->spec->inputs;
    bool found = same_text(revision->project, hash);
    for (size_t i = 0; i < inputs->len && !found; i++) {
        found = same_text(inputs->ptr[i].blob, hash);
    }
    return found;
}

bool engine_peer_may_fetch(const struct engine *engine, uint64_t peer, const char *hash)
{
    const struct agent *agent = map_u64_get(&engine->peers, peer);
    if (agent == NULL) {
        return false;
    }
    LIST_FOREACH (node, &agent->attempts) {
        if (revision_needs(container_of(node, struct attempt, agent_node)->revision,
                           hash)) {
            return true;
        }
    }
    /* A download continues after its attempt was recalled, and serves the next one. */
    size_t pos = 0;
    uint64_t sent = 0;
    while (map_u64_next(&agent->sweeps_sent, &pos, &sent, NULL)) {
        const struct sweep *sweep = engine_sweep(engine, (uint32_t)(sent >> 32));
        if (sweep != NULL
            && revision_needs(sweep->revisions.ptr[(sent & UINT32_MAX) - 1], hash)) {
            return true;
        }
    }
    return false;
}

enum err_code engine_find_forwarder(const struct engine *engine,
                                    uint64_t peer,
                                    struct attempt_key key,
                                    struct forwarder *out,
                                    struct err *err)
{
    const struct agent *agent = map_u64_get(&engine->peers, peer);
    if (agent == NULL) {
        return err_set(err, ERR_AGAIN, "the trial's agent is reconnecting");
    }
    LIST_FOREACH (node, &agent->attempts) {
        const struct attempt *attempt = container_of(node, struct attempt, agent_node);
        if (attempt_key_eq(key, attempt_key_of(attempt))) {
            *out = (struct forwarder){ attempt->trial->sweep->user->name,
                                       attempt->trial->run_key };
            return ERR_OK;
        }
    }
    return err_set(err, ERR_DENIED,
                   "an agent can only forward requests of its running trials");
}
