/* SPDX-License-Identifier: Apache-2.0 */
/* oracle_aside.c – agents on which everything fails, and whose fault that is.
 * Owns what the attempts of each agent came to, as the committed records tell it. Does
 * not know the engine's strikes: it judges only where there can be no doubt, because
 * another agent works on the same sweep. */
#include "tests/sim/oracle_internal.h"

#include <string.h>

#include "tests/sim/keys.h"
#include "tests/sim/node.h"

/* An agent rests so long before its probe, as far as commits tell. */
#define REST_MS 540000
/* After the last fault: the last half-open connection was noticed. */
#define SETTLED_MS 150000

static unsigned long long named(struct attempt_key key)
{
    return key_pack(key);
}

struct o_agent *oracle_health(struct sim *sim, uint32_t agent)
{
    for (size_t node = 0; node < sim->plan.agents_len; node++) {
        if (sim->oracle->agents[node] == agent) {
            return &sim->oracle->health[node];
        }
    }
    return NULL;
}

/* Once all agents are there again one that is aside gets a probe in ten minutes, of
 * what the first agent can run too. */
static void
check_rest(struct sim *sim, const struct o_agent *health, const struct record *record)
{
    const struct o_agent *first = &sim->oracle->health[0];
    bool first_can = !first->aside && (first->lacks >> record->key.sweep % 64 & 1) == 0;
    int64_t now_ms = sim_now_ms(sim);
    bool settled = now_ms > sim->plan.faults_ms + SETTLED_MS;
    SIM_CHECK(sim,
              health == NULL || !health->aside || !settled || !first_can
                  || now_ms - health->rests_ms > REST_MS,
              "aside: %llx is given to an agent that rests", named(record->key));
}

void oracle_check_taker(struct sim *sim, const struct record *record)
{
    const struct o_agent *health = oracle_health(sim, record->as.assigned.agent);
    SIM_CHECK(sim, health == NULL || !health->drained,
              "drain: %llx is given to an agent that is drained", named(record->key));
    check_rest(sim, health, record);
    struct o_trial *trial = oracle_trial(sim, record->key);
    uint64_t gpus = record->as.assigned.gpu_mask;
    SIM_CHECK(sim,
              trial->moves_from != record->as.assigned.agent || gpus != trial->gpu_mask,
              "blame: %llx moves to where it failed", named(record->key));
    trial->moves_from = 0;
    trial->gpu_mask = gpus;
}

static uint64_t bit_of(uint32_t agent)
{
    return (uint64_t)1 << agent % 64;
}

bool oracle_moves(struct sim *sim, const struct record *record)
{
    struct o_trial *trial = oracle_trial(sim, record->key);
    struct attempt_key last = record->key;
    last.attempt = trial->attempts;
    const struct o_attempt *attempt = oracle_attempt_known(sim->oracle, last);
    trial->moves_from = attempt != NULL ? attempt->agent : 0;
    return trial->blames && ++trial->moves <= 2;
}

static void blame_others(struct sim *sim, const struct o_trial *trial)
{
    for (size_t node = 0; node < sim->plan.agents_len; node++) {
        sim->oracle->health[node].is_shown_faulty |=
            (trial->failed_at & bit_of(sim->oracle->agents[node])) != 0;
    }
}

/* Another agent that surely could run what fails at this one, for it is at work on the
 * same sweep; unfailing: and nothing fails there. */
static bool
is_shown_by_another(struct sim *sim, uint32_t key, uint32_t agent, bool unfailing)
{
    const struct o_sweep *sweep = sim->oracle->sweeps.ptr[key - 1];
    bool known = sweep->specs.len == 1 && sweep->excluded.len == 0;
    for (size_t i = 0; known && i < sweep->trials.len; i++) {
        struct attempt_key live = { .sweep = key,
                                    .trial = (uint32_t)i,
                                    .attempt = sweep->trials.ptr[i].attempts };
        const struct o_attempt *attempt = oracle_attempt_known(sim->oracle, live);
        const struct o_agent *other =
            attempt != NULL ? oracle_health(sim, attempt->agent) : NULL;
        if (other != NULL && attempt->agent != agent && !attempt->ended
            && !attempt->suspect && !other->aside && !other->leaving && !other->drained
            && (other->lacks >> key % 64 & 1) == 0
            && (!unfailing || other->failed == 0)) {
            return true;
        }
    }
    return false;
}

