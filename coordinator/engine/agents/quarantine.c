/* SPDX-License-Identifier: Apache-2.0 */
/* quarantine.c – keeps trials off suspected and faulty nodes and GPUs.
 *
 * A node is faulty if it fails often and one of those trials has succeeded elsewhere
 * (moves.c). Its agents are quarantined until a trial succeeds there. They get nothing
 * that another agent can run, except for one probe attempt after PROBE_INTERVAL_MS.
 * A GPU is left out in the same way. */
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
/* For changes other than the end of an attempt, such as a job that was refused. */
#define REVIEW_INTERVAL_MS 1000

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

bool agent_can_run(const struct engine *engine,
                   const struct agent *agent,
                   const struct sweep *sweep)
{
    return !agent->quarantined && !agent_is_leaving(agent) && agent->only_sweep == 0
           && could_run(agent, sweep)
           && (agent->slots == 0 || agent_is_eligible(agent, sweep))
           && agent_lacks(engine, agent, sweep) == NULL;
}

/* `avoided` may be NULL. */
static bool others_can_outside(const struct engine *engine,
                               const struct agent *agent,
                               const struct place *avoided,
                               const struct sweep *sweep)
{
    for (size_t i = 0; i < engine->leases.len; i++) {
        const struct agent *other =
            container_of(engine->leases.nodes[i], struct agent, lease_node);
        if (other != agent && other->node != avoided
            && agent_can_run(engine, other, sweep)) {
            return true;
        }
    }
    return false;
}

