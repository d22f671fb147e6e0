/* SPDX-License-Identifier: Apache-2.0 */
/* oracle_hosts.c – winnow never ends a healthy training that nothing else is running,
 * and never deletes the only copy of a result.
 * Owns books of the hosts, from what the coordinator was told about them. */
#include "base/minmax.h"
#include "tests/sim/coord.h"
#include "tests/sim/keys.h"
#include "tests/sim/node.h"
#include "tests/sim/oracle_internal.h"
#include "tests/sim/site.h"

#define SILENT_MS 60000 /* on a reachable host, before its job may be cancelled */
/* Many back-offs of a pool. */
#define DELIVERY_MS ((int64_t)30 * 60 * MS_PER_S)

/* ---- healthy trainings ---- */

/* A new agent may be the replacement of a single one that is in no pool. */
static void excuse_first_agent(struct sim *sim)
{
    void *value = NULL;
    for (size_t at = 0; map_u64_next(&sim->oracle->attempts, &at, NULL, &value);) {
        struct o_attempt *attempt = value;
        attempt->must_survive &= attempt->agent != sim->oracle->agents[0];
    }
}

void oracle_host_heard(struct sim *sim, size_t node, bool is_hello)
{
    struct o_host *hosts = sim->oracle->hosts;
    bool returns =
        is_hello || sim_now_ms(sim) - hosts[node].heard_ms >= SIM_LEASE_MS / 2 - 1;
    hosts[node].silent_since_ms = hosts[node].heard_ms = sim_now_ms(sim);
    for (size_t other = 0; returns && other < sim->nodes.len; other++) {
        hosts[other].extended_ms =
            other != node ? sim_now_ms(sim) : hosts[other].extended_ms;
    }
    if (is_hello && sim_site_has(sim, node)) {
        if (!hosts[node].is_up) {
            excuse_first_agent(sim);
        }
        hosts[node].is_up = node_boot(sim, node) != 0;
        hosts[node].owing_pool = 0;
    }
}

void oracle_host_polled(struct sim *sim, size_t node, bool is_reachable)
{
    struct o_host *host = &sim->oracle->hosts[node];
    host->silent_since_ms = is_reachable ? host->silent_since_ms : sim_now_ms(sim);
    host->was_silent = sim_now_ms(sim) - host->silent_since_ms >= SILENT_MS;
}

void oracle_host_cancelled(struct sim *sim, size_t node)
{
    for (size_t i = 0; i < sim->procs.len; i++) {
        const struct proc *proc = sim->procs.ptr[i];
        if (proc->node != node || proc->state == PROC_DEAD) {
            continue;
        }
        const struct o_attempt *attempt = oracle_attempt(sim->oracle, proc->key);
        SIM_CHECK(sim,
                  sim->oracle->hosts[node].was_silent || attempt->ended
                      || attempt->stop != STOP_NONE
                      || oracle_sweep(sim, proc->key)->state != SWEEP_RUNNING,
                  "outage: the job of agent %zu is cancelled while it trains %llx",
                  node, (unsigned long long)key_pack(proc->key));
    }
}

void oracle_host_cut(struct sim *sim, size_t node, bool with_all_others)
{
    void *value = NULL;
    for (size_t at = 0; map_u64_next(&sim->oracle->attempts, &at, NULL, &value);) {
        struct o_attempt *attempt = value;
        if (attempt->agent == sim->oracle->agents[node]) {
            attempt->must_survive = with_all_others && attempt->started
                                    && oracle_is_current(sim, attempt)
                                    && (sim->oracle->hosts[node].is_up || node == 0);
        }
    }
}

void oracle_check_not_repeated(struct sim *sim, const struct o_attempt *attempt)
{
    SIM_CHECK(sim,
              attempt == NULL || !attempt->must_survive || attempt->complete
                  || attempt->stop != STOP_NONE || attempt->is_given_up,
              "outage: %llx has survived it, and is run again",
              (unsigned long long)key_pack(attempt->key));
}

bool oracle_lease_is_extended(const struct sim *sim, size_t node, int64_t by_ms)
{
    return sim_now_ms(sim) - sim->oracle->hosts[node].extended_ms < by_ms;
}

/* ---- results on a host ---- */

void oracle_host_agent_ended(struct sim *sim,
                             size_t node,
                             bool exited,
                             bool has_results)
{
    struct o_host *host = &sim->oracle->hosts[node];
    host->is_up = false;
    host->has_results = has_results;
    host->owing_pool = exited ? 0 : host->owing_pool;
    oracle_host_cut(sim, node, false);
}

void oracle_host_job_ended(struct sim *sim,
                           size_t node,
                           uint32_t job,
                           const char *words)
{
    const struct o_job *known = &sim->oracle->jobs.ptr[job - 1];
    struct o_pool *pool = &sim->oracle->pools.ptr[known->pool - 1];
    struct o_host *host = &sim->oracle->hosts[node];
    pool->directories += words[0] != '\0';
    host->extended_ms = words[0] != '\0' ? sim_now_ms(sim) : host->extended_ms;
    if (text_has_head(words, "interrupted", ':') && known->spoke && host->has_results
        && !host->is_up && !pool->stopped) {
        host->owing_pool = known->pool;
        host->owing_life = coord_life(sim->coord);
        host->owing_since_ms = sim_now_ms(sim);
    }
}

void oracle_job_accepted(struct sim *sim, uint32_t key)
{
    struct o_pool *pool = &sim->oracle->pools.ptr[key - 1];
    pool->directories -= pool->directories > 0;
}

void oracle_host_passed_over(struct sim *sim, uint32_t pool, size_t node)
{
    struct o_host *host = &sim->oracle->hosts[node];
    host->owing_pool = host->owing_pool == pool ? 0 : host->owing_pool;
}

/* A restarted coordinator learns of such directories only from the next command. */
uint32_t oracle_owing_pool(struct sim *sim, size_t node)
{
    const struct o_host *host = &sim->oracle->hosts[node];
    if (host->owing_pool == 0 || host->owing_life != coord_life(sim->coord)) {
        return 0;
    }
    int64_t since_ms = MAX_OF(host->owing_since_ms, sim->plan.faults_ms);
    SIM_CHECK(sim, sim_now_ms(sim) - since_ms < DELIVERY_MS,
              "outage: no job collects the results of agent %zu", node);
    return host->owing_pool;
}
