/* SPDX-License-Identifier: Apache-2.0 */
/* engine_drain.c – handles `winnow drain`, which empties an agent, for example before
 * maintenance. A drained agent is scheduled like one that is shutting down
 * (placement.c), and attempts that wait there for a slot are recalled (quarantine.c).
 *
 * An agent stays drained across restarts until the user undoes it, because the machine
 * may be rebooted several times before it is repaired. */
#include "coordinator/engine/agents/agents.h"

#include "base/base.h"
#include "base/json.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/engine_sweep.h"

/* Agents that match an id prefix. Connected ones take precedence. */
struct matches {
    struct agent *connected, *known;
    size_t connected_len, known_len;
};

static struct matches find_beginning(const struct engine *engine, const char *text)
{
    struct matches found = { .known = NULL };
    size_t pos = 0;
    void *item = NULL;
    while (map_u64_next(&engine->agents, &pos, NULL, &item)) {
        struct agent *agent = item;
        if (strncmp(agent->id, text, strlen(text)) != 0) {
            continue;
        }
        found.known = agent;
        found.known_len++;
        if (agent->peer != 0) {
            found.connected = agent;
            found.connected_len++;
        }
    }
    return found;
}

static const char *nearest(const struct engine *engine, const char *text)
{
    AUTO_VEC VEC(const char *) ids = {};
    size_t pos = 0;
    void *item = NULL;
    while (map_u64_next(&engine->agents, &pos, NULL, &item)) {
        const struct agent *agent = item;
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&ids, agent->id);
    }
    return str_nearest(str_from(text), ids.ptr, ids.len);
}

static struct agent *
find_agent(const struct engine *engine, const char *text, struct err *err)
{
    struct agent *agent = map_str_get(&engine->agents_by_id, str_from(text));
    if (agent != NULL) {
        return agent;
    }
    struct matches found = { .known = NULL };
    if (text[0] != '\0') {
        found = find_beginning(engine, text);
    }
    size_t len = found.connected_len > 0 ? found.connected_len : found.known_len;
    if (len == 1) {
        return found.connected_len > 0 ? found.connected : found.known;
    }
    const char *near = nearest(engine, text);
    if (len > 1) {
        (void)err_set(err, ERR_NOTFOUND,
                      "'%s' is ambiguous: it matches %zu agents; use a longer prefix",
                      text, len);
    } else if (near != NULL) {
        (void)err_set(err, ERR_NOTFOUND, "no agent '%s', did you mean '%s'?", text,
                      near);
    } else {
        (void)err_set(err, ERR_NOTFOUND, "no agent '%s'", text);
    }
    return NULL;
}

static size_t running_at(const struct agent *agent)
{
    size_t running = 0;
    LIST_FOREACH (node, &agent->attempts) {
        const struct attempt *attempt = container_of(node, struct attempt, agent_node);
        running += attempt->prefetch || attempt->suspect ? 0 : 1;
    }
    return running;
}

/* The name that its machine reports, or the one by which an `ssh` pool logs in: the ids
 * of those jobs are HOST/PID. */
static bool
is_on_host(const struct engine *engine, const struct agent *agent, const char *host)
{
    const struct pool_job *job = pools_job(&engine->pools, agent->job, NULL);
    return agent->only_sweep == 0
           && (strcmp(agent->host, host) == 0 || text_has_head(agent->host, host, '.')
               || (job != NULL && job->id != NULL
                   && text_has_head(job->id, host, '/')));
}

/* The host as its agents report it; NULL: none is on it. */
static const char *find_host(const struct engine *engine, const char *text)
{
    size_t pos = 0;
    void *item = NULL;
    while (map_u64_next(&engine->agents, &pos, NULL, &item)) {
        if (is_on_host(engine, item, text)) {
            return ((const struct agent *)item)->host;
        }
    }
    return NULL;
}

static void set_drained(struct engine *engine,
                        const struct agent *agent,
                        const struct ev_drain *drain,
                        bool is_host,
                        struct effects *effects)
{
    bool drains_host = !drain->undo && (is_host || agent->drains_host);
    /* The newest record of a quarantined agent must keep the cause of the quarantine.
     */
    const char *cause = agent->quarantined ? agent->quarantine_cause : drain->cause;
    struct record record = { .kind = REC_AGENT_STATE,
                             .cause = cause,
                             .as.agent_state = { .agent = agent->key,
                                                 .aside = agent->quarantined,
                                                 .drained = !drain->undo,
                                                 .drains_host = drains_host } };
    if (agent->drained == drain->undo || agent->drains_host != drains_host) {
        engine_emit(engine, effects, &record);
    }
}

/* Returns the number of attempts that run there. Of the agents that are gone, only the
 * last is drained, so that the host stays so while it has none. */
static size_t drain_host(struct engine *engine,
                         const char *host,
                         const struct ev_drain *drain,
                         struct effects *effects)
{
    size_t running = 0;
    const struct agent *last = NULL;
    for (uint32_t key = 1; key < engine->next_agent; key++) {
        const struct agent *agent = map_u64_get(&engine->agents, key);
        if (agent == NULL || agent->only_sweep != 0 || strcmp(agent->host, host) != 0) {
            continue;
        }
        if (agent->expected || agent->drained || !list_is_empty(&agent->attempts)) {
            set_drained(engine, agent, drain, true, effects);
        }
        running += running_at(agent);
        last = agent;
    }
    if (last != NULL) {
        set_drained(engine, last, drain, true, effects);
    }
    return running;
}

static void reply(const struct event *event,
                  const char *name,
                  size_t running,
                  struct effects *effects)
{
    AUTO_JSON json_t *answer = json_object();
    json_put_str(answer, "agent", name);
    json_put_bool(answer, "drained", !event->as.drain.undo);
    json_put_i64(answer, "running", (int64_t)running);
    engine_reply(effects, event->token, ERR_OK, json_dump_line(answer));
}

void engine_on_drain(struct engine *engine,
                     const struct event *event,
                     struct effects *effects)
{
    const struct ev_drain *drain = &event->as.drain;
    struct err err = {};
    const struct agent *agent = find_agent(engine, drain->agent, &err);
    bool is_id = agent != NULL && strcmp(agent->id, drain->agent) == 0;
    const char *host = is_id ? NULL : find_host(engine, drain->agent);
    if (host != NULL) {
        size_t running = drain_host(engine, host, drain, effects);
        bool is_its = agent != NULL && strcmp(agent->host, host) == 0;
        reply(event, is_its ? agent->id : host, running, effects);
    } else if (agent == NULL) {
        engine_reply(effects, event->token, err.code, mem_strdup(err.msg));
    } else if (agent->only_sweep != 0) {
        engine_reply(effects, event->token, ERR_STATE,
                     mem_printf("cannot drain agent '%s', which is an ask-and-tell "
                                "client: stop that program instead",
                                agent->id));
    } else {
        set_drained(engine, agent, drain, false, effects);
        reply(event, agent->id, running_at(agent), effects);
    }
}

void engine_find_drained_hosts(const struct engine *engine, struct pool *pool)
{
    size_t pos = 0;
    void *item = NULL;
    while (map_u64_next(&engine->agents, &pos, NULL, &item)) {
        const struct agent *agent = item;
        if (agent->drains_host) {
            pool_avoid_drained(pool, agent->node->pool != 0 ? agent->node->name
                                                            : agent->host);
        }
    }
}