bool others_can(const struct engine *engine,
                const struct agent *agent,
                const struct sweep *sweep)
{
    return others_can_outside(engine, agent, NULL, sweep);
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
    return has_attempt(agent, sweep) || sweep->succeeded_at[0] == agent
           || sweep->succeeded_at[1] == agent;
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

bool agent_is_avoided(const struct agent *agent)
{
    return agent->quarantined || agent->node->suspicion != SUSPICION_NONE;
}

/* Those return when the user resumes the sweep, so a faulty node must not use up its
 * trials meanwhile. */
static bool has_excluded_agents(const struct sweep *sweep)
{
    for (size_t i = 0; i < sweep->unprepared.len; i++) {
        if (sweep->unprepared.ptr[i].excluded) {
            return true;
        }
    }
    return false;
}

bool agent_rests(const struct engine *engine,
                 const struct agent *agent,
                 const struct sweep *sweep)
{
    bool probe =
        engine->now.ns >= agent->node->probe_at.ns && list_is_empty(&agent->attempts);
    const struct unprepared *lacks = agent_lacks(engine, agent, sweep);
    return !agent_is_eligible(agent, sweep) || (lacks != NULL && lacks->excluded)
           || agent_yields_to_free_gpus(engine, agent, sweep)
           || (agent->is_late && !agent_has_time(engine, agent, sweep, 1))
           || (agent->node->suspicion == SUSPICION_IDLE && !probe)
           || (agent->quarantined && !probe && has_excluded_agents(sweep))
           || (((agent_is_avoided(agent) && !probe) || lacks != NULL)
               && others_can_outside(engine, agent,
                                     lacks == NULL
                                             && agent->node->suspicion != SUSPICION_NONE
                                         ? agent->node
                                         : NULL,
                                     sweep));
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

/* ---- verdicts ---- */

/* Names no sweep, as all users see an agent's state. */
static char *print_evidence(const struct place *node)
{
    return mem_printf("trials keep failing on %.*s, and one of them succeeded on %.*s",
                      NAME_BYTES_SHOWN, node->name, NAME_BYTES_SHOWN,
                      node->succeeded_on->name);
}

static void
record_verdict(struct engine *engine, struct agent *agent, struct effects *effects)
{
    bool is_faulty = agent->node->health == PLACE_FAULTY;
    AUTO_FREE char *cause = is_faulty ? print_evidence(agent->node)
                                      : mem_strdup("its node is no longer at fault");
    struct record record = { .kind = REC_AGENT_STATE,
                             .cause = cause,
                             .as.agent_state = { .agent = agent->key,
                                                 .aside = is_faulty,
                                                 .drained = agent->drained,
                                                 .drains_host = agent->drains_host } };
    engine_emit(engine, effects, &record);
    if (agent->job == 0) { /* a pool warns once for the whole node */
        engine_warn(effects, agent->holder,
                    mem_printf("agent '%s' is %s: %s", agent->id,
                               is_faulty ? "quarantined" : "released", cause));
    }
}

/* A small sweep ends before there are enough failures for a quarantine. */
static void name_suspect(struct place *node, struct effects *effects)
{
    if (node->suspicion != SUSPICION_NONE && node->succeeded_on != NULL
        && node->failures.len > 0 && node->health != PLACE_FAULTY && !node->is_named) {
        node->is_named = true;
        engine_warn(
            effects, node->failures.ptr[0].trial->sweep->holder,
            mem_printf("%s may be faulty: a trial that failed there succeeded on %s",
                       node->name, node->succeeded_on->name));
    }
}

static void
judge_node(struct engine *engine, struct place *node, struct effects *effects)
{
    bool is_new = node->health != PLACE_FAULTY && node->succeeded_on != NULL
                  && node->agents.len > 0 && node->agents.ptr[0]->only_sweep == 0
                  && place_fails_often(node);
    if (is_new) {
        AUTO_FREE char *cause = print_evidence(node);
        struct agent *newest = node->agents.ptr[node->agents.len - 1];
        node->health = PLACE_FAULTY;
        record_verdict(engine, newest, effects);
        engine_notify_quarantine(newest, cause, effects);
    }
    for (size_t i = 0; i < node->agents.len; i++) {
        struct agent *agent = node->agents.ptr[i];
        /* A job that starts when a probe is due is that probe. */
        bool applies = agent->expected && mono_before(engine->now, node->probe_at);
        if (agent->quarantined ? node->health != PLACE_FAULTY
                               : node->health == PLACE_FAULTY && applies) {
            record_verdict(engine, agent, effects);
        }
    }
}

/* Returns whether one of the node's agents is avoided or drained. */
static bool recall_from_node(struct engine *engine,
                             const struct place *node,
                             struct effects *effects)
{
    bool found = false;
    for (size_t i = 0; i < node->agents.len; i++) {
        const struct agent *agent = node->agents.ptr[i];
        if (agent->drained || agent_is_avoided(agent)) {
            engine_recall_waiting(engine, agent, NULL,
                                  agent->drained ? "its agent is drained"
                                                 : "trials keep failing on its node",
                                  effects);
            found = true;
        }
    }
    return found;
}

static bool place_is_avoided(const struct place *place)
{
    return place->health == PLACE_FAULTY || place->suspicion != SUSPICION_NONE;
}

/* Returns whether the GPU is avoided. It is named only if its agent works otherwise. */
static bool
leave_out_gpu(const struct engine *engine, struct place *place, struct effects *effects)
{
    struct agent *agent = place->agents.ptr[0];
    bool is_left_out =
        place_is_avoided(place) && mono_before(engine->now, place->probe_at);
    if (is_left_out != ((agent->gpus_left_out & place->gpu) != 0)) {
        agent->gpus_left_out ^= place->gpu;
        agent_reindex(agent);
    }
    bool is_failing = place->health != PLACE_PROVEN && place->failures.len > 1;
    if (is_failing != ((agent->gpus_failing & place->gpu) != 0)) {
        agent->gpus_failing ^= place->gpu;
        agent_reindex(agent);
    }
    if (place->health == PLACE_FAULTY && !place->is_named && agent->proven
        && gpus_in(agent->gpu_mask) > 1) {
        place->is_named = true;
        engine_warn(effects, agent->holder,
                    mem_printf("%s seems to be faulty and is left out: a trial that "
                               "failed on it succeeded on another GPU",
                               place->name));
    }
    return place_is_avoided(place);
}

void engine_watch_places(struct engine *engine, struct effects *effects)
{
    if (mono_before(engine->now, engine->review_at)) {
        return;
    }
    LIST_FOREACH_SAFE (link, next, &engine->watched) {
        struct place *place = container_of(link, struct place, watched_node);
        if (place->gpu == 0) {
            judge_node(engine, place, effects);
            name_suspect(place, effects);
        }
        place_review(engine, place);
        place_move_trials(engine, place, effects);
        bool is_avoided = place->gpu != 0 ? leave_out_gpu(engine, place, effects)
                                          : recall_from_node(engine, place, effects);
        if (!is_avoided && place->failures.len == 0) {
            list_remove(&engine->watched, link);
        }
    }
    engine->review_at = mono_add_ms(engine->now, REVIEW_INTERVAL_MS);
}

bool engine_next_probe(const struct engine *engine, struct mono *at_out)
{
    bool any = engine->moves_waiting > 0;
    *at_out = engine->review_at;
    LIST_FOREACH (link, &engine->watched) {
        const struct place *place = container_of(link, struct place, watched_node);
        if (place_is_avoided(place) && mono_before(engine->now, place->probe_at)
            && (!any || mono_before(place->probe_at, *at_out))) {
            *at_out = place->probe_at;
            any = true;
        }
    }
    return any;
}