void oracle_learn(struct sim *sim,
                  const struct o_attempt *attempt,
                  const struct rec_ended *ended)
{
    struct o_agent *health = oracle_health(sim, attempt->agent);
    struct o_trial *trial = oracle_trial(sim, attempt->key);
    bool failed = ended->end == END_FAILED || ended->end == END_OOM;
    /* Running: further runs of its point are to come. */
    bool well = ended->state == TRIAL_FINISHED || ended->state == TRIAL_RUNNING;
    bool blames = !ended->unprepared
                  && (attempt->stop == STOP_NONE || attempt->stop == STOP_RECALLED)
                  && (failed || (ended->end == END_EXITED && !well));
    trial->ended_at = sim->oracle->records;
    trial->blames = blames && ended->log_actions == 0;
    trial->failed_at |= trial->blames ? bit_of(attempt->agent) : 0;
    if (well || ended->end == END_PRUNED) {
        blame_others(sim, trial);
    }
    SIM_CHECK(
        sim,
        health == NULL || !health->aside || !blames || !failed || !ended->counts
            || !is_shown_by_another(sim, attempt->key.sweep, attempt->agent, false),
        "aside: %llx failed at an agent that is set aside and costs a try",
        named(attempt->key));
    if (health != NULL && ended->unprepared) {
        health->lacks |= (uint64_t)1 << attempt->key.sweep % 64;
    }
    failed = failed || (ended->end == END_EXITED && !well);
    if (health == NULL || ended->unprepared || (failed && ended->log_actions != 0)) {
        return;
    }
    if (failed) {
        health->failed++;
        health->rests_ms = sim_now_ms(sim);
    } else if (well || ended->end == END_PRUNED) {
        health->failed = 0;
        health->proven = true;
        health->is_shown_faulty = false;
        health->since = sim->oracle->records;
    }
}

/* The agent at which all trials of the sweep failed since it was resumed, by its fault
 * as far as anybody can know; 0: there is no such agent. */
static uint32_t blamed_alone(struct sim *sim, uint32_t key)
{
    const struct o_sweep *sweep = sim->oracle->sweeps.ptr[key - 1];
    uint32_t agent = 0;
    for (size_t i = 0; i < sweep->trials.len; i++) {
        const struct o_trial *trial = &sweep->trials.ptr[i];
        struct attempt_key last = { .sweep = key,
                                    .trial = (uint32_t)i,
                                    .attempt = trial->attempts };
        if (trial->state != TRIAL_FAILED || trial->ended_at <= sweep->resumed_at) {
            continue;
        }
        const struct o_attempt *attempt = oracle_attempt(sim->oracle, last);
        const struct o_agent *health = oracle_health(sim, attempt->agent);
        if (!trial->blames || health == NULL || trial->ended_at <= health->since
            || (agent != 0 && attempt->agent != agent)) {
            return 0;
        }
        agent = attempt->agent;
    }
    return agent;
}

void oracle_paused(struct sim *sim, const struct record *record)
{
    const char *cause = record->cause != NULL ? record->cause : "";
    bool by_failures = strstr(cause, " trials failed") != NULL
                       || strstr(cause, " trials all failed") != NULL;
    uint32_t agent = by_failures ? blamed_alone(sim, record->key.sweep) : 0;
    SIM_CHECK(sim,
              agent == 0 || !is_shown_by_another(sim, record->key.sweep, agent, true),
              "aside: sweep %u pauses for what failed at agent %u alone",
              record->key.sweep, agent);
}

void oracle_agent_state(struct sim *sim, const struct record *record)
{
    const struct rec_agent_state *to = &record->as.agent_state;
    struct o_agent *health = oracle_health(sim, to->agent);
    SIM_CHECK(sim,
              health != NULL
                  && (health->aside != to->aside) != (health->drained != to->drained),
              "aside: agent %u is told so twice", to->agent);
    health->drained = to->drained;
    if (health->aside == to->aside) {
        sim->totals.drains += to->drained ? 1u : 0u;
        return;
    }
    SIM_CHECK(sim, !to->aside || health->failed >= (health->proven ? 5 : 3),
              "aside: agent %u after %u failures in a row", to->agent, health->failed);
    SIM_CHECK(sim, !to->aside || health->is_shown_faulty,
              "blame: no trial of agent %u has succeeded elsewhere", to->agent);
    SIM_CHECK(sim, to->aside || health->failed == 0,
              "aside: agent %u is released and did nothing well", to->agent);
    health->aside = to->aside;
    health->rests_ms = sim_now_ms(sim);
    sim->totals.asides += to->aside ? 1u : 0u;
}

void oracle_agent(struct sim *sim, const struct record *record)
{
    for (size_t node = 0; node < sim->plan.agents_len; node++) {
        if (strcmp(record->as.agent.id, node_name(sim, node)) == 0) {
            sim->oracle->agents[node] = record->as.agent.agent;
            struct o_agent *health = &sim->oracle->health[node];
            bool is_job = record->as.agent.node != NULL; /* which repairs no node */
            *health = (struct o_agent){ .since = sim->oracle->records,
                                        .drained = health->drained,
                                        .failed = is_job ? health->failed : 0,
                                        .is_shown_faulty =
                                            is_job && health->is_shown_faulty };
        }
    }
}

void oracle_leaving(struct sim *sim, size_t node)
{
    sim->oracle->health[node].leaving = true;
}
