/* SPDX-License-Identifier: Apache-2.0 */
/* quarantine.c – agents on which everything fails, while it works elsewhere.
 * Owns the decision to set an agent aside and to release it, and gives back what was
 * spoiled there. Knows strikes (failure_streak.c) and who else could do the work. Does
 * not know why programs fail.
 *
 * An agent is quarantined when its last attempts failed (agent_failure_limit, of at
 * least QUARANTINE_TRIALS trials) while another agent did well in the same sweep, or
 * works on it without failures. It is released when an attempt ends well there, when
 * the others fail too, or when its process restarts (REC_AGENT).
 *
 * An agent that is aside gets nothing of a sweep that another agent can run, but for
 * one attempt at a time, the probe, when it has rested for QUARANTINE_REST_MS. Trials
 * that finally failed there are queued again, with fresh limits, and others get
 * back the tries that it cost them (apply.c). Before it is known whose fault they are,
 * its failures do not speak against the sweep.
 */
#include "coordinator/engine/agents/agents.h"

#include "base/assert.h"
#include "base/compiler.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/strbuf.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/engine_notify.h"
#include "coordinator/engine/engine_sweep.h"
#include "coordinator/engine/schedule/schedule.h"
#include "coordinator/engine/trials/trials.h"
#include "core/spec/input_spec.h"

#define NAME_BYTES_SHOWN 40

/* ---- who else could ---- */

/* False only when it is known that the empty agent has not enough. */
static bool could_run(const struct agent *agent, const struct sweep *sweep)
{
    const struct resources *need = &sweep->spec->run.resources;
    return agent->slots == 0 /* not heard since a restart */
           || (agent->cpus >= need->cpus && agent->memory_bytes >= need->memory_bytes
               && gpus_in(agent->gpu_mask) >= need->gpus
               && agent->nodes >= need->nodes);
}

bool others_can(const struct engine *engine,
                const struct agent *agent,
                const struct sweep *sweep)
{
    for (size_t i = 0; i < engine->leases.len; i++) {
        const struct agent *other =
            container_of(engine->leases.nodes[i], struct agent, lease_node);
        if (other != agent && !other->quarantined && !agent_is_leaving(other)
            && other->only_sweep == 0 && could_run(other, sweep)
            && (other->slots == 0 || agent_is_eligible(other, sweep))
            && agent_lacks(engine, other, sweep) == NULL) {
            return true;
        }
    }
    return false;
}

static bool has_attempt(const struct agent *agent, const struct sweep *sweep)
{
    LIST_FOREACH (node, &agent->attempts) {
        const struct attempt *attempt = container_of(node, struct attempt, agent_node);
        if (attempt->trial->sweep == sweep && !attempt->suspect) {
            return true;
        }
    }
    return false;
}

static bool is_at_work(const struct agent *agent, const struct sweep *sweep)
{
    return has_attempt(agent, sweep) || sweep->good[0].agent == agent
           || sweep->good[1].agent == agent;
}

bool others_work(const struct engine *engine,
                 const struct agent *agent,
                 const struct sweep *sweep)
{
    for (size_t i = 0; i < engine->leases.len; i++) {
        const struct agent *other =
            container_of(engine->leases.nodes[i], struct agent, lease_node);
        if (other != agent && !agent_is_leaving(other) && is_at_work(other, sweep)
            && agent_lacks(engine, other, sweep) == NULL) {
            return true;
        }
    }
    return false;
}

bool unprepared_requeues(const struct engine *engine, const struct attempt *attempt)
{
    const struct sweep *sweep = attempt->trial->sweep;
    for (size_t i = 0; i < sweep->spec->inputs.len; i++) {
        if (!sweep->spec->inputs.ptr[i].package) {
            return true;
        }
    }
    return others_work(engine, attempt->agent, sweep);
}

bool agent_rests(const struct engine *engine,
                 const struct agent *agent,
                 const struct sweep *sweep)
{
    bool probe =
        engine->now.ns >= agent->probe_at.ns && list_is_empty(&agent->attempts);
    const struct unprepared *lacks = agent_lacks(engine, agent, sweep);
    return !agent_is_eligible(agent, sweep) || (lacks != NULL && lacks->excluded)
           || (agent->is_late && !agent_has_time(engine, agent, sweep, 1))
           || (((agent->quarantined && !probe) || lacks != NULL)
               && others_can(engine, agent, sweep));
}

/* ---- setting aside ---- */

/* Another agent that succeeded in the sweep since the first strike, or NULL. */
static const struct agent *who_did_well(const struct agent *agent,
                                        const struct sweep *sweep)
{
    const struct good_end *good =
        sweep->good[0].agent != agent ? &sweep->good[0] : &sweep->good[1];
    return good->agent != NULL && good->at > agent->failure_streak.ptr[0].at
               ? good->agent
               : NULL;
}

/* Another agent works on the sweep, and nothing failed there lately: it will show whose
 * fault the agent's failures are. NULL: none does. */
