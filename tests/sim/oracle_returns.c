/* SPDX-License-Identifier: Apache-2.0 */
/* oracle_returns.c – no training is ended in favour of one that is far behind, and no
 * trial waits at an agent while another has nothing to do. Only plain cases are judged.
 */
#include "tests/sim/keys.h"
#include "tests/sim/node.h"
#include "tests/sim/oracle_internal.h"

/* A recall is committed within this time. */
#define RECALL_MS 4000
/* After the last fault, until all agents are connected again. */
#define CALM_MS 120000

/* ---- the attempt that is ahead ---- */

void oracle_heard(struct sim *sim, size_t node, const struct packet *packet)
{
    bool is_hello = packet->kind == PACKET_HELLO;
    oracle_host_heard(sim, node, is_hello);
    for (size_t i = 0; is_hello && i < packet->as.hello.held_len; i++) {
        struct o_attempt *attempt =
            oracle_attempt(sim->oracle, packet->as.hello.held[i].key);
        attempt->held = packet->as.hello.held[i];
        attempt->hellos++;
    }
}

static bool is_plain(struct sim *sim, const struct o_attempt *attempt)
{
    const struct o_sweep *sweep = oracle_sweep(sim, attempt->key);
    return sweep->state == SWEEP_RUNNING && sweep->spec->population == NULL
           && sweep->spec->run.checkpoint == CHECKPOINT_NONE
           && sweep->edited_at.ptr[sweep->edited_at.len - 1] < attempt->assigned_at
           && attempt->stop == STOP_NONE && !attempt->is_given_up;
}

void oracle_check_return(struct sim *sim, const struct verdict *verdict)
{
    struct o_attempt *attempt = oracle_attempt(sim->oracle, verdict->key);
    struct attempt_key next = verdict->key;
    next.attempt++;
    const struct o_attempt *copy = oracle_attempt_known(sim->oracle, next);
    if (verdict->verdict == VERDICT_KEEP) {
        attempt->hellos = 0;
    } else if (attempt->hellos == 1 && attempt->held.is_intact && attempt->suspect
               && attempt->ended_session == sim->oracle->sessions
               && !attempt->has_late_points && is_plain(sim, attempt) && copy != NULL
               && oracle_is_current(sim, copy) && is_plain(sim, copy)
               && !copy->resumed) {
        SIM_CHECK(sim,
                  !attempt->held.ended
                      && attempt->held.next_seq <= 2 * copy->entries.len + 1,
                  "return: %llx is stopped for an attempt that is far behind",
                  (unsigned long long)key_pack(attempt->key));
    }
}

static void withdraw(struct sim *sim, struct o_attempt *attempt)
{
    SIM_CHECK(sim, attempt->ended, "return: %llx is withdrawn before its end",
              (unsigned long long)key_pack(attempt->key));
    for (size_t i = 0; i < attempt->entries.len; i++) {
        struct entry *entry = &attempt->entries.ptr[i];
        sim->totals.points -= entry->committed;
        entry->committed = false;
    }
    attempt->withdrawn = attempt->is_silent = true;
}

void oracle_revived(struct sim *sim, struct attempt_key key)
{
    struct o_attempt *attempt = oracle_attempt(sim->oracle, key);
    struct o_trial *trial = oracle_trial(sim, key);
    SIM_CHECK(sim, attempt->ended && !attempt->complete && !attempt->withdrawn,
              "return: %llx continues, and was not lost",
              (unsigned long long)key_pack(key));
    for (struct attempt_key later = key; ++later.attempt <= trial->attempts;) {
        withdraw(sim, oracle_attempt(sim->oracle, later));
    }
    attempt->ended = false;
    trial->attempts = key.attempt;
    trial->holder = attempt->holder_then;
    trial->from_scratch = attempt->from_scratch_then;
    trial->not_before_ms = 0;
    sim->totals.revivals++;
}

/* ---- idle agents ---- */

static bool has_idle_agent(struct sim *sim)
{
    for (size_t node = 0; node < sim->nodes.len; node++) {
        const struct o_agent *health = &sim->oracle->health[node];
        if (node_link(sim, node) != 0 && node_is_idle(sim, node) && health->proven
            && health->failed == 0 && health->lacks == 0 && !health->aside
            && !health->drained && !health->leaving) {
            return true;
        }
    }
    return false;
}

static bool could_start_anywhere(struct sim *sim, const struct o_attempt *attempt)
{
    if (!attempt->prefetch || attempt->starts > 0 || !oracle_is_current(sim, attempt)) {
        return false;
    }
    const struct o_sweep *sweep = oracle_sweep(sim, attempt->key);
    return is_plain(sim, attempt) && sweep->spec->run.parallel == 0
           && sweep->excluded.len == 0;
}

void oracle_check_idle_agents(struct sim *sim)
{
    const uint32_t harmless =
        1u << FAULT_TRIALS | 1u << FAULT_POSTED | 1u << FAULT_COPY;
    const struct plan *plan = &sim->plan;
    bool is_calm = sim_now_ms(sim) > plan->faults_ms + CALM_MS
                   || ((plan->faults & ~harmless) == 0 && !plan->hosts);
    if (!is_calm || plan->commands || plan->user_slots != 0) {
        return;
    }
    bool is_idle = has_idle_agent(sim);
    void *value = NULL;
    for (size_t at = 0; map_u64_next(&sim->oracle->attempts, &at, NULL, &value);) {
        struct o_attempt *attempt = value;
        bool waits = is_idle && could_start_anywhere(sim, attempt);
        attempt->passed_over_ms = waits ? attempt->passed_over_ms + MS_PER_S : 0;
        SIM_CHECK(sim, attempt->passed_over_ms <= RECALL_MS,
                  "idle: %llx waits at its agent while another has no trial",
                  (unsigned long long)key_pack(attempt->key));
    }
}