static const struct agent *who_will_tell(const struct engine *engine,
                                         const struct agent *agent,
                                         const struct sweep *sweep)
{
    for (size_t i = 0; i < engine->leases.len; i++) {
        const struct agent *other =
            container_of(engine->leases.nodes[i], struct agent, lease_node);
        if (other != agent && !other->quarantined && !agent_is_leaving(other)
            && other->only_sweep == 0 && other->failure_streak.len == 0
            && has_attempt(other, sweep)) {
            return other;
        }
    }
    return NULL;
}

static const struct agent *who_tells(const struct engine *engine,
                                     const struct agent *agent,
                                     const struct sweep *sweep)
{
    const struct agent *other = who_did_well(agent, sweep);
    other = other != NULL ? other : who_will_tell(engine, agent, sweep);
    return other != NULL && others_can(engine, agent, sweep) ? other : NULL;
}

bool agent_is_suspected(const struct engine *engine,
                        const struct agent *agent,
                        const struct sweep *sweep)
{
    return agent->failure_streak.len > 0 && who_tells(engine, agent, sweep) != NULL;
}

/* The trial failed by that attempt, and nothing came after it. */
static bool failed_by(const struct failed_attempt *failed_attempt)
{
    return failed_attempt->trial->state == TRIAL_FAILED
           && failed_attempt->trial->of == NULL
           && failed_attempt->trial->attempts == failed_attempt->attempt;
}

uint32_t failures_on_suspected_agents(const struct engine *engine,
                                      const struct sweep *sweep)
{
    uint32_t doubted = 0;
    size_t pos = 0;
    void *value = NULL;
    while (map_u64_next(&engine->agents, &pos, NULL, &value)) {
        const struct agent *agent = value;
        uint32_t failed = 0;
        for (size_t i = 0; i < agent->failure_streak.len; i++) {
            const struct failed_attempt *failed_attempt = &agent->failure_streak.ptr[i];
            failed += failed_attempt->trial->sweep == sweep && failed_by(failed_attempt)
                          ? 1u
                          : 0u;
        }
        doubted += failed > 0 && agent_is_suspected(engine, agent, sweep) ? failed : 0;
    }
    return doubted;
}

/* The strikes that other agents' good ends tell against. */
struct evidence {
    const struct failed_attempt
        *last[QUARANTINE_FAILURES]; /* the newest, newest first */
    size_t len;                     /* of last */
    size_t trials;                  /* different ones among all of them */
    const struct agent *other;      /* who did well, or works on it */
};

static bool is_first_of_trial(const struct agent *agent, size_t i)
{
    for (size_t j = i + 1; j < agent->failure_streak.len; j++) {
        if (agent->failure_streak.ptr[j].trial == agent->failure_streak.ptr[i].trial) {
            return false;
        }
    }
    return true;
}

static struct evidence gather(const struct engine *engine, const struct agent *agent)
{
    struct evidence found = { .len = 0 };
    for (size_t i = agent->failure_streak.len; i > 0; i--) {
        const struct failed_attempt *failed_attempt = &agent->failure_streak.ptr[i - 1];
        const struct sweep *sweep = failed_attempt->trial->sweep;
        const struct agent *other = who_tells(engine, agent, sweep);
        if (other == NULL) {
            continue;
        }
        found.other = other;
        found.trials += is_first_of_trial(agent, i - 1) ? 1u : 0u;
        if (found.len < QUARANTINE_FAILURES) {
            found.last[found.len++] = failed_attempt;
        }
    }
    return found;
}

/* "the last 5 attempts failed (svm/3, svm/4, …) while none did at agent 'b'" */
static char *print_evidence(const struct engine *engine,
                            const struct agent *agent,
                            const struct evidence *found)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(CAUSE_BYTES_MAX);
    ASSERT(found->len > 0 && found->other != NULL);
    strbuf_addf(&text, "its last %zu attempts failed", found->len);
    /* All users see an agent's state, but not each other's sweeps. */
    for (size_t i = engine->has_users ? 0 : found->len; i > 0; i--) {
        const struct trial *trial = found->last[i - 1]->trial;
        strbuf_addf(&text, "%s%.*s/%u%s", i < found->len ? ", " : " (",
                    NAME_BYTES_SHOWN, trial->sweep->spec->name, trial->number,
                    i == 1 ? ")" : "");
    }
    bool well = who_did_well(agent, found->last[0]->trial->sweep) == found->other;
    strbuf_addf(&text, " while %s at agent '%.*s'",
                well ? "trials ended well" : "none failed", NAME_BYTES_SHOWN,
                found->other->id);
    return strbuf_take(&text);
}

static void set_aside(struct engine *engine,
                      struct agent *agent,
                      bool quarantined,
                      const char *cause,
                      struct effects *effects)
{
    struct record record = { .kind = REC_AGENT_STATE,
                             .cause = cause,
                             .as.agent_state = { .agent = agent->key,
                                                 .aside = quarantined,
                                                 .drained = agent->drained } };
    engine_emit(engine, effects, &record);
    if (quarantined) {
        engine_notify_quarantine(agent, cause, effects);
    }
    engine_warn(effects, agent->holder,
                mem_printf("agent %s id=%s cause=\"%s\"",
                           quarantined ? "quarantined" : "released", agent->id, cause));
}

static void judge(struct engine *engine, struct agent *agent, struct effects *effects)
{
    struct evidence found = gather(engine, agent);
    if (found.len >= agent_failure_limit(agent) && found.trials >= QUARANTINE_TRIALS) {
        AUTO_FREE char *cause = print_evidence(engine, agent, &found);
        set_aside(engine, agent, true, cause, effects);
    }
}

/* ---- while it is aside ---- */

/* Requeues trials whose final failure was on this agent, if others can run them. */
static void
give_back(struct engine *engine, const struct agent *agent, struct effects *effects)
{
    for (size_t i = 0; i < agent->failure_streak.len; i++) {
        const struct trial *trial = agent->failure_streak.ptr[i].trial;
        const struct sweep *sweep = trial->sweep;
        if (!failed_by(&agent->failure_streak.ptr[i]) || trial->attempts >= ATTEMPTS_MAX
            || sweep_is_over(engine, sweep, NULL)
            || !others_can(engine, agent, sweep)) {
            continue;
        }
        AUTO_FREE char *cause =
            mem_printf("it failed at agent '%.*s', which was set aside",
                       NAME_BYTES_SHOWN, agent->id);
        engine_queue_again(engine, trial, false, cause, effects);
    }
}

void engine_recall_waiting(struct engine *engine,
                           const struct agent *agent,
                           const struct sweep *sweep,
                           const char *cause,
                           struct effects *effects)
{
    LIST_FOREACH (node, &agent->attempts) {
        struct attempt *attempt = container_of(node, struct attempt, agent_node);
        bool meant = sweep == NULL || attempt->trial->sweep == sweep;
        if (meant && attempt->prefetch && !attempt->suspect
            && attempt->stop == STOP_NONE) {
            engine_stop_attempt(engine, attempt, STOP_RECALLED, cause, effects);
        }
    }
}

static bool fails_elsewhere(const struct engine *engine,
                            const struct agent *agent,
                            const struct sweep *sweep)
{
    for (size_t i = 0; i < engine->leases.len; i++) {
        const struct agent *other =
            container_of(engine->leases.nodes[i], struct agent, lease_node);
        for (size_t k = 0; other != agent && k < other->failure_streak.len; k++) {
            if (other->failure_streak.ptr[k].trial->sweep == sweep) {
                return true;
            }
        }
    }
    return false;
}

/* The agent is not to blame: the same sweeps fail on other agents too. */
static bool is_cleared(const struct engine *engine, const struct agent *agent)
{
    const struct sweep *last = NULL;
    bool elsewhere = false;
    for (size_t i = 0; i < agent->failure_streak.len; i++) {
        const struct sweep *sweep = agent->failure_streak.ptr[i].trial->sweep;
        if (sweep != last && who_did_well(agent, sweep) != NULL) {
            return false;
        }
        if (sweep != last && who_will_tell(engine, agent, sweep) != NULL) {
            return false;
        }
        elsewhere =
            elsewhere || (sweep != last && fails_elsewhere(engine, agent, sweep));
        last = sweep;
    }
    return elsewhere;
}

void engine_watch_agents(struct engine *engine, struct effects *effects)
{
    LIST_FOREACH_SAFE (node, next, &engine->watched) {
        struct agent *agent = container_of(node, struct agent, watched_node);
        if (agent->quarantined && agent->failure_streak.len == 0) {
            set_aside(engine, agent, false, "an attempt ended well there", effects);
            continue;
        }
        if (agent->quarantined && is_cleared(engine, agent)) {
            set_aside(engine, agent, false, "trials fail at other agents too", effects);
            continue;
        }
        if (!agent->quarantined && agent->only_sweep == 0) {
            judge(engine, agent, effects);
        }
        if (agent->quarantined) {
            give_back(engine, agent, effects);
            engine_recall_waiting(engine, agent, NULL, "its agent was set aside",
                                  effects);
        } else if (agent->drained) {
            engine_recall_waiting(engine, agent, NULL, "its agent is drained", effects);
        }
    }
}

bool engine_next_probe(const struct engine *engine, struct mono *at_out)
{
    bool any = false;
    LIST_FOREACH (node, &engine->watched) {
        const struct agent *agent = container_of(node, struct agent, watched_node);
        if (agent->quarantined && agent->peer != 0 && list_is_empty(&agent->attempts)
            && mono_before(engine->now, agent->probe_at)
            && (!any || mono_before(agent->probe_at, *at_out))) {
            *at_out = agent->probe_at;
            any = true;
        }
    }
    return any;
}
